import org.opensearch.Version;
import org.opensearch.cluster.metadata.IndexMetadata;
import org.opensearch.cluster.metadata.MetadataCreateIndexService;
import org.opensearch.cluster.routing.OperationRouting;
import org.opensearch.common.settings.Settings;

void main(String[] arguments) throws Exception {
    Ask.print(arguments, (type, key, count) -> {
        var index = IndexMetadata.builder("index")
            .settings(Settings.builder().put(IndexMetadata.SETTING_VERSION_CREATED, Version.CURRENT))
            .numberOfShards(count).numberOfReplicas(0)
            .setRoutingNumShards(MetadataCreateIndexService.calculateNumRoutingShards(count, Version.CURRENT)).build();
        return OperationRouting.generateShardId(index, key, null);
    });
}

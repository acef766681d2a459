import org.elasticsearch.cluster.metadata.IndexMetadata;
import org.elasticsearch.cluster.metadata.MetadataCreateIndexService;
import org.elasticsearch.cluster.routing.IndexRouting;
import org.elasticsearch.common.logging.LogConfigurator;
import org.elasticsearch.common.settings.Settings;
import org.elasticsearch.index.IndexVersion;

/** The property `created` is the number of shards before a split or a shrink. */
void main(String[] arguments) throws Exception {
    LogConfigurator.configureESLogging();
    var version = IndexVersion.current();
    Ask.print(arguments, (type, key, count) -> {
        int routingShards = MetadataCreateIndexService.calculateNumRoutingShards(Integer.getInteger("created", count), version);
        var index = IndexMetadata.builder("index")
            .settings(Settings.builder().put(IndexMetadata.SETTING_VERSION_CREATED, version))
            .numberOfShards(count).numberOfReplicas(0).setRoutingNumShards(routingShards).build();
        return IndexRouting.fromIndexMetadata(index).getShard(key, null);
    });
}

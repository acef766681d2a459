import org.elasticsearch.cluster.routing.Murmur3HashFunction;
import org.elasticsearch.cluster.routing.RoutingFunction;

void main(String[] arguments) throws Exception {
    Ask.print(arguments, (type, key, count) ->
        RoutingFunction.moduloNumberOfShards(count).shardNum(Murmur3HashFunction.hash(key)));
}

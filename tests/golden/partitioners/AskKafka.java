import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringSerializer;

void main(String[] arguments) throws Exception {
    Ask.print(arguments, (type, key, count) -> BuiltInPartitioner.partitionForKey(
        type.equals("longs")
            ? new LongSerializer().serialize("topic", Long.valueOf(key))
            : new StringSerializer().serialize("topic", key),
        count));
}

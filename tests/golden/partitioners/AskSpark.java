import org.apache.spark.sql.catalyst.expressions.Expression;
import org.apache.spark.sql.catalyst.expressions.Literal$;
import org.apache.spark.sql.catalyst.plans.physical.HashPartitioning;
import scala.jdk.javaapi.CollectionConverters;

void main(String[] arguments) throws Exception {
    Ask.print(arguments, (type, key, count) -> {
        Expression value = Literal$.MODULE$.apply(type.equals("integers") ? (Object) Long.valueOf(key) : key);
        var columns = CollectionConverters.asScala(List.of(value)).toSeq();
        return (Integer) new HashPartitioning(columns, count).partitionIdExpression().eval(null);
    });
}

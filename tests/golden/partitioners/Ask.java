import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Prints a line for each pair of arguments, a key type and a count, with the partition of each key of that type. */
final class Ask {
    interface Partitioner {
        int partition(String type, String key, int count) throws Exception;
    }

    static void print(String[] arguments, Partitioner partitioner) throws Exception {
        for (int i = 0; i < arguments.length; i += 2) {
            List<String> keys = Files.readAllLines(Path.of(arguments[i] + ".txt"));
            for (String key : keys) {
                System.out.print(partitioner.partition(arguments[i], key, Integer.parseInt(arguments[i + 1])) + " ");
            }
            System.out.println();
        }
    }
}

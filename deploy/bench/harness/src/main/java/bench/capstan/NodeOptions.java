package bench.capstan;

import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A program that prints the JVM options that {@code kv up} gives a node on this machine, so that
 * other stores can run with them too. Argument: the heap size.
 */
public final class NodeOptions {
  private NodeOptions() {}

  public static void main(String[] arguments) throws ReflectiveOperationException {
    System.out.println(String.join(" ", forHeap(arguments[0])));
  }

  /** Asks the launcher by reflection, because the released ones have no public method for this. */
  static List<String> forHeap(String heap) throws ReflectiveOperationException {
    Class<?> type = Class.forName("io.capstan.client.shell.local.ServerCommand");
    Method create = type.getDeclaredMethod("ofThisProcess", Map.class);
    Method line = type.getDeclaredMethod("line", Path.class, String.class, String[].class);
    create.setAccessible(true);
    line.setAccessible(true);
    List<?> words =
        (List<?>)
            line.invoke(create.invoke(null, Map.of()), Path.of("unused"), heap, new String[0]);
    return words.stream().map(Object::toString).filter(word -> word.startsWith("-X")).toList();
  }
}

package io.capstan.jepsen.checker.model;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Format;
import io.capstan.jepsen.history.History;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The registry of specs by name. */
public final class Specs {
  /** The names accepted by {@link #named}. */
  public static final List<String> NAMES =
      List.of("register", "cas-register", "kv", "mutex", "counter", "set", "list-append");

  private Specs() {}

  /**
   * Returns the named spec.
   *
   * @param initial the initial value of registers and keys, or null if they start absent
   * @throws IllegalArgumentException if the name is not in {@link #NAMES}
   */
  public static Spec<?> named(String name, @Nullable String initial) {
    return switch (name) {
      case "register" -> TextSpec.register(initial);
      case "cas-register" -> TextSpec.casRegister(initial);
      case "kv" -> TextSpec.kv(initial);
      case "mutex" -> new MutexSpec();
      case "counter" -> new CounterSpec();
      case "set" -> new SetSpec();
      case "list-append" -> new ListSpec();
      default ->
          throw new IllegalArgumentException("model \"" + name + "\" is not one of " + NAMES);
    };
  }

  /** Infers the name of the spec from a history's operations. The default is {@code register}. */
  public static String guess(History history) {
    Set<String> verbs = history.events().stream().map(Event::operation).collect(Collectors.toSet());
    boolean sequences = history.events().stream().anyMatch(Specs::readsSequence);
    if (verbs.contains("acquire") || verbs.contains("lock")) {
      return "mutex";
    } else if (verbs.contains("txn") || (verbs.contains("append") && sequences)) {
      return "list-append";
    } else if (verbs.contains("append")) {
      return "kv";
    } else if (verbs.contains("add") || verbs.contains("increment")) {
      return sequences ? "set" : "counter";
    }
    return verbs.contains("cas") || verbs.contains("delete") ? "cas-register" : "register";
  }

  private static boolean readsSequence(Event event) {
    return event.type() == Event.Type.OK
        && Set.of("read", "r", "get").contains(event.operation())
        && event.value() != null
        && event.value().startsWith("[");
  }

  /**
   * Returns the conventional initial value for a format: 0 for Knossos and jepsen-in-java
   * histories, and null for etcd test logs and Capstan histories. Keys in EDN or JSON key-value
   * histories start as the empty string.
   */
  public static @Nullable String usualInitial(String name, Format format) {
    return switch (format) {
      case CAPSTAN, LOG -> null;
      case EDN, JSON -> name.equals("kv") ? "" : "0";
    };
  }
}

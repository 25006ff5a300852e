package io.capstan.jepsen.history;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The invocation or completion of a client operation.
 *
 * @param type the invocation, or the kind of completion
 * @param process the logical client, which has at most one request in flight
 * @param nanos the time on a monotonic clock shared by the whole history
 * @param node the id of the node involved, or empty if unknown
 * @param level the requested consistency level, or empty for none
 * @param operation the operation name, such as {@code put}
 * @param key the key, or empty for none
 * @param value the value written or read, or null for none
 * @param receipt the response's receipt as text, or empty for none
 */
public record Event(
    Type type,
    int process,
    long nanos,
    String node,
    String level,
    String operation,
    String key,
    @Nullable String value,
    String receipt) {
  /** The event types, as in Jepsen. */
  public enum Type {
    INVOKE,
    OK,
    /** The operation definitely failed and had no effect. */
    FAIL,
    /** The outcome is indeterminate: the operation may have taken effect, or may still do so. */
    INFO;

    /** Returns the name used in history files. */
    String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public Event {
    if (process < 0) {
      throw new IllegalArgumentException("process " + process + " is below 0");
    }
  }

  public Event(
      Type type,
      int process,
      long nanos,
      String node,
      String level,
      String operation,
      String key,
      @Nullable String value) {
    this(type, process, nanos, node, level, operation, key, value, "");
  }

  /** Returns a completion event for this invocation. */
  public Event end(Type type, long nanos, @Nullable String value) {
    if (type == Type.INVOKE) {
      throw new IllegalArgumentException("a completion must be OK, FAIL or INFO");
    }
    return new Event(type, process, nanos, node, level, operation, key, value);
  }

  /** Returns a copy with the responding node and the receipt. */
  public Event answeredBy(String node, String receipt) {
    return new Event(type, process, nanos, node, level, operation, key, value, receipt);
  }
}

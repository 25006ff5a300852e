package io.capstan.jepsen.workload;

import io.capstan.jepsen.history.Event;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a request.
 *
 * @param type OK on success, FAIL on a definite failure, or INFO if the outcome is indeterminate
 * @param value the result of an OK, or null for none
 * @param servedBy the id of the responding node, or empty if unknown
 * @param receipt the receipt of an OK, or the error of a FAIL or INFO
 */
public record Reply(Event.Type type, @Nullable String value, String servedBy, String receipt) {
  public Reply {
    if (type == Event.Type.INVOKE) {
      throw new IllegalArgumentException("a reply is OK, FAIL or INFO");
    }
  }

  public static Reply ok(@Nullable String value, String servedBy, String receipt) {
    return new Reply(Event.Type.OK, value, servedBy, receipt);
  }

  /** Returns the reply for a request that definitely had no effect. */
  public static Reply fail(String error) {
    return new Reply(Event.Type.FAIL, null, "", error);
  }

  /** Returns the reply for a request that may have taken effect, or may still do so. */
  public static Reply info(String error) {
    return new Reply(Event.Type.INFO, null, "", error);
  }
}

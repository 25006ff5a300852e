package io.capstan.jepsen.history;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * An invocation paired with its completion.
 *
 * @param invoke the invocation
 * @param end the last completion, or a synthetic INFO at the invocation time if there is none. An
 *     OK can follow an INFO if a retry with the same request id resolved the outcome
 * @param start the event index of the invocation
 * @param finish the event index of the completion, or {@link #NEVER} unless it is an OK or a FAIL
 */
public record Operation(Event invoke, Event end, int start, int finish) {
  /** The finish index of an indeterminate operation, which may take effect at any later time. */
  public static final int NEVER = Integer.MAX_VALUE;

  static Operation open(Event invoke, int start) {
    return new Operation(invoke, invoke.end(Event.Type.INFO, invoke.nanos(), null), start, NEVER);
  }

  /** Returns this operation as it was before it completed. */
  public Operation stillOpen() {
    return open(invoke, start);
  }

  Operation ended(Event end, int eventIndex) {
    return new Operation(invoke, end, start, end.type() == Event.Type.INFO ? NEVER : eventIndex);
  }

  public boolean acknowledged() {
    return end.type() == Event.Type.OK;
  }

  /** Returns true if the outcome is indeterminate. */
  public boolean unknown() {
    return end.type() == Event.Type.INFO;
  }

  public Duration latency() {
    return Duration.ofNanos(end.nanos() - invoke.nanos());
  }

  /** Pairs in-memory events; see {@link History#recorded} and {@link History#operations}. */
  public static List<Operation> of(List<Event> history) {
    return History.recorded(history).operations();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("process ").append(invoke.process()).append(' ');
    text.append(invoke.operation());
    if (!invoke.key().isEmpty()) {
      text.append(" key ").append(invoke.key());
    }
    if (invoke.value() != null) {
      text.append(' ').append(invoke.value());
    }
    text.append(" -> ").append(end.type().word());
    if (acknowledged() && !Objects.equals(end.value(), invoke.value())) {
      text.append(' ').append(end.value() == null ? "nil" : end.value());
    }
    return text.append(" [event ").append(start + 1).append(" to ").append(last()).toString();
  }

  private String last() {
    return finish == NEVER ? "?]" : (finish + 1) + "]";
  }
}

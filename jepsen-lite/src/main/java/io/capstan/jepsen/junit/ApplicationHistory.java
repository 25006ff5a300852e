package io.capstan.jepsen.junit;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.checker.model.Specs;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.Recorder;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A recorder and linearizability checker for an application's operations. A history is linearizable
 * if some sequential order of its operations explains every result and respects real time: an
 * operation that completed before another began comes first.
 *
 * <pre>{@code
 * ApplicationHistory seats = ApplicationHistory.ofMutexes();
 * ApplicationHistory.Attempt booking = seats.invoke("acquire", "12A", "Ann");
 * if (theatre.book("12A", "Ann")) {
 *   booking.ok();
 * } else {
 *   booking.fail();
 * }
 * seats.assertValid();
 * }</pre>
 *
 * <p>An attempt with no recorded outcome counts as unknown, so exceptions need no special handling:
 * {@code String holder = people.invoke("read", "12A").ok(theatre.holder("12A"))}.
 *
 * <p>Thread safety: safe for concurrent use, but each attempt must be used by one thread at a time.
 */
public final class ApplicationHistory {
  private static final Duration JUDGING_MAX = Duration.ofSeconds(30);
  private static final Set<String> READS = Set.of("read", "get", "r");

  /** Lock operations, whose success alone reveals the previous state. */
  private static final Set<String> LOCKS = Set.of("acquire", "lock", "release", "unlock");

  private final Spec<?> model;
  private final String rule;
  private final boolean isSetModel;

  /** The value recorded for a read that returns null. */
  private final @Nullable String emptyValue;

  private final Recorder recorder = new Recorder(Ticker.system());

  /** Ids of the clients whose operation is in flight or indeterminate. Guarded by busy. */
  private final BitSet busy = new BitSet();

  private ApplicationHistory(String model, String rule) {
    this.model = Specs.named(model, null);
    this.rule = rule;
    this.isSetModel = model.equals("set");
    this.emptyValue =
        switch (model) {
          case "set" -> RecordedValue.sequence(List.of());
          case "counter" -> "0";
          default -> null;
        };
  }

  /**
   * Creates a history in which each key is a register, initially empty. The operations are {@code
   * read}, {@code write} with a value, {@code delete}, and {@code cas} with a list of the expected
   * and the new value. The result of {@code cas} is whether the expected value matched.
   */
  public static ApplicationHistory ofRegisters() {
    return new ApplicationHistory("cas-register", "a register must hold the last value written");
  }

  /**
   * Creates a history in which each key is a counter, initially 0. The operations are {@code read},
   * {@code add} with a number, and {@code increment} with a number, whose result is the new value.
   */
  public static ApplicationHistory ofCounters() {
    return new ApplicationHistory("counter", "a counter must equal the sum of all additions");
  }

  /**
   * Creates a history in which each key is a grow-only set, initially empty. The operations are
   * {@code add} with an element, and {@code read}, whose result is a collection of all elements.
   */
  public static ApplicationHistory ofSets() {
    return new ApplicationHistory("set", "a set must contain exactly the added elements");
  }

  /**
   * Creates a history in which each key is a mutex, initially unlocked. The operations are {@code
   * acquire} and {@code release}. Record a rejected operation with {@link Attempt#fail}.
   */
  public static ApplicationHistory ofMutexes() {
    return new ApplicationHistory("mutex", "a mutex must have at most one holder at a time");
  }

  /** Records the start of an operation without an argument. Call it just before the operation. */
  public Attempt invoke(String operation, String key) {
    return invoke(operation, key, null);
  }

  /**
   * Records the start of an operation with an argument. For a mutex, the optional argument
   * identifies the owner.
   *
   * @throws IllegalArgumentException if the model does not support the operation or the value
   */
  public Attempt invoke(String operation, String key, @Nullable Object value) {
    String text = text(operation, value);
    check(new Event(Event.Type.INVOKE, 0, 0, "", "", operation, key, text));
    return new Attempt(recorder.invoke(nextClient(), operation, key, text));
  }

  /** Converts a value to text. Only {@code cas} and set reads encode collections as sequences. */
  private @Nullable String text(String operation, @Nullable Object value) {
    boolean sequence = operation.equals("cas") || (isSetModel && READS.contains(operation));
    return sequence && value instanceof Collection<?> values
        ? RecordedValue.sequence(values)
        : RecordedValue.text(value);
  }

  private void check(Event... events) {
    for (Operation operation : Operation.of(List.of(events))) {
      var unused = model.steps(operation);
    }
  }

  private int nextClient() {
    synchronized (busy) {
      int client = busy.nextClearBit(0);
      busy.set(client);
      return client;
    }
  }

  /** An invoked operation whose outcome can be recorded once. */
  public final class Attempt {
    private final Event invocation;
    private boolean ended;

    private Attempt(Event invocation) {
      this.invocation = invocation;
    }

    /**
     * Records that the operation succeeded without a result.
     *
     * @throws IllegalStateException if the operation is a read, which must have a result, or if an
     *     outcome is already recorded
     */
    public void ok() {
      if (READS.contains(invocation.operation())) {
        throw new IllegalStateException("a read must have a result: use ok(answer)");
      }
      end(Event.Type.OK, null);
    }

    /**
     * Records that the operation succeeded with the given result.
     *
     * @return {@code answer}, unchanged
     * @throws IllegalArgumentException if the model does not support the result
     * @throws IllegalStateException if an outcome is already recorded
     */
    public <T extends @Nullable Object> T ok(T answer) {
      String resultText = text(invocation.operation(), answer);
      String text =
          resultText == null && READS.contains(invocation.operation()) ? emptyValue : resultText;
      check(invocation, invocation.end(Event.Type.OK, invocation.nanos(), text));
      end(Event.Type.OK, text);
      return answer;
    }

    /** Records that the operation definitely failed and had no effect. */
    public void fail() {
      end(Event.Type.FAIL, null);
    }

    /**
     * Records that the outcome is unknown: the operation may have taken effect, or may do so later.
     */
    public void unknown() {
      end(Event.Type.INFO, null);
    }

    private void end(Event.Type type, @Nullable String answer) {
      if (ended) {
        throw new IllegalStateException("the attempt has already ended: " + invocation);
      }
      ended = true;
      var unused = recorder.end(invocation, type, answer);
      if (type != Event.Type.INFO) {
        synchronized (busy) {
          busy.clear(invocation.process());
        }
      }
    }
  }

  /** Returns true for a completion that could contradict the model, unlike a plain write. */
  private static boolean observesState(Event event) {
    return event.type() == Event.Type.OK
        && (event.value() != null
            || READS.contains(event.operation())
            || LOCKS.contains(event.operation()));
  }

  /**
   * Checks the operations recorded so far for linearizability.
   *
   * @return VALID if they are linearizable, INVALID with a minimized counterexample if they are
   *     not, or UNKNOWN if no operation observed any state or the check exceeds 30 seconds
   */
  public Verdict check() {
    List<Event> events = recorder.events();
    if (events.stream().noneMatch(ApplicationHistory::observesState)) {
      return new Verdict(
          Verdict.Kind.UNKNOWN, "no operation observed any state, so there is nothing to check");
    }
    History history = History.recorded(events);
    Bounds bounds =
        Bounds.within(Runtime.getRuntime().maxMemory(), JUDGING_MAX, Ticker.system())
            .withSharedDeadline();
    List<KeyFinding> findings = Linearizability.check(history, model, bounds);
    return findings.stream()
        .filter(finding -> finding.verdict().kind() == Verdict.Kind.INVALID)
        .findFirst()
        .map(invalid -> new ViolationFormatter(history, model, rule, bounds).explain(invalid))
        .orElseGet(() -> Linearizability.overall(findings));
  }

  /**
   * Asserts that {@link #check} returns VALID.
   *
   * @throws AssertionError with the verdict and its reason otherwise
   */
  public void assertValid() {
    Verdict verdict = check();
    if (!verdict.isValid()) {
      throw new AssertionError(verdict.kind() + ": " + verdict.reason());
    }
  }
}

package io.capstan.test;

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
  private final Jepsen.History history;

  private ApplicationHistory(Jepsen.History history) {
    this.history = history;
  }

  private static Jepsen.Histories models() {
    return Isolation.get().statics(Jepsen.Histories.class, "ApplicationHistory");
  }

  /**
   * Creates a history in which each key is a register, initially empty. The operations are {@code
   * read}, {@code write} with a value, {@code delete}, and {@code cas} with a list of the expected
   * and the new value. The result of {@code cas} is whether the expected value matched.
   */
  public static ApplicationHistory ofRegisters() {
    return new ApplicationHistory(models().ofRegisters());
  }

  /**
   * Creates a history in which each key is a counter, initially 0. The operations are {@code read},
   * {@code add} with a number, and {@code increment} with a number, whose result is the new value.
   */
  public static ApplicationHistory ofCounters() {
    return new ApplicationHistory(models().ofCounters());
  }

  /**
   * Creates a history in which each key is a grow-only set, initially empty. The operations are
   * {@code add} with an element, and {@code read}, whose result is a collection of all elements.
   */
  public static ApplicationHistory ofSets() {
    return new ApplicationHistory(models().ofSets());
  }

  /**
   * Creates a history in which each key is a mutex, initially unlocked. The operations are {@code
   * acquire} and {@code release}. Record a rejected operation with {@link Attempt#fail}.
   */
  public static ApplicationHistory ofMutexes() {
    return new ApplicationHistory(models().ofMutexes());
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
    return new Attempt(history.invoke(operation, key, value));
  }

  /**
   * Checks the operations recorded so far for linearizability.
   *
   * @return VALID if they are linearizable, INVALID with a minimized counterexample if they are
   *     not, or UNKNOWN if no operation observed any state or the check exceeds 30 seconds
   */
  public Verdict check() {
    Jepsen.Verdict verdict = history.check();
    return new Verdict(Verdict.Kind.valueOf(verdict.kind().name()), verdict.reason());
  }

  /**
   * Asserts that {@link #check} returns VALID.
   *
   * @throws AssertionError with the verdict and its reason otherwise
   */
  public void assertValid() {
    history.assertValid();
  }

  /** An invoked operation whose outcome can be recorded once. */
  public static final class Attempt {
    private final Jepsen.Attempt attempt;

    private Attempt(Jepsen.Attempt attempt) {
      this.attempt = attempt;
    }

    /**
     * Records that the operation succeeded without a result.
     *
     * @throws IllegalStateException if the operation is a read, which must have a result, or if an
     *     outcome is already recorded
     */
    public void ok() {
      attempt.ok();
    }

    /**
     * Records that the operation succeeded with the given result.
     *
     * @return {@code answer}, unchanged
     * @throws IllegalArgumentException if the model does not support the result
     * @throws IllegalStateException if an outcome is already recorded
     */
    public <T extends @Nullable Object> T ok(T answer) {
      attempt.ok(answer);
      return answer;
    }

    /** Records that the operation definitely failed and had no effect. */
    public void fail() {
      attempt.fail();
    }

    /**
     * Records that the outcome is unknown: the operation may have taken effect, or may do so later.
     */
    public void unknown() {
      attempt.unknown();
    }
  }
}

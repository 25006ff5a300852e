package io.capstan.client;

import java.time.Duration;
import java.util.Optional;

/**
 * Per-request options.
 *
 * @param level the consistency level of reads; ignored by writes
 * @param receipt whether responses include receipts
 * @param deadline the time limit including all retries, or empty for the client's default
 * @param quorum the quorum in EVENTUAL keyspaces; STRONG keyspaces accept only the default
 * @param traceparent the W3C trace context of the parent of the nodes' spans; nodes ignore it if it
 *     is invalid or not sampled
 */
public record RequestOptions(
    Level level,
    boolean receipt,
    Optional<Duration> deadline,
    Quorum quorum,
    Optional<String> traceparent) {
  /** The keyspace's default level and quorums, no receipts, and the client's deadline. */
  public static final RequestOptions DEFAULT =
      new RequestOptions(Level.KEYSPACE_DEFAULT, false, Optional.empty(), Quorum.KEYSPACE_DEFAULT);

  public RequestOptions {
    deadline.ifPresent(RequestOptions::requirePositive);
  }

  /** Creates options without a trace context. */
  public RequestOptions(Level level, boolean receipt, Optional<Duration> deadline, Quorum quorum) {
    this(level, receipt, deadline, quorum, Optional.empty());
  }

  public RequestOptions withLevel(Level level) {
    return new RequestOptions(level, receipt, deadline, quorum, traceparent);
  }

  public RequestOptions withReceipt(boolean receipt) {
    return new RequestOptions(level, receipt, deadline, quorum, traceparent);
  }

  public RequestOptions withDeadline(Duration deadline) {
    return new RequestOptions(level, receipt, Optional.of(deadline), quorum, traceparent);
  }

  public RequestOptions withQuorum(Quorum quorum) {
    return new RequestOptions(level, receipt, deadline, quorum, traceparent);
  }

  /**
   * Returns a copy with the given W3C trace context, such as {@code 00-TRACE-SPAN-01} with both ids
   * in hexadecimal.
   */
  public RequestOptions withTraceparent(String traceparent) {
    return new RequestOptions(level, receipt, deadline, quorum, Optional.of(traceparent));
  }

  static Duration requirePositive(Duration deadline) {
    if (deadline.toMillis() < 1) {
      throw new IllegalArgumentException("a deadline must be at least 1 ms, not " + deadline);
    }
    return deadline;
  }
}

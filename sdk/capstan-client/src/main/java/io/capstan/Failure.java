package io.capstan;

/**
 * The error codes of failed requests, listed in {@code docs/errors.md}. The subclass of {@link
 * CapstanException} indicates how an application should react.
 */
public enum Failure {
  INVALID_ARGUMENT,
  LIMIT_EXCEEDED,
  MALFORMED_FRAME,
  KEYSPACE_UNKNOWN,
  KEYSPACE_GONE,
  KEYSPACE_EXISTS,
  LEVEL_UNSUPPORTED,
  OPERATION_UNSUPPORTED,
  CROSS_SHARD,
  NOT_A_NUMBER,
  NUMBER_OVERFLOW,
  OLD_VALUE_TOO_LARGE,
  REVISION_COMPACTED,
  REVISION_AHEAD,
  LEASE_UNKNOWN,
  LEASE_EXISTS,
  ROW_ABSENT,
  NOT_LEADER,
  NOT_A_REPLICA,
  WRONG_CLUSTER,
  EPOCH_STALE,
  VERSION_UNSUPPORTED,
  UNAVAILABLE,
  OVERLOADED,
  DISK_FULL,
  NOT_CAUGHT_UP,
  BOUND_NOT_MET,
  REPLICA_FAILED,
  CORRUPT_ROW,
  OUTCOME_UNKNOWN,
  DEADLINE_EXCEEDED,
  INTERNAL,
  CLIENT_CLOSED,
  INTERRUPTED,
  SESSION_EXPIRED,
  DUPLICATE_EXPIRED,
  SEQUENCE_TOO_FAR,
  TOKEN_MALFORMED,
  TOKEN_FOREIGN,
  FENCED,
  NODE_ID_TAKEN,
  DISK_REPLACED,
  UNAUTHENTICATED,
  PERMISSION_DENIED,
  CLOCK_SKEW,
  STAMP_TOO_OLD;

  /** Returns a one-sentence, human-readable description. */
  public String meaning() {
    return io.capstan.error.Failure.valueOf(name()).meaning();
  }
}

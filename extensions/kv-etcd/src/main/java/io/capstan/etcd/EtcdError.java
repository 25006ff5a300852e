package io.capstan.etcd;

import io.capstan.error.CapstanException;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.CompletionException;

/** etcd's errors. Clients recognize them by their text, which must match etcd's exactly. */
enum EtcdError {
  KEY_NOT_PROVIDED(Status.INVALID_ARGUMENT, "etcdserver: key is not provided"),
  KEY_NOT_FOUND(Status.INVALID_ARGUMENT, "etcdserver: key not found"),
  VALUE_PROVIDED(Status.INVALID_ARGUMENT, "etcdserver: value is provided"),
  LEASE_PROVIDED(Status.INVALID_ARGUMENT, "etcdserver: lease is provided"),
  TOO_MANY_OPS(Status.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
  DUPLICATE_KEY(Status.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
  INVALID_SORT(Status.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
  COMPACTED(Status.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
  FUTURE_REVISION(Status.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
  NO_SPACE(Status.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
  LEASE_NOT_FOUND(Status.NOT_FOUND, "etcdserver: requested lease not found"),
  LEASE_EXISTS(Status.FAILED_PRECONDITION, "etcdserver: lease already exists"),
  LEASE_TTL_TOO_LARGE(Status.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
  TOO_MANY_REQUESTS(Status.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),
  AUTH_NOT_ENABLED(Status.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
  NO_LEADER(Status.UNAVAILABLE, "etcdserver: no leader"),
  TIMED_OUT(Status.UNAVAILABLE, "etcdserver: request timed out"),
  NOT_ELECTED(Status.UNKNOWN, "election: not leader"),
  NOBODY_ELECTED(Status.UNKNOWN, "election: no leader"),
  LEADER_NOT_PROVIDED(Status.UNKNOWN, "\"leader\" field must be provided");

  @SuppressWarnings("ImmutableEnumChecker") // a Status without a cause is immutable
  private final Status status;

  EtcdError(Status status, String text) {
    this.status = status.withDescription(text);
  }

  StatusRuntimeException exception() {
    return status.asRuntimeException();
  }

  /** Converts a failure to the status that an etcd client expects. */
  static Status of(Throwable thrown) {
    Throwable cause =
        thrown instanceof CompletionException && thrown.getCause() != null
            ? thrown.getCause()
            : thrown;
    if (cause instanceof StatusRuntimeException known) {
      return known.getStatus();
    }
    CapstanException failure = CapstanException.from(cause);
    String own = "capstan: " + failure.error().getMessage();
    return switch (failure.failure()) {
      case REVISION_COMPACTED -> COMPACTED.status;
      case REVISION_AHEAD -> FUTURE_REVISION.status;
      case LEASE_UNKNOWN -> LEASE_NOT_FOUND.status;
      case LEASE_EXISTS -> LEASE_EXISTS.status;
      case ROW_ABSENT -> KEY_NOT_FOUND.status;
      case DISK_FULL -> NO_SPACE.status;
      case OVERLOADED -> TOO_MANY_REQUESTS.status;
      case UNAVAILABLE -> NO_LEADER.status;
      case OUTCOME_UNKNOWN, DEADLINE_EXCEEDED -> TIMED_OUT.status;
      case INVALID_ARGUMENT, LIMIT_EXCEEDED -> Status.INVALID_ARGUMENT.withDescription(own);
      default ->
          (failure.failure().retryable() ? Status.UNAVAILABLE : Status.UNKNOWN)
              .withDescription(own);
    };
  }
}

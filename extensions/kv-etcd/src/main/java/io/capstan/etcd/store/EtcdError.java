package io.capstan.etcd.store;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.SizeLimits;
import io.capstan.runtime.Futures;
import io.capstan.server.observability.metrics.CallOutcomes;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Objects;
import java.util.stream.Stream;

/** etcd's errors. Clients recognize them by their text, which must match etcd's exactly. */
public enum EtcdError {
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
  AUTH_FAILED(
      Status.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
  USER_EMPTY(Status.INVALID_ARGUMENT, "etcdserver: user name is empty"),
  INVALID_AUTH_TOKEN(Status.UNAUTHENTICATED, "etcdserver: invalid auth token"),
  PERMISSION_DENIED(Status.PERMISSION_DENIED, "etcdserver: permission denied"),
  REQUEST_TOO_LARGE(Status.INVALID_ARGUMENT, "etcdserver: request is too large"),
  CANCELED(Status.CANCELLED, "etcdserver: request canceled"),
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

  public Status status() {
    return status;
  }

  public StatusRuntimeException exception() {
    return status.asRuntimeException();
  }

  /** Converts a failure to the status that an etcd client expects. */
  public static Status of(Throwable thrown) {
    Throwable cause = Futures.unwrap(thrown);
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
      case UNAUTHENTICATED -> INVALID_AUTH_TOKEN.status;
      case PERMISSION_DENIED -> PERMISSION_DENIED.status;
      case KEYSPACE_GONE -> Status.UNAVAILABLE.withDescription(own);
      case UNAVAILABLE, NOT_LEADER -> NO_LEADER.status;
      case OUTCOME_UNKNOWN, DEADLINE_EXCEEDED -> TIMED_OUT.status;
      case LIMIT_EXCEEDED ->
          SizeLimits.isRefusal(failure)
              ? NO_SPACE.status.withCause(failure)
              : ofLimit(failure.error().getMessage());
      case INVALID_ARGUMENT -> Status.INVALID_ARGUMENT.withDescription(own);
      default ->
          (failure.failure().retryable() ? Status.UNAVAILABLE : Status.UNKNOWN)
              .withDescription(own)
              .withCause(failure);
    };
  }

  /** Returns the error code under which the metrics count a status other than OK. */
  public static Failure failureOf(Status status) {
    if (status.getCause() instanceof CapstanException cause) {
      return cause.failure();
    }
    return Stream.of(values())
        .filter(error -> Objects.equals(error.status.getDescription(), status.getDescription()))
        .findFirst()
        .map(EtcdError::failure)
        .orElseGet(() -> CallOutcomes.failureOf(status));
  }

  private Failure failure() {
    return switch (this) {
      case COMPACTED -> Failure.REVISION_COMPACTED;
      case FUTURE_REVISION -> Failure.REVISION_AHEAD;
      case LEASE_NOT_FOUND -> Failure.LEASE_UNKNOWN;
      case LEASE_EXISTS -> Failure.LEASE_EXISTS;
      case KEY_NOT_FOUND, NOT_ELECTED, NOBODY_ELECTED -> Failure.ROW_ABSENT;
      case NO_SPACE -> Failure.DISK_FULL;
      case TOO_MANY_OPS, REQUEST_TOO_LARGE -> Failure.LIMIT_EXCEEDED;
      case AUTH_FAILED, USER_EMPTY -> Failure.UNAUTHENTICATED;
      case LEADER_NOT_PROVIDED -> Failure.INVALID_ARGUMENT;
      case TIMED_OUT -> Failure.OUTCOME_UNKNOWN;
      default -> CallOutcomes.failureOf(status);
    };
  }

  /** Converts a LIMIT_EXCEEDED error, whose message starts with the quantity that is limited. */
  private static Status ofLimit(String message) {
    if (message.startsWith("value bytes") || message.startsWith("frame bytes")) {
      return REQUEST_TOO_LARGE.status;
    }
    return message.startsWith("batch operations")
        ? TOO_MANY_OPS.status
        : Status.INVALID_ARGUMENT.withDescription("capstan: " + message);
  }
}

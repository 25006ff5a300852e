package io.capstan.server.observability.metrics;

import io.capstan.error.Failure;
import io.capstan.v1.OperationHeader;
import org.jspecify.annotations.Nullable;

/** The classes of responses that an operator needs to distinguish. */
enum ClientOutcome {
  OK,
  /** The client selects nodes itself, and is expected to send the request again. */
  REDIRECTED,
  /** A healthy cluster would have returned the same error. */
  REJECTED,
  /** The cluster did not serve a valid request in time. */
  FAILED;

  static ClientOutcome of(FrontEnd frontEnd, OperationHeader header, @Nullable Failure failure) {
    if (failure == null) {
      return OK;
    }
    boolean selectsNodes = frontEnd == FrontEnd.PIPELINE || header.getNoForwarding();
    return switch (failure) {
      case NOT_LEADER, NOT_A_REPLICA, EPOCH_STALE, NOT_CAUGHT_UP, BOUND_NOT_MET, REPLICA_FAILED ->
          selectsNodes ? REDIRECTED : FAILED;
      case SESSION_EXPIRED -> selectsNodes ? REDIRECTED : REJECTED;
      case CROSS_SHARD -> selectsNodes && header.getSingleShard() ? REDIRECTED : REJECTED;
      case DISK_FULL, CORRUPT_ROW -> FAILED;
      default -> failure.retryable() || !failure.definite() ? FAILED : REJECTED;
    };
  }
}

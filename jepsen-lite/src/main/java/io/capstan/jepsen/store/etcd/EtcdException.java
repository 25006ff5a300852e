package io.capstan.jepsen.store.etcd;

import io.grpc.Status;
import java.util.Objects;
import java.util.Set;

/** Thrown when etcd rejects a request or does not respond. */
final class EtcdException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * Errors that guarantee the request was never proposed to Raft: there is no leader, the cluster
   * version is not yet agreed, the apply backlog is too large, or Raft dropped the proposal.
   * Deliberately excluded are {@code request timed out}, {@code server stopped} and {@code leader
   * changed}, which leave the outcome unknown, and {@code database space exceeded}, which is also
   * returned for writes that were applied.
   */
  private static final Set<String> NOT_PROPOSED =
      Set.of(
          "etcdserver: no leader",
          "etcdserver: not capable",
          "etcdserver: too many requests",
          "raft proposal dropped");

  private final boolean definite;

  private EtcdException(String message, boolean definite) {
    super(message, null, false, false);
    this.definite = definite;
  }

  /** Creates a definite failure for a request that was never sent. */
  static EtcdException notSent(String why) {
    return new EtcdException("not sent: " + why, true);
  }

  /**
   * Creates an exception from a gRPC status. {@code INVALID_ARGUMENT} is definite, because etcd
   * validates a request before proposing it.
   */
  static EtcdException of(Status status) {
    String message = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    return new EtcdException(
        message,
        status.getCode() == Status.Code.INVALID_ARGUMENT || NOT_PROPOSED.contains(message));
  }

  /** Returns a copy marked as definite, for a request without side effects. */
  EtcdException withoutEffect() {
    return new EtcdException(String.valueOf(getMessage()), true);
  }

  /** Returns true if the request definitely did not take effect and never will. */
  boolean definite() {
    return definite;
  }
}

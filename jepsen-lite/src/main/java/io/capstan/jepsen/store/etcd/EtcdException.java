package io.capstan.jepsen.store.etcd;

import io.grpc.Status;
import java.util.Objects;
import java.util.Set;

/** A request to etcd that was not answered, or refused. */
final class EtcdException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * Refusals of what was not handed to Raft: no leader is known, the version is not agreed on yet,
   * too much waits to be applied, Raft itself took nothing in. Tempting, and not among them: {@code
   * request timed out}, {@code server stopped} and {@code leader changed} leave open what becomes
   * of a proposal, and {@code database space exceeded} is also said of a write that was applied.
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

  /** It was not sent. */
  static EtcdException notSent(String why) {
    return new EtcdException("not sent: " + why, true);
  }

  /**
   * etcd has refused it, or given up, or there is no answer. It checks a request before it proposes
   * it.
   */
  static EtcdException of(Status status) {
    String message = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    return new EtcdException(
        message,
        status.getCode() == Status.Code.INVALID_ARGUMENT || NOT_PROPOSED.contains(message));
  }

  /** The same of a request that has no effect, so that nothing is open. */
  EtcdException withoutEffect() {
    return new EtcdException(String.valueOf(getMessage()), true);
  }

  /** Whether what was asked certainly has not happened, and will not. */
  boolean definite() {
    return definite;
  }
}

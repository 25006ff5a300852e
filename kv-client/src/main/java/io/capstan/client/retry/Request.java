package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.protocol.OperationTraits;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import java.util.Optional;
import java.util.function.Function;

/**
 * An operation as submitted by the caller, before routing.
 *
 * @param operation the operation to perform
 * @param header the keyspace, level, staleness bound and receipt flag; request ids, floors and
 *     timeouts are added per attempt
 * @param target resolves the destination, or throws a {@link io.capstan.error.CapstanException} if
 *     the request cannot be routed
 * @param deadlineNanos the time limit for all attempts together
 * @param session the request's session, or empty for the client's default session
 * @param leaderFirst whether a SESSION read goes to the leader, although any replica could serve it
 */
public record Request(
    Operation operation,
    OperationHeader header,
    Function<ClusterView, Target> target,
    long deadlineNanos,
    Optional<HeldToken> session,
    boolean leaderFirst) {
  public Request(
      Operation operation,
      OperationHeader header,
      Function<ClusterView, Target> target,
      long deadlineNanos,
      Optional<HeldToken> session) {
    this(operation, header, target, deadlineNanos, session, false);
  }

  public Request(
      Operation operation,
      OperationHeader header,
      Function<ClusterView, Target> target,
      long deadlineNanos) {
    this(operation, header, target, deadlineNanos, Optional.empty());
  }

  /** Returns the TTL of a put, or 0 for other operations. */
  long putTtlMillis() {
    return operation.getPut().getTtlMillis();
  }

  Request withPutTtl(long millis) {
    Operation.Builder put = operation.toBuilder();
    put.getPutBuilder().setTtlMillis(millis);
    return new Request(put.build(), header, target, deadlineNanos, session, leaderFirst);
  }

  /** Returns a request that completes once a cluster view is available, and contacts no shard. */
  static Request forTheView(long deadlineNanos) {
    return new Request(
        Operation.getDefaultInstance(),
        OperationHeader.getDefaultInstance(),
        view -> Target.shard(0),
        deadlineNanos);
  }

  boolean needsOnlyTheView() {
    return operation.getKindCase() == Operation.KindCase.KIND_NOT_SET;
  }

  /** Returns the requested quorum, or else the keyspace's default according to {@code view}. */
  Quorum quorum(ClusterView view) {
    if (header.getQuorum() != Quorum.QUORUM_UNSPECIFIED) {
      return header.getQuorum();
    }
    KeyspaceOptions options =
        view.keyspace(header.getKeyspace()).orElse(Keyspace.getDefaultInstance()).getOptions();
    return isWrite() ? options.getWriteQuorum() : options.getReadQuorum();
  }

  boolean isGet() {
    return operation.hasGet();
  }

  /** Returns whether the operation modifies rows, and so needs an identity for safe retries. */
  public boolean isWrite() {
    return OperationTraits.isWrite(operation);
  }

  /** Returns whether the operation is a long poll for changes. */
  boolean isWatch() {
    return operation.getReadChanges().getWaitMillis() != 0;
  }
}

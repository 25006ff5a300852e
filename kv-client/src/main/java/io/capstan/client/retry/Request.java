package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import java.util.Optional;
import java.util.function.Function;

/**
 * One operation as the caller wants it, before it is known where it goes.
 *
 * @param operation what to do
 * @param header keyspace, level, bound and receipt; ids, floors and times are filled in for each
 *     attempt
 * @param target finds where it belongs; throws a {@link io.capstan.error.CapstanException} when the
 *     request cannot be sent at all
 * @param deadlineNanos bounds all attempts together
 * @param session whose request it is; empty: the client's own
 */
public record Request(
    Operation operation,
    OperationHeader header,
    Function<ClusterView, Target> target,
    long deadlineNanos,
    Optional<HeldToken> session) {
  /** A request of the client's own session. */
  public Request(
      Operation operation,
      OperationHeader header,
      Function<ClusterView, Target> target,
      long deadlineNanos) {
    this(operation, header, target, deadlineNanos, Optional.empty());
  }

  /** Ends as soon as there is a view of the cluster; nothing is sent to a shard. */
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

  /** Whether it reads one row. */
  boolean isGet() {
    return operation.hasGet();
  }

  /** Whether it changes rows, and so needs an id to be retried safely. */
  public boolean isWrite() {
    return switch (operation.getKindCase()) {
      case GET,
          BATCH_GET,
          SCAN,
          REVERSE_SCAN,
          HISTORY_READ,
          READ_CHANGES,
          OPEN_SESSION,
          FIND_OUTCOME,
          KIND_NOT_SET ->
          false;
      case PUT,
          DELETE,
          COMPARE_AND_SET,
          INCREMENT,
          TOUCH,
          GET_AND_SET,
          BATCH_WRITE,
          DELETE_RANGE,
          HISTORY_WRITE ->
          true;
    };
  }

  /** Whether it is meant to wait, for changes. */
  boolean isWatch() {
    return operation.getReadChanges().getWaitMillis() != 0;
  }
}

package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.Command;
import io.capstan.server.core.PutPacks;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.scheduling.QueueLimit;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A write or read barrier waiting for an entry in the shard's log. */
sealed interface Pending {
  /** Returns the number of bytes that this request adds to an entry. */
  int bytes();

  long deadlineNanos();

  /** Fails the request unless it has already completed. */
  void fail(CapstanException failure);

  /** Returns the number of client requests that this one stands for, which exceeds 1 for a pack. */
  default int weight() {
    return 1;
  }

  /** Returns the incarnation of the request's keyspace, or {@link QueueLimit#NO_KEYSPACE}. */
  int keyspace();

  /** Returns a value for each write that has an id. The values of duplicates are equal. */
  default List<?> requestIds() {
    return List.of();
  }

  record Write(
      Command command, int bytes, long deadlineNanos, CompletableFuture<CommandResult> promise)
      implements Pending {
    Write(Command command, long deadlineNanos) {
      this(command, command.getSerializedSize(), deadlineNanos, new CompletableFuture<>());
    }

    @Override
    public int weight() {
      return PutPacks.positions(command);
    }

    @Override
    public int keyspace() {
      return QueueLimit.keyspaceOf(command);
    }

    @Override
    public List<?> requestIds() {
      return idsOf(command);
    }

    private static List<?> idsOf(Command command) {
      if (command.getMembersCount() > 0) {
        return command.getMembersList().stream()
            .flatMap(member -> idsOf(member.getRequest()).stream())
            .toList();
      }
      if (command.hasIdempotency()) {
        return List.of(List.of(command.getKeyspaceIncarnation(), command.getIdempotency()));
      }
      List<Long> sequences =
          command.hasPuts() ? command.getPuts().getSequencesList() : List.of(command.getSequence());
      return command.getSession() == 0
          ? List.of()
          : sequences.stream().map(sequence -> List.of(command.getSession(), sequence)).toList();
    }

    @Override
    public void fail(CapstanException failure) {
      promise.completeExceptionally(failure);
    }
  }

  /** A read barrier. It adds nothing to the entry, and completes once that is applied locally. */
  record Barrier(long deadlineNanos, int keyspace, CompletableFuture<LogPosition> promise)
      implements Pending {
    Barrier(long deadlineNanos, int keyspace) {
      this(deadlineNanos, keyspace, new CompletableFuture<>());
    }

    @Override
    public int bytes() {
      return 0;
    }

    @Override
    public void fail(CapstanException failure) {
      promise.completeExceptionally(failure);
    }
  }
}

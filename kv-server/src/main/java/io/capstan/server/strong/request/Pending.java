package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.Command;
import io.capstan.server.strong.log.LogPosition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A write or read barrier waiting for an entry in the shard's log. */
sealed interface Pending {
  /** Returns the number of bytes that this request adds to an entry. */
  int bytes();

  long deadlineNanos();

  /** Fails the request unless it has already completed. */
  void fail(CapstanException failure);

  /** Returns a value that is equal for duplicates of a write, or null if the request has no id. */
  default @Nullable Object requestId() {
    return null;
  }

  record Write(
      Command command, int bytes, long deadlineNanos, CompletableFuture<CommandResult> promise)
      implements Pending {
    Write(Command command, long deadlineNanos) {
      this(command, command.getSerializedSize(), deadlineNanos, new CompletableFuture<>());
    }

    @Override
    public @Nullable Object requestId() {
      if (command.hasIdempotency()) {
        return List.of(command.getKeyspaceIncarnation(), command.getIdempotency());
      }
      return command.getSession() == 0
          ? null
          : List.of(command.getSession(), command.getSequence());
    }

    @Override
    public void fail(CapstanException failure) {
      promise.completeExceptionally(failure);
    }
  }

  /** A read barrier. It adds nothing to the entry, and completes once that is applied locally. */
  record Barrier(long deadlineNanos, CompletableFuture<LogPosition> promise) implements Pending {
    Barrier(long deadlineNanos) {
      this(deadlineNanos, new CompletableFuture<>());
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

package io.capstan.server.replication.log;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.Command;
import io.capstan.server.replication.LogPosition;
import java.util.concurrent.CompletableFuture;

/** A write or read barrier waiting for an entry in the shard's log. */
sealed interface Pending {
  /** Returns the number of bytes that this request adds to an entry. */
  int bytes();

  long deadlineNanos();

  /** Fails the request unless it has already completed. */
  void fail(CapstanException failure);

  /** Returns true if the other request is a duplicate of this write (same request id or key). */
  default boolean isDuplicateOf(Pending other) {
    return this instanceof Write one
        && other instanceof Write another
        && one.promise() != another.promise()
        && haveSameId(one.command(), another.command());
  }

  private static boolean haveSameId(Command one, Command another) {
    if (one.hasIdempotency()) {
      return one.getKeyspaceIncarnation() == another.getKeyspaceIncarnation()
          && one.getIdempotency().equals(another.getIdempotency());
    }
    return one.getSession() != 0
        && one.getSession() == another.getSession()
        && one.getSequence() == another.getSequence();
  }

  record Write(Command command, int bytes, long deadlineNanos, CompletableFuture<Written> promise)
      implements Pending {
    Write(Command command, long deadlineNanos) {
      this(command, command.getSerializedSize(), deadlineNanos, new CompletableFuture<>());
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

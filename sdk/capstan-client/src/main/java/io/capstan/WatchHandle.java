package io.capstan;

import io.capstan.internal.sdk.callback.Callbacks;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A running {@link Watch} that passes its changes to a {@linkplain Watch#listen handler}.
 * Thread-safe.
 */
public final class WatchHandle implements AutoCloseable {
  /** The changes after which a busy watch yields its thread to the executor's other tasks. */
  private static final int CHANGES_PER_TASK = 256;

  private final WatchBuffer buffer;
  private final Consumer<WatchBuffer.Item> handler;
  private final Callbacks callbacks;
  private final CompletableFuture<Void> scanned = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  /** The events since the delivery task was scheduled. It stays positive once the watch ends. */
  private final AtomicLong events = new AtomicLong();

  private volatile @Nullable Throwable failure;

  private WatchHandle(WatchBuffer buffer, Consumer<WatchBuffer.Item> handler, Callbacks callbacks) {
    this.buffer = buffer;
    this.handler = handler;
    this.callbacks = callbacks;
  }

  static WatchHandle start(
      WatchBuffer buffer, Consumer<WatchBuffer.Item> handler, Callbacks callbacks) {
    WatchHandle handle = new WatchHandle(buffer, handler, callbacks);
    buffer.onEvent(handle::schedule);
    return handle;
  }

  /**
   * Returns a bookmark before all changes for which the handler has not returned normally. In a
   * change feed it is exact. Elsewhere it advances by pages, so a watch that resumes from it may
   * repeat some changes.
   */
  public Bookmark bookmark() {
    return buffer.bookmark();
  }

  /**
   * Returns a stage that completes once the handler has processed all rows of the {@linkplain
   * Watch#fromScan initial scan}, if there is one. It fails if the watch ends first.
   */
  public CompletionStage<Void> scanned() {
    return scanned.copy();
  }

  /**
   * Returns the exception that ended the watch, if any: the handler's own, a {@link CodecException}
   * or a {@link CapstanException}.
   */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(failure);
  }

  /**
   * Returns a stage that completes after the handler's last call: normally after {@link #close}, or
   * exceptionally with the {@link #failure}.
   */
  public CompletionStage<Void> ended() {
    return ended.copy();
  }

  /**
   * Stops the watch. A change that is being delivered is still handled; {@link #ended} waits for
   * it.
   */
  @Override
  public void close() {
    buffer.close();
  }

  private void schedule() {
    if (events.getAndIncrement() == 0) {
      callbacks.execute(this::deliver);
    }
  }

  private void deliver() {
    try {
      for (int i = 0; i < CHANGES_PER_TASK; i++) {
        long seen = events.get();
        if (!scanned.isDone() && !buffer.isScanning()) {
          scanned.complete(null);
        }
        WatchBuffer.Item change = buffer.peek();
        if (change != null) {
          handler.accept(change);
          buffer.advance();
        } else if (buffer.isClosed()) {
          scanned.cancel(false);
          ended.complete(null);
          return;
        } else if (events.compareAndSet(seen, 0)) {
          return;
        }
      }
      callbacks.execute(this::deliver);
    } catch (Throwable e) {
      fail(e);
    }
  }

  private void fail(Throwable cause) {
    failure = cause;
    buffer.close();
    if (!(cause instanceof ClientClosedException && callbacks.isClosed())) {
      callbacks.log(
          System.Logger.Level.ERROR,
          buffer + " failed and has stopped at bookmark " + bookmark(),
          cause);
    }
    scanned.completeExceptionally(cause);
    ended.completeExceptionally(cause);
  }
}

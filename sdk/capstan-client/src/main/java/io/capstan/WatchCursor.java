package io.capstan;

import io.capstan.internal.sdk.callback.WaitingThread;
import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A running {@link Watch} whose changes are read by blocking.
 *
 * <pre>{@code
 * try (var changes = config.watchPrefix("flags/").open()) {
 *   for (Change<String, String> change : changes) {
 *     reload(change.key());
 *   }
 * }
 * }</pre>
 *
 * <p>If the watch fails, every read from that point on throws. A change that cannot be decoded
 * makes every read throw {@link CodecException}, until it is read as a {@link ChangeEvent}. An
 * interrupted read throws {@link InterruptedRequestException}, and consumes nothing.
 *
 * <p>Thread safety: one thread at a time may read. Any thread may call the other methods.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class WatchCursor<K, V> implements Iterable<Change<K, V>>, AutoCloseable {
  private final WatchBuffer buffer;
  private final Function<WatchBuffer.Item, ChangeEvent<K, V>> decode;
  private @Nullable ChangeEvent<K, V> peeked;

  WatchCursor(WatchBuffer buffer, Function<WatchBuffer.Item, ChangeEvent<K, V>> decode) {
    this.buffer = buffer;
    this.decode = decode;
  }

  /** Returns the next change, or empty if none arrives in time or this cursor is closed. */
  public Optional<Change<K, V>> poll(Duration timeout) {
    return poll(timeout, ChangeEvent::change);
  }

  /** Like {@link #poll}, but returns the change with its details. */
  public Optional<ChangeEvent<K, V>> pollEvent(Duration timeout) {
    return poll(timeout, event -> event);
  }

  private <T> Optional<T> poll(Duration timeout, Function<ChangeEvent<K, V>, T> element) {
    return peek(TimeUnit.NANOSECONDS.convert(timeout), false)
        ? Optional.of(take(element))
        : Optional.empty();
  }

  /**
   * Returns an iterator over the unread changes, which blocks for each until this cursor is closed.
   */
  @Override
  public Iterator<Change<K, V>> iterator() {
    return iterate(ChangeEvent::change, false);
  }

  /** Returns the unread changes with their details. Iteration blocks as for {@link #iterator}. */
  public Iterable<ChangeEvent<K, V>> events() {
    return () -> iterate(event -> event, false);
  }

  /**
   * Like {@link #events}, but ends once the {@linkplain Watch#fromScan initial scan} is complete.
   * The events can include changes that were made during the scan.
   */
  public Iterable<ChangeEvent<K, V>> initialEvents() {
    return () -> iterate(event -> event, true);
  }

  private <T> Iterator<T> iterate(Function<ChangeEvent<K, V>, T> element, boolean untilScanned) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return peek(Long.MAX_VALUE, untilScanned);
      }

      @Override
      public T next() {
        if (!hasNext()) {
          throw new NoSuchElementException(
              isOpen() ? "the scan is complete" : "the watch is closed");
        }
        return take(element);
      }
    };
  }

  private boolean peek(long nanos, boolean untilScanned) {
    if (peeked == null) {
      WaitingThread.checkMayBlock();
      buffer.await(nanos, untilScanned);
    }
    if (untilScanned && !buffer.isScanning()) {
      return false;
    }
    if (peeked == null) {
      WatchBuffer.Item item = buffer.peek();
      peeked = item == null ? null : decode.apply(item);
    }
    return peeked != null;
  }

  /** Consumes the peeked event, unless its conversion throws. */
  private <T> T take(Function<ChangeEvent<K, V>, T> element) {
    T taken = element.apply(Objects.requireNonNull(peeked));
    peeked = null;
    buffer.advance();
    return taken;
  }

  /**
   * Returns a bookmark before all unread changes, so save it only after processing those that were
   * read. In a change feed it is exact. Elsewhere it advances by pages, so a watch that resumes
   * from it may repeat some changes.
   */
  public Bookmark bookmark() {
    return buffer.bookmark();
  }

  /** Returns false once {@link #close} was called. */
  public boolean isOpen() {
    return !buffer.isClosed();
  }

  /** Stops the watch. A loop over this cursor ends normally, even if it is blocked. */
  @Override
  public void close() {
    buffer.close();
  }
}

package io.capstan;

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
 * <p>If the watch fails, or a change cannot be decoded, every read from that point on throws. An
 * interrupted read throws {@link InterruptedRequestException}, and consumes nothing.
 *
 * <p>Thread safety: one thread at a time may read. Any thread may call the other methods.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class WatchCursor<K, V> implements Iterable<Change<K, V>>, AutoCloseable {
  private final WatchBuffer buffer;
  private final Function<io.capstan.v1.Change, Change<K, V>> decode;
  private @Nullable Change<K, V> peeked;

  WatchCursor(WatchBuffer buffer, Function<io.capstan.v1.Change, Change<K, V>> decode) {
    this.buffer = buffer;
    this.decode = decode;
  }

  /** Returns the next change, or empty if none arrives in time or this cursor is closed. */
  public Optional<Change<K, V>> poll(Duration timeout) {
    return peek(TimeUnit.NANOSECONDS.convert(timeout)) ? Optional.of(take()) : Optional.empty();
  }

  /**
   * Returns an iterator over the unread changes, which blocks for each until this cursor is closed.
   */
  @Override
  public Iterator<Change<K, V>> iterator() {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return peek(Long.MAX_VALUE);
      }

      @Override
      public Change<K, V> next() {
        if (!hasNext()) {
          throw new NoSuchElementException("the watch is closed");
        }
        return take();
      }
    };
  }

  private boolean peek(long nanos) {
    if (peeked == null) {
      Call.checkMayBlock();
      buffer.await(nanos);
      io.capstan.v1.Change change = buffer.peek();
      peeked = change == null ? null : decode.apply(change);
    }
    return peeked != null;
  }

  private Change<K, V> take() {
    Change<K, V> change = Objects.requireNonNull(peeked);
    peeked = null;
    buffer.advance();
    return change;
  }

  /**
   * Returns a bookmark before all unread changes, so save it only after processing those that were
   * read. It advances by pages: a watch that resumes from it may repeat some changes.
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

package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.internal.sdk.consumer.PendingChange;
import io.capstan.internal.sdk.request.KeyText;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.WatchPosition;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Change} with its cause, commit time, transaction and bookmark. Only a change feed
 * records the details: elsewhere, the cause is a put or a delete, and the others are empty.
 * Immutable.
 *
 * <p>The key and the value are decoded on first use, so a handler can catch the {@link
 * CodecException} of either, and continue with the next event.
 *
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public final class ChangeEvent<K, V> {
  private final AsyncKeyspace<K, V> keyspace;
  private final io.capstan.v1.Change encoded;
  private final FeedEvent details;
  private final Supplier<WatchPosition> after;
  private volatile @Nullable K key;
  private volatile @Nullable V value;

  /** The reason for an event. */
  public enum Cause {
    /** Any write of a value, including an increment or a compare-and-set. */
    PUT,
    DELETE,
    /** The removal of a row whose TTL has passed. */
    EXPIRY,
    /** A change of only the TTL. */
    TOUCH,
    /** A row of the initial scan, rather than a change. */
    EXISTING
  }

  /**
   * The transaction or batch that made a change. Its events arrive separately from each shard.
   *
   * @param id equal for all its events
   * @param writes the number of keys that it wrote in all keyspaces, or 0 if unknown. This includes
   *     deletes of absent rows, which have no event
   */
  public record TransactionInfo(String id, int writes) {}

  ChangeEvent(
      AsyncKeyspace<K, V> keyspace, io.capstan.v1.Change encoded, Supplier<WatchPosition> after) {
    this.keyspace = keyspace;
    this.encoded = encoded;
    this.details = encoded.getEvent();
    this.after = after;
  }

  ChangeEvent(AsyncKeyspace<K, V> keyspace, PendingChange pending) {
    this(keyspace, pending.change(), pending.after());
  }

  /**
   * Returns the row's key.
   *
   * @throws CodecException if the key cannot be decoded
   */
  public K key() {
    K decoded = key;
    if (decoded == null) {
      decoded =
          keyspace.decodedKey(encoded.getKey().toByteArray(), () -> "the key " + printedKey());
      key = decoded;
    }
    return decoded;
  }

  /**
   * Returns the row's value after the change, or empty if it was deleted or has expired.
   *
   * @throws CodecException if the value cannot be decoded
   */
  public Optional<V> value() {
    V decoded = value;
    if (decoded == null && encoded.hasAfter()) {
      decoded = keyspace.decodedValue(keyForMessage(), encoded.getAfter().getValue().toByteArray());
      value = decoded;
    }
    return Optional.ofNullable(decoded);
  }

  /**
   * Returns true if {@link #previous} can answer. That needs {@link Watch#withPrevious} or {@link
   * NamedConsumer#withPrevious}. It is false for a row of the initial scan, for a change from
   * before the feed recorded previous values, and for one that a restore took from an archive.
   */
  public boolean isPreviousKnown() {
    return encoded.getBeforeKnown() || encoded.hasBefore();
  }

  /**
   * Returns the value that this change replaced or removed, or empty if there was no row. A write
   * to an expired row follows the event of its expiry, which has the old value. Each call decodes
   * the value again.
   *
   * @throws IllegalStateException unless the value {@linkplain #isPreviousKnown is known}
   * @throws CodecException if the value cannot be decoded
   */
  public Optional<V> previous() {
    if (!isPreviousKnown()) {
      throw new IllegalStateException(
          "the previous value of %s is unknown: %s; check isPreviousKnown() first"
              .formatted(
                  printedKey(),
                  cause() == Cause.EXISTING
                      ? "the event is a row of the initial scan"
                      : "withPrevious() was not called, or the feed did not record it"));
    }
    return encoded.hasBefore()
        ? Optional.of(
            keyspace.decodedValue(keyForMessage(), encoded.getBefore().getValue().toByteArray()))
        : Optional.empty();
  }

  private Object keyForMessage() {
    try {
      return key();
    } catch (CodecException e) {
      return printedKey();
    }
  }

  /**
   * Returns the change, which also has the version or revision.
   *
   * @throws CodecException if the key or the value cannot be decoded
   */
  public Change<K, V> change() {
    return new Change<>(
        key(),
        value(),
        encoded.getRevision(),
        Optional.of(encoded.getVersion())
            .filter(bytes -> !bytes.isEmpty())
            .map(bytes -> new Version(bytes.toByteArray())));
  }

  /** Returns the reason for this event. */
  public Cause cause() {
    return switch (details.getCause()) {
      case CAUSE_EXPIRY -> Cause.EXPIRY;
      case CAUSE_TOUCH -> Cause.TOUCH;
      case CAUSE_EXISTING -> Cause.EXISTING;
      default -> encoded.hasAfter() ? Cause.PUT : Cause.DELETE;
    };
  }

  /** Returns the commit time, which all events of a transaction share. A scanned row has none. */
  public Optional<Instant> time() {
    return instant(details.getTimeMillis());
  }

  /** Returns when the row expires, or empty if it has no TTL. */
  public Optional<Instant> expiresAt() {
    return instant(details.getExpiresAtMillis());
  }

  /** Returns the transaction or batch, or empty for a single write. */
  public Optional<TransactionInfo> transaction() {
    return details.hasTransaction()
        ? Optional.of(
            new TransactionInfo(
                HexFormat.of().formatHex(details.getTransaction().getId().toByteArray()),
                details.getTransaction().getWrites()))
        : Optional.empty();
  }

  /**
   * Returns the bookmark from which to resume after this event. In a change feed it is exact.
   * Elsewhere it advances by pages, so a watch that resumes from it may repeat some changes. A
   * watch refuses the bookmark of an event that a {@link NamedConsumer} receives from before a
   * restore.
   */
  public Bookmark bookmark() {
    return new Bookmark(after.get());
  }

  private static Optional<Instant> instant(long millis) {
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  @Override
  public String toString() {
    String text = cause() + " " + textOr(this::key, printedKey() + " (undecodable)");
    return encoded.hasAfter()
        ? text + " = " + textOr(() -> value().orElseThrow(), "(undecodable)")
        : text;
  }

  private static String textOr(Supplier<?> decode, String undecodable) {
    try {
      return String.valueOf(decode.get());
    } catch (CodecException e) {
      return undecodable;
    }
  }

  private String printedKey() {
    ByteString bytes = encoded.getKey();
    return KeyText.printed(bytes.isValidUtf8() ? bytes.toStringUtf8() : bytes.toByteArray());
  }
}

package io.capstan.client.merge;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Value;
import io.capstan.limits.Limits;
import io.capstan.ring.PartKey;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/**
 * CRDT maps whose fields can be written individually on any side of a network partition. A removal
 * affects only the puts that it observed, so a concurrent put survives (an observed-remove map;
 * Shapiro et al., <em>Conflict-free Replicated Data Types</em>, 2011). Among concurrent puts of a
 * field, the last writer wins. Immutable.
 *
 * <p>Requires a keyspace that keeps siblings. Stages fail like those of {@link AsyncKeyspace}. An
 * update is a read and a write, each with its own deadline.
 */
public final class AsyncMaps {
  private final AsyncKeyspace rows;
  private final PartKey.Kind kind;

  /** Creates maps that are stored in {@code rows} and use its request options. */
  public AsyncMaps(AsyncKeyspace rows) {
    this(rows, PartKey.Kind.FIELD);
  }

  AsyncMaps(AsyncKeyspace rows, PartKey.Kind kind) {
    this.rows = rows;
    this.kind = kind;
  }

  /** Returns all fields of a map, ordered by name as unsigned bytes. */
  public CompletionStage<Answer<Map<ByteString, Value>>> get(byte[] key) {
    return new Entries(rows, key, kind)
        .read()
        .thenApply(read -> {
          Map<ByteString, Value> fields =
              new TreeMap<>(ByteString.unsignedLexicographicalComparator());
          for (Parts.Part part : read.value()) {
            // parts are sorted newest first
            fields.putIfAbsent(part.key().name(), part.value());
          }
          return new Answer<>(fields, read.receipts());
        });
  }

  /** Returns the value of one field, or empty if it does not exist. */
  public CompletionStage<Answer<Optional<Value>>> get(byte[] key, byte[] field) {
    return new Entries(rows, key, kind)
        .read(ByteString.copyFrom(field))
        .thenApply(read ->
            new Answer<>(
                read.value().stream().map(Parts.Part::value).findFirst(), read.receipts()));
  }

  /**
   * Writes one field. Fails with LIMIT_EXCEEDED if the map would grow beyond {@link
   * Limits#ELEMENTS_MAX} or {@link Limits#CRDT_BYTES_MAX}.
   *
   * @param ttl the time to live, or zero for no expiration. Once this value expires, the field
   *     reverts to the value of a concurrent put, if any.
   */
  public CompletionStage<Void> put(byte[] key, byte[] field, byte[] value, Duration ttl) {
    Entries entries = new Entries(rows, key, kind);
    ByteString name = ByteString.copyFrom(field);
    return entries
        .read(name)
        .thenCompose(read -> entries.replace(name, value, ttl, Parts.keys(read.value())))
        .thenAccept(done -> {});
  }

  /** Removes one field and returns whether it existed. */
  public CompletionStage<Boolean> remove(byte[] key, byte[] field) {
    Entries entries = new Entries(rows, key, kind);
    return entries
        .read(ByteString.copyFrom(field))
        .thenCompose(read ->
            entries.remove(Parts.keys(read.value())).thenApply(removed -> !read.value().isEmpty()));
  }
}

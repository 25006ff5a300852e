package io.capstan.client.merge;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.WriteResult;
import io.capstan.limits.Limits;
import io.capstan.ring.PartKey;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Multi-value registers, in which no write is lost. A write atomically replaces the values that its
 * writer has seen, and concurrent writes remain as siblings (DeCandia et al., <em>Dynamo</em>,
 * 2007, section 4.4). Immutable.
 *
 * <p>Requires a keyspace that keeps siblings. Stages fail like those of {@link AsyncKeyspace}.
 */
public final class AsyncSiblings {
  private final AsyncKeyspace rows;

  /** Creates registers that are stored in {@code rows} and use its request options. */
  public AsyncSiblings(AsyncKeyspace rows) {
    this.rows = rows;
  }

  /** Returns all siblings of a key. */
  public CompletionStage<Siblings> get(byte[] key) {
    return entries(key)
        .read()
        .thenApply(read ->
            new Siblings(
                read.value().stream().map(Parts.Part::value).toList(),
                new Seen(read.value().stream().map(part -> part.key().id()).toList()),
                read.receipts()));
  }

  /**
   * Writes a value that replaces the siblings in {@code seen}. Fails with LIMIT_EXCEEDED if the key
   * would grow beyond {@link Limits#SIBLINGS_MAX} or {@link Limits#CRDT_BYTES_MAX}.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public CompletionStage<Answer<WriteResult.Put>> put(
      byte[] key, byte[] value, Duration ttl, Seen seen) {
    return entries(key).replace(ByteString.EMPTY, value, ttl, seen.of(ByteString.copyFrom(key)));
  }

  /** Deletes the siblings in {@code seen}. */
  public CompletionStage<Void> delete(byte[] key, Seen seen) {
    return entries(key).remove(seen.of(ByteString.copyFrom(key)));
  }

  private Entries entries(byte[] key) {
    return new Entries(rows, key, PartKey.Kind.VALUE);
  }
}

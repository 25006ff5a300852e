package io.capstan.client.merge;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.WriteResult;
import io.capstan.ring.PartKey;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Multi-value registers, in which no write is lost. A write replaces only the values that its
 * writer has seen, and concurrent writes remain as siblings (DeCandia et al., <em>Dynamo</em>,
 * 2007, section 4.4). While a write is in progress, readers may see both its value and those it
 * replaces. Immutable.
 *
 * <p>Requires a keyspace that keeps siblings. Stages fail like those of {@link AsyncKeyspace}. An
 * operation may send several requests, each with its own deadline.
 */
public final class AsyncSiblings {
  private final Parts parts;

  /** Creates registers that are stored in {@code rows} and use its request options. */
  public AsyncSiblings(AsyncKeyspace rows) {
    this.parts = new Parts(rows);
  }

  /** Returns all siblings of a key. */
  public CompletionStage<Siblings> get(byte[] key) {
    ByteString bytes = ByteString.copyFrom(key);
    return parts
        .read(bytes, PartKey.prefix(bytes, PartKey.Kind.VALUE))
        .thenApply(
            read ->
                new Siblings(
                    read.value().stream().map(Parts.Part::value).toList(),
                    new Seen(read.value().stream().map(part -> part.key().id()).toList()),
                    read.receipts()));
  }

  /**
   * Writes a value that replaces the siblings in {@code seen}.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  public CompletionStage<Answer<WriteResult.Put>> put(
      byte[] key, byte[] value, Duration ttl, Seen seen) {
    ByteString bytes = ByteString.copyFrom(key);
    return parts.replace(bytes, PartKey.Kind.VALUE, ByteString.EMPTY, value, ttl, seen.of(bytes));
  }

  /** Deletes the siblings in {@code seen}. */
  public CompletionStage<Void> delete(byte[] key, Seen seen) {
    return parts.remove(seen.of(ByteString.copyFrom(key)));
  }
}

package io.capstan.client.merge;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.ring.PartKey;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * CRDT sets that can be modified on any side of a network partition. An add wins over a concurrent
 * removal of the same element (an observed-remove set; Shapiro et al., 2011). Immutable.
 *
 * <p>Requires a keyspace that keeps siblings. Stages fail like those of {@link AsyncKeyspace}. An
 * update is a read and a write, each with its own deadline.
 */
public final class AsyncSets {
  private static final byte[] NOTHING = {};

  private final AsyncMaps elements;

  /** Creates sets that are stored in {@code rows} and use its request options. */
  public AsyncSets(AsyncKeyspace rows) {
    this.elements = new AsyncMaps(rows, PartKey.Kind.ELEMENT);
  }

  /** Returns the elements of a set, ordered as unsigned bytes. */
  public CompletionStage<Answer<Set<ByteString>>> get(byte[] key) {
    return elements
        .get(key)
        .thenApply(read -> new Answer<>(read.value().keySet(), read.receipts()));
  }

  public CompletionStage<Boolean> contains(byte[] key, byte[] element) {
    return elements.get(key, element).thenApply(read -> read.value().isPresent());
  }

  public CompletionStage<Void> add(byte[] key, byte[] element) {
    return elements.put(key, element, NOTHING, Duration.ZERO);
  }

  /** Removes an element and returns whether it was present. */
  public CompletionStage<Boolean> remove(byte[] key, byte[] element) {
    return elements.remove(key, element);
  }
}

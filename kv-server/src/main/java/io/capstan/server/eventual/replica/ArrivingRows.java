package io.capstan.server.eventual.replica;

import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.Stored;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;

/** A decorator that counts the bytes stored while slices are copied to this node. Thread-safe. */
public final class ArrivingRows extends ForwardingReplica {
  private final LongAdder bytes = new LongAdder();

  public ArrivingRows(Replica local) {
    super(local);
  }

  /** Returns the total size of the keys and values copied so far. */
  public long bytes() {
    return bytes.sum();
  }

  /** Counts rows that arrived in bulk. */
  public void add(long copiedBytes) {
    bytes.add(copiedBytes);
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    bytes.add(key.key().size() + row.payload().size());
    return super.store(key, row);
  }
}

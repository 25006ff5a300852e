package io.capstan.server.eventual.replica;

import io.capstan.runtime.Threads;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.Footprints;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.scheduling.LoopTasks;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A read of several keys. If it begins on an event loop, it moves to a worker at the first uncached
 * row. One thread uses it at a time.
 */
final class KeyLookups {
  private final RowStore store;
  private final ReplicaWriter writer;
  private final List<ReplicaKey> keys;
  private final KeyRows found = new KeyRows();
  private long bytes;

  KeyLookups(RowStore store, ReplicaWriter writer, List<ReplicaKey> keys) {
    this.store = store;
    this.writer = writer;
    this.keys = keys;
  }

  CompletionStage<KeyRows> read() {
    if (Threads.mayBlock()) {
      return readStored();
    }
    LoopTasks loop = LoopTasks.current();
    if (loop.hasBudget()) {
      readRest(store::getCached);
      loop.spend(LoopTasks.cost(0, bytes));
    }
    return isDone()
        ? CompletableFuture.completedFuture(found)
        : writer.diskReads().run(footprint(), this::readStored);
  }

  private CompletionStage<KeyRows> readStored() {
    readRest(store::get);
    return CompletableFuture.completedFuture(found);
  }

  private long footprint() {
    return bytes + keys.stream().mapToLong(key -> Footprints.ROW_BYTES + key.key().size()).sum();
  }

  private boolean isDone() {
    return found.size() == keys.size() || bytes >= KeyRows.BYTES_MAX;
  }

  private void readRest(Function<byte[], byte @Nullable []> lookup) {
    while (!isDone()) {
      byte[] diskKey = keys.get(found.size()).toBytes();
      try {
        byte[] value = lookup.apply(diskKey);
        if (RowStore.isUncached(value)) {
          return;
        }
        add(diskKey, value == null ? null : RowCodec.decode(diskKey, value));
      } catch (CorruptRowException | StoreException e) {
        found.skip();
      }
    }
  }

  private void add(byte[] diskKey, @Nullable Row row) {
    if (writer.unsynced().contains(diskKey)) {
      found.skip();
    } else {
      found.add(row);
      bytes += row == null ? 0 : row.payload().size();
    }
  }
}

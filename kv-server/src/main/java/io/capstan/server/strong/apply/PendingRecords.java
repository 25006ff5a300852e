package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.Records;
import io.capstan.server.core.history.Records.Keyed;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A keyspace's records of one kind while an entry is being applied: the stored records overlaid
 * with the entry's changes so far. Confined to the apply thread.
 */
final class PendingRecords implements Records.Writable {
  private final StoredRecords stored;

  /** An empty value marks a deletion. The keys are arrays, which compare much faster. */
  private final TreeMap<byte[], Optional<MessageLite>> changes =
      new TreeMap<>(Arrays::compareUnsigned);

  private final List<Deferred> deferred = new ArrayList<>();
  private final List<ByteString> deletedPrefixes = new ArrayList<>();
  private final Map<byte[], Integer> deletedBytes = new TreeMap<>(Arrays::compareUnsigned);

  PendingRecords(StoredRecords stored) {
    this.stored = stored;
  }

  @Override
  public <M extends MessageLite> @Nullable M get(ByteString key, Parser<M> parser) {
    Optional<MessageLite> changed = changes.get(key.toByteArray());
    return changed == null ? stored.get(key, parser) : PendingRecords.<M>value(changed);
  }

  // each key has a single record type
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  private static <M extends MessageLite> @Nullable M value(Optional<MessageLite> changed) {
    return (M) changed.orElse(null);
  }

  @Override
  public <M extends MessageLite> Iterable<Keyed<M>> scan(
      ByteString from, ByteString to, int step, Parser<M> parser) {
    return () -> new Merged<>(stored.scan(from, to, step, parser).iterator(), from, to);
  }

  @Override
  public void put(ByteString key, MessageLite value) {
    changes.put(key.toByteArray(), Optional.of(value));
  }

  @Override
  public void delete(ByteString key) {
    changes.put(key.toByteArray(), Optional.empty());
  }

  @Override
  public void delete(ByteString key, int bytes) {
    delete(key);
    deletedBytes.put(key.toByteArray(), bytes);
  }

  @Override
  public void deletePrefix(ByteString prefix) {
    changes.subMap(prefix.toByteArray(), KeyRanges.prefixEnd(prefix).toByteArray()).clear();
    deletedPrefixes.add(prefix);
  }

  void forEachChanged(Consumer<RowKey> action) {
    changes
        .keySet()
        .forEach(key -> action.accept(RowKey.parse(stored.diskKey(ByteString.copyFrom(key)))));
  }

  void addTo(RowStore.Batch batch) {
    for (ByteString prefix : deletedPrefixes) {
      batch.deleteRange(stored.diskKey(prefix), stored.diskKey(KeyRanges.prefixEnd(prefix)));
    }
    changes.forEach((key, value) -> {
      byte[] diskKey = stored.diskKey(UnsafeByteOperations.unsafeWrap(key));
      if (value.isPresent()) {
        batch.put(diskKey, RecordCodec.encode(diskKey, value.get()));
      } else {
        batch.delete(diskKey, deletedBytes.getOrDefault(key, -1));
      }
    });
  }

  @Override
  public void defer(Deferred generator) {
    deferred.add(generator);
  }

  /**
   * Adds the deferred changes. The stored records must stay readable until the batch is written.
   *
   * @param rowKey returns the disk key of a plain row, which has no expiry index entry
   */
  void addDeferredTo(RowStore.Batch batch, Function<ByteString, byte[]> rowKey) {
    for (Deferred generator : deferred) {
      batch.generate(out ->
          generator.writeTo(
              new Encoder(stored, out),
              key -> out.accept(new RowStore.Change.Delete(rowKey.apply(key)))));
    }
  }

  private record Encoder(StoredRecords stored, Consumer<RowStore.Change> out) implements Sink {
    @Override
    public void put(ByteString key, MessageLite value) {
      byte[] diskKey = stored.diskKey(key);
      out.accept(new RowStore.Change.Put(diskKey, RecordCodec.encode(diskKey, value)));
    }

    @Override
    public void delete(ByteString key) {
      out.accept(new RowStore.Change.Delete(stored.diskKey(key)));
    }
  }

  /** A merging iterator over stored and changed records. Tolerates changes during iteration. */
  private final class Merged<M extends MessageLite> implements Iterator<Keyed<M>> {
    private final Iterator<Keyed<M>> fromStore;
    private final ByteString to;
    private ByteString from;
    private @Nullable Keyed<M> nextStored;
    private @Nullable Keyed<M> next;

    Merged(Iterator<Keyed<M>> fromStore, ByteString from, ByteString to) {
      this.fromStore = fromStore;
      this.from = from;
      this.to = to;
    }

    @Override
    public boolean hasNext() {
      while (next == null) {
        if (nextStored == null && fromStore.hasNext()) {
          nextStored = fromStore.next();
        }
        Map.Entry<byte[], Optional<MessageLite>> changed = changes.ceilingEntry(from.toByteArray());
        if (changed != null && comesFirst(changed.getKey())) {
          takeChanged(UnsafeByteOperations.unsafeWrap(changed.getKey()), changed.getValue());
        } else if (nextStored == null) {
          return false;
        } else {
          next = nextStored;
          from = KeyRanges.successor(nextStored.key());
          nextStored = null;
        }
      }
      return true;
    }

    private boolean comesFirst(byte[] changed) {
      return nextStored == null
          ? Arrays.compareUnsigned(changed, to.toByteArray()) < 0
          : Arrays.compareUnsigned(changed, nextStored.key().toByteArray()) <= 0;
    }

    private void takeChanged(ByteString key, Optional<MessageLite> changed) {
      if (nextStored != null && nextStored.key().equals(key)) {
        nextStored = null;
      }
      M value = PendingRecords.<M>value(changed);
      next = value == null ? null : new Keyed<>(key, value);
      from = KeyRanges.successor(key);
    }

    @Override
    public Keyed<M> next() {
      Keyed<M> found = hasNext() ? next : null;
      if (found == null) {
        throw new NoSuchElementException();
      }
      next = null;
      return found;
    }
  }
}

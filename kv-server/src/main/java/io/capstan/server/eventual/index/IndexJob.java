package io.capstan.server.eventual.index;

import com.google.protobuf.ByteString;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Unfinished background work on the indexes of one slice. The value of its record is the key suffix
 * at which it resumes.
 *
 * @param source the kind of key that the job reads. A <em>build</em> reads rows and adds their
 *     entries. A <em>cleanup</em> reads the leaf index and deletes the entries of absent rows
 */
record IndexJob(KeyspaceSlice slice, Kind source) {
  static IndexJob build(KeyspaceSlice slice) {
    return new IndexJob(slice, Kind.ROW);
  }

  static IndexJob cleanup(KeyspaceSlice slice) {
    return new IndexJob(slice, Kind.LEAF_INDEX);
  }

  /** Returns the recorded jobs, of which a slice has at most two. */
  static List<IndexJob> all(View view) {
    KeyRange records = IndexKeys.all(Kind.INDEX_JOB, Kind.INDEX_JOB);
    List<IndexJob> jobs = new ArrayList<>();
    for (Entry entry : view.entries(records.from(), records.to(), new PageLimit(1024, 256 << 10))) {
      RowKey key = RowKey.parse(entry.key());
      KeyspaceSlice slice = new KeyspaceSlice(key.keyspaceIncarnation(), key.shard());
      jobs.add(key.rest().byteAt(0) == Kind.ROW.number() ? build(slice) : cleanup(slice));
    }
    return jobs;
  }

  boolean isBuild() {
    return source == Kind.ROW;
  }

  /** Returns the key of the job's record. */
  byte[] key() {
    return key(Kind.INDEX_JOB, new byte[] {source.number()});
  }

  private byte[] key(Kind kind, byte[] suffix) {
    return new RowKey(kind, slice.keyspaceIncarnation(), slice.slice(), ByteString.copyFrom(suffix))
        .toBytes();
  }

  /** Returns the keys that the job has yet to read, or empty if it is no longer recorded. */
  Optional<KeyRange> remaining(View view) {
    return Optional.ofNullable(view.get(key()))
        .map(suffix ->
            new KeyRange(key(source, suffix), IndexKeys.prefix(source, slice).toPrefixEndBytes()));
  }

  boolean isAtStart(View view) {
    return Arrays.equals(view.get(key()), IndexKeys.NO_VALUE);
  }

  /** Records the job, or makes it start over. */
  void restart(Batch batch) {
    batch.put(key(), IndexKeys.NO_VALUE);
  }

  void resumeAfter(Batch batch, byte[] last) {
    batch.put(key(), RowKey.successor(RowKey.parse(last).rest().toByteArray()));
  }
}

package io.capstan.server.eventual.index;

import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;

/** The next page of an {@link IndexJob}, as one batch with the job's new position. */
final class JobStep {
  /** A step is short, because writes to its slice wait for it. */
  private static final PageLimit PAGE = new PageLimit(256, 512 << 10);

  private final RowIndexes indexes;
  private final IndexJob job;
  private final Batch batch = new Batch();
  private long readBytes;
  private boolean isLast = true;

  private JobStep(RowIndexes indexes, IndexJob job) {
    this.indexes = indexes;
    this.job = job;
  }

  /** Reads a step. Its batch is valid only until a row of the slice or the coverage changes. */
  static JobStep read(RowStore store, RowIndexes indexes, IndexJob job) {
    JobStep step = new JobStep(indexes, job);
    try (View view = store.uncachedSnapshot()) {
      job.remaining(view).ifPresent(range -> step.read(view, range));
    }
    return step;
  }

  private void read(View view, KeyRange range) {
    int entries = 0;
    for (Entry entry : view.scan(range.from(), range.to(), PAGE)) {
      readBytes += entry.bytes();
      if (job.isBuild()) {
        index(entry);
      } else {
        removeIfStale(view, entry);
      }
      if (++entries == PAGE.rows() || readBytes >= PAGE.bytes()) {
        job.resumeAfter(batch, entry.key());
        isLast = false;
        return;
      }
    }
    batch.delete(job.key());
    if (job.isBuild()) {
      IndexCoverage.include(view, batch, job.slice());
    }
  }

  private void index(Entry row) {
    RowKey key = RowKey.parse(row.key());
    try {
      indexes.changed(batch, key, null, RowCodec.decode(row.key(), row.value()));
    } catch (CorruptRowException e) {
      RowIndexes.addKey(batch, key); // The row's repair adds its due entries.
    }
  }

  private void removeIfStale(View view, Entry leaf) {
    RowKey key = IndexKeys.rowOf(leaf);
    byte[] row = view.get(key.toBytes());
    if (row == null) {
      RowIndexes.removeKey(batch, key);
    } else {
      readBytes += row.length; // The slice has moved back.
    }
  }

  Batch batch() {
    return batch;
  }

  long readBytes() {
    return readBytes;
  }

  boolean isLast() {
    return isLast;
  }
}

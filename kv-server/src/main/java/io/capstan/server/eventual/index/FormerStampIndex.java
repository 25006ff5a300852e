package io.capstan.server.eventual.index;

import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.StoreUnreadableException;

/**
 * The index in which release 4 stores the stamps and hashes of large values. That release tolerates
 * missing entries, but trusts those that exist. They are therefore deleted before the first change
 * of a row, which keeps a downgrade safe: a crash that loses the deletion also loses every later
 * batch. Thread-safe.
 */
public final class FormerStampIndex {
  private static final KeyRange ALL = KeyRange.of(Kind.STAMP_INDEX);

  private final RowStore store;
  private volatile boolean isDeleted;

  FormerStampIndex(RowStore store) {
    this.store = store;
  }

  /** Deletes the entries, if there are any. Must precede every batch that changes a row. */
  public void delete() {
    if (!isDeleted) {
      if (mayHaveEntries()) {
        store.write(clear(new Batch()));
      }
      isDeleted = true;
    }
  }

  /** Makes the next {@link #delete} check again, because a reopened store may have lost batches. */
  public void readAgain() {
    isDeleted = false;
  }

  private boolean mayHaveEntries() {
    try (View view = store.uncachedSnapshot()) {
      return !view.scan(ALL.from(), ALL.to(), PageLimit.FIRST).isEmpty();
    } catch (StoreUnreadableException unreadable) {
      return true;
    }
  }

  static Batch clear(Batch batch) {
    return batch.deleteRange(ALL.from(), ALL.to());
  }
}

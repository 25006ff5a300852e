package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.server.core.Row;
import io.capstan.server.core.ShardTime;
import io.capstan.server.storage.RowStore;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A read view: a replica's rows, intents and commit records between two entries
 * (protocols/snapshots.md R25). Expiries are in shard time. Reads fail like those of {@link
 * ShardRows}. Thread-safe.
 */
public final class ReadView implements AutoCloseable {
  /** The treatment of later entries. */
  public enum Mode {
    /** Ignores them. */
    PIVOT,
    /** Records them in its window. */
    WATCHING,
    /** Delays them, and records them if it is resumed before its window ends. */
    PAUSING
  }

  private final ShardRows rows;
  private final RowStore store;
  private final RowStore.View view;
  private final List<Intent> intents;
  private final List<CommitRecord> commits;
  private final ViewWindow window;
  private final AtomicInteger references = new AtomicInteger(1);
  private volatile @Nullable AppliedRecord applied;

  ReadView(ShardRows rows, RowStore store) {
    PendingTransactions transactions = rows.transactions();
    this.rows = rows;
    this.store = store;
    this.intents = transactions.locks().intents();
    this.commits = transactions.commits();
    this.window = new ViewWindow(transactions.readViews());
    this.view = store.snapshot();
  }

  public List<Intent> intents() {
    return intents;
  }

  public List<CommitRecord> commits() {
    return commits;
  }

  public ViewWindow window() {
    return window;
  }

  /** Returns the position, shard time and ownership. The first call may read from disk. */
  public AppliedRecord applied() {
    AppliedRecord known = applied;
    if (known == null) {
      known = rows.applied(view::get);
      applied = known;
    }
    return known;
  }

  /** Returns the stored row, even if it has expired. */
  public @Nullable Row get(int keyspaceIncarnation, ByteString key) {
    return rows.stored(view, keyspaceIncarnation, key);
  }

  /** Returns a page of the rows that were live when the view was taken. */
  public RowReader.Page scan(RowReader.ScanRange range, RowReader.ScanLimit limit) {
    return rows.scan(view, range, limit, new ShardTime(applied().getShardTimeMillis(), 0, 0));
  }

  /** Returns a page of a query in the same way. It fails like {@link RowReader#query}. */
  public RowReader.IndexPage query(RowReader.IndexScan scan, RowReader.ScanLimit limit) {
    return rows.query(view, scan, limit, new ShardTime(applied().getShardTimeMillis(), 0, 0));
  }

  /** Returns true if the replica has been replaced or removed, which ends its views. */
  public boolean isLost() {
    return rows.isClosed();
  }

  /** Returns the size of the node's store, which keeps overwritten rows while a view is open. */
  public long storeBytes() {
    return store.fileBytes();
  }

  /** Adds an owner, who must also close the view. Returns false if it is already closed. */
  public boolean retain() {
    return references.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
  }

  @Override
  public void close() {
    if (references.decrementAndGet() == 0) {
      window.end();
      view.close();
    }
  }
}

package io.capstan.client.consumer;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.ScanRange;
import io.capstan.client.TransactionContext;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.EffectKeyspaces;
import io.capstan.limits.Limits;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ConsumerBacklog;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.watch.FeedBookmarks;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * The move of a restored consumer to its source's new feed, by way of a {@link Backlog}. The
 * consumer fails with REVISION_COMPACTED from {@link #unbind} until {@link #bind}, so an
 * interrupted move skips nothing. Not thread-safe; calls block.
 */
public final class Rebinding {
  private static final int PAGE_BYTES = 256 << 10;

  private final CapstanClient client;
  private final ConsumerStore store;
  private final Keyspace rows;
  private final ConsumerState state;
  private final Consumer<Runnable> retries;
  private final int chunkBytes;
  private final long backlogId = Randoms.system().nextLong();
  private final ChangesResult.Builder page = ChangesResult.newBuilder();
  private int pageBytes;
  private int pages;

  /**
   * Creates the move of a consumer whose rows have been restored to {@code store}.
   *
   * @param retries runs an idempotent request until it succeeds, or throws
   */
  public Rebinding(
      CapstanClient client,
      io.capstan.v1.Keyspace store,
      ConsumerState state,
      Consumer<Runnable> retries) {
    this.client = client;
    this.store = new ConsumerStore(client, store.getName());
    this.rows = this.store.rows();
    this.state = state;
    this.retries = retries;
    int limit = store.getOptions().getMaxValueBytes();
    this.chunkBytes = Math.max(Integer.BYTES, limit == 0 ? Limits.VALUE_BYTES_MAX : limit);
  }

  /** Binds the consumer to no cluster, and removes the rows that refer to its old feed. */
  public void unbind() {
    ConsumerId id = state.id();
    ConsumerRecord unbound =
        Backlog.withoutBacklog(state.record()).toBuilder()
            .clearClusterIncarnation()
            .setUnassigned(state.bookmark())
            .build();
    retries.accept(() -> client.transact(tx -> store.replace(tx, id, unbound)));
    retries.accept(this::deleteObsoleteRows);
  }

  private void deleteObsoleteRows() {
    ConsumerId id = state.id();
    rows.scan(ScanRange.prefix(id.recordKey()).keysOnly(true))
        .forEachRemaining(row -> {
          if (!Arrays.equals(row.key(), id.recordKey())
              && EffectKeyspaces.nameIn(id, row.key()).isEmpty()) {
            rows.delete(row.key());
          }
        });
    rows.deleteRange(ScanRange.prefix(Backlog.prefix(id)));
  }

  /** Appends an unhandled change. */
  public void add(Change change) {
    Change.Builder stored = change.toBuilder();
    stored.getEventBuilder().setPosition(Backlog.position(pages, page.getChangesCount()));
    page.addChanges(stored);
    pageBytes += change.getSerializedSize();
    if (pageBytes >= PAGE_BYTES || page.getChangesCount() == Limits.SCAN_ROWS_MAX) {
      storePage();
    }
  }

  private void storePage() {
    byte[] changes = page.build().toByteArray();
    byte[] bytes =
        ByteBuffer.allocate(Integer.BYTES + changes.length)
            .putInt(changes.length)
            .put(changes)
            .array();
    for (int chunk = 0, from = 0; from < bytes.length; chunk++, from += chunkBytes) {
      byte[] key = Backlog.key(state.id(), backlogId, pages, chunk);
      byte[] value = Arrays.copyOfRange(bytes, from, Math.min(bytes.length, from + chunkBytes));
      retries.accept(() -> rows.put(key, value));
    }
    page.clear();
    pageBytes = 0;
    pages++;
  }

  /**
   * Lets the consumer continue with the added changes, and then with a feed.
   *
   * @param resume the bookmark of all slices from which the feed is read
   */
  public void bind(long cluster, int keyspace, FeedBookmark resume) {
    if (page.getChangesCount() > 0) {
      storePage();
    }
    ConsumerRecord.Builder record =
        Backlog.withoutBacklog(state.record()).toBuilder()
            .setClusterIncarnation(cluster)
            .setKeyspaceIncarnation(keyspace)
            .setUnassigned(start(resume));
    if (pages > 0) {
      record
          .setFormat(ConsumerState.FORMAT_WITH_BACKLOG)
          .setBacklog(
              ConsumerBacklog.newBuilder().setId(backlogId).setPages(pages).setResume(resume));
    }
    retries.accept(() -> client.transact(tx -> replaceUnbound(tx, record.build())));
  }

  /** Does nothing in a retry after a success, since which instances may have handled changes. */
  private void replaceUnbound(TransactionContext tx, ConsumerRecord record) {
    ConsumerId id = state.id();
    if (tx.get(rows.name(), id.recordKey())
        .filter(stored -> ConsumerState.decodeRecord(id, stored).getClusterIncarnation() == 0)
        .isPresent()) {
      store.replace(tx, id, record);
    }
  }

  private FeedBookmark start(FeedBookmark resume) {
    FeedBookmark.Builder first = resume.toBuilder().clearCursors();
    first.addCursorsBuilder().setSlices(Token.SLICES).setPosition(Backlog.FIRST);
    FeedBookmark start = FeedBookmark.getDefaultInstance();
    for (FeedCursor cursor : state.bookmark().getCursorsList()) {
      boolean hasBacklog = pages > 0 && Backlog.hasStarted(cursor);
      start =
          FeedBookmarks.update(start, Backlog.moved(cursor, hasBacklog ? first.build() : resume));
    }
    return start;
  }
}

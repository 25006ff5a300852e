package io.capstan.server.cluster.conversion;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CopyPage;
import io.capstan.log.v1.CopyRead;
import io.capstan.log.v1.ImportRows;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.feed.FeedCommands;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.v1.Conversion;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.Keyspace;
import io.capstan.watch.FeedBookmarks;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The reader of a STRONG keyspace's rows and changes. Each batch has one page from every shard's
 * leader, and its position is a feed bookmark whose cursors also hold the scan's progress.
 *
 * <p>A run without a position begins with an empty batch that only has the bookmark. The driver
 * must save that before it writes any row, so that a later run finds every change to those rows.
 */
public final class StrongSource implements ConversionSource {
  public static final int ROWS_PER_BATCH = 16_000;

  private static final int BATCH_BYTES = 4 << 20;
  private static final int PAGE_BYTES_MAX = 1 << 20;

  private final Keyspace keyspace;
  private final Supplier<ClusterState> cluster;
  private final ShardSteps steps;
  private final int rowsPerBatch;
  private volatile FeedBookmark bookmark;
  private volatile boolean configured;
  private volatile long latestVersion;

  /** Creates the reader of a keyspace whose feed is on, from the position of an earlier batch. */
  public StrongSource(
      Keyspace source,
      ByteString position,
      Supplier<ClusterState> cluster,
      ShardCalls shards,
      Ticker ticker,
      int rowsPerBatch) {
    this.keyspace = source;
    this.cluster = cluster;
    this.steps = new ShardSteps(shards, ticker);
    this.rowsPerBatch = rowsPerBatch;
    try {
      this.bookmark = FeedBookmark.parseFrom(position);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("the position is not a feed bookmark", e);
    }
  }

  @Override
  public CompletionStage<Batch> next() {
    boolean starts = bookmark.getCursorsCount() == 0;
    FeedBookmark from =
        starts
            ? FeedBookmarks.withScan(
                FeedBookmarks.oldest(keyspace.getFeed().getId(), SliceRanges.ALL))
            : bookmark;
    List<Part> parts = cluster.get().layout().parts(keyspace);
    CopyRead limits =
        CopyRead.newBuilder()
            .setNow(starts)
            .setRowsMax(Math.max(1, rowsPerBatch / parts.size()))
            .setBytesMax(Math.min(PAGE_BYTES_MAX, BATCH_BYTES / parts.size()))
            .build();
    return ShardSteps.inParallel(parts, part -> read(part, from, limits))
        .thenApply(pages -> batch(from, pages))
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(explain(failure)));
  }

  /** Reads a page. A run's first read follows the feed's settings, which the shard may lack. */
  private CompletionStage<CopyPage> read(Part part, FeedBookmark from, CopyRead limits) {
    int shard = part.shard().getId();
    long deadline = steps.deadline(ShardSteps.TIMEOUT);
    Command read =
        Command.newBuilder()
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setCopyRead(limits.toBuilder().setFrom(FeedBookmarks.within(from, part.slices())))
            .build();
    CompletionStage<?> ready =
        configured
            ? CompletableFuture.allOf()
            : steps.call(shard, FeedCommands.configure(keyspace), deadline);
    return ready
        .thenCompose(done -> steps.call(shard, read, deadline))
        .thenApply(WriteOutcome::getCopyPage);
  }

  private Batch batch(FeedBookmark from, List<CopyPage> pages) {
    FeedBookmark next = from;
    Map<ByteString, CopiedRow> rows = new LinkedHashMap<>();
    for (CopyPage page : pages) {
      page.getRowsList().forEach(row -> rows.put(row.getKey(), copied(row)));
      next = FeedBookmarks.update(next, page.getNext());
    }
    bookmark = next;
    configured = true;
    latestVersion = pages.stream().mapToLong(CopyPage::getVersionIndex).max().orElse(0);
    boolean scanned = !FeedBookmarks.isScanning(next);
    return new Batch(
        List.copyOf(rows.values()),
        scanned,
        scanned && pages.stream().allMatch(CopyPage::getCaughtUp),
        next.toByteString(),
        CompletableFuture::allOf);
  }

  private static CopiedRow copied(ImportRows.Row row) {
    return new CopiedRow(
        row.getKey(),
        row.hasValue() ? row.getValue() : null,
        row.getExpiresAtMillis(),
        null,
        row.getVersion());
  }

  private static Throwable explain(Throwable failure) {
    CapstanException cause = CapstanException.from(failure);
    return cause.failure() == Failure.REVISION_COMPACTED
        ? new GapException(cause.error().getMessage())
        : failure;
  }

  @Override
  public CompletionStage<?> fence(ClusterState paused) {
    return paused.metadata().getKeyspacesList().stream()
        .filter(each -> each.getIncarnation() == keyspace.getIncarnation())
        .filter(each -> each.getConversion().getState() == Conversion.State.STATE_PAUSED)
        .findAny()
        .map(source ->
            new FenceRollout(steps.shards(), steps.ticker())
                .apply(paused, source, ShardSteps.TIMEOUT))
        .orElseGet(() ->
            CompletableFuture.failedFuture(
                CapstanException.of(Failure.UNAVAILABLE, "the pause has already ended")));
  }

  @Override
  public long latestVersion() {
    return latestVersion;
  }
}

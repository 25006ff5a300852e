package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Completion;
import io.capstan.client.routing.Target;
import io.capstan.client.util.Stages;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A paginated scan or query, which merges the rows of all shards in the order of their keys or of
 * an index.
 *
 * <p>At level STRONG in a STRONG keyspace without history, each page is one snapshot of all shards,
 * unless an upgrade from release 3 is unfinished. Otherwise, each shard is read separately. Pages
 * are consistent with each other only in a {@link Snapshot}. A failed page can be requested again.
 *
 * <p>Thread safety: request one page at a time. Different threads may request successive pages.
 */
public final class Scanner {
  private final ScanRange range;
  private final Comparator<ByteString> order;
  private final @Nullable KeyFilter filter;
  private final @Nullable Snapshot snapshot;
  private ShardedReads reads;
  private ShardedReads.@Nullable Plan plan;
  private List<Cursor> cursors = List.of();
  private boolean started;
  private boolean perShard;
  private boolean ended;

  /** The start of the rows that no page has covered, or their end in a reverse scan. */
  private ByteString bound;

  /** The key to whose slice the scan is confined, if any. */
  private @Nullable ByteString neighbor;

  /** The query, if any. The range then only describes its pages, and the bound is a position. */
  private @Nullable IndexQuery query;

  /** Whether the filter has dropped rows, so that small requests would make little progress. */
  private volatile boolean sparse;

  private long emitted;
  private Optional<ScanPosition> position = Optional.empty();

  Scanner(
      ShardedReads reads,
      ScanRange range,
      @Nullable KeyFilter filter,
      @Nullable Snapshot snapshot) {
    this.snapshot = snapshot;
    this.bound = range.reverse() ? range.end() : range.start();
    this.filter = filter;
    this.reads = reads;
    this.range = range;
    Comparator<ByteString> forward = ByteString.unsignedLexicographicalComparator();
    this.order = range.reverse() ? forward.reversed() : forward;
  }

  /** Returns a scan that reads each shard separately at every level. */
  static Scanner perShard(ShardedReads reads, ScanRange range, @Nullable KeyFilter filter) {
    Scanner scanner = new Scanner(reads, range, filter, null);
    scanner.perShard = true;
    return scanner;
  }

  /** Returns a scan of only the slice of a key. */
  static Scanner beside(ShardedReads reads, ScanRange range, ByteString key) {
    Scanner scanner = perShard(reads, range, null);
    scanner.neighbor = key;
    return scanner;
  }

  static Scanner ofQuery(
      ShardedReads reads,
      IndexQuery query,
      long limit,
      @Nullable ScanPosition from,
      @Nullable Snapshot snapshot) {
    // The prefix ties positions to the query. Its bounds may move, as "an hour ago" does.
    ByteString conditions =
        query.toBuilder()
            .clearStart()
            .clearEnd()
            .clearLimit()
            .clearKeysOnly()
            .clearAfter()
            .build()
            .toByteString();
    int pageRows = query.getLimit() == 0 ? ScanRange.PAGE_ROWS : query.getLimit();
    ScanRange pages =
        new ScanRange(
            conditions, ByteString.EMPTY, ByteString.EMPTY, limit, query.getKeysOnly(), pageRows);
    if (from != null && !from.isOf(pages)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the position comes from a scan or another query; use the same index, values, tag and order");
    }
    Scanner scanner = new Scanner(reads, pages, null, snapshot);
    scanner.query = query;
    scanner.bound = from == null ? query.getAfter() : from.key();
    return scanner;
  }

  /**
   * Returns the next page, sending this and later requests with the given trace context.
   *
   * @param traceparent see {@link RequestOptions}
   */
  public CompletionStage<ScanPage> nextPage(String traceparent) {
    reads = reads.traced(traceparent);
    return nextPage();
  }

  /** Returns the next page. After the last page, returns an empty page that is marked last. */
  public CompletionStage<ScanPage> nextPage() {
    return read(1, Math.min(remainingRows(), range.pageRows()));
  }

  /**
   * Returns all remaining rows up to the range's limit as one page, which is one snapshot if any
   * page is. It may take several requests, each with its own deadline. After a failure, start a new
   * scan.
   */
  public CompletionStage<ScanPage> remaining() {
    return collect(new ArrayList<>(), new ArrayList<>());
  }

  private CompletionStage<ScanPage> collect(List<Row> rows, List<Receipt> receipts) {
    return read(remainingRows(), remainingRows())
        .thenCompose(page -> {
          rows.addAll(page.rows());
          receipts.addAll(page.receipts());
          return page.last()
              ? CompletableFuture.completedFuture(new ScanPage(rows, true, page.next(), receipts))
              : collect(rows, receipts);
        });
  }

  /** Reads a page. The numbers of rows apply only if it is a snapshot. */
  private CompletionStage<ScanPage> read(long rowsMin, long rowsMax) {
    if (isFinished()) {
      return CompletableFuture.completedFuture(new ScanPage(List.of(), true, next(), List.of()));
    }
    if (query != null) {
      return new SnapshotPages(reads, range, null, query, rowsMin, rowsMax)
          .read(bound, snapshot)
          .thenApply(this::advance);
    }
    if (readsSnapshots()) {
      started = false; // discards the buffered rows
      return new SnapshotPages(reads, range, filter, null, rowsMin, rowsMax)
          .read(bound, snapshot)
          .thenApply(this::advance)
          // A keyspace that was recreated as another kind has no snapshots.
          .exceptionallyCompose(failure ->
              readsSnapshots() ? CompletableFuture.failedFuture(failure) : read(rowsMin, rowsMax));
    }
    if (started) {
      return fill()
          .thenCompose(page ->
              page.isPresent()
                  ? CompletableFuture.completedFuture(page.get())
                  : read(rowsMin, rowsMax));
    }
    return (neighbor == null ? reads.plan(range) : reads.planBeside(neighbor))
        .thenAccept(this::start)
        .thenCompose(planned -> read(rowsMin, rowsMax));
  }

  private boolean readsSnapshots() {
    return snapshot != null || (!perShard && reads.scansSnapshots());
  }

  private ScanPage advance(SnapshotPages.Page page) {
    emitted += page.rows().size();
    if (query == null) {
      movePast(page.rows());
    } else {
      position = Optional.of(ScanPosition.at(range, page.next()));
    }
    bound = page.next();
    ended = bound.isEmpty();
    return new ScanPage(page.rows(), isFinished(), next(), page.receipts());
  }

  private void movePast(List<Row> rows) {
    if (!rows.isEmpty()) {
      position = Optional.of(ScanPosition.behind(range, rows.get(rows.size() - 1).key()));
      bound = position.get().key();
    }
  }

  private void start(ShardedReads.Plan current) {
    plan = current;
    started = true;
    cursors = current.targets().stream().map(target -> new Cursor(target, bound)).toList();
  }

  /** Reads the shards that have no buffered rows. Returns no page if another round is needed. */
  private CompletionStage<Optional<ScanPage>> fill() {
    cursors = cursors.stream().flatMap(this::followMigrations).toList();
    List<CompletableFuture<Completion>> fetches = new ArrayList<>();
    for (Cursor cursor : cursors) {
      if (cursor.needsRows()) {
        fetches.add(
            reads
                .scan(Objects.requireNonNull(plan), cursor.target, request(cursor), range.reverse())
                .thenApply(cursor::take));
      }
    }
    return Stages.allOf(fetches)
        .exceptionallyCompose(this::ignoreIfOutdated)
        .thenApply(this::merge);
  }

  /** Lets {@link #merge} plan again if the requests were planned for a dropped keyspace. */
  private CompletionStage<List<Completion>> ignoreIfOutdated(Throwable failure) {
    return plan != null && reads.isOutdated(plan)
        ? CompletableFuture.completedFuture(List.of())
        : CompletableFuture.failedFuture(failure);
  }

  /** Divides a cursor among the current owners of its slices, so that no node has to relay it. */
  private Stream<Cursor> followMigrations(Cursor cursor) {
    return cursor.needsRows()
        ? reads.divide(cursor.target).stream().map(target -> new Cursor(target, cursor.next))
        : Stream.of(cursor);
  }

  private Scan.Builder request(Cursor cursor) {
    int wanted = (int) Math.min(remainingRows(), range.pageRows());
    return range.request(cursor.next, sparse ? Math.max(wanted, ScanRange.PAGE_ROWS) : wanted);
  }

  private Optional<ScanPage> merge(List<Completion> fetched) {
    if ((plan != null && reads.isOutdated(plan)) || readsSnapshots()) {
      started = false;
      return Optional.empty();
    }
    List<Row> rows = new ArrayList<>();
    while (rows.size() < range.pageRows() && remainingRows() > 0) {
      Cursor next = nextRow();
      if (next == null) {
        break;
      }
      rows.add(Results.row(next.rows.remove()));
      emitted++;
    }
    movePast(rows);
    ended = cursors.stream().allMatch(Cursor::isDone);
    // A size limit or tombstones can cut a shard's page short. Never return an empty page early.
    return rows.isEmpty() && !isFinished()
        ? Optional.empty()
        : Optional.of(new ScanPage(rows, isFinished(), next(), reads.receipts(fetched)));
  }

  private Optional<ScanPosition> next() {
    return ended ? Optional.empty() : position;
  }

  private boolean isFinished() {
    return ended || remainingRows() == 0;
  }

  /** Returns the cursor with the next row, or null at the end or if a shard must be read first. */
  private @Nullable Cursor nextRow() {
    Cursor first = null;
    for (Cursor cursor : cursors) {
      if (cursor.needsRows()) {
        return null;
      }
      if (!cursor.isDone() && (first == null || order.compare(cursor.key(), first.key()) < 0)) {
        first = cursor;
      }
    }
    return first;
  }

  private long remainingRows() {
    return range.limit() == 0 ? Long.MAX_VALUE : range.limit() - emitted;
  }

  /** The scan position and buffered rows of one shard. */
  private final class Cursor {
    final Target target;
    final ArrayDeque<ScanResult.Row> rows = new ArrayDeque<>();
    ByteString next;
    boolean exhausted;

    Cursor(Target target, ByteString start) {
      this.target = target;
      this.next = start;
    }

    Completion take(Completion completion) {
      ScanResult page = Results.page(completion.outcome());
      rows.addAll(page.getRowsList());
      next = page.getNext();
      if (filter != null) {
        if (rows.removeIf(row -> !filter.matches(row.getKey()))) {
          sparse = true;
        }
        next = next.isEmpty() ? next : filter.skip(next, range.reverse());
      }
      exhausted = next.isEmpty();
      return completion;
    }

    ByteString key() {
      return rows.element().getKey();
    }

    boolean needsRows() {
      return rows.isEmpty() && !exhausted;
    }

    boolean isDone() {
      return exhausted && rows.isEmpty();
    }
  }
}

package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Completion;
import io.capstan.client.routing.Target;
import io.capstan.v1.Outcome;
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
 * A paginated scan that merges the rows of all shards in key order.
 *
 * <p>Each page of each shard is a separate read at the requested level, so the scan is not a
 * consistent snapshot. A failed page can be requested again.
 *
 * <p>Thread safety: request one page at a time. Different threads may request successive pages.
 */
public final class Scanner {
  private final ScanRange range;
  private final Comparator<ByteString> order;
  private final @Nullable KeyFilter filter;
  private ShardedReads reads;
  private ShardedReads.@Nullable Plan plan;
  private List<Cursor> cursors = List.of();
  private boolean started;

  /** The key to whose slice the scan is confined, if any. */
  private @Nullable ByteString neighbor;

  /** Whether the filter has dropped rows, so that small requests would make little progress. */
  private volatile boolean sparse;

  private long emitted;
  private Optional<ScanPosition> position = Optional.empty();

  Scanner(ShardedReads reads, ScanRange range, @Nullable KeyFilter filter) {
    this.filter = filter;
    this.reads = reads;
    this.range = range;
    Comparator<ByteString> forward = ByteString.unsignedLexicographicalComparator();
    this.order = range.reverse() ? forward.reversed() : forward;
  }

  /** Returns a scan of only the slice of a key. */
  static Scanner beside(ShardedReads reads, ScanRange range, ByteString key) {
    Scanner scanner = new Scanner(reads, range, null);
    scanner.neighbor = key;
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
    if (started) {
      return fill();
    }
    return (neighbor == null ? reads.plan(range) : reads.planBeside(neighbor))
        .thenCompose(this::start);
  }

  private CompletionStage<ScanPage> start(ShardedReads.Plan current) {
    plan = current;
    begin(current.targets());
    return fill();
  }

  private void begin(List<Target> targets) {
    started = true;
    ByteString first =
        position.map(ScanPosition::key).orElse(range.reverse() ? range.end() : range.start());
    cursors = targets.stream().map(target -> new Cursor(target, first)).toList();
  }

  private CompletionStage<ScanPage> fill() {
    if (remainingRows() == 0) {
      return CompletableFuture.completedFuture(new ScanPage(List.of(), true, next(), List.of()));
    }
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
    return ShardedReads.allOf(fetches)
        .exceptionallyCompose(this::ignoreIfOutdated)
        .thenCompose(this::merge);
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
    return Scan.newBuilder()
        .setPrefix(range.prefix())
        .setStart(range.reverse() ? range.start() : cursor.next)
        .setEnd(range.reverse() ? cursor.next : range.end())
        .setLimit(sparse ? Math.max(wanted, ScanRange.PAGE_ROWS) : wanted)
        .setKeysOnly(range.keysOnly());
  }

  private CompletionStage<ScanPage> merge(List<Completion> fetched) {
    if (plan != null && reads.isOutdated(plan)) {
      started = false;
      return nextPage();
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
    if (!rows.isEmpty()) {
      position = Optional.of(ScanPosition.behind(range, rows.get(rows.size() - 1).key()));
    }
    boolean last = remainingRows() == 0 || isExhausted();
    // A size limit or tombstones can cut a shard's page short. Never return an empty page early.
    return rows.isEmpty() && !last
        ? fill()
        : CompletableFuture.completedFuture(
            new ScanPage(rows, last, next(), reads.receipts(fetched)));
  }

  private Optional<ScanPosition> next() {
    return isExhausted() ? Optional.empty() : position;
  }

  private boolean isExhausted() {
    return started && cursors.stream().allMatch(Cursor::isDone);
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
      Outcome outcome = completion.outcome();
      ScanResult page = outcome.hasReverseScan() ? outcome.getReverseScan() : outcome.getScan();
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

package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Completion;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A reader of scan pages that each reflect one instant. One response usually suffices. If it has
 * too few rows, the reader starts the page again in a snapshot that it holds until the page is
 * complete.
 *
 * <p>A node merges the pages of a query at every level, so this class also reads those that are not
 * snapshots. It completes them with further requests, and holds nothing.
 *
 * @param query the query to send instead of scans of the range, if any
 * @param rowsMin the number of rows that a page needs unless the range ends
 */
record SnapshotPages(
    ShardedReads reads,
    ScanRange range,
    @Nullable KeyFilter filter,
    @Nullable IndexQuery query,
    long rowsMin,
    long rowsMax) {
  private static final Duration LIFETIME = Duration.ofMinutes(5);

  /** The rows up to the bound {@code next}, which is empty once the range has ended. */
  record Page(List<Row> rows, ByteString next, List<Receipt> receipts) {
    private static Page from(ByteString bound) {
      return new Page(new ArrayList<>(), bound, new ArrayList<>());
    }
  }

  /** Reads the page that begins at a bound, from the given snapshot or else from a new one. */
  CompletionStage<Page> read(ByteString bound, @Nullable Snapshot held) {
    Page empty = Page.from(bound);
    if (held != null) {
      return complete(empty, held, isSparse());
    }
    return readLatest(empty, bound);
  }

  private CompletionStage<Page> readLatest(Page begun, ByteString bound) {
    int rows = rows(begun, isSparse());
    return (query == null
            ? readLatest(range.request(begun.next(), rows).build())
            : reads.query(request(query, begun.next(), rows)))
        .thenApply(response -> extend(begun, response))
        .thenCompose(page -> {
          if (isComplete(page)) {
            return CompletableFuture.completedFuture(page);
          }
          return query == null || reads.scansSnapshots()
              ? readHolding(bound)
              : readLatest(page, bound);
        });
  }

  private CompletionStage<Completion> readLatest(Scan scan) {
    return reads
        .plan(range)
        .thenCompose(plan ->
            plan.targets().size() == 1
                ? readOneShard(plan, scan)
                : reads.read(SnapshotRequests.scan(scan, range.reverse())));
  }

  /**
   * Sends a plain scan. If the shard has split, the node relays it as a snapshot (sharding.md R21).
   */
  private CompletionStage<Completion> readOneShard(ShardedReads.Plan plan, Scan scan) {
    return reads
        .scan(plan, plan.targets().get(0), scan.toBuilder(), range.reverse())
        .exceptionallyCompose(failure ->
            reads.isOutdated(plan) ? readLatest(scan) : CompletableFuture.failedFuture(failure));
  }

  private CompletionStage<Page> readHolding(ByteString bound) {
    Transact.Builder firstKey =
        query == null
            ? SnapshotRequests.scan(range.request(bound, 1).setKeysOnly(true).build(), false)
            : SnapshotRequests.query(
                request(query.toBuilder().setKeysOnly(true).build(), bound, 1));
    return Snapshot.holdShardsOf(LIFETIME, reads, firstKey)
        .thenCompose(held -> {
          CompletionStage<Page> page = complete(Page.from(bound), held, filter != null);
          // The release is awaited, because a command may exit as soon as it has the page.
          return page.handle((done, failure) -> true)
              .thenCompose(ended -> held.closeAsync())
              .thenCompose(released -> page);
        })
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(asRetryable(failure)));
  }

  /** Hides the expiry of a snapshot that the caller never asked for. */
  private static Throwable asRetryable(Throwable thrown) {
    return CapstanException.from(thrown).failure() == Failure.SNAPSHOT_EXPIRED
        ? CapstanException.of(
            Failure.UNAVAILABLE,
            "the page's snapshot was lost or has expired; try again, or request fewer rows")
        : thrown;
  }

  private CompletionStage<Page> complete(Page begun, Snapshot held, boolean spareRows) {
    int rows = rows(begun, spareRows);
    Transact.Builder read =
        query == null
            ? SnapshotRequests.scan(range.request(begun.next(), rows).build(), range.reverse())
            : SnapshotRequests.query(request(query, begun.next(), rows));
    return held.read(reads, read)
        .thenApply(response -> extend(begun, response))
        .thenCompose(page ->
            isComplete(page)
                ? CompletableFuture.completedFuture(page)
                : complete(page, held, filter != null));
  }

  private boolean isSparse() {
    return filter != null && filter.isSparse();
  }

  private int rows(Page begun, boolean spareRows) {
    int wanted = (int) Math.min(rowsMax - begun.rows().size(), range.pageRows());
    return spareRows ? Math.max(wanted, ScanRange.PAGE_ROWS) : wanted;
  }

  private static IndexQuery request(IndexQuery query, ByteString after, int rows) {
    return query.toBuilder().setAfter(after).setLimit(rows).build();
  }

  /**
   * Appends a response to a page's lists. Surplus rows are dropped, and read again with the next
   * page.
   */
  private Page extend(Page begun, Completion response) {
    ScanResult result = Results.page(response.outcome());
    List<Row> rows = begun.rows();
    ByteString next = result.getNext();
    for (ScanResult.Row row : result.getRowsList()) {
      if (filter == null || filter.matches(row.getKey())) {
        if (rows.size() == rowsMax) {
          next = ScanPosition.behind(range, rows.get(rows.size() - 1).key()).key();
          break;
        }
        rows.add(Results.row(row));
      }
    }
    begun.receipts().addAll(reads.receipts(List.of(response)));
    return new Page(
        rows,
        filter == null || next.isEmpty() ? next : filter.skip(next, range.reverse()),
        begun.receipts());
  }

  private boolean isComplete(Page page) {
    return page.rows().size() >= rowsMin || page.next().isEmpty();
  }
}

package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.core.Row;
import io.capstan.server.replication.quorum.PageRequest;
import io.capstan.server.replication.quorum.RowPage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One page of a scan, filled from successive quorum reads until it has enough live rows. Tombstones
 * and expired rows do not count toward the page's limits, but have a budget of their own.
 *
 * <p>Replicas cannot skip such rows themselves, because a tombstone on one replica must hide the
 * older row on another. Not thread-safe; the reads run one at a time.
 */
final class PageFill {
  private static final int DEAD_ROWS_MAX = 10_000;
  private static final long DEAD_BYTES_MAX = 8L * Limits.SCAN_BYTES_MAX;

  /** The number of extra rows that the next read requests for each dead row found so far. */
  private static final int GROWTH = 8;

  private final PageRequest request;
  private final Predicate<Row> isLive;
  private final List<RowPage.Entry> rows = new ArrayList<>();
  private final Set<String> nodes = new TreeSet<>();
  private @Nullable ByteString next;
  private int liveRows;
  private long liveBytes;
  private long deadBytes;

  PageFill(PageRequest request, Predicate<Row> isLive) {
    this.request = request;
    this.isLive = isLive;
  }

  /** Merges and appends the replicas' responses to one read. */
  void add(PageRequest read, Map<String, RowPage> pages) {
    RowPage merged = RowPage.merge(pages.values(), read.order(), read.rows(), read.bytes());
    nodes.addAll(pages.keySet());
    next = merged.next();
    for (RowPage.Entry entry : merged.rows()) {
      if (liveRows == request.rows() || liveBytes >= request.bytes()) {
        next = entry.key();
        return;
      }
      rows.add(entry);
      if (isLive.test(entry.row())) {
        liveRows++;
        liveBytes += entry.bytes();
      } else {
        deadBytes += entry.bytes();
      }
    }
  }

  /** Returns the next read, or empty if the page is complete or the budget is spent. */
  Optional<PageRequest> nextRead() {
    int deadRows = rows.size() - liveRows;
    // Most of another read would be discarded if large rows have already half filled the page.
    boolean full = liveRows == request.rows() || liveBytes >= request.bytes() / 2;
    boolean spent = deadRows >= DEAD_ROWS_MAX || deadBytes >= DEAD_BYTES_MAX;
    if (next == null || deadRows == 0 || full || spent) {
      return Optional.empty();
    }
    int wanted = request.rows() - liveRows + GROWTH * deadRows;
    return Optional.of(request.from(next, Math.min(wanted, Limits.SCAN_ROWS_MAX)));
  }

  /** Returns the merged rows, including tombstones and expired rows. */
  RowPage page() {
    return new RowPage(rows, next);
  }

  /** Returns the replicas that contributed to the page. */
  Set<String> nodes() {
    return nodes;
  }
}

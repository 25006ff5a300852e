package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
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

  private final Map<String, List<RowPage>> responses = new HashMap<>();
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
    // An inline read returns a stored page, which is sorted and within the limits.
    RowPage merged =
        read.inline() && pages.size() == 1
            ? pages.values().iterator().next()
            : RowPage.merge(pages.values(), read.order(), read.rows(), read.bytes());
    pages.forEach(
        (node, page) -> responses.computeIfAbsent(node, unused -> new ArrayList<>()).add(page));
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
    return responses.keySet();
  }

  /**
   * Returns the latest stamp among the page's unsettled rows.
   *
   * @param isSettled tests a key, given the replicas that returned the page's version of it
   */
  Optional<Stamp> latestUnsettled(BiPredicate<ByteString, Set<String>> isSettled) {
    record Copy(ByteString key, Version version) {
      Copy(RowPage.Entry entry) {
        this(entry.key(), entry.row().version());
      }
    }
    Map<Copy, Set<String>> holders = new HashMap<>();
    for (var response : responses.entrySet()) {
      for (RowPage page : response.getValue()) {
        for (RowPage.Entry entry : page.rows()) {
          holders
              .computeIfAbsent(new Copy(entry), unused -> new HashSet<>())
              .add(response.getKey());
        }
      }
    }
    return rows.stream()
        .filter(
            entry -> !isSettled.test(entry.key(), holders.getOrDefault(new Copy(entry), Set.of())))
        .map(entry -> LastWriteWins.stamp(entry.row()))
        .max(Comparator.naturalOrder());
  }
}

package io.capstan.server.cluster.conversion;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.ScanOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;

/**
 * The scans of an EVENTUAL source's slices that are marked whole. One call at a time.
 *
 * <p>If all replicas of a slice have the same digest when its scan begins, only the nearest is
 * read, and otherwise all are. The slice's keys must not be read in any other way until the scan
 * ends, because a page from one replica could then replace a later row.
 */
final class SliceScans {
  /** The pages that are read at once. Each has up to 2 MiB from each replica. */
  private static final int PAGES_MAX = 8;

  private static final int BYTES_AT_ONCE = 3 << 20;

  /** A replica that must first build its Merkle tree is not worth waiting for. */
  private static final Duration DIGEST_TIMEOUT = Duration.ofSeconds(1);

  private final AllReplicas replicas;
  private final int keyspace;
  private final List<Scan> scans = new ArrayList<>();

  // Estimates from the latest slices and pages.
  private long sliceRows = Limits.SCAN_ROWS_MAX;
  private long pageBytes = Limits.SCAN_BYTES_MAX;

  /** The scan of one slice, or of small slices that are read from the same nodes. */
  private static final class Scan {
    final List<String> nodes;
    final List<Integer> slices = new ArrayList<>();
    final List<TrackerCursor.Marks> marks = new ArrayList<>();
    long rows;
    ByteString next = ByteString.EMPTY;

    Scan(List<String> nodes) {
      this.nodes = nodes;
    }
  }

  /** The nodes from which a slice is read, and about how many rows it has. */
  private record Plan(List<String> nodes, long rows) {}

  SliceScans(AllReplicas replicas, int keyspace) {
    this.replicas = replicas;
    this.keyspace = keyspace;
  }

  /** Returns the slices whose scans have begun and not ended. */
  List<Integer> slices() {
    return scans.stream().flatMap(scan -> scan.slices.stream()).toList();
  }

  /**
   * Begins to scan as many of the first slices as keep the replicas busy, and returns them.
   *
   * @param marks returns the marks that a scan of a slice covers if it begins now
   */
  CompletionStage<Set<Integer>> begin(
      Collection<Integer> waiting, IntFunction<List<TrackerCursor.Marks>> marks) {
    long free = Math.max(0, PAGES_MAX - scans.size());
    long count = free * Math.max(1, Limits.SCAN_ROWS_MAX / Math.max(1, sliceRows));
    return AllReplicas.forEach(waiting.stream().limit(count).toList(), this::plan)
        .thenApply(plans -> {
          Map<List<String>, Scan> latest = new HashMap<>();
          plans.forEach((slice, plan) -> add(slice, plan, marks.apply(slice), latest));
          plans.values().stream()
              .mapToLong(Plan::rows)
              .average()
              .ifPresent(rows -> sliceRows = (long) rows);
          return plans.keySet();
        });
  }

  private void add(
      int slice, Plan plan, List<TrackerCursor.Marks> marks, Map<List<String>, Scan> latest) {
    Scan scan = latest.get(plan.nodes());
    if (scan == null || scan.rows + plan.rows() > Limits.SCAN_ROWS_MAX) {
      scan = new Scan(plan.nodes());
      latest.put(plan.nodes(), scan);
      scans.add(scan);
    }
    scan.slices.add(slice);
    scan.marks.addAll(marks);
    scan.rows += plan.rows();
  }

  private CompletionStage<Plan> plan(int slice) {
    List<String> holders = replicas.holders(slice).stream().sorted().toList();
    return AllReplicas.forEach(holders, node -> digest(node, slice))
        .thenApply(digests -> {
          List<Optional<SliceSum>> distinct = digests.values().stream().distinct().toList();
          long rows = distinct.get(0).map(SliceSum::rows).orElse((long) Limits.SCAN_ROWS_MAX);
          if (distinct.size() > 1 || distinct.get(0).isEmpty()) {
            return new Plan(holders, rows);
          }
          return new Plan(rows == 0 ? List.of() : List.of(replicas.nearest(slice)), rows);
        });
  }

  private CompletionStage<Optional<SliceSum>> digest(String node, int slice) {
    return replicas
        .call(node, DIGEST_TIMEOUT, replica -> replica.sum(keyspace, slice))
        .handle((sum, failure) -> Optional.ofNullable(sum));
  }

  /** Reads the next page of the first scans. Pages that do not fit are read again later. */
  CompletionStage<Void> readInto(ReadRows batch) {
    if (batch.room() == 0 || scans.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    int rows = Math.min(batch.room(), Limits.SCAN_ROWS_MAX);
    long fit = Math.min((batch.room() + rows - 1) / rows, BYTES_AT_ONCE / pageBytes);
    List<Scan> first = scans.stream().limit(Math.max(1, Math.min(PAGES_MAX, fit))).toList();
    return AllReplicas.forEach(first, scan -> page(scan, rows))
        .thenAccept(pages -> {
          pageBytes = 1 + pages.values().stream().mapToLong(RowPage::bytes).max().orElse(0);
          pages.forEach((scan, page) -> advance(scan, page, batch));
        });
  }

  private void advance(Scan scan, RowPage page, ReadRows batch) {
    if (batch.room() == 0) {
      return;
    }
    page.rows().forEach(entry -> batch.add(entry.key(), entry.row()));
    ByteString next = page.next();
    if (next == null) {
      scans.remove(scan);
      batch.cover(scan.marks);
    } else {
      scan.next = next;
    }
  }

  private CompletionStage<RowPage> page(Scan scan, int rows) {
    PageRequest request =
        new PageRequest(
            keyspace,
            scan.slices,
            ByteString.EMPTY,
            scan.next,
            ByteString.EMPTY,
            ScanOrder.FORWARD,
            rows,
            Limits.SCAN_BYTES_MAX,
            false);
    return AllReplicas.forEach(
            scan.nodes, node -> replicas.call(node, replica -> replica.page(request)))
        .thenApply(pages -> merge(List.copyOf(pages.values()), rows));
  }

  private static RowPage merge(List<RowPage> pages, int rows) {
    return pages.stream().allMatch(page -> page.equals(pages.get(0))) && !pages.isEmpty()
        ? pages.get(0)
        : RowPage.merge(pages, ScanOrder.FORWARD, rows, Limits.SCAN_BYTES_MAX);
  }
}

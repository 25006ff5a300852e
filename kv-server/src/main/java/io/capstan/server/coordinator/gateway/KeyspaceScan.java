package io.capstan.server.coordinator.gateway;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.Token;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.SliceRange;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One page of a scan or query of a whole keyspace, merged from one page per shard or set of
 * replicas.
 *
 * <p>The page ends at a boundary up to which every subrequest is complete, so that key is the only
 * state between pages. Each subrequest moves the boundary closer, and later subrequests read only
 * up to it. With N subrequests, a page of L rows therefore reads about L log N rows rather than L
 * N.
 */
final class KeyspaceScan implements SplitRead {
  private static final Comparator<ByteString> ASCENDING =
      ByteString.unsignedLexicographicalComparator();

  private final List<Scan> subrequests;
  private final @Nullable IndexQuery query;
  private final int count;
  private final boolean reverse;
  private final int limit;
  private final Comparator<ByteString> order;
  private final NavigableMap<ByteString, ScanResult.Row> rows;

  /**
   * The page's exclusive end, its inclusive start in a reverse scan, or its last position in a
   * query. Empty if unbounded.
   */
  private ByteString boundary = ByteString.EMPTY;

  KeyspaceScan(List<Scan> subrequests, boolean reverse) {
    this(subrequests, null, subrequests.size(), reverse, subrequests.get(0).getLimit());
  }

  /** Creates the page of a query, whose subrequests differ only in their headers. */
  KeyspaceScan(IndexQuery query, int count) {
    this(List.of(), query, count, query.getReverse(), query.getLimit());
  }

  private KeyspaceScan(
      List<Scan> subrequests, @Nullable IndexQuery query, int count, boolean reverse, int limit) {
    this.subrequests = subrequests;
    this.query = query;
    this.count = count;
    this.reverse = reverse;
    this.limit = Scans.rowsMax(limit);
    this.order = reverse ? ASCENDING.reversed() : ASCENDING;
    this.rows = new TreeMap<>(order);
  }

  static void requireWhole(Scan scan) {
    if (scan.getShard() != 0 || scan.getSlicesCount() > 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a scan of a whole keyspace names no shard or slices");
    }
  }

  static KeyspaceScan of(ClusterState state, String keyspace, Scan scan, boolean reverse) {
    requireWhole(scan);
    Stream<Scan.Builder> subrequests =
        state.isEventual(keyspace)
            ? sliceGroups(state, state.keyspace(keyspace, 0), scan).stream()
                .map(slices -> scan.toBuilder().addAllSlices(slices))
            : // The relay divides each initial shard among the current ones.
            state
                .layout()
                .initialShardsOf(state.keyspace(keyspace, 0), Scans.keys(scan))
                .mapToObj(shard -> scan.toBuilder().setShard(shard));
    return new KeyspaceScan(subrequests.map(Scan.Builder::build).toList(), reverse);
  }

  private static List<List<Integer>> sliceGroups(ClusterState state, Keyspace keyspace, Scan scan) {
    SliceRange slices = ShardLayout.slicesOf(keyspace, Scans.keys(scan));
    return slices.getCount() == 1
        ? List.of(List.of(slices.getFirst()))
        : SplitRead.groupByReplicas(state, Token.SLICES, slice -> slice);
  }

  @Override
  public int subrequests() {
    return count;
  }

  @Override
  public Operation subrequest(int index) {
    if (query != null) {
      return Operation.newBuilder()
          .setQuery(boundary.isEmpty() ? query : query.toBuilder().setUntil(boundary).build())
          .build();
    }
    Scan.Builder subrequest = subrequests.get(index).toBuilder();
    if (reverse) {
      return Operation.newBuilder()
          .setReverseScan(boundary.isEmpty() ? subrequest : subrequest.setStart(boundary))
          .build();
    }
    return Operation.newBuilder()
        .setScan(boundary.isEmpty() ? subrequest : subrequest.setEnd(boundary))
        .build();
  }

  @Override
  public void add(int index, Outcome outcome) {
    ScanResult page = Scans.page(outcome);
    page.getRowsList().forEach(row -> rows.put(Scans.sortKey(row), row));
    narrow(page.getNext());
    narrow(sizeBoundary());
    if (!boundary.isEmpty()) {
      rows.tailMap(boundary, !includesBoundary()).clear();
    }
  }

  private boolean includesBoundary() {
    return reverse || query != null;
  }

  private void narrow(ByteString key) {
    if (!key.isEmpty() && (boundary.isEmpty() || order.compare(key, boundary) < 0)) {
      boundary = key;
    }
  }

  /** Returns the boundary that keeps the page within its limits, or empty if all rows fit. */
  private ByteString sizeBoundary() {
    int taken = 0;
    long bytes = 0;
    ByteString previous = ByteString.EMPTY;
    for (ScanResult.Row row : rows.values()) {
      if (taken == limit || bytes >= Limits.SCAN_BYTES_MAX) {
        return includesBoundary() ? previous : row.getKey();
      }
      taken++;
      bytes += Scans.bytes(row);
      previous = Scans.sortKey(row);
    }
    return ByteString.EMPTY;
  }

  @Override
  public Outcome outcome() {
    var page = ScanResult.newBuilder().addAllRows(rows.values()).setNext(boundary);
    Outcome.Builder outcome = Outcome.newBuilder();
    return (query == null ? outcome.setScan(page) : outcome.setQuery(page)).build();
  }
}

package io.capstan.server.eventual.crdt;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.KeySlices;
import io.capstan.ring.PartKey;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.ScanOrder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Pages of a keyspace with siblings, which scans present as part rows only (crdts.md Q10). */
public final class PartPages {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private PartPages() {}

  /** Returns the request for a full page of the rows with a prefix in one slice. */
  public static PageRequest request(
      int incarnation, int slice, ByteString prefix, ByteString start) {
    return new PageRequest(
        incarnation,
        List.of(slice),
        prefix,
        start,
        ByteString.EMPTY,
        ScanOrder.FORWARD,
        Limits.SCAN_ROWS_MAX,
        Limits.SCAN_BYTES_MAX,
        false);
  }

  /** Returns the part rows of a page that are not tombstones. */
  public static List<Part> parts(RowPage page) {
    return page.rows().stream()
        .filter(entry -> !entry.row().isDeleted())
        .flatMap(entry -> part(entry).stream())
        .toList();
  }

  private static Optional<Part> part(RowPage.Entry entry) {
    return PartKey.parse(entry.key()).map(key -> new Part(key, entry.row()));
  }

  /**
   * Returns the CRDT whose state row lies below the range that a page covers, although its parts
   * may lie within that range.
   */
  public static Optional<CrdtKey> straddling(PageRequest request, RowPage page) {
    ByteString next = request.order() == ScanOrder.REVERSE ? page.next() : null;
    ByteString lowest = Collections.max(List.of(request.prefix(), request.start()), ORDER);
    return CrdtKey.containing(next == null ? lowest : next)
        .filter(
            crdt -> request.slices().contains(KeySlices.of(request.keyspaceIncarnation(), crdt)))
        .filter(crdt -> !covers(request, page, crdt.row()));
  }

  /**
   * Adds the parts that the state rows of a page stand for, and turns every row that readers must
   * not see into a tombstone. The result may exceed the limits of the request.
   *
   * @param page a page with payloads
   * @param straddling the state row of the CRDT returned by {@link #straddling}, if there is one
   */
  public static RowPage expand(
      PageRequest request, RowPage page, Optional<RowPage.Entry> straddling) {
    Map<CrdtKey, Row> states = new HashMap<>();
    Map<CrdtKey, List<Part>> stored = new HashMap<>();
    for (RowPage.Entry entry : Stream.concat(straddling.stream(), page.rows().stream()).toList()) {
      CrdtKey.containing(entry.key())
          .ifPresent(crdt -> {
            List<Part> parts = stored.computeIfAbsent(crdt, unused -> new ArrayList<>());
            if (entry.row().isCrdt()) {
              states.put(crdt, entry.row());
            } else {
              part(entry).ifPresent(parts::add);
            }
          });
    }
    Map<ByteString, Row> rows = new TreeMap<>(request.order().comparator());
    page.rows().forEach(entry -> rows.put(entry.key(), Row.tombstone(entry.row().version())));
    stored.forEach((crdt, parts) ->
        new PartView(crdt, states.get(crdt))
            .parts(parts, key -> covers(request, page, key.row()))
            .forEach(part -> rows.put(part.key().row(), part.row())));
    return new RowPage(
        rows.entrySet().stream()
            .map(row -> new RowPage.Entry(row.getKey(), row.getValue()))
            .toList(),
        page.next());
  }

  private static boolean covers(PageRequest request, RowPage page, ByteString key) {
    ByteString next = page.next();
    return key.startsWith(request.prefix())
        && ORDER.compare(key, request.start()) >= 0
        && (request.end().isEmpty() || ORDER.compare(key, request.end()) < 0)
        && (next == null || request.order().comparator().compare(key, next) < 0);
  }
}

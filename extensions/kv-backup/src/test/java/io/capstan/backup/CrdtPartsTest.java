package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.log.v1.Tally;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Counters;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CrdtPartsTest {
  private static final ByteString KEY = text("key");

  private final Map<ByteString, Row> stored =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  @Test
  void entriesBecomePartsAndRemovedPartsAreLeftOut() {
    PartKey kept = PartKey.near(KEY, PartKey.Kind.FIELD, text("kept"), 1 << 10);
    PartKey replaced = PartKey.near(KEY, PartKey.Kind.FIELD, text("field"), 1 << 20);
    PartKey entry = PartKey.near(KEY, PartKey.Kind.FIELD, text("field"), 1 << 30);
    store(kept, 1, "of release 2");
    store(replaced, 1, "old");
    stored.put(
        PartKey.near(KEY, PartKey.Kind.FIELD, text("deleted"), 0).row(), Row.tombstone(stamp(1)));
    CrdtEntry.Builder added =
        CrdtEntry.newBuilder().setId(entry.id()).setName(entry.name()).setValue(text("new"));
    added.setVersion(ByteString.copyFrom(stamp(2).toBytes()));
    store(PartKey.Kind.FIELD, Entries.addition(added.build(), List.of(replaced.id())));

    assertEquals(Map.of(kept, "of release 2", entry, "new"), restored());
  }

  @Test
  void aCounterKeepsItsValueAndTheMarkersOfFoldedRequestIds() {
    PartKey total = PartKey.near(KEY, PartKey.Kind.COUNT, ByteString.EMPTY, 1L << 40);
    PartKey folded = Part.request(KEY, text("folded"));
    PartKey sealed = Part.request(KEY, text("sealed"));
    PartKey recent = Part.request(KEY, text("recent"));
    Tally.Builder added =
        Tally.newBuilder()
            .setRequestsBeforeMillis(5)
            .setRequestsSum(ByteString.copyFrom(new byte[] {20}));
    added.addWritersBuilder().setId(1).setSequence(1).setTotal(1).setLeaseUntilMillis(100);
    store(PartKey.Kind.COUNT, Counters.update(CounterState.newBuilder().setAdded(added), 9));
    store(folded, 4, "20"); // absorbed, but not deleted yet
    store(Part.marker(folded), 5, "20");
    store(sealed, 6, "300");
    store(Part.marker(sealed), 7, "300");
    store(recent, 8, "4000");
    store(total, 1, "50000");

    assertEquals(
        Map.of(
            Part.share(KEY),
            "21",
            Part.marker(folded),
            "20",
            sealed,
            "300",
            recent,
            "4000",
            total,
            "50000"),
        restored(false));
    assertEquals(
        Map.of(
            Part.share(KEY),
            "4321",
            Part.marker(folded),
            "20",
            Part.marker(sealed),
            "300",
            Part.marker(recent),
            "4000",
            total,
            "50000"),
        restored());
  }

  @Test
  void aDeletedCounterRestoresOnlyLaterAdditions() {
    PartKey total = PartKey.near(KEY, PartKey.Kind.COUNT, ByteString.EMPTY, 1L << 40);
    CrdtState state =
        Counters.contribution(
            Tally.Writer.newBuilder().setId(1).setTotal(7).setLeaseUntilMillis(100).build(), 1);
    List<Part> seen = List.of(new Part(total, Row.of(stamp(1), text("100"))));
    store(
        PartKey.Kind.COUNT,
        CrdtRows.merge(state, Counters.deletion(observed(CrdtRows.encode(state), seen))));
    store(total, 3, "101");

    assertEquals(Map.of(total, "1"), restored());
  }

  @Test
  void aDeletedAdditionKeepsItsRequestId() {
    PartKey request = Part.request(KEY, text("id"));
    store(request, 1, "100");
    List<Part> seen = List.of(new Part(request, Row.of(stamp(1), text("100"))));
    store(PartKey.Kind.COUNT, Counters.deletion(observed(null, seen)));

    assertEquals(Map.of(Part.share(KEY), "0", Part.marker(request), "100"), restored());
  }

  private static CounterState observed(@Nullable Row state, List<Part> parts) {
    return new PartView(new CrdtKey(KEY, PartKey.Kind.COUNT), state).observed(parts, 2);
  }

  private void store(PartKey part, long millis, String value) {
    stored.put(part.row(), Row.of(stamp(millis), text(value)));
  }

  private void store(PartKey.Kind kind, CrdtState state) {
    stored.put(new CrdtKey(KEY, kind).row(), CrdtRows.encode(state));
  }

  private Map<PartKey, String> restored() {
    return restored(true);
  }

  private Map<PartKey, String> restored(boolean foldsRequests) {
    CrdtParts parts = new CrdtParts(foldsRequests);
    stored.forEach(parts::add);
    parts.flush();
    return Stream.generate(parts::poll)
        .takeWhile(Objects::nonNull)
        .collect(Collectors.toMap(Part::key, part -> part.row().payload().toStringUtf8()));
  }

  private static Stamp stamp(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 1, 2, 3);
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}

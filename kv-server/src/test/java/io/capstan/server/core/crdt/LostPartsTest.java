package io.capstan.server.core.crdt;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.core.Row;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.math.BigInteger;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Deletions of a counter that have observed a part row which was then lost with its only disk. */
class LostPartsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("visits");
  private static final long SEALED_MILLIS = 50;

  @Test
  void foldingDoesNotSubtractALostAddition() {
    List<Part> stored = List.of(request("kept", 20, 1));

    CrdtState folded = folded(deletionOf(request("lost", 10, 64)), stored);

    assertEquals(1, value(folded, stored));
    assertEquals(1, value(folded, List.of()));
  }

  @Test
  void anAdditionThatWasRepeatedAfterItsDeletionStaysDeleted() {
    List<Part> stored = List.of(request("repeated", SEALED_MILLIS + 1, 64));

    assertEquals(0, value(folded(deletionOf(request("repeated", 10, 64)), stored), stored));
  }

  @Test
  void aDeletionHidesAnEarlierTotalThanItObserved() {
    PartKey total = PartKey.near(KEY, PartKey.Kind.COUNT, ByteString.EMPTY, 1L << 40);
    CrdtState deleted = deletionOf(part(total, 20, 5));

    assertEquals(0, value(deleted, List.of(part(total, 10, 1))));
    assertEquals(2, value(deleted, List.of(part(total, 40, 7))));
  }

  private static CrdtState deletionOf(Part observed) {
    return Counters.deletion(
        Counters.observed(CrdtState.getDefaultInstance(), List.of(observed), 30));
  }

  private static CrdtState folded(CrdtState state, List<Part> stored) {
    var seal = CounterState.newBuilder().setSealedBeforeMillis(SEALED_MILLIS).setSealedAtMillis(60);
    return Counters.folded(CrdtRows.merge(state, Counters.update(seal, 0)), stored, 70);
  }

  private static long value(CrdtState state, List<Part> stored) {
    return new PartView(new CrdtKey(KEY, PartKey.Kind.COUNT), CrdtRows.encode(state))
        .parts(stored, part -> true).stream().mapToLong(part -> part.amount().longValue()).sum();
  }

  private static Part request(String id, long millis, long amount) {
    return part(Part.request(KEY, ByteString.copyFromUtf8(id)), millis, amount);
  }

  private static Part part(PartKey key, long millis, long amount) {
    Stamp stamp = new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
    return new Part(key, Row.of(stamp, Part.payload(BigInteger.valueOf(amount))));
  }
}

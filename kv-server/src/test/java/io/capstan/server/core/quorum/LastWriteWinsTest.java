package io.capstan.server.core.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.version.HybridTime;
import io.capstan.version.LogVersion;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LastWriteWinsTest {
  private static final int ROUNDS = 2000;

  static Row row(long time, long writer, String value) {
    Stamp stamp = new Stamp(new HybridTime(time), 0, writer, 0);
    return Row.of(stamp, ByteString.copyFromUtf8(value));
  }

  @Test
  void theFirstRowIsStored() {
    var merged = LastWriteWins.merge(null, row(1, 1, "a"));
    assertEquals(Fate.STORED, merged.fate());
    assertEquals(row(1, 1, "a"), merged.row());
  }

  @Test
  void theLaterStampWinsInEitherArrivalOrder() {
    Row early = row(1, 9, "early");
    Row late = row(2, 1, "late");
    assertEquals(late, LastWriteWins.merge(early, late).row());
    assertEquals(Fate.STORED, LastWriteWins.merge(early, late).fate());
    assertEquals(late, LastWriteWins.merge(late, early).row());
    assertEquals(Fate.SUPERSEDED, LastWriteWins.merge(late, early).fate());
  }

  @Test
  void aTombstoneBeatsAnEarlierValueAndLosesToALaterOne() {
    Row deleted = Row.tombstone(new Stamp(new HybridTime(5), 0, 0, 0));
    assertEquals(deleted, LastWriteWins.merge(deleted, row(4, 0, "old")).row());
    assertEquals(row(6, 0, "new"), LastWriteWins.merge(deleted, row(6, 0, "new")).row());
  }

  @Test
  void aDuplicateRowIsReportedAsKnown() {
    assertEquals(Fate.KNOWN, LastWriteWins.merge(row(1, 1, "a"), row(1, 1, "a")).fate());
  }

  @Test
  void aStampCollisionResolvesIdenticallyInEitherOrder() {
    var here = LastWriteWins.merge(row(1, 1, "a"), row(1, 1, "b"));
    var there = LastWriteWins.merge(row(1, 1, "b"), row(1, 1, "a"));
    assertEquals(Fate.CONFLICT, here.fate());
    assertEquals(Fate.CONFLICT, there.fate());
    assertEquals(here.row(), there.row());
  }

  /** The tie-break must never change, because replicas of different releases must converge. */
  @Test
  void aStampTieIsWonByTheLargerValueInUnsignedOrder() {
    Comparator<ByteString> order = ByteString.unsignedLexicographicalComparator();
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(8);
    for (int round = 0; round < ROUNDS; round++) {
      ByteString a = value(random);
      ByteString b = value(random);
      Stamp stamp = new Stamp(new HybridTime(1), 0, 1, 0);
      ByteString winner = LastWriteWins.merge(Row.of(stamp, a), Row.of(stamp, b)).row().payload();
      assertEquals(order.compare(a, b) > 0 ? a : b, winner);
    }
  }

  /** Returns 20 zero bytes followed by up to two bytes from an alphabet of three. */
  private static ByteString value(RandomGenerator random) {
    byte[] bytes = new byte[20 + random.nextInt(3)];
    for (int i = random.nextInt(20, 23); i < bytes.length; i++) {
      bytes[i] = (byte) (random.nextInt(3) * 0x7F);
    }
    return ByteString.copyFrom(bytes);
  }

  @Test
  void mergesConvergeDespiteRedeliveryInAnyOrder() {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(7);
    for (int round = 0; round < ROUNDS; round++) {
      List<Row> rows =
          IntStream.range(0, 4)
              .mapToObj(i -> row(random.nextInt(3), random.nextInt(2), "v" + random.nextInt(3)))
              .toList();
      assertEquals(mergeShuffled(rows, random), mergeShuffled(rows, random), rows::toString);
    }
  }

  /** Delivers each row one to three times, in random order. */
  private static Row mergeShuffled(List<Row> rows, RandomGenerator random) {
    List<Row> arrivals = new ArrayList<>();
    for (Row row : rows) {
      for (int copies = random.nextInt(1, 4); copies > 0; copies--) {
        arrivals.add(random.nextInt(arrivals.size() + 1), row);
      }
    }
    Row present = LastWriteWins.merge(null, arrivals.remove(0)).row();
    for (Row arriving : arrivals) {
      present = LastWriteWins.merge(present, arriving).row();
    }
    return present;
  }

  @Test
  void anAbsentRowLosesToAnyRow() {
    assertNull(LastWriteWins.later(null, null));
    assertEquals(row(1, 1, "a"), LastWriteWins.later(null, row(1, 1, "a")));
    assertEquals(row(1, 1, "a"), LastWriteWins.later(row(1, 1, "a"), null));
  }

  @Test
  void aRowOfAStrongKeyspaceHasNoStamp() {
    Row strong = Row.of(new LogVersion(1, 0), ByteString.EMPTY);
    assertThrows(IllegalArgumentException.class, () -> LastWriteWins.stamp(strong));
  }
}

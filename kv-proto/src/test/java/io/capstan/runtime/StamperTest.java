package io.capstan.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import org.junit.jupiter.api.Test;

class StamperTest {
  private final Stamper stamper = new Stamper(Randoms.seeded(1));

  @Test
  void stampsIncreaseEvenIfTheClockStallsOrStepsBack() {
    Stamp first = stamper.next(1000);
    Stamp second = stamper.next(1000);
    Stamp third = stamper.next(10);
    assertEquals(1000, first.time().millis());
    assertTrue(first.compareTo(second) < 0);
    assertTrue(second.compareTo(third) < 0);
  }

  @Test
  void aStampIsLaterThanAllObservedStamps() {
    Stamp seen = new Stamp(HybridTime.ofMillis(5000), -1, -1, 7);
    stamper.seen(seen);
    assertTrue(seen.compareTo(stamper.next(1000)) < 0);
    stamper.seen(new Stamp(HybridTime.ofMillis(10), 0, 0, 0));
    assertTrue(seen.compareTo(stamper.next(1000)) < 0);
  }

  @Test
  void stampersHaveDistinctWriterIds() {
    Stamp mine = stamper.next(1);
    Stamp other = new Stamper(Randoms.seeded(2)).next(1);
    assertNotEquals(mine.writerHigh(), other.writerHigh());
    assertNotEquals(mine.writerLow(), other.writerLow());
  }

  @Test
  void aRejectionResetsTheClockOnceTheWallClockIsCorrected() {
    stamper.rejected(stamper.next(9000));
    assertEquals(9001, stamper.next(9001).time().millis());
    assertEquals(1000, stamper.next(1000).time().millis());
    assertEquals(1000, stamper.next(900).time().millis(), "one rejection resets it once");
  }

  @Test
  void aRejectionIsVoidOnceALaterStampIsAccepted() {
    stamper.rejected(stamper.next(9000));
    Stamp accepted = stamper.next(9000);
    stamper.seen(accepted);
    assertTrue(accepted.compareTo(stamper.next(1000)) < 0);
  }

  @Test
  void aPredecessorNeitherAdvancesNorResetsTheClock() {
    Stamp before = stamper.next(1000);
    Stamp future = new Stamp(HybridTime.ofMillis(9000), -1, -1, 7);
    Stamp first = stamper.nextAfter(future, 1000);
    Stamp second = stamper.nextAfter(future, 1000);
    assertTrue(future.compareTo(first) < 0);
    Stamp derived =
        new Stamp(first.time(), first.writerHigh(), first.writerLow(), first.sequence() + 1);
    assertTrue(derived.compareTo(second) < 0);

    stamper.rejected(second);
    Stamp after = stamper.next(900);
    assertEquals(1000, after.time().millis());
    assertTrue(before.compareTo(after) < 0);
  }
}

package io.capstan.server.frontend.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

class SeenFramesTest {
  private final LongAdder dropped = new LongAdder();
  private final SeenFrames seen = new SeenFrames(dropped);

  @Test
  void aFrameIsNewOnlyOnce() {
    assertTrue(seen.add(1));
    assertFalse(seen.add(1));
    assertTrue(seen.add(2));
    assertFalse(seen.add(1));
  }

  @Test
  void framesWithoutANumberAreAlwaysNew() {
    assertTrue(seen.add(0));
    assertTrue(seen.add(0));
  }

  @Test
  void aLateFrameIsNewWithinTheWindowOnly() {
    assertTrue(seen.add(SeenFrames.WINDOW + 1));
    assertTrue(seen.add(2));
    assertFalse(seen.add(2));
    assertFalse(seen.add(1));
    assertEquals(2, dropped.sum());
  }

  @Test
  void numbersAreUnsigned() {
    assertTrue(seen.add(1));
    assertTrue(seen.add(-1));
    assertTrue(seen.add(-2));
    assertFalse(seen.add(2));
  }

  @Test
  void randomSequencesMatchAReferenceSet() {
    SplittableRandom random = new SplittableRandom(1);
    Set<Long> all = new HashSet<>();
    long highest = 0;
    for (int i = 0; i < 100_000; i++) {
      long step = random.nextInt(10) == 0 ? random.nextInt(70) : random.nextInt(-70, 3);
      long number = Math.max(1, highest + step);
      boolean isNew = highest - number < SeenFrames.WINDOW && all.add(number);
      assertEquals(isNew, seen.add(number), "frame " + number + " after " + highest);
      highest = Math.max(highest, number);
    }
  }
}

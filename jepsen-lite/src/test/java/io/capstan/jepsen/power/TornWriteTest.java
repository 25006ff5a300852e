package io.capstan.jepsen.power;

import static io.capstan.jepsen.power.TornWrite.SECTOR_BYTES;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class TornWriteTest {
  private static final int SYNCED = SECTOR_BYTES + 100;
  private static final int WRITTEN = 4 * SECTOR_BYTES - 7;

  @Test
  void anyUnsyncedSectorsOfAnAppendedLogCanSurvive() {
    assertEquals(8, patterns(log(SYNCED, SYNCED), log(WRITTEN, WRITTEN)).size());
  }

  @Test
  void anyUnsyncedSectorsOfAPreallocatedLogCanSurvive() {
    assertEquals(8, patterns(log(SYNCED, 8_000), log(WRITTEN, 8_000)).size());
  }

  @Test
  void aLogThatLostNothingIsNotTorn() {
    byte[] log = log(WRITTEN, 8_000);
    assertEquals(Optional.empty(), TornWrite.of(log, log, new SplittableRandom(1)));
  }

  @Test
  void syncedBytesThatWereOverwrittenAreNotTorn() {
    byte[] rewritten = log(WRITTEN, WRITTEN);
    rewritten[10] = 2;
    assertEquals(
        Optional.empty(), TornWrite.of(log(SYNCED, SYNCED), rewritten, new SplittableRandom(1)));
  }

  /** Returns the combinations of surviving sectors, and checks that no other byte changes. */
  private static Set<String> patterns(byte[] durable, byte[] written) {
    Set<String> patterns = new HashSet<>();
    for (int seed = 0; seed < 300; seed++) {
      byte[] torn =
          TornWrite.of(durable, written, new SplittableRandom(seed)).orElseThrow().content();
      assertTrue(durable.length <= torn.length && torn.length <= written.length, "seed " + seed);
      StringBuilder pattern = new StringBuilder();
      for (int at = 0; at < written.length; at += SECTOR_BYTES) {
        boolean kept = Arrays.equals(sector(torn, at), sector(written, at));
        assertArrayEquals(sector(kept ? written : durable, at), sector(torn, at), "seed " + seed);
        pattern.append(kept ? 'x' : '-');
      }
      patterns.add(pattern.toString());
    }
    return patterns;
  }

  private static byte[] sector(byte[] file, int at) {
    return Arrays.copyOfRange(Arrays.copyOf(file, at + SECTOR_BYTES), at, at + SECTOR_BYTES);
  }

  private static byte[] log(int filled, int length) {
    byte[] bytes = new byte[length];
    Arrays.fill(bytes, 0, filled, (byte) 1);
    return bytes;
  }
}

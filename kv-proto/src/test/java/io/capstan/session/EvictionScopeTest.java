package io.capstan.session;

import static io.capstan.session.SessionTokens.stamp;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.version.Stamp;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class EvictionScopeTest {
  private static final SessionToken EMPTY = SessionTokens.KNOWN;

  /** The offset of the group count in an encoded token. */
  private static final int GROUP_COUNT = 10;

  private static Map<Integer, UnsettledFloors> manyKeysIn(int keyspace) {
    Map<Long, Stamp> exact = new HashMap<>();
    for (long key = 1; key <= 200; key++) {
      exact.put(key, stamp(100 + key));
    }
    return Map.of(keyspace, new UnsettledFloors(exact, Optional.empty()));
  }

  private static SessionToken scoped() {
    return EMPTY.mergeSettled(EMPTY.withStamp(2, 7, stamp(5))).withUnsettled(manyKeysIn(1));
  }

  @Test
  void evictedStampsBindOnlyTheirOwnKeyspace() {
    SessionToken token = SessionToken.parse(scoped().toBytes());
    assertEquals(scoped(), token);
    assertEquals(Optional.of(stamp(172)), token.evicted());
    assertEquals(token.evicted(), token.evictedIn(1));
    assertEquals(Optional.empty(), token.evictedIn(2));
    assertFalse(token.hasKeyIn(2, 0));
    assertTrue(token.hasSettled(2), "although its entry was evicted");
    assertFalse(token.hasSettled(3));
  }

  @Test
  void aTokenThatAnEarlierReleaseHasEncodedAgainBindsEveryKeyspace() {
    byte[] padded = scoped().toBytes();
    ByteBuffer plain = ByteBuffer.allocate(padded.length - 1);
    plain.put(padded, 0, GROUP_COUNT).put((byte) (padded[GROUP_COUNT] & 0x7f));
    plain.put(padded, GROUP_COUNT + 2, padded.length - GROUP_COUNT - 2 - Integer.BYTES);
    CRC32C crc = new CRC32C();
    crc.update(plain.array(), 0, plain.position());
    SessionToken token = SessionToken.parse(plain.putInt((int) crc.getValue()).array());

    assertEquals(Optional.of(stamp(172)), token.evictedIn(2));
    assertEquals(scoped().merge(EMPTY), token);
  }

  @Test
  void aScopeThatDoesNotFitIsOmitted() {
    SessionToken full = EMPTY;
    for (int group = 1; group < SessionToken.GROUPS_MAX; group++) {
      full = full.withStrong(group, 1);
    }
    SessionToken token = SessionToken.parse(full.withUnsettled(manyKeysIn(1)).toBytes());
    assertEquals(Optional.of(stamp(172)), token.evictedIn(2));
    assertEquals(1, token.strongFloor(1));
  }

  @Test
  void noFloorIsLostOverManyExports() {
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      Map<KeyId, Stamp> seen = new HashMap<>();
      SessionToken token = EMPTY;
      for (int hop = 0; hop < 12; hop++) {
        Map<Integer, UnsettledFloors> floors = new HashMap<>(token.unsettled());
        int keyspace = 1 + random.nextInt(4);
        UnsettledFloors held =
            floors.getOrDefault(keyspace, new UnsettledFloors(Map.of(), Optional.empty()));
        Map<Long, Stamp> exact = new HashMap<>(held.exact());
        for (int i = random.nextInt(100); i > 0; i--) {
          long key = random.nextInt(300);
          Stamp stamp = stamp(1 + random.nextInt(100 * hop + 100));
          exact.merge(key, stamp, EvictionScopeTest::later);
          seen.merge(new KeyId(keyspace, key), stamp, EvictionScopeTest::later);
        }
        floors.put(keyspace, new UnsettledFloors(exact, held.evicted()));
        token = SessionToken.parse(token.withoutUnsettled().withUnsettled(floors).toBytes());
        token = random.nextInt(10) == 0 ? token.merge(EMPTY) : token; // drops the scope
        assertCovers(token, seen, "seed " + seed);
      }
    }
  }

  private static void assertCovers(SessionToken token, Map<KeyId, Stamp> seen, String what) {
    seen.forEach((key, stamp) -> {
      Stamp floor =
          token
              .exact(key.incarnation(), key.keyHash())
              .or(() -> token.evictedIn(key.incarnation()))
              .orElseThrow();
      assertTrue(floor.compareTo(stamp) >= 0, what);
    });
  }

  private static Stamp later(Stamp a, Stamp b) {
    return a.compareTo(b) >= 0 ? a : b;
  }
}

package io.capstan.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RegionMarksTest {
  private static final SessionToken EMPTY = SessionToken.empty(7, 9);
  private static final SettledScope EU = SettledScope.region("eu");
  private static final SettledScope US = SettledScope.region("us");

  @Test
  void localWritesLeaveOneMarkPerRegionAndNoGlobalOne() {
    SessionToken token = EMPTY;
    for (int key = 1; key <= 1_000; key++) {
      token =
          token.mergeSettled(
              EMPTY.withStamp(1, key, stamp(key)).withSettled(1, key <= 400 ? EU : US, stamp(key)));
    }
    assertEquals(Map.of(EU, stamp(400), US, stamp(1_000)), token.settledInRegions(1));
    assertFalse(token.hasSettled(1) || token.hasKeys());
    assertEquals(Optional.of(stamp(1_000)), token.latestStamp());
    assertEquals(122, token.toBytes().length);
  }

  @Test
  void onlyATokenWithMarksHasFormat2() {
    SessionToken marked = EMPTY.withStrong(3, 4).withSettled(1, EU, stamp(1));
    assertEquals(2, marked.toBytes()[0]);
    assertEquals(marked, SessionToken.parse(marked.toBytes()));
    assertEquals(1, marked.projectStrong(3).toBytes()[0]);
    assertEquals(1, marked.projectKey(2, 5).toBytes()[0]);
    assertEquals(1, EMPTY.withSettled(1, SettledScope.GLOBAL, stamp(1)).toBytes()[0]);
  }

  @Test
  void aMarkSurvivesTheEvictionOfKeys() {
    SessionToken token = EMPTY.withSettled(1, EU, stamp(1));
    for (int key = 2; key < 3 * SessionToken.KEYS_MAX; key++) {
      token = token.mergeByKeyspace(EMPTY.withStamp(2, key, stamp(key)));
    }
    token = SessionToken.parse(TokenCompaction.fit(token, 500).toBytes());
    assertEquals(Map.of(EU, stamp(1)), token.settledInRegions(1));
    assertEquals(Optional.empty(), token.evictedIn(1));
  }

  @Test
  void marksThatDoNotFitBecomeAStricterRequirement() {
    SessionToken token = EMPTY;
    for (int keyspace = 1; keyspace <= SessionToken.KEYS_MAX + 2; keyspace++) {
      token = token.withSettled(keyspace, EU, stamp(keyspace));
    }
    assertEquals(
        Optional.of(stamp(2)), SessionToken.parse(token.toBytes()).projectKey(1, 5).evictedMarks());
    SessionToken least = TokenCompaction.fit(token, TokenCompaction.BYTES_MIN);
    assertTrue(least.toBytes().length <= TokenCompaction.BYTES_MIN);
    assertEquals(token.latestStamp(), least.evictedIn(1));
  }

  private static Stamp stamp(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 1, 1, 1);
  }
}

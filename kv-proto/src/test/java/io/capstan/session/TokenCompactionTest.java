package io.capstan.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Stamper;
import io.capstan.version.Stamp;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TokenCompactionTest {
  private final Stamper stamper = new Stamper(new Random(1));

  @Test
  void aCompactedTokenFitsAndLowersNoFloor() {
    SessionToken token = token(40, 200);
    for (int limit : new int[] {TokenCompaction.BYTES_MIN, 200, 500, 1200, 5000}) {
      byte[] bytes = TokenCompaction.fit(token, limit).toBytes();
      assertTrue(bytes.length <= limit, bytes.length + " > " + limit);
      SessionToken shorter = SessionToken.parse(bytes);
      for (int group = 1; group <= 40; group++) {
        assertTrue(shorter.strongFloor(group) >= token.strongFloor(group));
      }
      token.stamps().forEach((key, stamp) -> assertTrue(floor(shorter, key).compareTo(stamp) >= 0));
      assertTrue(shorter.isForeign(SessionToken.empty(7, 1001)));
    }
  }

  @Test
  void compactionSparesOtherKeyspacesAndTheLatestKeys() {
    SessionToken shorter = TokenCompaction.fit(token(3, 100), 1200);
    assertEquals(Optional.empty(), shorter.evictedIn(9));
    assertEquals(30, shorter.strongFloor(3));
    assertTrue(shorter.exact(2, 99).isPresent());
  }

  private static Stamp floor(SessionToken token, KeyId key) {
    return token
        .exact(key.incarnation(), key.keyHash())
        .or(() -> token.evictedIn(key.incarnation()))
        .orElseThrow();
  }

  private SessionToken token(int groups, int keys) {
    SessionToken token = SessionToken.empty(7, 1000);
    for (int group = 1; group <= groups; group++) {
      token = token.withStrong(group, 10L * group);
    }
    for (int key = 0; key < keys; key++) {
      token = token.withStamp(1 + key % 2, key, stamper.next(1000L + key));
    }
    return token;
  }
}

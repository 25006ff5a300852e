package io.capstan.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.session.HeldToken;
import io.capstan.ring.Token;
import io.capstan.session.SessionToken;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SessionTest {
  private static final int KEYSPACE = 9;

  private static byte[] key(int number) {
    return ("key-" + number).getBytes(UTF_8);
  }

  private static Stamp stamp(int number) {
    return new Stamp(HybridTime.ofMillis(number), 1, 2, number);
  }

  @Test
  void aPerKeyTokenStaysExactAfterTheFullTokenOverflows() {
    HeldToken held = new HeldToken(Optional.empty());
    for (int n = 1; n <= 2 * SessionToken.KEYS_MAX; n++) {
      SessionToken seen = SessionToken.empty(5).withStamp(KEYSPACE, Token.of(key(n)), stamp(n));
      ByteString bytes = ByteString.copyFrom(seen.toBytes());
      held.merge(OutcomeHeader.newBuilder().setSession(bytes).setUnsettled(bytes).build());
    }
    Session session = new Session(held);

    assertTrue(session.token().evicted().isPresent());
    SessionToken first = session.tokenOfKey(KEYSPACE, key(1));
    assertEquals(Optional.of(stamp(1)), first.exact(KEYSPACE, Token.of(key(1))));
    assertEquals(Optional.empty(), session.tokenOfKey(KEYSPACE, key(0)).evicted());
  }
}

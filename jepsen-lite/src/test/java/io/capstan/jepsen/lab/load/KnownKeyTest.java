package io.capstan.jepsen.lab.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class KnownKeyTest {
  private final KnownKey key = new KnownKey("k");

  @Test
  void theLatestAcknowledgedWriteIsThere() {
    assertEquals(Optional.empty(), key.fault(KnownKey.NONE));
    key.acknowledged("1");
    assertEquals(Optional.empty(), key.fault("1"));
    assertEquals(Optional.of("k: 'no row' was read instead of [1]"), key.fault(KnownKey.NONE));
  }

  @Test
  void aDeletedValueThatIsReadIsBack() {
    key.acknowledged("1");
    key.acknowledged(KnownKey.NONE);
    assertEquals(Optional.of("k: '1' reappeared instead of [no row]"), key.fault("1"));
  }

  @Test
  void whatMayHaveHappenedMayBeThereUntilALaterWriteIsAcknowledged() {
    key.acknowledged("1");
    key.unknown("2");
    key.unknown(KnownKey.NONE);
    assertEquals(Optional.empty(), key.fault("1"));
    assertEquals(Optional.empty(), key.fault("2"));
    assertEquals(Optional.empty(), key.fault(KnownKey.NONE));
    key.acknowledged("3");
    assertEquals(Optional.of("k: '2' reappeared instead of [3]"), key.fault("2"));
  }
}

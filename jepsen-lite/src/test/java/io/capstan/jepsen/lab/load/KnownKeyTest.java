package io.capstan.jepsen.lab.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class KnownKeyTest {
  private final KnownKey key = new KnownKey("k");

  @Test
  void aReadMustReturnTheLatestAcknowledgedWrite() {
    assertEquals(Optional.empty(), key.anomaly(KnownKey.NONE));
    key.recordAcknowledged("1");
    assertEquals(Optional.empty(), key.anomaly("1"));
    assertEquals(Optional.of("k: 'no row' was read instead of [1]"), key.anomaly(KnownKey.NONE));
  }

  @Test
  void readingADeletedValueIsAnAnomaly() {
    key.recordAcknowledged("1");
    key.recordAcknowledged(KnownKey.NONE);
    assertEquals(Optional.of("k: '1' reappeared instead of [no row]"), key.anomaly("1"));
  }

  @Test
  void indeterminateWritesMayBeReadUntilALaterWriteIsAcknowledged() {
    key.recordAcknowledged("1");
    key.recordUnknown("2");
    key.recordUnknown(KnownKey.NONE);
    assertEquals(Optional.empty(), key.anomaly("1"));
    assertEquals(Optional.empty(), key.anomaly("2"));
    assertEquals(Optional.empty(), key.anomaly(KnownKey.NONE));
    key.recordAcknowledged("3");
    assertEquals(Optional.of("k: '2' reappeared instead of [3]"), key.anomaly("2"));
  }
}

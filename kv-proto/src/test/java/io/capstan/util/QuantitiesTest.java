package io.capstan.util;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuantitiesTest {
  @ParameterizedTest
  @CsvSource({
    "0,PT0S",
    "500ms,PT0.5S",
    "5S,PT5S",
    "10m,PT10M",
    "10 min,PT10M",
    "1h30m,PT90M",
    "1H 30M,PT90M",
    "1.5 hours,PT90M",
    "7d,P7D",
    "2w,P14D",
    ".5s,PT0.5S",
    "PT1M0.5S,PT60.5S",
    "5\u00a0s,PT5S",
    "999999999d,P999999999D"
  })
  void durationsHaveTheUsualUnits(String text, Duration expected) {
    assertEquals(expected, Quantities.duration(text));
  }

  @ParameterizedTest
  @CsvSource({
    "5,unit is missing",
    "1h30,unit is missing",
    "1M,months",
    "1y,unit y",
    "-1s,minus",
    "PT-1S,minus",
    "'1,5s',comma",
    "1s1h,largest",
    "0.5ms,precision",
    "P1M,ISO",
    "'',expected",
    "99999999999999999999d,too large"
  })
  void anUnclearDurationIsRefusedWithItsCause(String text, String cause) {
    var refused = assertThrows(IllegalArgumentException.class, () -> Quantities.duration(text));
    assertTrue(refused.toString().contains(cause), refused::toString);
  }

  @ParameterizedTest
  @CsvSource({
    "0,0",
    "1GB,1024",
    "1G,1024",
    "1g,1024",
    "1Gi,1024",
    "1 GiB,1024",
    "512mb,512",
    "768m,768",
    "1.5GiB,1536",
    "2048k,2",
    "1048576 bytes,1",
    "1TiB,1048576"
  })
  void sizesArePowersOf1024(String text, long mebibytes) {
    assertEquals(mebibytes << 20, Quantities.bytes(text));
  }

  @ParameterizedTest
  @CsvSource({
    "64,unit is missing",
    "1Gbit,unit Gbit",
    "'1,024MB',comma",
    "1e9,expected",
    "8388608TiB,too large"
  })
  void anUnclearSizeIsRefusedWithItsCause(String text, String cause) {
    var refused = assertThrows(IllegalArgumentException.class, () -> Quantities.bytes(text));
    assertTrue(refused.toString().contains(cause), refused::toString);
  }
}

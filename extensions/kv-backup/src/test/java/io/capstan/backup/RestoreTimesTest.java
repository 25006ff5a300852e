package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CommandFailed;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RestoreTimesTest {
  private static final Instant NOW = Instant.parse("2026-12-24T13:10:00Z");
  private static final OptionalLong EARLIER = OptionalLong.of(NOW.minusSeconds(300).toEpochMilli());
  private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-12-24T13:05:00Z",
        "2026-12-24t13:05:00.000999z",
        "2026-12-24 14:05:00+01:00",
        "2026-12-24T08:05:00,000-0500",
        " 2026-12-24 13:05 UTC",
        "2026-12-24 14:05 Europe/Berlin",
        "8:05 -05",
        "20261224T130500Z",
        "@1798117500",
        "5m ago",
        "5 minutes ago"
      })
  void theUsualSpellingsAreAccepted(String text) {
    assertEquals(EARLIER, RestoreTimes.parse(text, NOW, BERLIN));
  }

  @Test
  void aZoneIsOptionalWhereLocalTimeIsUtc() {
    assertEquals(EARLIER, RestoreTimes.parse("2026-12-24 13:05", NOW, ZoneOffset.UTC));
  }

  @ParameterizedTest
  @CsvSource({
    "2026-12-24 13:05, has no zone",
    "2026-10-25 02:30 Europe/Berlin, occurs twice",
    "2026-03-29 02:30 Europe/Berlin, daylight saving",
    "2026-12-24, time of day",
    "2026-12-24 13:05 CST, a zone such as",
    "2026-02-30T00:00Z, is not a time",
    "5 ago, is not a time",
    "'', is not a time"
  })
  void invalidAndAmbiguousTimesAreRefused(String text, String reason) {
    var refusal = assertThrows(CommandFailed.class, () -> RestoreTimes.parse(text, NOW, BERLIN));
    assertTrue(String.valueOf(refusal.getMessage()).contains(reason), refusal::toString);
  }
}

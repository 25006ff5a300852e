package io.capstan.jepsen.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.Verdict;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ApplicationHistoryTest {
  private static final String SEAT = "12A";

  @Test
  void aMutexViolationListsOnlyTheTwoHolders() {
    ApplicationHistory seats = ApplicationHistory.ofMutexes();
    seats.invoke("acquire", "12B", "Cleo").ok();
    ApplicationHistory.Attempt ann = seats.invoke("acquire", SEAT, "Ann");
    ApplicationHistory.Attempt bob = seats.invoke("acquire", SEAT, "Bob");
    seats.invoke("acquire", SEAT, "Dan").fail();
    ann.ok();
    bob.ok();
    Verdict verdict = seats.check();
    assertEquals(Verdict.Kind.INVALID, verdict.kind());
    List<String> lines = verdict.reason().lines().toList();
    assertEquals(3, lines.size(), verdict::reason);
    assertTrue(
        lines.get(0).startsWith("\"12A\": a mutex must have at most one holder at a time."),
        lines.get(0));
    assertTrue(lines.get(1).endsWith(" ms, client 0: acquire Ann -> ok"), lines.get(1));
    assertTrue(lines.get(2).endsWith(" ms, client 1: acquire Bob -> ok"), lines.get(2));
    AssertionError failure = assertThrows(AssertionError.class, seats::assertValid);
    assertEquals("INVALID: " + verdict.reason(), failure.getMessage());
  }

  @Test
  void aReleasedMutexCanBeAcquiredAgain() {
    ApplicationHistory seats = ApplicationHistory.ofMutexes();
    for (int i = 0; i < 20; i++) {
      seats.invoke("acquire", SEAT).ok();
      seats.invoke("release", SEAT).ok();
    }
    seats.assertValid();
  }

  @Test
  void aViolationListsOnlyTheStaleReadAndTheRelevantWrites() {
    ApplicationHistory profiles = ApplicationHistory.ofRegisters();
    for (int i = 0; i < 50; i++) {
      profiles.invoke("write", "ann", "[" + i).ok();
      assertEquals(Optional.of("[" + i), profiles.invoke("read", "ann").ok(Optional.of("[" + i)));
    }
    profiles.assertValid();
    profiles.invoke("read", "ann").ok("[48");
    String reason = profiles.check().reason();
    assertEquals(4, reason.lines().count(), reason);
    assertTrue(reason.contains("write \"[48\" -> ok"), reason);
    assertTrue(reason.contains("write \"[49\" -> ok"), reason);
    assertTrue(reason.contains("read -> \"[48\""), reason);
  }

  @Test
  void anUnansweredWriteMayOrMayNotTakeEffect() {
    for (String seen : Arrays.asList(null, "Ann")) {
      ApplicationHistory holders = ApplicationHistory.ofRegisters();
      ApplicationHistory.Attempt unused = holders.invoke("write", SEAT, "Ann");
      holders.invoke("write", "another", "Bob").unknown();
      holders.invoke("read", SEAT).ok(seen);
      holders.assertValid();
    }
  }

  @Test
  void aCompareAndSetFromAbsentMaySucceedOnlyOnce() {
    ApplicationHistory holders = ApplicationHistory.ofRegisters();
    assertTrue(holders.invoke("cas", SEAT, Arrays.asList(null, "Ann")).ok(true));
    holders.invoke("cas", SEAT, Arrays.asList(null, "Bob")).ok(false);
    holders.assertValid();
    holders.invoke("cas", SEAT, Arrays.asList(null, "Bob")).ok(true);
    assertEquals(Verdict.Kind.INVALID, holders.check().kind());
  }

  @Test
  void lostCounterAndSetUpdatesAreInvalid() {
    ApplicationHistory stock = ApplicationHistory.ofCounters();
    stock.invoke("add", "book", 5).ok();
    assertEquals(4L, stock.invoke("increment", "book", -1).ok(4L));
    stock.assertValid();
    stock.invoke("increment", "book", -1).ok(4);
    assertEquals(Verdict.Kind.INVALID, stock.check().kind());

    ApplicationHistory guests = ApplicationHistory.ofSets();
    guests.invoke("add", "party", "Ann of \"B\"").ok();
    guests.invoke("read", "party").ok(Set.of("Ann of \"B\""));
    guests.assertValid();
    guests.invoke("read", "party").ok(Set.of());
    assertEquals(Verdict.Kind.INVALID, guests.check().kind());
  }

  @Test
  void aHistoryWithoutSuccessesIsUnknown() {
    ApplicationHistory seats = ApplicationHistory.ofMutexes();
    seats.invoke("acquire", SEAT).fail();
    assertEquals(Verdict.Kind.UNKNOWN, seats.check().kind());
    assertThrows(AssertionError.class, seats::assertValid);
  }

  @Test
  void aHistoryWithOnlyWritesIsUnknown() {
    ApplicationHistory stock = ApplicationHistory.ofCounters();
    stock.invoke("add", "book", 5).ok();
    assertEquals(Verdict.Kind.UNKNOWN, stock.check().kind());
  }

  @Test
  void anEmptyReadAfterAnAcknowledgedAddIsInvalid() {
    ApplicationHistory stock = ApplicationHistory.ofCounters();
    stock.invoke("add", "book", 5).ok();
    stock.invoke("read", "book").ok(Optional.empty());
    assertEquals(Verdict.Kind.INVALID, stock.check().kind());

    ApplicationHistory guests = ApplicationHistory.ofSets();
    guests.invoke("read", "party").ok(Optional.empty());
    guests.assertValid();
    guests.invoke("add", "party", "Ann").ok();
    guests.invoke("read", "party").ok(Optional.empty());
    assertEquals(Verdict.Kind.INVALID, guests.check().kind());
  }

  @Test
  void unsupportedOperationsAndValuesAreRefusedImmediately() {
    ApplicationHistory stock = ApplicationHistory.ofCounters();
    assertThrows(IllegalArgumentException.class, () -> stock.invoke("book", "a"));
    assertThrows(IllegalArgumentException.class, () -> stock.invoke("add", "a", "five"));
    assertThrows(IllegalArgumentException.class, () -> stock.invoke("add", "a", new int[] {5}));
    ApplicationHistory.Attempt read = stock.invoke("read", "a");
    assertThrows(IllegalArgumentException.class, () -> read.ok("five"));
    read.ok(0);
    assertThrows(IllegalStateException.class, read::fail);
    stock.assertValid();
  }

  @Test
  void aSettingIsSplitAtItsFirstEqualsSign() {
    assertEquals("2=3", Settings.of("strong-shards=4", "a=2=3").get("a"));
    assertThrows(IllegalArgumentException.class, () -> Settings.of("strong-shards"));
  }
}

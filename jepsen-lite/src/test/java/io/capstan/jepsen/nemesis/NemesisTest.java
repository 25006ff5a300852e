package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.runtime.Randoms;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/**
 * Each poll of a fault advances the fake clock by one second. Faults are planned for ten seconds.
 */
class NemesisTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long END = 10 * SECOND;

  private final List<String> messages = new ArrayList<>();
  private final FakeNetwork network = new FakeNetwork(List.of("n1", "n2", "n3"));
  private long nanos;

  private Nemesis nemesis(FakeTarget target) {
    Faults faults = new Faults(network, target, () -> nanos, Randoms.seeded(1));
    return new Nemesis(faults, target, () -> nanos, messages::add);
  }

  private Injection run(Timed fault) {
    return nemesis(new FakeTarget("n1", "n1", "n2"))
        .run(0, "fault", fault, END, () -> true)
        .injection();
  }

  /** A fault that is active between two given times and heals at a third. */
  private class Timed implements Action {
    private static final long NEVER = Long.MAX_VALUE;
    private final long activeFrom;
    private final long activeUntil;
    private final long heals;
    private boolean injected;
    private boolean ended;

    Timed(long activeFrom, long activeUntil, long heals) {
      this.activeFrom = activeFrom;
      this.activeUntil = activeUntil;
      this.heals = heals;
    }

    @Override
    public String what() {
      return "something";
    }

    @Override
    public void inject() {
      injected = true;
    }

    @Override
    public void advance() {
      assertTrue(injected && !ended);
      nanos += SECOND;
    }

    @Override
    public OptionalLong activeSince() {
      return nanos >= activeFrom && nanos < activeUntil
          ? OptionalLong.of(activeFrom)
          : OptionalLong.empty();
    }

    @Override
    public void end() {
      ended = true;
    }

    @Override
    public OptionalLong healedSince() {
      nanos += SECOND;
      return nanos >= heals ? OptionalLong.of(heals) : OptionalLong.empty();
    }

    @Override
    public String evidence() {
      return "its word";
    }
  }

  @Test
  void injectionEffectEndAndHealingTimesAreReported() {
    Timed fault = new Timed(3 * SECOND, Timed.NEVER, 12 * SECOND);
    Injection injection = run(fault);
    assertEquals(0, injection.injectedNanos());
    assertEquals(OptionalLong.of(3 * SECOND), injection.bitNanos());
    assertEquals(END, injection.endedNanos());
    assertEquals(OptionalLong.of(12 * SECOND), injection.healedNanos());
    assertEquals("its word", injection.evidence());
    assertEquals(
        List.of(
            "fault: something",
            "fault took effect after 3000 ms: its word",
            "fault healed after 2000 ms"),
        messages);
  }

  @Test
  void aSlowlyInjectedFaultLastsAtLeastHalfItsPlannedTime() {
    Timed fault =
        new Timed(SECOND, Timed.NEVER, 0) {
          @Override
          public void inject() {
            super.inject();
            nanos = END;
          }
        };
    assertEquals(END + END / 2, run(fault).endedNanos());
  }

  @Test
  void aSlowSearchForTheLeaderLeavesAFaultHalfItsPlannedTime() {
    FakeTarget target = new FakeTarget("n1");
    target.duringProbe = () -> nanos = Math.max(nanos, END);
    Injection injection =
        nemesis(target)
            .run(0, "fault", new Timed(SECOND, Timed.NEVER, 0), END, () -> true)
            .injection();
    assertEquals(END + END / 2, injection.endedNanos());
  }

  @Test
  void aFaultIsExtendedForEvidenceUpToTwiceItsLength() {
    assertEquals(END + 2 * SECOND, endsWhen(() -> nanos >= END + 2 * SECOND));
    assertEquals(2 * END, endsWhen(() -> false));
  }

  private long endsWhen(BooleanSupplier enough) {
    nanos = 0;
    return nemesis(new FakeTarget("n1", "n1", "n2"))
        .run(0, "fault", new Timed(SECOND, Timed.NEVER, 0), END, enough)
        .injection()
        .endedNanos();
  }

  @Test
  void theLeadersBeforeAndDuringAFaultAreRecorded() {
    Injection injection = run(new Timed(SECOND, Timed.NEVER, END));
    assertEquals(Optional.of("n1"), injection.leaderBefore());
    assertEquals(Optional.of("n1"), injection.leaderAfter());
    nanos = 0;
    Injection longer =
        nemesis(new FakeTarget("n1", "n1", "n2"))
            .run(0, "fault", new Timed(SECOND, Timed.NEVER, END), 2 * END, () -> true)
            .injection();
    assertEquals(Optional.of("n2"), longer.leaderAfter());
  }

  @Test
  void aLeaderFaultIsExtendedUntilFailoverUpToTwiceItsLength() {
    assertEquals(END, cutOffN1(END, "n1", "n2").endedNanos());
    Injection late = cutOffN1(END, "n1", "n1", "n2");
    assertEquals(END + SECOND, late.endedNanos());
    assertEquals(Optional.of("n2"), late.leaderAfter());
    assertEquals(2 * END, cutOffN1(END, "n1").endedNanos());
  }

  @Test
  void theClaimOfADeposedLeaderDoesNotReplaceItsSuccessor() {
    assertEquals(Optional.of("n2"), cutOffN1(2 * END, "n1", "n2", "n1").leaderAfter());
  }

  @Test
  void theIsolatedNodeCountsAsTheOldLeaderIfTheProbeFindsNone() {
    assertEquals(Optional.of("n1"), cutOffN1(END, FakeTarget.NOBODY, "n2").leaderBefore());
  }

  @Test
  void aLeaderFaultFollowsATransferWhileItsTargetIsChosen() {
    FakeTarget target = new FakeTarget("n3", "n2");
    Faults faults = new Faults(network, target, () -> nanos, Randoms.seeded(1));
    Nemesis nemesis = new Nemesis(faults, target, () -> nanos += END, messages::add);
    Injection cut = nemesis.run(0, "partition-leader", List.of(), END, () -> true).injection();
    assertEquals(List.of(Set.of("n1", "n3"), Set.of("n2")), cut.sides());
  }

  private Injection cutOffN1(long untilNanos, String... leaders) {
    nanos = 0;
    Timed cut =
        new Timed(SECOND, Timed.NEVER, 0) {
          @Override
          public List<Set<String>> sides() {
            return List.of(Set.of("n2", "n3"), Set.of("n1"));
          }
        };
    return nemesis(new FakeTarget(leaders))
        .run(0, "partition-leader", cut, untilNanos, () -> true)
        .injection();
  }

  @Test
  void aFaultThatWasNeverActiveHasNoEffectTime() {
    Injection injection = run(new Timed(Timed.NEVER, Timed.NEVER, END));
    assertEquals(OptionalLong.empty(), injection.bitNanos());
    assertTrue(injection.healedNanos().isPresent());
  }

  @Test
  void aFaultThatBecameInactiveEarlyHasNoEffectTime() {
    Injection injection = run(new Timed(3 * SECOND, 9 * SECOND, END));
    assertEquals(OptionalLong.empty(), injection.bitNanos());
  }

  @Test
  void aFaultThatHealsTooLateIsReportedAsNotHealed() {
    Injection injection = run(new Timed(3 * SECOND, Timed.NEVER, END + 60 * SECOND));
    assertEquals(OptionalLong.empty(), injection.healedNanos());
    assertEquals("fault did not heal", messages.get(messages.size() - 1));
  }

  @Test
  void anUnsupportedFaultIsRefusedImmediately() {
    Nemesis nemesis = nemesis(new FakeTarget("n1"));
    assertThrows(
        UnsupportedFaultException.class, () -> nemesis.run(0, "delay", List.of(), END, () -> true));
    assertThrows(
        UnsupportedFaultException.class,
        () -> nemesis.run(0, "earthquake", List.of(), END, () -> true));
    assertEquals(0, nanos);
  }

  @Test
  void aCutIsActiveWhenCanariesStopAndHealedWhenTheyResume() {
    LinkAction cut =
        new LinkAction(
            network,
            () -> nanos,
            List.of("n1", "n2", "n3"),
            Link.around("n1", List.of("n2", "n3")),
            new Disturbance.Cut());
    network.beat(nanos);
    cut.inject();
    assertEquals(OptionalLong.empty(), cut.activeSince());
    nanos += SECOND;
    assertEquals(OptionalLong.of(0), cut.activeSince());
    network.heal();
    network.beat(nanos);
    assertEquals(OptionalLong.empty(), cut.activeSince(), "canaries arrive");

    cut.end();
    assertFalse(cut.healedSince().isPresent());
    nanos += SECOND;
    network.beat(nanos);
    assertEquals(OptionalLong.of(nanos), cut.healedSince());
  }
}

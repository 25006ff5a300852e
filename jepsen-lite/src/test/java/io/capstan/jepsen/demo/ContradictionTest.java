package io.capstan.jepsen.demo;

import static io.capstan.jepsen.demo.Observations.failed;
import static io.capstan.jepsen.demo.Observations.read;
import static io.capstan.jepsen.demo.Observations.served;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.jepsen.network.Link;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests which results contradict the guarantees while n1 is isolated from n2 and n3. */
class ContradictionTest {
  private static final Duration TIME = Duration.ofMillis(3);
  private static final Link LINK = new Link("n1", "n2");

  @Test
  void eachSideServesOnlyRequestsThatItHasEnoughReplicasFor() {
    for (DemoRequest request : DemoRequest.values()) {
      assertTrue(Stage.TOGETHER.serves(request), request::toString);
      assertEquals(
          !Set.of(DemoRequest.PUT_ALL, DemoRequest.PUT_EACH, DemoRequest.GET_EACH)
              .contains(request),
          Stage.OTHERS.serves(request));
    }
    assertEquals(
        Set.of(
            DemoRequest.STRONG_GET_SESSION,
            DemoRequest.STRONG_GET_EVENTUAL,
            DemoRequest.PUT_ONE,
            DemoRequest.GET_ONE,
            DemoRequest.PUT_LOCAL,
            DemoRequest.GET_LOCAL),
        Set.of(DemoRequest.values()).stream()
            .filter(Stage.CUT_OFF::serves)
            .collect(Collectors.toSet()));
  }

  @Test
  void expectedSuccessesAndFailuresAreNotContradictions() {
    assertNoContradiction(read(Stage.CUT_OFF, DemoRequest.STRONG_GET_SESSION, "$100", "n1"));
    assertNoContradiction(failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.OUTCOME_UNKNOWN));
    assertNoContradiction(
        failed(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, Failure.UNAVAILABLE));
    assertNoContradiction(read(Stage.OTHERS, DemoRequest.STRONG_GET_EVENTUAL, "$100", "n2"));
  }

  @Test
  void anAnswerWithoutEnoughReplicasIsAContradiction() {
    assertContradiction(
        "accounts get at level STRONG from eu should have failed, but was served",
        read(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, "$100", "n1"));
  }

  @Test
  void noAnswerWithEnoughReplicasIsAContradiction() {
    assertContradiction(
        "carts put at quorum MAJORITY from us should have been served, but was not: unknown",
        failed(Stage.OTHERS, DemoRequest.PUT_MAJORITY, Failure.OUTCOME_UNKNOWN));
  }

  @Test
  void aFailureThatNoPartitionExplainsIsAContradiction() {
    assertContradiction(
        "accounts get at level STRONG from eu should have failed for lack of replicas, but failed with CORRUPT_ROW",
        failed(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, Failure.CORRUPT_ROW));
  }

  @Test
  void aReceiptNamingANodeAcrossThePartitionIsAContradiction() {
    assertContradiction(
        "carts get at quorum ONE from eu should not have involved n2, but its receipt says it did",
        read(Stage.CUT_OFF, DemoRequest.GET_ONE, "bread", "n2"));
  }

  @Test
  void anUnexpectedlyStaleReadIsAContradiction() {
    assertContradiction(
        "accounts get at level SESSION from us should have returned '$300', but returned '$100'",
        read(Stage.OTHERS, DemoRequest.STRONG_GET_SESSION, "$100", "n2"));
    assertContradiction(
        "carts get at quorum ONE from eu should have returned 'cheese', but returned 'bread'",
        read(Stage.HEALED, DemoRequest.GET_ONE, "bread", "n1"));
  }

  @Test
  void aLinkThatIsNotCutOrDoesNotHealIsAContradiction() {
    assertNoContradiction(ClusterObservation.linksCut(List.of(LINK), List.of(), TIME));
    assertContradiction(
        "the links n1->n2 should have been cut, but canaries still arrive on n1->n2",
        ClusterObservation.linksCut(List.of(LINK), List.of(LINK), TIME));
    assertContradiction(
        "the links n1->n2 should have healed within 3.0 ms",
        ClusterObservation.healing(List.of(LINK), List.of(LINK), TIME));
  }

  @Test
  void anIsolatedLeaderWithoutASuccessorIsAContradiction() {
    assertNoContradiction(
        ClusterObservation.successor("n1", read(Stage.OTHERS, DemoRequest.STRONG_PUT, "", "n2")));
    assertContradiction(
        "a node other than n1 should have become leader, but n1 served the put to accounts",
        ClusterObservation.successor("n1", read(Stage.OTHERS, DemoRequest.STRONG_PUT, "", "n1")));
    assertContradiction(
        "a node other than n1 should have become leader, but nobody served the put to accounts",
        ClusterObservation.successor(
            "n1", failed(Stage.OTHERS, DemoRequest.STRONG_PUT, Failure.UNAVAILABLE)));
  }

  @Test
  void equalReadsOnBothSidesAreAContradiction() {
    RequestObservation here = read(Stage.CUT_OFF, DemoRequest.GET_ONE, "bread", "n1");
    assertNoContradiction(
        ClusterObservation.difference(
            here, read(Stage.OTHERS, DemoRequest.GET_ONE, "cheese", "n2")));
    assertTrue(ClusterObservation.difference(here, here).contradiction().isPresent());
  }

  @Test
  void anIndeterminatePutMayTakeEffectButARefusedOneMayNot() {
    RequestObservation unknown =
        failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.OUTCOME_UNKNOWN);
    RequestObservation refused = failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.UNAVAILABLE);
    assertNoContradiction(
        ClusterObservation.fate(unknown, served("$200", "n2", DemoRequest.STRONG_GET_STRONG)));
    assertNoContradiction(
        ClusterObservation.fate(unknown, served("$100", "n2", DemoRequest.STRONG_GET_STRONG)));
    assertNoContradiction(
        ClusterObservation.fate(refused, served("$100", "n2", DemoRequest.STRONG_GET_STRONG)));
    assertContradiction(
        "after the put of '$200', which ended as refused, the row should not be $200",
        ClusterObservation.fate(refused, served("$200", "n2", DemoRequest.STRONG_GET_STRONG)));
    assertContradiction(
        "after the put of '$200', which ended as unknown, the row should not be (not served)",
        ClusterObservation.fate(unknown, new Result.Failed(Failure.UNAVAILABLE, "silence")));
  }

  @Test
  void divergentReplicasAndAnUnknownVerdictAreContradictions() {
    assertNoContradiction(ClusterObservation.equality(true, TIME));
    assertContradiction(
        "the replicas should have converged within 3.0 ms",
        ClusterObservation.equality(false, TIME));
    assertNoContradiction(ClusterObservation.card("VALID", "all kept", "report.html"));
    assertContradiction(
        "the run should have been VALID, but is UNKNOWN: too few",
        ClusterObservation.card("UNKNOWN", "too few", "report.html"));
  }

  @Test
  void onlyObservedBehaviorIsExplained() {
    RequestObservation unknown =
        failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.OUTCOME_UNKNOWN);
    RequestObservation refused = failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.UNAVAILABLE);
    assertEquals(List.of(), Explanations.of(Stage.CUT_OFF, new Summary(List.of(refused))));
    assertEquals(1, Explanations.of(Stage.CUT_OFF, new Summary(List.of(unknown))).size());
    ClusterObservation failure = ClusterObservation.equality(false, TIME);
    assertEquals(List.of(), Explanations.of(Stage.CUT_OFF, new Summary(List.of(unknown, failure))));
  }

  private static void assertNoContradiction(Observation seen) {
    assertEquals(Optional.empty(), seen.contradiction());
  }

  private static void assertContradiction(String what, Observation seen) {
    assertEquals(Optional.of(what), seen.contradiction());
  }
}

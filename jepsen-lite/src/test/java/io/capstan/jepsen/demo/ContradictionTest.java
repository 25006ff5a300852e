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
  void fewerReplicasServeFewerQuestions() {
    for (DemoRequest question : DemoRequest.values()) {
      assertTrue(Stage.TOGETHER.serves(question), question::toString);
      assertEquals(question != DemoRequest.PUT_ALL, Stage.OTHERS.serves(question));
    }
    assertEquals(
        Set.of(
            DemoRequest.STRONG_GET_SESSION,
            DemoRequest.STRONG_GET_EVENTUAL,
            DemoRequest.PUT_ONE,
            DemoRequest.GET_ONE),
        Set.of(DemoRequest.values()).stream()
            .filter(Stage.CUT_OFF::serves)
            .collect(Collectors.toSet()));
  }

  @Test
  void whatIsServedOrNotAsItShouldIsNoContradiction() {
    none(read(Stage.CUT_OFF, DemoRequest.STRONG_GET_SESSION, "$100", "n1"));
    none(failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.OUTCOME_UNKNOWN));
    none(failed(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, Failure.UNAVAILABLE));
    none(read(Stage.OTHERS, DemoRequest.STRONG_GET_EVENTUAL, "$100", "n2"));
  }

  @Test
  void anAnswerWithoutEnoughReplicasIsAContradiction() {
    one(
        "accounts get at level STRONG from zone-1 should have failed, but was served",
        read(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, "$100", "n1"));
  }

  @Test
  void noAnswerWithEnoughReplicasIsAContradiction() {
    one(
        "carts put at quorum MAJORITY from zone-2 should have been served, but was not: unknown",
        failed(Stage.OTHERS, DemoRequest.PUT_MAJORITY, Failure.OUTCOME_UNKNOWN));
  }

  @Test
  void aFailureThatNoPartitionExplainsIsAContradiction() {
    one(
        "accounts get at level STRONG from zone-1 should have failed for lack of replicas, but failed with CORRUPT_ROW",
        failed(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, Failure.CORRUPT_ROW));
  }

  @Test
  void aReceiptThatNamesANodeBeyondTheCutIsAContradiction() {
    one(
        "carts get at quorum ONE from zone-1 should not have involved n2, but its receipt says it did",
        read(Stage.CUT_OFF, DemoRequest.GET_ONE, "bread", "n2"));
  }

  @Test
  void aReadThatIsOlderThanItMayBeIsAContradiction() {
    one(
        "accounts get at level SESSION from zone-2 should have returned '$300', but returned '$100'",
        read(Stage.OTHERS, DemoRequest.STRONG_GET_SESSION, "$100", "n2"));
    one(
        "carts get at quorum ONE from zone-1 should have returned 'cheese', but returned 'bread'",
        read(Stage.HEALED, DemoRequest.GET_ONE, "bread", "n1"));
  }

  @Test
  void linksOnWhichCanariesArriveWereNotCut() {
    none(ClusterObservation.linksCut(List.of(LINK), List.of(), TIME));
    one(
        "the links n1->n2 should have been cut, but canaries still arrive on n1->n2",
        ClusterObservation.linksCut(List.of(LINK), List.of(LINK), TIME));
    one(
        "the links n1->n2 should have healed within 3.0 ms",
        ClusterObservation.healing(List.of(LINK), List.of(LINK), TIME));
  }

  @Test
  void aLeaderThatWasCutOffLeadsNoMore() {
    none(ClusterObservation.successor("n1", read(Stage.OTHERS, DemoRequest.STRONG_PUT, "", "n2")));
    one(
        "a node other than n1 should have become leader, but n1 served the put to accounts",
        ClusterObservation.successor("n1", read(Stage.OTHERS, DemoRequest.STRONG_PUT, "", "n1")));
    one(
        "a node other than n1 should have become leader, but nobody served the put to accounts",
        ClusterObservation.successor(
            "n1", failed(Stage.OTHERS, DemoRequest.STRONG_PUT, Failure.UNAVAILABLE)));
  }

  @Test
  void sidesThatShowTheSameWereNotApart() {
    RequestObservation here = read(Stage.CUT_OFF, DemoRequest.GET_ONE, "bread", "n1");
    none(
        ClusterObservation.difference(
            here, read(Stage.OTHERS, DemoRequest.GET_ONE, "cheese", "n2")));
    assertTrue(ClusterObservation.difference(here, here).contradiction().isPresent());
  }

  @Test
  void whatWasRefusedNeverHappensAndWhatIsUnknownMay() {
    RequestObservation unknown =
        failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.OUTCOME_UNKNOWN);
    RequestObservation refused = failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.UNAVAILABLE);
    none(ClusterObservation.fate(unknown, served("$200", "n2", DemoRequest.STRONG_GET_STRONG)));
    none(ClusterObservation.fate(unknown, served("$100", "n2", DemoRequest.STRONG_GET_STRONG)));
    none(ClusterObservation.fate(refused, served("$100", "n2", DemoRequest.STRONG_GET_STRONG)));
    one(
        "after the put of '$200', which ended as refused, the row should not be $200",
        ClusterObservation.fate(refused, served("$200", "n2", DemoRequest.STRONG_GET_STRONG)));
    one(
        "after the put of '$200', which ended as unknown, the row should not be (not served)",
        ClusterObservation.fate(unknown, new Result.Failed(Failure.UNAVAILABLE, "silence")));
  }

  @Test
  void replicasThatStayDifferentAndARunThatIsNotValidAreContradictions() {
    none(ClusterObservation.equality(true, TIME));
    one(
        "the replicas should have converged within 3.0 ms",
        ClusterObservation.equality(false, TIME));
    none(ClusterObservation.card("VALID", "all kept", "report.html"));
    one(
        "the run should have been VALID, but is UNKNOWN: too few",
        ClusterObservation.card("UNKNOWN", "too few", "report.html"));
  }

  @Test
  void nothingIsExplainedThatWasNotObserved() {
    RequestObservation unknown =
        failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.OUTCOME_UNKNOWN);
    RequestObservation refused = failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.UNAVAILABLE);
    assertEquals(List.of(), Explanations.of(Stage.CUT_OFF, new Summary(List.of(refused))));
    assertEquals(1, Explanations.of(Stage.CUT_OFF, new Summary(List.of(unknown))).size());
    ClusterObservation failure = ClusterObservation.equality(false, TIME);
    assertEquals(List.of(), Explanations.of(Stage.CUT_OFF, new Summary(List.of(unknown, failure))));
  }

  private static void none(Observation seen) {
    assertEquals(Optional.empty(), seen.contradiction());
  }

  private static void one(String what, Observation seen) {
    assertEquals(Optional.of(what), seen.contradiction());
  }
}

package io.capstan.jepsen.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.Receipt;
import io.capstan.error.Failure;
import io.capstan.jepsen.nemesis.Link;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** What is told of n1, cut off from n2 and n3, and what of it should not have been. */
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
    none(read(Stage.CUT_OFF, DemoRequest.STRONG_GET_SESSION, "before", "n1"));
    none(failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.OUTCOME_UNKNOWN));
    none(failed(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, Failure.UNAVAILABLE));
    none(read(Stage.OTHERS, DemoRequest.STRONG_GET_EVENTUAL, "before", "n2"));
  }

  @Test
  void anAnswerWithoutEnoughReplicasIsAContradiction() {
    one(
        "STRONG get STRONG beside n1 should have failed, but was served",
        read(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, "before", "n1"));
  }

  @Test
  void noAnswerWithEnoughReplicasIsAContradiction() {
    one(
        "EVENTUAL put MAJORITY beside n2 should have been served, but was not: unknown",
        failed(Stage.OTHERS, DemoRequest.PUT_MAJORITY, Failure.OUTCOME_UNKNOWN));
  }

  @Test
  void aFailureThatNoPartitionExplainsIsAContradiction() {
    one(
        "STRONG get STRONG beside n1 should have failed for lack of replicas, but failed with CORRUPT_ROW",
        failed(Stage.CUT_OFF, DemoRequest.STRONG_GET_STRONG, Failure.CORRUPT_ROW));
  }

  @Test
  void aReceiptThatNamesANodeBeyondTheCutIsAContradiction() {
    one(
        "EVENTUAL get ONE beside n1 should not have involved n2, but its receipt says it did",
        read(Stage.CUT_OFF, DemoRequest.GET_ONE, "minority", "n2"));
  }

  @Test
  void aReadThatIsOlderThanItMayBeIsAContradiction() {
    one(
        "STRONG get SESSION beside n2 should have returned 'majority', but returned 'before'",
        read(Stage.OTHERS, DemoRequest.STRONG_GET_SESSION, "before", "n2"));
    one(
        "EVENTUAL get ONE beside n1 should have returned 'majority', but returned 'minority'",
        read(Stage.HEALED, DemoRequest.GET_ONE, "minority", "n1"));
  }

  @Test
  void linksOnWhichCanariesArriveWereNotCut() {
    none(ClusterObservation.linksCut(List.of(LINK), List.of(), TIME));
    one(
        "the links n1->n2 should have been cut, but canaries still arrive on n1->n2",
        ClusterObservation.linksCut(List.of(LINK), List.of(LINK), TIME));
    one(
        "the links n1->n2 should have healed within 3 ms",
        ClusterObservation.healing(List.of(LINK), List.of(LINK), TIME));
  }

  @Test
  void aLeaderThatWasCutOffLeadsNoMore() {
    none(ClusterObservation.successor("n1", read(Stage.OTHERS, DemoRequest.STRONG_PUT, "", "n2")));
    one(
        "a node other than n1 should have become leader, but n1 served the STRONG put",
        ClusterObservation.successor("n1", read(Stage.OTHERS, DemoRequest.STRONG_PUT, "", "n1")));
    one(
        "a node other than n1 should have become leader, but nobody served the STRONG put",
        ClusterObservation.successor(
            "n1", failed(Stage.OTHERS, DemoRequest.STRONG_PUT, Failure.UNAVAILABLE)));
  }

  @Test
  void sidesThatShowTheSameWereNotApart() {
    RequestObservation here = read(Stage.CUT_OFF, DemoRequest.GET_ONE, "minority", "n1");
    none(
        ClusterObservation.difference(
            here, read(Stage.OTHERS, DemoRequest.GET_ONE, "majority", "n2")));
    assertTrue(ClusterObservation.difference(here, here).contradiction().isPresent());
  }

  @Test
  void whatWasRefusedNeverHappensAndWhatIsUnknownMay() {
    RequestObservation unknown =
        failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.OUTCOME_UNKNOWN);
    RequestObservation refused = failed(Stage.CUT_OFF, DemoRequest.STRONG_PUT, Failure.UNAVAILABLE);
    none(ClusterObservation.fate(unknown, served("minority", "n2", DemoRequest.STRONG_GET_STRONG)));
    none(ClusterObservation.fate(unknown, served("before", "n2", DemoRequest.STRONG_GET_STRONG)));
    none(ClusterObservation.fate(refused, served("before", "n2", DemoRequest.STRONG_GET_STRONG)));
    one(
        "after the put of 'minority', which ended as refused, the row should not be minority",
        ClusterObservation.fate(refused, served("minority", "n2", DemoRequest.STRONG_GET_STRONG)));
    one(
        "after the put of 'minority', which ended as unknown, the row should not be (not served)",
        ClusterObservation.fate(unknown, new Result.Failed(Failure.UNAVAILABLE, "silence")));
  }

  @Test
  void replicasThatStayDifferentAndARunThatIsNotValidAreContradictions() {
    none(ClusterObservation.equality(true, TIME));
    one("the replicas should have converged within 3 ms", ClusterObservation.equality(false, TIME));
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

  private static RequestObservation failed(Stage stage, DemoRequest question, Failure failure) {
    return asked(stage, question, new Result.Failed(failure, "silence"));
  }

  private static RequestObservation read(
      Stage stage, DemoRequest question, String value, String by) {
    return asked(stage, question, served(value, by, question));
  }

  private static RequestObservation asked(Stage stage, DemoRequest question, Result result) {
    Scene beside =
        stage == Stage.OTHERS
            ? new Scene(stage, "n2", Set.of("n1"))
            : new Scene(stage, "n1", stage == Stage.CUT_OFF ? Set.of("n2", "n3") : Set.of());
    return new RequestObservation(beside, question, result, TIME);
  }

  private static Result served(String value, String by, DemoRequest question) {
    var receipt = io.capstan.v1.Receipt.newBuilder().setServedBy(by).setTerm(2);
    question.level().ifPresent(level -> receipt.setLevelGiven(level.kind().proto()));
    return new Result.Served(Optional.of(value), new Receipt(receipt.build(), 1, "h:1", TIME));
  }

  private static void none(Observation seen) {
    assertEquals(Optional.empty(), seen.contradiction());
  }

  private static void one(String what, Observation seen) {
    assertEquals(Optional.of(what), seen.contradiction());
  }
}

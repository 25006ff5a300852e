package io.capstan.jepsen.checker.index;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.Recorder;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class QueryCheckerTest {
  private static final String AT_FIRST = "0=0,2=0,4=0,6=0";
  private static final String AFTER_THE_MOVE = "2=0,4=0,6=0,1=1";

  private final Recorder recorder = new Recorder(() -> 0);

  @Test
  void aQueryDuringAMoveMaySeeAllOrNothingOfIt() {
    Event move = beginMove();
    query(1, "STRONG", AT_FIRST);
    query(1, "STRONG", AFTER_THE_MOVE);
    recorder.end(move, Event.Type.OK, "0=1,1=1");
    query(0, "SESSION", AFTER_THE_MOVE);
    query(2, "SESSION", AT_FIRST);
    assertViolated();
  }

  @Test
  void halfOfAMoveBreaksTheTotalOnlyAtStrong() {
    Event unused = beginMove();
    query(1, "SESSION", "2=0,4=0,6=0");
    assertViolated();
    query(2, "STRONG", "2=0,4=0,6=0");
    assertViolated("totals");
  }

  @Test
  void aQueryMustReflectWhatItsLevelKnows() {
    recorder.end(beginMove(), Event.Type.OK, "0=1,1=1");
    query(0, "EVENTUAL", AT_FIRST);
    assertViolated();
    query(0, "SESSION", "2=0,4=0,6=0");
    assertViolated("sessions");
    query(1, "STRONG", AT_FIRST);
    assertViolated("real_time", "sessions");
  }

  @Test
  void aMoveOfUnknownOutcomeStaysOnceAQueryHasShownIt() {
    recorder.end(beginMove(), Event.Type.INFO, null);
    query(1, "STRONG", AFTER_THE_MOVE);
    assertViolated();
    query(2, "STRONG", AT_FIRST);
    assertViolated("real_time");
  }

  @Test
  void aFailedMoveMustNotBeSeen() {
    recorder.end(beginMove(), Event.Type.FAIL, null);
    query(1, "EVENTUAL", AFTER_THE_MOVE);
    assertViolated("matches");
  }

  @Test
  void aRowWithAnotherStatusIsAViolation() {
    query(1, "EVENTUAL", "0=0,1=0");
    assertViolated("matches");
  }

  @Test
  void rowsOutOfOrderAreAViolation() {
    query(1, "EVENTUAL", "2=0,0=0");
    assertViolated("matches");
  }

  private Event beginMove() {
    return recorder.invoke(0, QueryChecker.MOVE, "board", "0,1");
  }

  private void query(int session, String level, String tasks) {
    recorder.end(
        recorder.invoke(session, "", level, QueryChecker.QUERY, "board", "open"),
        Event.Type.OK,
        tasks);
  }

  private void assertViolated(String... checks) {
    Map<String, Verdict> verdicts = QueryChecker.check(Operation.of(recorder.events()));
    assertEquals(
        List.of(checks),
        verdicts.entrySet().stream()
            .filter(check -> check.getValue().kind() == Verdict.Kind.INVALID)
            .map(Map.Entry::getKey)
            .toList(),
        verdicts::toString);
  }
}

package io.capstan.jepsen.checker.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.jepsen.checker.HistoryText;
import io.capstan.jepsen.checker.shrink.Shrink;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.MalformedHistoryException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class OrderCheckerTest {
  private static final String A = "0 i place a; 0 ok place []; ";
  private static final String RACE = "0 i place x; 1 i place y; ";
  private static final String ABSENT = "9 i read nil; 9 ok read []";
  private static final String PRESENT = "9 i read nil; 9 ok read [a]";
  private static final Map<String, String> VERBS =
      Map.of(
          "place",
          Orders.PLACE,
          "cancel",
          Orders.CANCEL,
          "delete",
          Orders.DELETE,
          "clear",
          Orders.CLEAR,
          "read",
          Orders.READ);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        A + PRESENT + "|''",
        A + ABSENT + "|G-single-realtime",
        PRESENT + "|garbage-read",
        PRESENT + "; 0 i place a; 0 ok place []|garbage-read",
        "0 i place a; 0 fail place nil; " + PRESENT + "|G1a",
        "0 i place a; 0 info place nil; " + ABSENT + ";" + PRESENT + "|''",
        A + "9 i read nil; 9 ok read [a,a]|unordered-scan",
        // Concurrent placements.
        RACE + "0 ok place []; 1 ok place [x]|''",
        RACE + "0 ok place []; 1 ok place []|phantom",
        RACE + "0 ok place []; 1 info place nil|''",
        RACE + "2 i clear nil; 2 ok clear 1; 0 ok place []; 1 ok place []|''",
        "2 i clear nil; 2 ok clear 0; " + RACE + "0 ok place []; 1 ok place []|phantom",
        A + RACE + "2 i place z; 9 i read nil; 9 ok read [a,x,y]|''",
        A + RACE + "2 i place z; 9 i read nil; 9 ok read [a,x,y,z]|too-many-orders",
        // A placement at the limit writes nothing.
        A + RACE + "2 i place b; 2 ok place [a,x,y]; 9 i read nil; 9 ok read [a,x,y]|''",
        // Deletes.
        A + "1 i delete a; 1 ok delete a; " + ABSENT + "|''",
        A + "1 i delete b; 1 ok delete b; " + ABSENT + "|G-single-realtime",
        A + "1 i delete a; 1 fail delete a; " + ABSENT + "|G-single-realtime",
        A + "1 i clear nil; 1 ok clear 1; " + PRESENT + "|G-single-realtime",
        "1 i clear nil; " + A + "1 ok clear 0; " + PRESENT + "|''",
        "1 i clear nil; 1 info clear nil; " + A + PRESENT + ";" + ABSENT + "|''",
        A + "1 i cancel nil; 1 info cancel nil; " + ABSENT + "|''",
        A + "1 i cancel nil; 2 i cancel nil; 1 ok cancel [a]; 2 ok cancel [a]|G2",
        // A cancellation reads only as far as the first order.
        A + "0 i place b; 0 ok place [a]; 1 i cancel nil; 1 ok cancel [a]|''",
        A + "0 i place b; 0 ok place [a]; 1 i cancel nil; 1 ok cancel [b]|G-single-realtime",
      })
  void onlyADefiniteAnomalyIsReported(String events, String types) {
    assertEquals(types, types(history(events)));
  }

  @Test
  void aPhantomIsExplainedAsACycle() {
    assertEquals(
        List.of(
            "T1 (line 1, process 0, ok): place-order ann x, read []",
            "T2 (line 2, process 1, ok): place-order ann y, read []",
            "T1 -rw-> T2: T1 read [], and missed T2's order y",
            "T2 -rw-> T1: T2 read [], and missed T1's order x"),
        OrderChecker.check(history(RACE + "0 ok place []; 1 ok place []"))
            .anomalies()
            .get(0)
            .details());
  }

  @Test
  void shrinkingKeepsTheDeletesThatExplainAnAbsence() {
    History history =
        history(
            A
                + "1 i clear nil; 1 ok clear 1; "
                + ABSENT
                + ";"
                + RACE
                + "0 ok place []; 1 ok place []");
    Shrink.Witness witness = Shrink.of(history, part -> !types(part).isEmpty(), 100);
    assertEquals("phantom", types(witness.history()));
    assertEquals(2, witness.operations());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"0 i read nil; 0 ok read 7", "0 i read nil; 0 ok read nil", "0 i write 1"})
  void aHistoryOfAnotherModelIsRefused(String events) {
    assertThrows(MalformedHistoryException.class, () -> OrderChecker.check(history(events)));
  }

  private static String types(History history) {
    return OrderChecker.check(history).anomalies().stream()
        .map(Anomaly::type)
        .collect(Collectors.joining(" "));
  }

  private static History history(String events) {
    return HistoryText.of(
        Stream.of(events.split(";"))
            .map(event -> event.strip().split(" ", -1))
            .map(words ->
                String.join(
                    " ",
                    words[0],
                    words[1],
                    VERBS.getOrDefault(words[2], words[2]),
                    "ann",
                    words[3]))
            .collect(Collectors.joining(";")));
  }
}

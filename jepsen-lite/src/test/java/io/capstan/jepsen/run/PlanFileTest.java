package io.capstan.jepsen.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.workload.WorkloadStore.Flaw;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PlanFileTest {
  private static final Plan PLAN =
      new Plan(
          "capstan",
          "proxy",
          "register",
          List.of("strong", "eventual-one"),
          5,
          10,
          100,
          Duration.ofSeconds(30),
          -7,
          List.of(
              new Plan.Step("kill", Duration.ZERO, Duration.ofMillis(5), List.of("n1")),
              new Plan.Step(
                  "partition-one", Duration.ofSeconds(1), Duration.ofSeconds(2), List.of())));

  /** The file as release 2 wrote it. */
  private static final String RELEASE_2 =
      """
      {
        "target" : "capstan",
        "backend" : "proxy",
        "workload" : "register",
        "lanes" : [ "strong", "eventual-one" ],
        "nodes" : 3,
        "processes" : 5,
        "rate" : 100,
        "millis" : 30000,
        "seed" : 7,
        "faults" : [ {
          "fault" : "partition-leader",
          "at_millis" : 4000,
          "for_millis" : 8000,
          "on" : [ ]
        }, {
          "fault" : "kill",
          "at_millis" : 15000,
          "for_millis" : 7000,
          "on" : [ ]
        } ]
      }
      """;

  private static String written() throws IOException {
    StringWriter out = new StringWriter();
    PlanFile.write(PLAN, out);
    return out.toString();
  }

  @Test
  void theFormatOfRelease2IsReadAndWritten() throws IOException {
    Plan plan = PlanFile.read(new StringReader(RELEASE_2));
    assertEquals(StoredRuns.run(Flaw.NONE).plan(), plan);
    StringWriter out = new StringWriter();
    PlanFile.write(plan, out);
    assertEquals(RELEASE_2, out.toString());
  }

  @Test
  void optionalFieldsHaveDefaults() throws IOException {
    String required =
        """
        {"target":"t","backend":"b","workload":"w","nodes":1,"processes":2,"rate":3,"millis":4
        """;
    Plan plan = new Plan("t", "b", "w", List.of(), 1, 2, 3, Duration.ofMillis(4), 0, List.of());
    assertEquals(plan, PlanFile.read(new StringReader(required + "}")));
    String faults = ",\"faults\":[{\"fault\":\"f\",\"at_millis\":0,\"for_millis\":1}]}";
    assertEquals(
        plan.with(List.of(new Plan.Step("f", Duration.ZERO, Duration.ofMillis(1), List.of()))),
        PlanFile.read(new StringReader(required + faults)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "nodes" : 3|"nodes" : 101|line 6, column 13: "nodes": 101 is not in the range 1 to 100
          "nodes" : 3|"nodes" : 3.0|line 6, column 13: "nodes" has the wrong type
          "nodes" : 3|"nodes" : "3"|line 6, column 13: "nodes" has the wrong type
          "proxy"|""|line 3, column 15: "backend": must not be empty
          "proxy"|5|line 3, column 15: "backend" has the wrong type
          "seed"|"sead"|unknown field "sead"
          "seed" : 7|"seed" : null|line 10, column 12: "seed" is null
          "on" : [ ]|"on" : [ ], "off" : 1|unknown field "faults/0/off"
          "at_millis" : 15000,|''|"faults/1/at_millis" is missing
          "backend" : "proxy",|''|"backend" is missing
          } ]|} ] } {|more than one object
          """)
  void anErrorNamesTheFieldAndTheCause(String from, String to, String expected) {
    var in = new StringReader(RELEASE_2.replace(from, to));
    var refusal = assertThrows(MalformedHistoryException.class, () -> PlanFile.read(in));
    assertTrue(String.valueOf(refusal.getMessage()).endsWith(expected), refusal::toString);
  }

  @Test
  void aPlanRoundTrips() throws IOException {
    assertEquals(PLAN, PlanFile.read(new StringReader(written())));
  }

  @Test
  void aFileTruncatedAtAnyOffsetIsRefusedWithAPosition() throws IOException {
    String text = written().strip();
    for (int length = 0; length < text.length(); length++) {
      String cut = text.substring(0, length);
      MalformedHistoryException refusal =
          assertThrows(
              MalformedHistoryException.class, () -> PlanFile.read(new StringReader(cut)), cut);
      assertTrue(String.valueOf(refusal.getMessage()).startsWith("line "), refusal::toString);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"nodes\" : 5>\"nodes\" : 0",
        "\"nodes\" : 5>\"nodes\" : \"five\"",
        "\"nodes\" : 5>\"knots\" : 5",
        "\"fault\" : \"kill\">\"fault\" : \"\"",
        "\"at_millis\" : 0>\"at_millis\" : -1",
        "\"for_millis\" : 5>\"for_millis\" : 0",
        "\"target\" : \"capstan\",>",
        "\"at_millis\" : 0,>",
      })
  void anInvalidOrMissingFieldIsRefused(String change) throws IOException {
    String[] fromTo = change.split(">", 2);
    String text = written();
    assertTrue(text.contains(fromTo[0]), text);
    String changed = text.replaceFirst(fromTo[0], fromTo[1]);
    assertThrows(MalformedHistoryException.class, () -> PlanFile.read(new StringReader(changed)));
  }
}

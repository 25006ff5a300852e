package io.capstan.jepsen.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.workload.WorkloadStore.Flaw;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FactsFileTest {
  private static final Facts FACTS = withoutLiveness(StoredRuns.run(Flaw.NONE).facts());

  /** The file as release 2 wrote it. */
  private static final String RELEASE_2 =
      """
      {
        "version" : "Capstan test",
        "begun" : "2026-01-02T03:04:05.678Z",
        "min_ok" : 100,
        "min_ok_under_fault" : 10,
        "min_last_reads" : 1,
        "nodes" : [ "n1", "n2", "n3" ],
        "quiet_nanos" : 1000000000000,
        "settled" : true,
        "lanes" : [ {
          "name" : "strong",
          "mode" : "STRONG keyspace",
          "reads" : "STRONG",
          "promised" : [ "linearizable", "no-lost-writes" ],
          "staleness_nanos_max" : 1500000001,
          "conditional" : true,
          "sessions_per_key" : false,
          "local_reads" : false,
          "levels" : [ "session", "strong" ]
        }, {
          "name" : "eventual-one",
          "mode" : "EVENTUAL keyspace",
          "reads" : "ONE",
          "promised" : [ "convergence" ],
          "conditional" : false,
          "sessions_per_key" : true,
          "local_reads" : true,
          "levels" : [ ]
        } ],
        "faults" : [ {
          "fault" : "partition-leader",
          "what" : "n1 | n2 n3",
          "links" : [ "n1->n2", "n1->n3", "n2->n1", "n3->n1" ],
          "nodes" : [ ],
          "sides" : [ [ "n2", "n3" ], [ "n1" ] ],
          "injected_nanos" : 74875000,
          "bit_nanos" : 99833333,
          "ended_nanos" : 199666666,
          "healed_nanos" : 299500000,
          "leader_before" : "n1",
          "leader_after" : "n2",
          "evidence" : "4 of 4 links silent",
          "link_times" : [ {
            "fault_number" : 0,
            "link" : "n1->n2",
            "bit_nanos" : 99833333
          } ]
        }, {
          "fault" : "kill",
          "what" : "n3",
          "links" : [ ],
          "nodes" : [ "n3" ],
          "sides" : [ ],
          "injected_nanos" : 299500000,
          "ended_nanos" : 299500001,
          "evidence" : "",
          "link_times" : [ ]
        } ]
      }
      """;

  private static Facts withoutLiveness(Facts facts) {
    return new Facts(
        facts.version(),
        facts.begun(),
        facts.enough(),
        facts.lanes(),
        facts.nodes(),
        facts.outcomes(),
        facts.quietNanos(),
        facts.settled(),
        Optional.empty());
  }

  private static String written() throws IOException {
    StringWriter out = new StringWriter();
    FactsFile.write(FACTS, out);
    return out.toString();
  }

  private static String refusal(String text) {
    MalformedHistoryException refusal =
        assertThrows(
            MalformedHistoryException.class, () -> FactsFile.read(new StringReader(text)), text);
    return String.valueOf(refusal.getMessage());
  }

  @Test
  void theFormatOfRelease2IsReadAndWritten() throws IOException {
    assertEquals(FACTS, FactsFile.read(new StringReader(RELEASE_2)));
    assertEquals(RELEASE_2, written());
  }

  @Test
  void optionalFlagsAreKeptAndUnknownFieldsAreIgnored() throws IOException {
    String flagged =
        RELEASE_2.replace(
            "\"levels\" : [ ]",
            "\"levels\" : [ ],\n    \"merges\" : true,\n    \"coordinates\" : true,\n    \"shard_starts\" : [ 0, 128 ]");
    StringWriter out = new StringWriter();
    FactsFile.write(FactsFile.read(new StringReader(flagged.replace("{", "{\"x\":[1],"))), out);
    assertEquals(flagged, out.toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "min_ok" : 100,|''|"min_ok" is missing
          "settled" : true,|''|"settled" is missing
          "link" : "n1->n2",|''|"faults/0/link_times/0/link" is missing
          "levels" : [ ]|"x" : 1|"lanes/1/levels" is missing
          "min_ok" : 100|"min_ok" : 4294967296|"min_ok": Numeric value (4294967296) out of range
          "min_ok" : 100|"min_ok" : 1.5|"min_ok" has the wrong type
          "min_ok" : 100|"min_ok" : "100"|"min_ok" has the wrong type
          "min_ok" : 100|"min_ok" : 1, "min_ok" : 2|Duplicate field 'min_ok'
          "settled" : true|"settled" : "true"|"settled" has the wrong type
          1500000001|""|"lanes/0/staleness_nanos_max" has the wrong type
          1500000001|"null"|"lanes/0/staleness_nanos_max" has the wrong type
          1500000001|null|"lanes/0/staleness_nanos_max" is null
          [ "n3" ]|[ null ]|"faults/1/nodes/0" is null
          [ "n3" ]|[ 3 ]|"faults/1/nodes/0" has the wrong type
          [ "n3" ]|"n3"|"faults/1/nodes" has the wrong type
          [ "n3" ]|""|"faults/1/nodes" has the wrong type
          "Capstan test"|true|"version" has the wrong type
          "convergence"|9|"lanes/1/promised/0" has the wrong type
          "convergence"|"calm"|"lanes/1/promised/0": unknown guarantee "calm"
          "2026-01-02T03:04:05.678Z"|""|"begun": Text
          """)
  void anErrorNamesTheFieldAndTheCause(String from, String to, String expected) {
    String message = refusal(RELEASE_2.replace(from, to));
    assertTrue(message.contains(expected), message);
  }

  @Test
  void factsRoundTrip() throws IOException {
    assertEquals(FACTS, FactsFile.read(new StringReader(written())));
  }

  @Test
  void aFileTruncatedAtAnyOffsetIsRefusedWithAPosition() throws IOException {
    String text = written().strip();
    for (int length = 0; length < text.length(); length++) {
      assertTrue(refusal(text.substring(0, length)).startsWith("line "));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\"settled\" : true>\"settled\" : 1",
        "\"quiet_nanos\">\"quiet\"",
        "\"2026-01->\"soon-",
        "\"linearizable\">\"lineal\"",
        "\"n1->n3\">\"n1\"",
        "\"version\" : \"Capstan test\">\"version\" : null",
      })
  void anInvalidOrMissingFieldIsRefused(String change) throws IOException {
    String[] fromTo =
        change.contains("->n3") ? new String[] {"n1->n3", "n1"} : change.split(">", 2);
    assertTrue(written().contains(fromTo[0]), change);
    assertTrue(refusal(written().replace(fromTo[0], fromTo[1])).startsWith("line "));
  }
}

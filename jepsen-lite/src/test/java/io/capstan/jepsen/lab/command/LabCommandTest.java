package io.capstan.jepsen.lab.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.lab.Installation;
import io.capstan.jepsen.lab.ResultsFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LabCommandTest {
  private final LabTestKit kit = new LabTestKit();

  @TempDir private Path directory = Path.of("");

  private int kv(String... words) {
    Installation distribution = new Installation(directory.resolve("lib"));
    return kit.kv(new Labs(List.of(kit.lab(5))), distribution, words);
  }

  @Test
  void withoutANameTheLabsAreListed() {
    assertEquals(0, kv("lab"));
    assertEquals("LAB    SEEDS  A SEED     SHOWS\ntrial  1..3   about 7 s  nothing\n", kit.out());
    assertEquals(0, kv("lab", "--json"));
    assertEquals(
        "{\"lab\":\"trial\",\"description\":\"nothing\",\"seeds\":\"1..3\",\"seconds_per_seed\":7}\n",
        kit.out());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "lab trail|kv: unknown lab 'trail'",
        "lab status trail|kv: unknown lab 'trail'",
        "lab stop trail|kv: unknown lab 'trail'",
        "lab trial|kv: kv is not running from a checkout, so there is no lab-results directory",
        "lab trial --foreground --results r --seeds 3..1|kv: '3..1' ends before it begins",
        "lab --resume|kv: no lab specified",
        "lab trial --short --resume|kv: --short runs one seed in the foreground and does not save the result",
        "lab trial --seed 3|kv: --seed requires --short",
        "lab failover --kills 0|kv: --kills 0 is not between 1 and 10000",
      })
  void invalidArgumentsAreRefusedBeforeAnySeedRuns(String words, String message) {
    assertEquals(2, kv(words.split(" ", -1)));
    assertEquals(message, kit.err().lines().findFirst().orElse(""));
    assertEquals(List.of(), kit.ran);
  }

  @Test
  void aForegroundRunExitsWith1OnAnUnexpectedOutcome() {
    String results = directory.resolve("r").toString();
    assertEquals(0, kv("lab", "trial", "--foreground", "--results", results));
    assertEquals(List.of(1L, 2L, 3L), kit.ran);
    assertEquals(0, kv("lab", "status", "--results", results));
    assertTrue(kit.out().contains("finished  1..3   3 of 3"), kit.out());
    String[] more = {"lab", "trial", "--foreground", "--results", results, "--seeds", "4..6"};
    assertEquals(1, kv(more));
    assertEquals(1, kv("lab", "status", "--results", results, "--json"));
    assertTrue(
        kit.out()
            .contains("\"objections\":[\"1 not as expected\"],\"verdicts\":{\"BAD\":1,\"GOOD\":2}"),
        kit.out());
    assertEquals(0, kv("lab", "stop", "trial", "--results", results));
    assertEquals("trial is not running\n", kit.out());
  }

  @Test
  void aSecondLabOnTheSameResultsIsRefused() throws IOException {
    Path results = directory.resolve("r");
    ResultsFile first = ResultsFile.open(results);
    try (first) {
      assertEquals(5, kv("lab", "trial", "--results", results.toString()));
      assertTrue(
          kit.err().startsWith("kv: a lab is writing to " + results + " already"), kit.err());
      assertEquals(5, kv("lab", "trial", "--foreground", "--results", results.toString()));
      assertEquals(List.of(), kit.ran);
    }
  }

  @Test
  void aShortRunPrintsItsSeedAndStoresNoResult() throws IOException {
    assertEquals(0, kv("lab", "trial", "--short", "--seed", "7"));
    assertTrue(kit.err().contains("rerun with: kv lab trial --short --seed 7"), kit.err());
    assertEquals(1, kv("lab", "trial", "--short", "--seed", "10", "--json"));
    assertTrue(kit.out().contains("\"seed\":10,\"operations\":10,\"verdict\":\"BAD\""), kit.out());
    kv("lab", "trial", "--short");
    assertEquals(3, kit.ran.size());
    assertTrue(kit.err().startsWith("trial seed " + kit.ran.get(2) + ";"), kit.err());
    try (var files = Files.list(directory)) {
      assertEquals(List.of(), files.toList());
    }
  }
}

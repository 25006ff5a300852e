package io.capstan.jepsen.analyze;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.report.Report;
import io.capstan.jepsen.report.TextReport;
import io.capstan.jepsen.run.RunDirectory;
import io.capstan.jepsen.run.StoredRun;
import io.capstan.jepsen.run.StoredRuns;
import io.capstan.jepsen.workload.WorkloadStore.Flaw;
import io.capstan.runtime.Ticker;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code kv jepsen analyze} on the output of {@code kv jepsen run}. */
class AnalyzeRunTest {
  private static final StoredRun STALE = StoredRuns.run(Flaw.STALE);

  private static final Stall STALL =
      new Stall(Stall.Source.PROXY, 22_000_000_000L, 26_000_000_000L);

  private final Shell kv = new Shell();

  @TempDir private Path parent = Path.of("");

  private RunDirectory stored(StoredRun run) throws IOException {
    return StoredRuns.write(run, parent.resolve("run"));
  }

  private static Bounds bounds() {
    return Bounds.defaults(Ticker.system());
  }

  @Test
  void analyzingAStoredRunPrintsItsOriginalSummary() throws IOException {
    RunDirectory run = stored(STALE);
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    try (PrintStream out = new PrintStream(expected, true, StandardCharsets.UTF_8)) {
      TextReport.print(STALE.result(bounds()), out, false);
    }
    assertEquals(1, kv.run("jepsen", "analyze", run.root()));
    assertEquals(expected.toString(StandardCharsets.UTF_8), kv.out());
    assertEquals(1, kv.run("jepsen", "analyze", run.history()));
    assertEquals(expected.toString(StandardCharsets.UTF_8), kv.out());
  }

  @Test
  void jsonOutputEqualsTheStoredJsonReport() throws IOException {
    RunDirectory run = stored(STALE);
    Report.write(STALE.result(bounds()), "kv jepsen replay " + run.plan(), run.root());
    assertEquals(1, kv.run("jepsen", "analyze", run.root(), "--json"));
    assertEquals(Files.readString(run.root().resolve(Report.NUMBERS)), kv.out());
  }

  @Test
  void aRunWithInsufficientEvidenceIsUnknown() throws IOException {
    RunDirectory run = stored(StoredRuns.run(Flaw.NONE));
    assertEquals(4, kv.run("jepsen", "analyze", run.root()));
    assertTrue(kv.out().contains("the fault kill had no observed effect"), kv::out);
  }

  @Test
  void aStandaloneHistoryGetsAVerdictPerLane() throws IOException {
    Path alone = Files.move(stored(STALE).history(), parent.resolve("alone.jsonl"));
    assertEquals(1, kv.run("jepsen", "analyze", alone));
    assertTrue(kv.out().contains("lane strong: INVALID ("), kv::out);
    assertTrue(kv.out().contains("lane eventual-one: VALID ("), kv::out);
    assertTrue(kv.out().contains("conflicting operations:"), kv::out);
    assertTrue(kv.out().endsWith("\nINVALID\n"), kv::out);
    assertEquals(1, kv.run("jepsen", "analyze", alone, "--json"));
    assertTrue(kv.out().contains("{\"lane\":\"strong\",\"verdict\":\"INVALID\""), kv::out);
  }

  @Test
  void anUnfinishedRunIsRefusedButItsHistoryCanBeAnalyzed() throws IOException {
    RunDirectory run = stored(STALE);
    Files.delete(run.facts());
    assertEquals(2, kv.run("jepsen", "analyze", run.root()));
    assertTrue(kv.err().contains("the run did not finish"), kv::err);
    assertTrue(kv.err().contains("kv jepsen analyze " + run.history()), kv::err);
    assertEquals(1, kv.run("jepsen", "analyze", run.history()));
    assertTrue(kv.out().contains("lane strong: INVALID"), kv::out);
  }

  @Test
  void truncatedFilesAreRefusedWithNameAndPosition() throws IOException {
    RunDirectory run = stored(STALE);
    for (Path file : new Path[] {run.plan(), run.facts(), run.history()}) {
      String whole = Files.readString(file);
      Files.writeString(file, whole.substring(0, whole.length() - 4));
      assertEquals(2, kv.run("jepsen", "analyze", run.root()));
      long line = whole.substring(0, whole.length() - 4).lines().count();
      assertTrue(kv.err().contains(file + ": line " + line + ", column "), kv::err);
      Files.writeString(file, whole);
    }
    assertEquals(1, kv.run("jepsen", "analyze", run.root()));
  }

  @Test
  void anInvalidRunDirectoryOrAModelOptionIsRefused() throws IOException {
    assertEquals(2, kv.run("jepsen", "analyze", parent));
    assertTrue(kv.err().contains("plan.json: no such file"), kv::err);
    assertEquals(2, kv.run("jepsen", "analyze", parent.resolve("missing")));
    assertTrue(kv.err().contains("no such file"), kv::err);
    RunDirectory run = stored(STALE);
    assertEquals(2, kv.run("jepsen", "analyze", run.root(), "--model", "register"));
    assertTrue(kv.err().contains("omit --model"), kv::err);
    Files.writeString(
        run.plan(), Files.readString(run.plan()).replace("\"register\"", "\"registry\""));
    assertEquals(2, kv.run("jepsen", "analyze", run.root()));
    assertTrue(kv.err().contains("workload \"registry\" is not one of register"), kv::err);
  }

  @Test
  void anExitOfANodeDecidesTheExitCodeOnlyIfLivenessIsRequired() throws IOException {
    RunDirectory run = stored(StoredRuns.run(Flaw.NONE));
    Files.writeString(
        run.facts(),
        Files.readString(run.facts()).replace("\"exits\" : [ ]", "\"exits\" : [ \"n2 exited\" ]"));
    assertEquals(4, kv.run("jepsen", "analyze", run.root()));
    assertTrue(kv.out().contains("liveness: INVALID, n2 exited"), kv::out);
    assertEquals(1, kv.run("jepsen", "analyze", run.root(), "--require-liveness", "--json"));
    assertTrue(kv.out().contains("\"liveness\":{\"verdict\":\"invalid\""), kv::out);
  }

  @Test
  void aRunOfAnEarlierReleaseHasUnknownLiveness() throws IOException {
    RunDirectory run = stored(STALE);
    Files.writeString(
        run.facts(), Files.readString(run.facts()).replace("\"liveness\"", "\"ignored\""));
    assertEquals(1, kv.run("jepsen", "analyze", run.root()));
    assertTrue(kv.out().contains("liveness: UNKNOWN"), kv::out);
  }

  @Test
  void livenessCannotBeRequiredOfAHistoryWithoutItsRun() throws IOException {
    Path alone = Files.move(stored(STALE).history(), parent.resolve("alone.jsonl"));
    assertEquals(2, kv.run("jepsen", "analyze", alone, "--require-liveness"));
  }

  @Test
  void aMissDuringAStoredStallIsUnknownAndDeservesARerun() throws IOException {
    StoredRun stalled = StoredRuns.withOutage(false, STALL);
    RunDirectory run = stored(stalled);
    assertEquals(stalled.noise(), RunFiles.read(run).noise());
    assertEquals(4, kv.run("jepsen", "analyze", run.root(), "--require-liveness"), kv::out);
    assertTrue(
        kv.out()
            .contains(
                "liveness: UNKNOWN, lane strong: a proxy stall of 4.0 s can explain that writes"),
        kv::out);
    assertTrue(
        kv.out()
            .contains(
                "noise: 1 stall; longest lag 70 ms on the host and 90 ms in the proxies; CPU pressure 100%\n  a proxy stall of 4.0 s at 22"),
        kv::out);
    assertEquals(4, kv.run("jepsen", "analyze", run.root(), "--require-liveness", "--json"));
    assertTrue(kv.out().contains("\"deserves_rerun\":true"), kv::out);
  }

  @Test
  void theNoiseIsInThePageButNotInTheReleasedJsonFile() throws IOException {
    Report.write(StoredRuns.withOutage(false, STALL).result(bounds()), "", parent);
    assertTrue(Files.readString(parent.resolve(Report.PAGE)).contains("Noise: 1 stall"));
    assertFalse(Files.readString(parent.resolve(Report.NUMBERS)).contains("noise"));
  }

  @Test
  void aMissStaysInvalidUnderCpuPressureAloneAndInARunWithoutNoise() throws IOException {
    RunDirectory run = stored(StoredRuns.withOutage(false));
    assertEquals(1, kv.run("jepsen", "analyze", run.root(), "--require-liveness", "--json"));
    assertTrue(kv.out().contains("\"deserves_rerun\":false"), kv::out);
    Files.delete(run.noise());
    assertEquals(1, kv.run("jepsen", "analyze", run.root(), "--require-liveness"));
    assertTrue(kv.out().contains("liveness: INVALID"), kv::out);
  }

  @Test
  void aSafetyViolationDuringAStallIsInvalidAndDeservesNoRerun() throws IOException {
    RunDirectory run = stored(StoredRuns.withOutage(true, STALL));
    assertEquals(1, kv.run("jepsen", "analyze", run.root(), "--require-liveness", "--json"));
    assertTrue(kv.out().contains("\"liveness\":{\"verdict\":\"unknown\""), kv::out);
    assertTrue(kv.out().contains("\"deserves_rerun\":false"), kv::out);
  }

  @Test
  void aStallWithAnUnknownSourceIsRefused() throws IOException {
    RunDirectory run = stored(StoredRuns.withOutage(false, STALL));
    Files.writeString(run.noise(), Files.readString(run.noise()).replace("\"proxy\"", "\"moon\""));
    assertEquals(2, kv.run("jepsen", "analyze", run.root()));
    assertTrue(kv.err().contains(run.noise() + ": line "), kv::err);
  }
}

package io.capstan.jepsen.analyze;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.Kv;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.run.Plan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests invalid plans, which are refused before any node starts. */
class BadPlanTest {
  private static final String PLAN =
      """
      {"target": "capstan", "backend": "proxy", "workload": "register", "lanes": ["strong"],
       "nodes": 3, "processes": 2, "rate": 10, "millis": 1000, "seed": 1,
       "faults": [{"fault": "kill", "at_millis": 100, "for_millis": 100, "on": ["n1"]}]}
      """;

  private final Shell kv = new Shell();

  @TempDir private Path parent = Path.of("");

  private int replay(String plan) throws IOException {
    Path file = Files.writeString(parent.resolve("plan.json"), plan);
    return kv.run("jepsen", "replay", file, "--out", parent.resolve("runs"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "\"n1\"          | \"n9\"            | kill: unknown target n9; the nodes are [n1, n2, n3]",
        "\"n1\"          | \"n1->n9\"        | kill: unknown target n1->n9",
        "\"n1\"          | \"n1->n2\"        | kill cannot be applied to [n1->n2]",
        "\"kill\"        | \"earthquake\"    | unknown fault \"earthquake\"; expected one of [address",
        "\"strong\"      | \"weak\"          | has no lane \"weak\"; it has [strong",
        "\"register\"    | \"heap\"          | workload \"heap\" is not one of register",
        "\"proxy\"       | \"pigeons\"       | unknown back-end \"pigeons\"; expected one of [proxy",
        "\"capstan\"     | \"oracle\"        | unknown target \"oracle\"; expected one of [capstan",
        "\"kill\"        | \"partition-ring\"| partition-ring needs more than 3 nodes",
      })
  void anInvalidPlanValueIsRefusedWithAnExplanation(String from, String to, String message)
      throws IOException {
    assertTrue(PLAN.contains(from));
    assertEquals(2, replay(PLAN.replace(from, to)));
    assertTrue(kv.err().contains(message), kv::err);
    assertNoRun(parent.resolve("runs"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--regions eu=0|is not NAME or NAME=NODES",
        "--regions eu,us --nodes 3|have 2 nodes, not 3",
        "--regions eu=8|at most 7 nodes",
        "--regions eu,us --target etcd|regions need the target capstan",
        "--regions eu,us,ap --nemesis drain|drain is not supported with regions",
        "--regions eu,us,ap --nemesis rejoin|needs two nodes in each region",
        "--regions eu,us --nemesis partition-region-leader|needs at least 3 regions",
        "--nemesis partition-region|needs at least 2 regions",
      })
  void anImpossibleUseOfRegionsIsRefused(String options, String message) {
    Path runs = parent.resolve("runs");

    assertEquals(
        2,
        kv.run(
            Stream.concat(Stream.of("jepsen", "run", "--out", runs), Stream.of(options.split(" ")))
                .toArray()));
    assertTrue(kv.err().contains(message), kv::err);
    assertNoRun(runs);
  }

  private static void assertNoRun(Path runs) {
    String[] left = runs.toFile().list();
    assertTrue(left == null || left.length == 0, () -> Arrays.toString(left));
  }

  @ParameterizedTest
  @CsvSource({
    "netns, delay",
    "docker, partition-ring",
    "docker, clock-jump",
    "docker, disk-full",
  })
  void aFaultThatTheBackendDoesNotSupportIsRefused(String backend, String fault)
      throws IOException {
    String plan = PLAN.replace("proxy", backend).replace("\"kill\"", "\"" + fault + "\"");
    assertEquals(2, replay(plan));
    String message =
        "the back-end " + backend + " cannot inject " + fault + "; --backend proxy can";
    assertTrue(kv.err().contains(message), kv::err);
    assertNoRun(parent.resolve("runs"));
  }

  @Test
  void aPlanOverTheRequestLimitIsRefused() {
    Path runs = parent.resolve("runs");
    assertEquals(2, kv.run("jepsen", "run", "--out", runs, "--rate", 100_000, "--seconds", 1));
    assertTrue(kv.err().contains("are more than the " + Plan.REQUESTS_MAX), kv::err);
    assertNoRun(runs);
  }

  @Test
  void aRateTooLowForAVerdictIsRefused() {
    Path runs = parent.resolve("runs");
    assertEquals(2, kv.run("jepsen", "run", "--out", runs, "--rate", 1));
    assertTrue(kv.err().contains("increase --rate or --seconds"), kv::err);
    assertNoRun(runs);
  }

  @Test
  void aTruncatedPlanIsRefusedWithNameAndPosition() throws IOException {
    assertEquals(2, replay(PLAN.substring(0, PLAN.indexOf("\"seed\""))));
    assertTrue(kv.err().contains("plan.json: line 2, column "), kv::err);
    assertFalse(Files.exists(parent.resolve("runs")));
    assertEquals(2, kv.run("jepsen", "replay", parent.resolve("missing")));
    assertTrue(kv.err().contains("missing: no such file"), kv::err);
  }

  @Test
  void replayBySeedUsesThePlanOfTheStoredRun() throws IOException {
    Path run = parent.resolve("runs").resolve("20260102-030405-capstan-register-seed7");
    Files.createDirectories(run);
    Files.writeString(run.resolve("plan.json"), PLAN.replace("\"n1\"", "\"n9\""));
    assertEquals(2, kv.run("jepsen", "replay", 7, "--out", parent.resolve("runs")));
    assertTrue(kv.err().contains("unknown target n9"), kv::err);
    assertEquals(2, kv.run("jepsen", "replay", 8, "--out", parent.resolve("runs")));
    assertTrue(kv.err().contains("no run with seed 8 found under " + parent), kv::err);
    assertTrue(kv.err().contains("kv jepsen run --seed 8"), kv::err);
  }

  @Test
  void anOutputPathThatIsAFileIsRefused() throws IOException {
    Path file = Files.writeString(parent.resolve("file"), "precious");
    assertEquals(2, kv.run("jepsen", "run", "--out", file, "--seconds", 1));
    assertTrue(kv.err().contains("--out is " + file + ", which is a file"), kv::err);
    assertEquals("precious", Files.readString(file));
  }

  /** A stub script imitates unshare(1) when the kernel denies it a namespace. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void anUnavailableBackendIsRefusedWithTheSystemError() throws IOException, InterruptedException {
    Path unshare = Files.writeString(parent.resolve("unshare"), "#!/bin/sh\necho not permitted\n");
    assertTrue(unshare.toFile().setExecutable(true));
    ServerJvm jvm = ServerJvm.ofThisProcess();
    Path runs = parent.resolve("runs");
    List<String> words = List.of("jepsen", "run", "--backend", "netns", "--out", "" + runs);
    ProcessBuilder builder = new ProcessBuilder(jvm.command(Kv.class.getName(), words));
    builder.environment().putAll(Map.of("PATH", parent.toString()));
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(2, process.waitFor(), output);
    assertTrue(output.contains("unshare --net"), output);
    assertTrue(output.contains("not permitted"), output);
    assertNoRun(runs);
  }
}

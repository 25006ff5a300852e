package io.capstan.jepsen.e2e;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Runs {@code kv demo} as a separate process. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("tools")
class DemoIT {
  @RegisterExtension final Lab lab = new Lab();

  private final HttpClient http = HttpClient.newHttpClient();

  @Test
  void printsTheResultOfEachStep() throws Exception {
    Path runs = lab.directory("runs"); // contains the test's name, and must fit on a line
    Run run = demo("--out", runs.toString());
    assertEquals(0, run.code(), run::toString);
    Lab.measured("kv demo: %,d ms", run.millis());
    run.has("(n\\d->n\\d, ){3}n\\d->n\\d are cut: canaries stopped within .*");
    run.has(
        "n\\d serves a put to accounts after .*s, as leader of term \\d+ \\(previous leader: n\\d\\)");
    run.has("eu +carts +put at quorum ONE +ok: cara=bread stored on n1[, ].*");
    run.has("eu +accounts get at level STRONG +refused: [A-Z_]+.*");
    run.has("row ann of accounts reads '\\$100' in eu and '\\$300' in us");
    run.has(".* have healed: a canary arrived on each within .*s");
    run.has("the put of bob=\\$200 from eu, which ended as .*: the row is '.*'");
    run.has("the replicas on all nodes are equal .*s after the partition healed .*");
    run.has(
        "The latencies were measured from us with the leader in eu, a round trip of 70 ms away.");
    run.has("accounts \\(STRONG mode\\) +RTT 70 ms +RTT 70 ms +RTT 180 ms");
    run.has("get at level STRONG( +[\\d.]+ m?s = [1-9][\\d.]+.*){3}");
    run.has("put at LOCAL_MAJORITY +[\\d.]+ m?s +- +in its region +ok +ok");
    run.has("get at quorum MAJORITY .* refused +ok");
    run.has("get at level STRONG +[\\d.]+ m?s +0 of \\d+ +never stale +refused +ok");
    run.has("get at level EVENTUAL +[\\d.]+ m?s .* no staleness bound +ok, stale +ok(, stale)?");
    run.has("put at quorum MAJORITY +[\\d.]+ m?s +- +on 2 replicas +(unknown|refused) +ok");
    run.has("VALID +eventual-one .*");
    run.has("the run is VALID; its report: .*/report.html");
    assertTrue(
        run.text().strip().matches("(?s).*\\n  get at EACH_MAJORITY [^\\n]* refused +refused"),
        () -> "the output ends on the table: " + run);
    run.assertFits();
    assertTrue(Files.exists(runs.resolve("latest/report.html")));
    assertNothingIsLeft();
  }

  @Test
  void jsonKeepsItsNamesAndTheCheckIsOptional() throws Exception {
    Run run = demo("--json");
    assertEquals(0, run.code(), run::toString);
    Lab.measured("kv demo --json: %,d ms", run.millis());
    for (String saw : List.of("request", "bite", "successor", "difference", "healing", "fate")) {
      assertTrue(run.text().contains("\"saw\":\"" + saw + "\""), saw);
    }
    assertFalse(run.text().contains("report card"), run::toString);
    run.has(
        (".*'keyspace_mode':'STRONG','request':'get STRONG','together':'ok',"
                + "'cut off':'refused \\w+','the others':'ok','healed':'ok',[^}]*"
                + "'latency_median_micros':\\d+,'stale_reads':0,.*"
                + "'request':'get EVENTUAL','together':'ok',"
                + "'cut off':'ok','the others':'ok','healed':'ok',.*"
                + "'keyspace_mode':'EVENTUAL','request':'put MAJORITY','together':'ok',"
                + "'cut off':'(unknown|refused UNAVAILABLE)','the others':'ok','healed':'ok',.*")
            .replace('\'', '"'));
    assertNothingIsLeft();
  }

  @Test
  void withoutAPartitionTheDemoReportsUnexpectedResults() throws Exception {
    Run run = demo("--no-partition", "--out", lab.directory("runs").toString());
    assertEquals(3, run.code(), run::toString);
    run.has(
        "kv: unexpected result: the links .* should have been cut, but canaries still arrive on .*");
    run.has(
        "kv: unexpected result: a node other than (n\\d) should have become leader, but \\1 served .*");
    run.has("kv: unexpected result: accounts put from eu should have failed, but was served");
    run.has("kv: unexpected result: the two sides should have differed, but .*");
    run.assertFits();
    assertFalse(Files.exists(lab.directory("runs")), "there is no report card");
    assertNothingIsLeft();
  }

  /** Sends SIGTERM, which runs the same shutdown hook as Ctrl-C. */
  @Test
  void terminatingTheDemoLeavesNoNodesOrFiles() throws Exception {
    Path out = output();
    Process demo = start(out);
    Lab.AWAIT.until(
        () -> "links are cut: " + read(out),
        Lab.TIMEOUT,
        () -> read(out).contains("are cut: canaries stopped"));
    List<ProcessHandle> nodes = demo.descendants().filter(DemoIT::isServer).toList();
    assertEquals(3, nodes.size());
    demo.destroy();
    assertTrue(demo.waitFor(1, TimeUnit.MINUTES), "the demo did not exit");
    assertFalse(read(out).contains("unexpected result"), () -> read(out));
    assertTrue(nodes.stream().noneMatch(ProcessHandle::isAlive), "a node is still running");
    assertNothingIsLeft();
  }

  @Test
  void theConsoleIsolatesAndReconnectsAnotherNode() throws Exception {
    Path out = output();
    Process demo = start(out, "--console");
    Lab.AWAIT.until(
        () -> "the consoles are open: " + read(out),
        Lab.TIMEOUT,
        () -> read(out).contains("Ctrl-C"));
    String console = read(out).lines().filter(line -> line.contains("n1 ")).findFirst().get();
    URI playground = URI.create(console.replaceAll(".* ", "") + "api/playground");
    String row = "{'keyspace':'eventual','key':'k','quorum':'one','verb':'%s','value':'%s'}";

    assertEquals(
        "{'cut':['n2'],'paused':[]}", post(playground, "/links", "{'action':'cut','node':'n2'}"));
    post(playground, "/nodes/n2", row.formatted("put", "minority"));
    post(playground, "/nodes/n1", row.formatted("put", "majority"));
    String get = row.formatted("get", "");
    assertTrue(post(playground, "/nodes/n2", get).contains("'value':'minority'"));
    Lab.AWAIT.until(
        () -> "n3 has the row of its side",
        Lab.TIMEOUT,
        () -> post(playground, "/nodes/n3", get).contains("'value':'majority'"));

    post(playground, "/links", "{'action':'heal'}");
    Lab.AWAIT.until(
        () -> "n2 has the later row",
        Lab.TIMEOUT,
        () -> post(playground, "/nodes/n2", get).contains("'value':'majority'"));
    demo.destroy();
    assertTrue(demo.waitFor(1, TimeUnit.MINUTES), "the demo did not exit");
    assertNothingIsLeft();
  }

  /** Posts JSON. The argument and the result use apostrophes in place of quotation marks. */
  private String post(URI playground, String path, String json) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(playground + path))
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(json.replace('\'', '"')))
            .build();
    return http.sendAsync(request, BodyHandlers.ofString())
        .join()
        .body()
        .strip()
        .replace('"', '\'');
  }

  /** Distinguishes servers from their watchdog processes. */
  private static boolean isServer(ProcessHandle process) {
    return process.info().command().orElse("").endsWith("java");
  }

  private void assertNothingIsLeft() throws IOException {
    try (Stream<Path> left = Files.list(temporary())) {
      assertEquals(
          List.of(),
          left.filter(path -> path.getFileName().toString().startsWith("kv-demo-")).toList());
    }
  }

  private Path temporary() throws IOException {
    return Files.createDirectories(lab.directory("tmp")).toAbsolutePath();
  }

  /** The exit code, combined output and duration of a command. */
  private record Run(int code, String text, long millis) {
    /** Lists unexpected results first, because test reports show only the first line. */
    @Override
    public String toString() {
      String missing =
          text.lines().filter(line -> line.contains("unexpected result")).collect(joining("; "));
      return "exit %d, %s%n%s".formatted(code, missing, text);
    }

    /** Asserts that a line matches, after joining it with its continuation lines. */
    void has(String line) {
      Stream<String> unwrapped = text.replaceAll("\n {4,6}(?=\\S)", " ").lines();
      assertTrue(
          unwrapped.anyMatch(printed -> printed.strip().matches(line)),
          () -> "no line is '" + line + "' in:\n" + text);
    }

    /**
     * Asserts that every line fits 100 columns, except for the report's path, which is not split.
     */
    void assertFits() {
      assertEquals(
          List.of(),
          text.lines()
              .filter(line -> line.length() > 100 && !line.matches(" *\\S+/report.html"))
              .toList());
    }
  }

  private Run demo(String... words) throws IOException, InterruptedException {
    Path out = output();
    long begun = System.nanoTime();
    int code = start(out, words).waitFor();
    return new Run(code, read(out), TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begun));
  }

  private Process start(Path out, String... words) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.add("-Djava.io.tmpdir=" + temporary());
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of("io.capstan.client.shell.Kv", "demo"));
    command.addAll(Arrays.asList(words));
    var builder = new ProcessBuilder(command);
    Process demo = builder.redirectErrorStream(true).redirectOutput(out.toFile()).start();
    AutoCloseable unused = lab.closing(demo::destroy);
    return demo;
  }

  private Path output() throws IOException {
    return Files.createTempFile(temporary(), "out", ".txt");
  }

  private static String read(Path out) {
    try {
      return Files.readString(out);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}

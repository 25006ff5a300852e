package io.capstan.client.shell.bulk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.Row;
import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.client.shell.bulk.export.RowWriter;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.load.RowLoad;
import io.capstan.error.Failure;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Threads;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv load} and {@code kv export} against a cluster. */
final class BulkCommandsTest {
  private static final String MIXED = "a,1\n\"b\",\"2\n2\"\nno column\nc,3\na,4\nd,5\n";

  private static final List<String> STARTS = List.of("key\"", "\ufeff", "sep=", " ");

  @TempDir private Path directory;
  private FakeCluster cluster;
  private CapturedTerminal terminal = CapturedTerminal.piped();

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(2);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aLoadThatFailsAtAnyRowResumesWithoutDuplicates() throws IOException {
    Path file = file("rows.csv", MIXED);
    for (int rows = 0; rows < 5; rows++) {
      try (var broken = FakeCluster.overTcp(2)) {
        cluster.close();
        cluster = broken;
        var script = new ArrayList<>(Collections.nCopies(rows, Behaviour.honest()));
        script.add(Behaviour.refuse(Failure.DISK_FULL));
        cluster.node(1).next(script.toArray(Behaviour[]::new));
        kv(3, "load " + file + " --key 0 --value 1 --in-flight 1");
        assertTrue(terminal.err().contains("kv: DISK_FULL"), terminal.err());
        assertTrue(Files.exists(checkpoint(file)));
        kv(3, "load " + file + " --key 0 --value 1 --in-flight 1 --json");
        assertTrue(
            terminal
                .out()
                .startsWith("{\"complete\":true,\"loaded\":5,\"superseded\":0,\"rejected\":1,"));
        assertFalse(Files.exists(checkpoint(file)));
        assertMixedIsLoaded();
        assertEquals(6, cluster.node(1).receivedCount());
      }
    }
  }

  private void assertMixedIsLoaded() {
    assertEquals("4", cluster.row("a"));
    assertEquals("2\n2", cluster.row("b"));
    assertEquals("3", cluster.row("c"));
    assertEquals("5", cluster.row("d"));
  }

  @Test
  void rowsThatLaterWritesSupersedeAreCountedOverAllRuns() throws IOException {
    Path file = file("rows.csv", "a,1\nb,2\nc,3\nd,4\n");
    cluster.node(1).next(Behaviour.supersede(), Behaviour.refuse(Failure.DISK_FULL));
    String load = "load " + file + " --key 0 --value 1 --in-flight 1";
    kv(3, load);
    cluster.node(1).next(Behaviour.honest(), Behaviour.supersede());
    kv(0, load + " --json");
    assertTrue(
        terminal.out().startsWith("{\"complete\":true,\"loaded\":4,\"superseded\":2,"),
        terminal.out());
    cluster.node(1).next(Behaviour.supersede());
    kv(0, load);
    assertTrue(
        terminal.out().startsWith("4 rows loaded, 1 of them superseded by later writes, 0 lines"),
        terminal.out());
  }

  @Test
  void theSummaryCountsWhatIsStoredOverAllRuns() throws IOException {
    String lines =
        """
        {"k":"a","v":1}

        {"k":"b","v":1}
        {"k":"b","v":2,"capstan_expires_at":"1960-01-01T00:00:00Z"}
        {"k":"c","v":"refused by the server"}
        {"k":"d","v":"superseded"}
        {"k":"a","v":2}
        {"k":"c","v":2}
        """;
    String array = "{\"rows\":[" + lines.strip().replaceAll("\n+", ",") + "]}";
    for (String input :
        List.of(file("a.jsonl", lines).toString(), file("a.json", array) + " --records rows")) {
      String load = "load " + input + " --key k --value v --in-flight 1";
      Behaviour honest = Behaviour.honest();
      cluster
          .node(1)
          .next(
              honest,
              honest,
              honest,
              Behaviour.refuse(Failure.LIMIT_EXCEEDED),
              Behaviour.supersede(),
              Behaviour.refuse(Failure.DISK_FULL));
      kv(3, load);
      assertTrue(terminal.err().contains("\n1 rows stored, 1 overwritten by"), terminal.err());
      assertFalse(terminal.err().contains("may be stored"), terminal.err());
      kv(3, load + " --json");
      assertTrue(
          terminal.out().contains("\"loaded\":6,\"superseded\":1,\"rejected\":1,"), terminal.out());
      assertTrue(
          terminal
              .out()
              .contains(
                  "\"stored\":2,\"overwritten\":2,\"expired\":1,\"skipped\":%d,\"unknown\":0}"
                      .formatted(input.endsWith("jsonl") ? 1 : 0)),
          terminal.out());
      assertEquals("2", cluster.row("a"));
      assertEquals(2, directory.toFile().list().length);
    }
  }

  @Test
  void aLoadResumesWithoutItsJournalAndDoesNotGuess() throws IOException {
    Path file = file("rows.csv", "a,1\na,2\n");
    cluster.node(1).next(Behaviour.honest(), Behaviour.refuse(Failure.DISK_FULL));
    kv(3, "load " + file + " --key 0");
    Files.delete(Path.of(checkpoint(file) + ".journal"));
    kv(0, "load " + file + " --key 0 --json");
    assertTrue(terminal.out().contains("\"stored\":null"), terminal.out());
    assertTrue(terminal.err().contains("does not cover the earlier runs"), terminal.err());
  }

  @Test
  void nothingIsLoadedFromATruncatedArray() throws IOException {
    kv(2, "load " + file("rows.json", "[" + "{\"id\":1},\n".repeat(200)) + " --key id");
    assertTrue(
        terminal.err().contains("line 201, column 1: the file is truncated"), terminal.err());
    assertEquals(0, cluster.node(1).receivedCount());
  }

  @Test
  void aRestoreWarnsOfSupersededRows() throws Exception {
    var rows = new ArrayDeque<>(List.of(new Row(new byte[] {'a'}, new byte[0], new byte[0])));
    Duration generous = Duration.ofMinutes(1);
    try (var inProcess = new FakeCluster(1);
        var client = inProcess.client().deadline(generous).build()) {
      inProcess.node(1).next(Behaviour.supersede());
      new RowLoad(terminal.terminal(), generous, "try again")
          .run(client.keyspaceAsync("strong"), rows::poll);
    }
    assertTrue(terminal.err().contains("1 of 1 rows were not kept"), terminal.err());
  }

  @Test
  void rejectedLinesAreReportedAndSetTheExitCode() throws IOException {
    Path file = file("rows.csv", MIXED + ",empty\n\"open\n" + "k".repeat(4097) + ",1\ne,6\n");
    kv(3, "load " + file + " --key 0 --value 1");
    assertEquals(
        """
        csv, UTF-8, delimiter ',', 2 columns; the first row: a = 1
        warning: several lines have the key a: the last line of each key wins
        line 4: no column 1: there are 0 to 0
        line 8: the key is empty
        line 9: unterminated quote
        line 10: the key has 4097 bytes, more than 4096
        """,
        terminal.err());
    assertTrue(terminal.out().startsWith("6 rows loaded, 4 lines rejected, in "), terminal.out());
    assertMixedIsLoaded();
    assertEquals("6", cluster.row("e"));
  }

  @Test
  void aLoadStopsOnceMaxRejectsIsExceeded() throws IOException {
    Path file = file("rows.csv", "a,1\nbad\nb,2\nbad\nc,3\n");
    Path rejects = directory.resolve("rejects");
    String load = "load " + file + " --key 0 --value 1 --rejects " + rejects;
    kv(3, load + " --max-rejects 1 --json");
    assertTrue(
        terminal
            .out()
            .startsWith("{\"complete\":false,\"loaded\":2,\"superseded\":0,\"rejected\":2,"));
    assertTrue(terminal.err().contains("more than 1 lines are rejected"), terminal.err());
    assertEquals(2, Files.readAllLines(rejects).size());
    kv(3, load);
    assertTrue(terminal.err().contains("resuming from line 5: 2 rows are loaded"));
    assertEquals("3", cluster.row("c"));
    assertEquals(2, Files.readAllLines(rejects).size());
  }

  @Test
  void aKeyspaceThatRefusesEveryRowStopsTheLoadAndLosesNoLine() throws IOException {
    String load = refusingEveryRow(Failure.INVALID_ARGUMENT);
    kv(3, load);
    assertEquals(1, terminal.err().lines().filter(line -> line.contains("as scripted")).count());
    assertTrue(terminal.err().contains("check the keyspace"), terminal.err());
    assertTrue(terminal.err().contains("0 lines rejected, in"), terminal.err());
  }

  @Test
  void anInvalidRowAmongAcceptedOnesIsRejectedAndTheLoadContinues() throws IOException {
    cluster.node(1).next(Behaviour.refuse(Failure.INVALID_ARGUMENT));
    kv(3, "load " + file("rows.csv", "a,1\nb,2\nc,3\n") + " --key 0 --value 1");
    assertEquals(1, terminal.err().lines().filter(line -> line.startsWith("line ")).count());
    assertFalse(terminal.err().contains("check the keyspace"), terminal.err());
  }

  @Test
  void rowsInFlightDoNotExceedTheRejectLimit() throws IOException {
    kv(3, refusingEveryRow(Failure.LIMIT_EXCEEDED) + " --max-rejects 2");
    assertEquals(3, terminal.err().lines().filter(line -> line.startsWith("line ")).count());
    assertTrue(terminal.err().contains("the last one: LIMIT_EXCEEDED"), terminal.err());
  }

  private String refusingEveryRow(Failure failure) throws IOException {
    String rows = IntStream.range(0, 30).mapToObj(i -> i + ",v\n").collect(Collectors.joining());
    cluster
        .node(1)
        .next(Collections.nCopies(30, Behaviour.refuse(failure)).toArray(Behaviour[]::new));
    return "load " + file("rows.csv", rows) + " --key 0 --value 1";
  }

  @Test
  void theLargestRejectLimitIsAccepted() throws IOException {
    Path file = file("rows.csv", "a,1\nbad\nb,2\n");
    kv(3, "load " + file + " --key 0 --value 1 --max-rejects " + Long.MAX_VALUE);
    assertEquals("2", cluster.row("b"));
  }

  @Test
  void columnsMayHaveNamesAndTheWholeLineMayBeTheValue() throws IOException {
    Path file = file("rows.tsv", "id\tname\r\n7\tseven\r\n8\teight\r\n");
    kv(0, "load " + file + " --header --key name --value line");
    assertEquals("7\tseven", cluster.row("seven"));
    kv(0, "load " + file + " --header --key 0 --value name");
    assertEquals("eight", cluster.row("8"));
    kv(2, "load " + file + " --header --key nme");
    assertTrue(terminal.err().contains("the header has no column 'nme'; it has [id, name]"));
  }

  @Test
  void anotherLoadsCheckpointAndAChangedFileAreRefused() throws IOException {
    Path file = file("rows.csv", "a,1\nb,2\n");
    cluster.node(1).next(Behaviour.honest(), Behaviour.refuse(Failure.DISK_FULL));
    String load = "load " + file + " --in-flight 1 --key 0";
    kv(3, load + " --value 1");
    kv(0, "keyspace create other");
    refused(load + " --value line", "with other options");
    refused(load + " --value 1 -k other", "belongs to a load into keyspace k");
    Files.writeString(file, "a,1\nb,3\n");
    refused(load + " --value 1", "the file has changed since line 2 was loaded");
    kv(0, load + " --value 1 --restart");
    assertEquals("3", cluster.row("b"));
  }

  @Test
  void aLoadDoesNotResumeInARecreatedCluster() throws IOException {
    String load = "load " + file("rows.csv", "a,1\nb,2\n") + " --in-flight 1 --key 0 --value 1";
    cluster.node(1).next(Behaviour.honest(), Behaviour.refuse(Failure.DISK_FULL));
    kv(3, load);
    cluster.isReplaced();
    refused(load, "belongs to a load into another cluster that was named fake, too");
    kv(0, load + " --restart");
    assertTrue(terminal.out().startsWith("2 rows loaded, 0 lines"), terminal.out());
  }

  private void refused(String line, String why) throws IOException {
    kv(2, line);
    String said = terminal.err();
    assertTrue(said.contains(why), said);
    assertTrue(said.contains("--restart"), said);
  }

  @Test
  void aLoadThatTimedOutResumesOnTheNextRun() throws IOException {
    Path file = file("rows.jsonl", "{\"id\":1}\n{\"id\":2}\n");
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.refuse(Failure.UNAVAILABLE));
    }
    String load = "load " + file + " --key id --timeout 100ms --patience 100ms";
    // On a busy machine, the short timeout can expire before the load has begun.
    do {
      kv(5, load);
    } while (terminal.err().contains("no node returned the cluster view"));
    assertTrue(terminal.err().contains("run the same command again to resume"), terminal.err());
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.honest());
    }
    kv(0, "load " + file + " --key id");
    assertEquals("{\"id\":2}", cluster.row("2"));
  }

  @Test
  void anInterruptedLoadResumesOnTheNextRun() throws Exception {
    Path file = file("rows.csv", "a,1\nb,2\n");
    String load = "load " + file + " --key 0 --value 1";
    cluster.node(1).next(Behaviour.honest(), Behaviour.silent());
    Thread loading = Threads.start("loading", () -> kv(5, load));
    cluster.node(1).received();
    cluster.node(1).received();
    loading.interrupt();
    loading.join();
    assertTrue(terminal.err().contains("run the same command again to resume"), terminal.err());
    assertTrue(Files.exists(checkpoint(file)));
    kv(0, load);
    assertEquals("2", cluster.row("b"));
  }

  @Test
  void invalidOptionsAndUnknownKeyspacesAreRefused() throws IOException {
    Path csv = file("rows.csv", "a,1\n");
    Path text = file("rows.txt", "a,1\n");
    for (String wrong :
        List.of(
            "load " + csv,
            "load " + text + " --key 0",
            "load " + csv + " --key name",
            "load " + csv + " --key 0 --value name",
            "load " + csv + " --key 0 --delimiter ab",
            "load " + csv + " --key 0 --delimiter \"",
            "load " + csv + " --key 0 --format lines",
            "load " + csv + " --key 0 --format jsonl --quote none",
            "load " + csv + " --key 0 --format jsonl --header",
            "load " + csv + " --key 0 --in-flight 0",
            "load " + csv + " --key 0 --max-rejects -1",
            "load " + csv + " --key 0 --checkpoint " + directory.resolve("no/such"),
            "load " + directory + " --key 0 --format csv",
            "export",
            "export --format json",
            "export " + directory + " --format csv",
            "export " + directory.resolve("no/such.csv") + " --delimiter \"")) {
      kv(2, wrong);
    }
    kv(3, "load " + csv + " --key 0 -k none");
    kv(3, "export -k none --format csv");
  }

  @Test
  void everyFormatIsReadBackByteForByte() throws IOException {
    Path binary = directory.resolve("binary.csv");
    try (OutputStream out = Files.newOutputStream(binary)) {
      var random = new Random(5);
      for (int i = 0; i < 700; i++) {
        byte[] value = new byte[random.nextInt(30)];
        random.nextBytes(value);
        byte[] key =
            (STARTS.get(i % STARTS.size()) + i + (char) random.nextInt(200)).getBytes(UTF_8);
        RowWriter.of(Format.CSV, Format.CSV.dialect()).write(new Row(key, value, new byte[0]), out);
      }
    }
    kv(0, "load " + binary + " --key 0 --value 1");
    byte[] first = exported("csv");
    for (String load : List.of("csv --key 0 --value 1", "jsonl --key key --value value")) {
      String format = load.split(" ", 2)[0];
      Path file = directory.resolve("rows." + format);
      kv(0, "export " + file);
      assertTrue(terminal.err().contains("700 rows exported in "), terminal.err());
      cluster.close();
      cluster = FakeCluster.overTcp(2); // a fake cluster keeps the rows of a dropped keyspace
      kv(0, "load " + file + " --format " + load);
      assertArrayEquals(first, exported("csv"), format);
    }
  }

  @Test
  void aJsonlExportKeepsExpiryTimesAndACsvExportWarns() throws IOException {
    String later = Clocks.system().instant().plusSeconds(3600).toString();
    Path file =
        file(
            "rows.jsonl",
            "{\"key\":\"a\",\"value\":\"1\",\"capstan_expires_at\":\"" + later + "\"}\n");
    kv(0, "load " + file + " --key key --value value");
    String exported = new String(exported("jsonl"), UTF_8);
    assertTrue(exported.contains("\"capstan_expires_at\":\""), exported);
    kv(0, "load " + file + " --key key");
    exported = new String(exported("jsonl"), UTF_8);
    assertTrue(
        exported.contains("\"capstan_expires_at\":\"19"),
        "whole-line values keep their expiry too: " + exported);
    kv(0, "export --format csv");
    assertTrue(terminal.err().contains("1 rows have an expiry time"), terminal.err());
  }

  @Test
  void theClusterClockDecidesWhenExportedRowsExpire() throws IOException {
    cluster.timeIs(Instant.EPOCH);
    Path file =
        file(
            "rows.jsonl",
            "{\"key\":\"a\",\"value\":\"1\",\"capstan_expires_at\":\"1970-01-01T02:30:00Z\"}\n");
    AtomicLong ttl = new AtomicLong();

    assertAll(
        () -> kv(3, "export --verify " + file),
        () -> {
          cluster
              .node(1)
              .next((item, link) -> {
                ttl.set(item.getOperation().getPut().getTtlMillis());
                Behaviour.honest().handle(item, link);
              });
          kv(0, "load " + file + " --key key --value value");
          assertEquals(2, Duration.ofMillis(ttl.get()).toHours());
        });
  }

  @Test
  void keysThatResembleCsvMetadataRoundTrip() throws IOException {
    Path file = directory.resolve("rows.csv");
    for (String key : List.of("\ufeffa", "sep=", "  ", "sep=;")) {
      onKey(0, "put", key, "");
      kv(0, "export " + file);
      onKey(0, "del", key);
      kv(0, "load " + file + " --key 0 --value 1");
      assertTrue(terminal.out().contains("1 rows loaded"), terminal.out());
      assertEquals("", cluster.row(key));
      onKey(0, "del", key);
    }
  }

  private void onKey(int exit, String... words) {
    String[] options = {"-k", "k", "--session", "none", "--server", cluster.address("n1")};
    String[] all = Stream.of(words, options).flatMap(Stream::of).toArray(String[]::new);
    assertEquals(exit, terminal.kv(all), terminal.err());
  }

  @Test
  void exportVerifyReportsDifferencesBetweenFileAndKeyspace() throws IOException {
    String later = Clocks.system().instant().plusSeconds(3600).toString();
    String expired = Clocks.system().instant().minusSeconds(1).toString();
    String expiring = "{\"key\":\"%s\",\"value\":\"1\",\"capstan_expires_at\":\"%s\"}\n";
    kv(0, "load " + file("rows.csv", "a,1\nb,\nd,4\n\"e\n\",5\n") + " --key 0 --value 1");
    kv(0, "load " + file("otp.jsonl", expiring.formatted("c", later)) + " --key key --value value");
    Path export = directory.resolve("export.jsonl");
    kv(0, "export " + export + " --versions");
    assertTrue(Files.readString(export).contains("\"capstan_version\":\""));
    Files.writeString(export, expiring.formatted("z", expired), StandardOpenOption.APPEND);
    kv(0, "export --verify " + export);
    assertEquals("equal: 5 rows\n", terminal.err());
    Path csv = directory.resolve("export.csv");
    kv(0, "export " + csv);
    kv(0, "export --verify " + csv);
    assertEquals("equal: 5 rows\n", terminal.err(), "a csv does not say when rows expire");

    kv(0, "put a 2");
    kv(0, "put c 1");
    kv(0, "del d");
    kv(0, "put f 1");
    kv(3, "export --verify " + export);
    assertEquals("changed\ta\nexpiry\tc\nmissing\td\nadded\tf\n", terminal.out());
    assertEquals("4 rows differ, 2 are equal\n", terminal.err());
    kv(2, "export --verify " + file("unsorted.csv", "b,1\na,1\n"));
    assertTrue(terminal.err().contains("line 2 is not in key order"), terminal.err());
    kv(2, "export --verify " + directory.resolve("none.csv"));
    kv(2, "export --versions --format csv");
  }

  private byte[] exported(String format) {
    kv(0, "export --format " + format);
    return terminal.outBytes();
  }

  @Test
  void theLinesFormatExportsValuesAndAPrefixFiltersRows() throws IOException {
    kv(0, "load " + file("rows.csv", "a1,x\r\na2,\"y,z\"\nb,\n") + " --key 0");
    assertEquals("a1,x\na2,\"y,z\"\nb,\n", new String(exported("lines"), UTF_8));
    kv(0, "export --format lines --prefix a2");
    assertEquals("a2,\"y,z\"\n", terminal.out());
    kv(0, "put c two\nlines");
    kv(0, "export --format lines");
    assertTrue(terminal.err().contains("some values contain newlines"), terminal.err());
  }

  @Test
  void aFailedExportLeavesTheExistingFileIntact() throws IOException {
    Path file = file("rows.tsv", "before\n");
    kv(0, "put a x\ty");
    kv(2, "export " + file);
    assertTrue(
        terminal.err().contains("the row with the key a cannot be written without quotes"),
        terminal.err());
    assertEquals("before\n", Files.readString(file));
    assertArrayEquals(new String[] {"rows.tsv"}, directory.toFile().list());
    kv(0, "export " + file + " --quote '");
    assertEquals("a\t'x\ty'\n", Files.readString(file));
  }

  @Test
  void anExportFailsIfStandardOutputCannotBeWritten() {
    kv(0, "put a x");
    terminal =
        CapturedTerminal.printingTo(
            new OutputStream() {
              @Override
              public void write(int b) throws IOException {
                throw new IOException("No space left on device");
              }
            });
    assertEquals(6, run("export --format csv"));
    assertTrue(terminal.err().startsWith("kv: cannot write to standard output"), terminal.err());
  }

  @Test
  void anExportRetriesAnUnavailablePage() throws IOException {
    kv(0, "load " + file("rows.csv", "a,1\nb,2\n") + " --key 0 --value 1");
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).next(Behaviour.silent(), Behaviour.silent());
    }
    kv(0, "export --format csv --timeout 300ms");
    assertEquals("a,1\nb,2\n", terminal.out());
    assertTrue(
        terminal.err().startsWith("kv: retrying for up to 60 s: UNAVAILABLE: "), terminal.err());
  }

  @Test
  void anExportWarnsOfFormulasAndEscapesThemOnlyOnRequest() throws IOException {
    String rows = "@a,-5\nb,\"=SUM(1,2)\"\n";
    kv(0, "load " + file("rows.csv", rows) + " --key 0 --value 1");
    kv(0, "export --format csv");
    assertEquals(rows, terminal.out());
    assertTrue(terminal.err().contains("formulas in 2 cells (first key: @a)"), terminal.err());
    kv(0, "export --format csv --escape-formulas");
    assertEquals("'@a,-5\nb,\"'=SUM(1,2)\"\n", terminal.out());
    kv(0, "export --format tsv --escape-formulas");
    assertEquals("'@a\t-5\nb\t'=SUM(1,2)\n", terminal.out());
    kv(2, "export --format jsonl --escape-formulas");
  }

  private static Path checkpoint(Path file) {
    return file.resolveSibling(file.getFileName() + ".capstan-load");
  }

  private Path file(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text);
  }

  /** Runs a space-separated command line, and checks its exit code. */
  private void kv(int exit, String line) {
    terminal = CapturedTerminal.piped();
    int code = run(line);
    assertEquals(exit, code, () -> "kv " + line + "\n" + terminal.out() + terminal.err());
  }

  private int run(String line) {
    List<String> words = new ArrayList<>(Arrays.asList(line.split(" ")));
    words.addAll(List.of("--server", cluster.address("n1")));
    boolean data = !words.get(0).equals("keyspace");
    if (data && !words.contains("-k")) {
      words.addAll(List.of("-k", "k"));
    }
    if (words.get(0).equals("put")) {
      words.addAll(List.of("--session", "none"));
    }
    return terminal.kv(words.toArray(String[]::new));
  }
}

package io.capstan.jepsen.analyze;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AnalyzeTransactionsTest {
  private static final String STALE_READ =
      """
      {:process 0 :type :invoke :f :txn :value [[:append "<b>" 1]]}
      {:process 0 :type :ok :f :txn :value [[:append "<b>" 1]]}
      {:process 1 :type :invoke :f :txn :value [[:r "<b>" nil]]}
      {:process 1 :type :ok :f :txn :value [[:r "<b>" []]]}
      """;

  private final Shell shell = new Shell();
  @TempDir private Path directory = Path.of("");

  @Test
  void aCycleIsExplainedAsTextAndAsAnEscapedPicture() throws IOException {
    Path page = directory.resolve("cycle.html");
    assertEquals(1, analyze(STALE_READ, "--html", page));
    assertTrue(
        shell.out().contains("T1 -realtime-> T3: T1 completed before T3 began"), shell.out());
    assertTrue(shell.out().contains("T3 -rw-> T1: T3 read [] from key <b>"), shell.out());
    String html = Files.readString(page);
    assertTrue(html.contains("append &lt;b&gt; 1</text>"), html);
    assertFalse(html.contains("<b>"), html);
    assertEquals(2, analyze(STALE_READ, "--html", page));
    assertTrue(shell.err().contains("already exists"), shell.err());
  }

  @Test
  void jsonHasTheCycleAndTheResultOfEachKey() throws IOException {
    assertEquals(1, analyze(STALE_READ, "--json"));
    JsonNode json = new ObjectMapper().readTree(shell.out());
    assertEquals("G-single-realtime", json.at("/anomalies/0/type").asText());
    assertEquals("rw", json.at("/anomalies/0/cycle/1/kind").asText());
    assertEquals("INVALID", json.at("/keys/0/verdict").asText());
  }

  @Test
  void aStaleReadIsSerializable() throws IOException {
    assertEquals(0, analyze(STALE_READ, "--consistency", "serializable"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0 | {0 3, 1 7} | --total=10 | constant total",
        "1 | {0 3, 1 7} | --total=11 | 10 instead of 11",
        "1 | {0 3, 1 8} | --json | wrong-total",
        "1 | {0 10, 1 nil} | --json | nil-balance",
        "1 | {0 5, 99 5} | --json | unknown account 99",
        "1 | {0 11, 1 -1} | --json | negative-balance",
        "0 | {0 11, 1 -1} | --allow-negative-balances | constant total",
        "2 | {0 :many} | --json | map of accounts to integers",
      })
  void theBankModelChecksTotalsAndBalances(int exit, String balances, String option, String message)
      throws IOException {
    String history =
        "{:type :ok :f :read :value {0 5, 1 5}} {:type :ok :f :read :value " + balances + "}";
    assertEquals(exit, analyze(history, "--model=bank", option));
    assertTrue((shell.out() + shell.err()).contains(message), shell.out() + shell.err());
  }

  @ParameterizedTest
  @CsvSource({
    "--consistency=causal, choose strict-serializable or serializable",
    "--total=3, choose --model bank",
    "--model=bank, not supported by the bank model",
    "--model=rw-register, not supported by the register models"
  })
  void anInapplicableOptionIsRefused(String option, String message) throws IOException {
    assertEquals(2, analyze(STALE_READ, option));
    assertTrue(shell.err().contains(message), shell.err());
  }

  /** Each operation is a function and a value, and may have more fields. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "0 | write [[:w :x 1] [:w :y 1]]; read [[:r :x 1] [:r :y 1]]",
        "1 | write [[:w :x 1] [:w :y 1]]; read [[:r :x nil] [:r :y 1]]",
        "0 | write [7 [[:w :x 1]]]; read [8 [[:r :x nil]]]",
        "0 | txn [[:append :x 1]]; read [[:r :x [1]]]",
        "0 | append [[:append :x 1]]; txn [[:r :x [1]]]",
        "0 | append [:x 1]; txn [[:r :x [1]] [:r :y []]]",
        "0 | append 1 :key :x; append 1 :key :x; txn [[:r :x [1 1]]]",
        "1 | append 1 :key :x; append 1 :key :x; txn [[:r :x []]]",
        "0 | txn [7 [[:append :x 1] [:append :x 1]]]; txn [8 [[:r :x []]]]",
        "0 | txn [[:append :x 1]]; txn [[:append :x 1]]; read-eventual [[:r :x [1]]]",
        "1 | txn [[:append :x 1] [:append :x 1]]; read-eventual [[:r :x [1]]]",
        "0 | txn [[:write :x 1]]; txn [[:write :x 0]]; txn [[:read :x 0]]",
        "1 | txn [[:write :x 1]]; txn [[:write :x 0]]; txn [[:read :x 1]]",
        "0 | read {0 9}; transfer {:from 0 :to 1 :amount 4}; read {0 5, 1 4}",
        "1 | read nil; transfer {:from 0 :to 1 :amount 4}; read nil",
      })
  void everyNotationIsUnderstood(int exit, String operations) throws IOException {
    assertEquals(
        exit,
        analyze(serial(Stream.of(operations.split("; ", -1))), "--json"),
        () -> shell.out() + shell.err());
    assertEquals(exit == 1, shell.out().contains("INVALID"), shell.out());
  }

  @Test
  void aLargeHistoryStillHasTheResultOfEachKey() throws IOException {
    Stream<String> appends =
        IntStream.range(0, 11_000).mapToObj(key -> "txn [[:append " + key + " 1]]");
    Stream<String> stale = Stream.of("txn [[:append 0 1]]", "txn [[:r 0 [1]]]");
    assertEquals(1, analyze(serial(Stream.concat(appends, stale)), "--json"));
    JsonNode keys = new ObjectMapper().readTree(shell.out()).path("keys");
    assertEquals(11_000, keys.size());
    assertEquals("INVALID", keys.at("/0/verdict").asText());
    assertEquals("VALID", keys.at("/1/verdict").asText());
  }

  @Test
  void aHistoryWithOnlyNamedProcessesIsRefused() throws IOException {
    assertEquals(2, analyze(STALE_READ.replace(":process ", ":process :c")));
    assertTrue(shell.err().contains("\"c0\" with numbers"), shell.err());
  }

  @Test
  void aNamedClientAmongNumberedOnesIsRefused() throws IOException {
    assertEquals(2, analyze(STALE_READ.replace(":process 0", ":process :c0")));
    assertTrue(shell.err().contains("\"c0\" with numbers"), shell.err());
  }

  @Test
  void aNamedClientWithOperationsOfItsOwnIsRefused() throws IOException {
    assertEquals(2, analyze(STALE_READ + "{:process :writer :type :invoke :f :write :value 1}"));
    assertTrue(shell.err().contains("\"writer\" with numbers"), shell.err());
  }

  @Test
  void eachLaneGetsItsOwnVerdict() throws IOException {
    String event =
        """
        {"type":"%s","process":0,"nanos":0,"node":"n1","level":"%s","operation":"txn","key":"","value":"%s"}
        """;
    String history =
        event.formatted("invoke", "a", "[[append x 1]]")
            + event.formatted("ok", "a", "[[append x 1]]")
            + event.formatted("invoke", "b", "[[r x nil]]")
            + event.formatted("ok", "b", "[[r x [1]]]");
    assertEquals(1, analyze(history), shell::err);
    assertTrue(shell.out().contains("lane a: VALID"), shell.out());
    assertTrue(shell.out().contains("garbage-read"), shell.out());
    assertEquals(1, analyze(history, "--json"));
    assertEquals(
        "INVALID", new ObjectMapper().readTree(shell.out()).at("/lanes/1/keys/0/verdict").asText());
  }

  @Test
  void publicHistoriesGetTheirKnownVerdicts() throws IOException {
    String folder = System.getProperty("capstan.histories", "");
    Assumptions.assumeFalse(folder.isEmpty(), "-Dcapstan.histories names the directory");
    Path manifest = Path.of(folder, "MANIFEST.tsv");
    Set<String> models = new HashSet<>();
    for (String line : Files.readAllLines(manifest)) {
      String[] row = line.split("\t", -1);
      String model = row[1].split(" ", -1)[0];
      if (TransactionFlags.MODELS.contains(model) && !row[2].startsWith("none")) {
        String option = row[1].endsWith(" serializable") ? "--consistency=serializable" : "--json";
        int exit =
            shell.run(
                "jepsen", "analyze", manifest.resolveSibling(row[0]), "--model", model, option);
        // Elle accepts this history although it reads a value that nobody wrote.
        boolean garbage = row[0].contains("elle__rw-register.");
        assertEquals(
            row[2].equals("true") && !garbage ? 0 : 1, exit, row[0] + shell.out() + shell.err());
        models.add(model);
      }
    }
    // The orders model is Capstan's own, so it has no public histories.
    assertEquals(Set.of("bank", "list-append", "multi-register", "rw-register"), models);
  }

  private static String serial(Stream<String> operations) {
    return operations
        .map(operation -> ":f :" + operation.replaceFirst(" ", " :value "))
        .map(fields -> "{:type :invoke " + fields + "}\n{:type :ok " + fields + "}\n")
        .collect(Collectors.joining());
  }

  private int analyze(String history, Object... options) throws IOException {
    Path file = Files.writeString(directory.resolve("history"), history);
    return shell.run(
        Stream.concat(Stream.of("jepsen", "analyze", file), Stream.of(options)).toArray());
  }
}

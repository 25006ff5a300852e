package io.capstan.client.shell.interactive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.error.Failure;
import io.capstan.v1.Outcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the shell in script mode. */
final class ShellCommandTest {
  private static final Pattern VERSION = Pattern.compile("version [0-9a-f]+");

  @TempDir private Path state;
  private FakeCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** One run of the shell. */
  private record Result(int exit, String out, String err) {}

  @Test
  void commandsRunAsTheyDoOnTheCommandLine() {
    Result result = runs("put a 'one  two'", "get a", "kv get a", "del a");
    assertEquals(new Result(0, "version #\none  two\none  two\ndeleted\n", ""), result);
  }

  @Test
  void jsonMaySpanLinesAndALoneBracketIsStillAValue() {
    Result result = runs("put a {", "  \"b\": [\"c d\"]", "}", "put b [", "put c {");
    assertEquals(0, result.exit(), result.err());
    assertEquals("{\n  \"b\": [\"c d\"]\n}", cluster.row("a"));
    assertEquals("[", cluster.row("b"));
    assertEquals("{", cluster.row("c"));
  }

  @Test
  void suspiciousBoundsOfADeletionGetAWarning() {
    assertTrue(runs("del --start b --end a").err().contains("--start is not before --end"));
    assertTrue(runs("del --start b --end ''").err().contains("--end is empty"));
  }

  @Test
  void allCommandsShareOneClient() {
    runs("put a 1", "put b 2", "put c 3 --timeout 4s");
    assertEquals(4, cluster.index(), "one session with the shard, and three writes");
  }

  @Test
  void afterTheClusterWasReplacedTheNextCommandBeginsANewSession() {
    cluster
        .node(1)
        .next(
            Behaviour.honest(),
            (item, link) -> {
              cluster.isReplaced();
              Behaviour.refuse(Failure.WRONG_CLUSTER).handle(item, link);
            });
    Result result = run(List.of("--keep-going"), "put a 1", "put b 2", "put c 3");
    assertEquals(3, result.exit());
    assertEquals("version #\nversion #\n", result.out());
    assertEquals("3", cluster.row("c"));
    assertTrue(result.err().startsWith("kv: WRONG_CLUSTER"), result.err());
    assertTrue(result.err().endsWith("of the same name; a new session begins\n"), result.err());
  }

  @Test
  void aScriptEndsAtTheFirstLineThatFailsWithItsExitCode() {
    Result result = runs("put a 1", "get nope", "get a");
    assertEquals(1, result.exit());
    assertEquals("version #\n", result.out());
    assertTrue(
        result.err().startsWith("kv: there is no row 'nope'\nkv: stopped at line 2;"),
        result.err());
  }

  @Test
  void aScriptThatKeepsGoingEndsWithTheExitCodeOfTheFirstFailure() {
    Result result = run(List.of("--keep-going"), "get nope", "gte", "put a 1");
    assertEquals(1, result.exit());
    assertEquals("version #\n", result.out());
    assertTrue(result.err().contains("did you mean 'get'?"), result.err());
  }

  @Test
  void aScriptIsReadFromStandardInputWithoutAPromptOrColours() {
    String script =
        "# comment\nput a \"\"\"\n  x\n\ny\n\"\"\"\n\nget a\nget \\\n a\nexit\nget nope\n";
    var captured = CapturedTerminal.reading(script.getBytes(StandardCharsets.UTF_8));
    int exit =
        captured.kv("shell", "--server", cluster.address("n1"), "-k", "k", "--session", "none");
    assertEquals(0, exit, captured::err);
    assertTrue(captured.out().endsWith("  x\n\ny\n  x\n\ny\n"), captured.out());
    assertEquals("", captured.err());
  }

  @Test
  void anUnterminatedQuoteIsAUsageError() {
    Result result = runs("put a 'b");
    assertEquals(2, result.exit());
    assertTrue(result.err().startsWith("kv: the input ends before the closing '\n"), result.err());
  }

  @Test
  void keyspaceLevelAndReceiptSettingsApplyToLaterCommands() {
    Result result =
        runs(
            "keyspace create orders",
            "use orders",
            "put a 1",
            "use k",
            "level strong",
            "receipt on",
            "get a -k orders",
            "get a --receipt -k orders",
            "level eventual",
            "get a --json -k orders",
            "level default",
            "receipt off",
            "get a -k orders");
    assertEquals(0, result.exit(), result.err());
    List<String> asked =
        Pattern.compile("asked [A-Z]+")
            .matcher(result.err())
            .results()
            .map(r -> r.group())
            .toList();
    assertEquals(List.of("asked STRONG", "asked STRONG"), asked);
    assertTrue(result.out().contains("\"level_asked\":\"EVENTUAL\""), result.out());
    assertTrue(result.out().endsWith("}\n1\n"), result.out());
  }

  @Test
  void aKeyspaceThatDoesNotExistIsNotUsed() {
    Result result = runs("keyspace create orders", "use order");
    assertEquals(2, result.exit());
    assertTrue(result.err().contains("there is no keyspace 'order'\n    did you mean 'orders'?"));
  }

  @Test
  void aLevelThatDoesNotExistIsRefused() {
    assertEquals(2, runs("level sometimes").exit());
    assertEquals(2, run(List.of("--level", "sometimes"), "get a").exit());
  }

  @Test
  void theSessionPersistsAcrossRunsAndCanBeReset() {
    List<String> mine = List.of("--session", state.resolve("mine").toString());
    run(mine, "put a 1");
    Result later = run(mine, "session show", "session new", "session show");
    assertTrue(
        Pattern.matches(
            "a token of \\d+ bytes\nshard 0: entry \\d+ or later\nthe session has seen nothing yet\n",
            later.out()),
        later.out());
  }

  @Test
  void withoutASessionEachCommandHasAClientOfItsOwn() {
    Result result = runs("session off", "put a 1", "put a 2", "session show");
    assertEquals(4, cluster.index(), "a session with the shard for each of two writes");
    assertTrue(
        result.out().endsWith("no session is held: each command has its own\n"), result.out());
  }

  @Test
  void aCommandMayHaveATimeoutOfItsOwn() {
    runs("put a 1");
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.silent());
    }
    Result result = run(List.of("--timeout", "1h"), "get a --timeout 200ms");
    assertEquals(5, result.exit(), result.err());
  }

  @Test
  void aCommandWithTheNodeOptionIsServedByThatNode() {
    Result result = runs("put a 1", "get a --node n2 --receipt", "session show");
    assertEquals(0, result.exit(), result.err());
    assertTrue(result.err().contains("served by n2"), result.err());
  }

  @Test
  void explainSendsNothingToAShard() {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.silent());
    }
    Result result = runs("explain put a 1", "explain get a --level strong", "explain scan");
    assertEquals(0, result.exit(), result.err());
    assertEquals(0, cluster.index());
  }

  @Test
  void explainMarksAReplicaThatDoesNotRespond() {
    cluster.node(3).reportsStatusAfter(Duration.ofHours(1));
    Result result = runs("explain put a 1");
    assertEquals(0, result.exit(), result.err());
    assertTrue(result.out().contains("replicas  n1, n2, n3 (not responding);"), result.out());
  }

  @Test
  void explainAcceptsOnlyDataCommands() {
    assertEquals(2, runs("explain keyspace list").exit());
    assertEquals(2, runs("explain bogus").exit());
    assertEquals(2, runs("explain").exit());
  }

  @Test
  void timingFollowsEachCommand() {
    Result result = runs("timing on", "put a 1", "timing off", "get a");
    assertTrue(Pattern.matches("(\\(\\d+\\.\\d ms\\)\n){2}", result.err()), result.err());
  }

  @Test
  void unsupportedCommandsAndStandardInputAreRefused() {
    assertEquals(2, runs("up").exit());
    assertEquals(2, runs("shell").exit());
    Result result = runs("put a -");
    assertEquals(2, result.exit());
    assertTrue(result.err().contains("a command in the shell has no standard input"), result.err());
  }

  @Test
  void helpListsShellAndKvCommands() {
    Result result = runs("help", "help use", "help get", "help keyspace alter");
    for (String word :
        List.of(
            "  explain ",
            "  scan ",
            "Usage: kv use",
            "Usage: kv get",
            "Usage: kv keyspace alter")) {
      assertTrue(result.out().contains(word), result.out());
    }
    assertFalse(result.out().contains("starts three nodes"), result.out());
  }

  @Test
  void receiptAndTimingHaveTheirOwnHelp() {
    String receipt = runs("help receipt").out();
    for (String words :
        List.of("Usage: kv receipt", "on|off", "Turns receipts on or off", "receipt on")) {
      assertTrue(receipt.contains(words), receipt);
    }
    String timing = runs("help timing").out();
    for (String words :
        List.of("Usage: kv timing", "on|off", "Turns command timing on or off", "timing off")) {
      assertTrue(timing.contains(words), timing);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "scan --snapshot",
        "incr a --request-id r",
        "incr a --min 2 --max 1",
        "del --start a --end b",
        "del --prefix a --yes",
        "put c 1 --node n2",
        "get a --level eventual",
        "session new",
        "begin",
        "ptu c 1",
        "put c",
        "put c -h",
        "del",
        "commit now"
      })
  void aFailedLineKeepsItsWholeTransactionFromBeingSent(String line) {
    cluster.formatIs(9);
    Result result = run(List.of("--keep-going"), "begin", "put a 1", line, "put b 2", "commit");

    assertEquals(2, result.exit(), result.err());
    assertEquals("started\nqueued\n", result.out());
    assertTrue(result.err().contains("the transaction was rolled back"), result.err());
    assertEquals(0, cluster.node(1).receivedCount());
  }

  @Test
  void aTransactionChecksItsScanAndBoundsItsIncrement() throws InterruptedException {
    cluster.formatIs(10);
    Outcome.Builder applied = Outcome.newBuilder();
    applied.getTransactBuilder().setApplied(true).addResultsBuilder();
    cluster.node(1).next(Behaviour.answer(applied.build()), Behaviour.answer(applied.build()));

    Result result =
        runs("begin", "put o/1 tea", "scan o/ --json", "incr stock -1 --min 0", "commit");

    assertEquals(
        new Result(
            0, "started\nqueued\n{\"key\":\"o/1\",\"value\":\"tea\"}\nqueued\ncommitted\n", ""),
        result);
    assertTrue(cluster.node(1).received().getOperation().getTransact().getSteps(0).hasScan());
    var steps = cluster.node(1).received().getOperation().getTransact().getStepsList();
    assertTrue(
        steps.stream()
            .anyMatch(step -> step.getCheckRange().getPrefix().toStringUtf8().equals("o/")));
    assertTrue(steps.stream().anyMatch(step -> step.getBoundedIncrement().hasMin()));
  }

  @Test
  void aPutInATransactionCanKeepTheExpiry() throws InterruptedException {
    cluster.formatIs(10);
    Outcome.Builder committed = Outcome.newBuilder();
    committed.getTransactBuilder().setApplied(true).addResultsBuilder();
    cluster.node(1).next(Behaviour.answer(committed.build()));

    Result result = run(List.of(), "begin", "put a 1 --keep-expiry --ttl 5s", "commit");

    assertEquals(0, result.exit(), result.err());
    var put = cluster.node(1).received().getOperation().getTransact().getSteps(0).getPut();
    assertTrue(put.getKeepExpiry());
    assertEquals(5000, put.getTtlMillis());
  }

  @ParameterizedTest
  @ValueSource(strings = {"begin transaction", "BEGIN;"})
  void theWritesAfterAFailedBeginAreNotAppliedOneByOne(String begin) {
    Result result = run(List.of("--keep-going"), begin, "put a 1", "commit", "put after 1");

    assertEquals(2, result.exit());
    assertEquals(1, cluster.node(1).receivedCount());
    assertEquals("1", cluster.row("after"));
  }

  @Test
  void anUnfinishedTransactionIsDiscardedAndFailsTheScript() {
    cluster.formatIs(9);
    assertEquals(
        new Result(
            3,
            "started\nqueued\n",
            "kv: the open transaction was discarded; none of its writes was applied\n"),
        runs("begin", "timing off", "put a 1", "quit"));
    assertEquals(
        new Result(0, "started\nqueued\nrolled back\n", ""), runs("begin", "delete a", "rollback"));
    assertEquals(2, runs("commit").exit());
    assertEquals(0, cluster.node(1).receivedCount());
  }

  @Test
  void aCommitWithAnUnknownOutcomePrintsItsRequestId() {
    cluster.formatIs(9);
    cluster.node(1).next(Behaviour.refuse(Failure.INTERNAL));
    Result result = runs("begin", "put a 1", "commit --json");

    assertEquals(4, result.exit(), result.out());
    assertTrue(result.out().contains("\"request_id\":"), result.out());
    assertFalse(result.err().contains("discarded"), result.err());
  }

  @Test
  void anAbsentRowInATransactionLeavesTheExitCodeToTheCommit() {
    cluster.formatIs(9);
    assertEquals(0, runs("begin", "get absent", "commit").exit());
    assertEquals(1, runs("begin", "commit", "get absent").exit());
    cluster.node(1).next(Behaviour.refuse(Failure.INTERNAL));
    assertEquals(4, run(List.of("--keep-going"), "begin", "del a", "get a", "commit").exit());
  }

  private Result runs(String... lines) {
    return run(List.of(), lines);
  }

  private Result run(List<String> options, String... lines) {
    var captured = CapturedTerminal.within(Map.of("XDG_STATE_HOME", state.toString()));
    List<String> words =
        new ArrayList<>(List.of("shell", "--server", cluster.address("n1"), "-k", "k"));
    words.addAll(options);
    for (String line : lines) {
      words.addAll(List.of("-e", line));
    }
    int exit = captured.kv(words.toArray(String[]::new));
    return new Result(
        exit, VERSION.matcher(captured.out()).replaceAll("version #"), captured.err());
  }
}

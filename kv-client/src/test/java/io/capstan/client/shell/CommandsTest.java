package io.capstan.client.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.DigestScript;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every command against a cluster: its exit code and what it prints. */
final class CommandsTest {
  private static final String RECEIPT = "(?s)receipt: asked .*";
  private static final String JSON_RECEIPTS = "\"receipts\":\\[\\{\"level_asked\":.*}]";

  @TempDir private Path state;
  private FakeCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(2);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /**
   * @param line the words of a command line, without {@code kv}
   * @param out the pattern for all of standard output, without its last newline
   * @param err the pattern for standard error
   */
  private record Case(String line, int exit, String out, String err) {}

  private static Case prints(String line, int exit, String out) {
    return new Case(line, exit, out, "");
  }

  private static Case fails(String line, int exit, String err) {
    return new Case(line, exit, "", err);
  }

  @Test
  void rowsAreWrittenReadAndDeleted() {
    runInOrder(
        prints("put -k k a one", 0, "version [0-9a-f]+"),
        prints("put -k k b two --json", 0, "\\{\"key\":\"b\",\"version\":\"[0-9a-f]+\"}"),
        prints("get -k k a", 0, "one"),
        prints(
            "get -k k a --json", 0, "\\{.*\"found\":true,\"value\":\"one\",\"version\":\"\\w+\"}"),
        new Case("get -k k a --receipt", 0, "one", RECEIPT),
        prints("get -k k a --json --receipt", 0, "\\{.*" + JSON_RECEIPTS + "}"),
        new Case("put -k k c three --receipt --session none", 0, "version \\w+", RECEIPT),
        fails("get -k k none", 1, "kv: there is no row 'none'"),
        prints("get -k k none --json", 1, "\\{\"key\":\"none\",\"found\":false}"),
        prints("del -k k a", 0, "deleted"),
        prints("del -k k a", 1, "there was no row"),
        prints("del -k k a --json", 1, "\\{\"key\":\"a\",\"existed\":false,\"version\":\"\\w+\"}"));
  }

  @Test
  void theOutcomeOfAWriteIsLookedUpByItsRequestId() {
    String id = requestIdOfLostWrite(Behaviour.applyThenBreakStream(), "incr -k k n 3");
    runInOrder(
        prints("outcome " + id, 0, "applied: increment, the sum was 3"),
        prints(
            "outcome --json " + id,
            0,
            "\\{\"outcome\":\"applied\",\"write\":\"increment\",\"value\":3,\"version\":\"\\w+\"}"));
    String never = requestIdOfLostWrite(Behaviour.breakStream(), "put -k k p 1");
    runInOrder(
        prints("outcome " + never, 3, "not applied, and never will be: .*"),
        prints("outcome --json " + never, 3, "\\{\"outcome\":\"not_applied\",\"reason\":\".*\"}"));
    cluster.forgetSessions();
    runInOrder(
        prints("outcome " + never, 4, "unknown: the shard has forgotten the write.*"),
        fails(
            "outcome hello",
            2,
            "(?s)kv: INVALID_ARGUMENT: the request id is invalid or incomplete.*"));
  }

  @Test
  void aRefusedLookupDoesNotExitLikeAWriteThatWasNotApplied() {
    String id = requestIdOfLostWrite(Behaviour.applyThenBreakStream(), "incr -k k n 3");
    cluster.node(1).next(Behaviour.refuse(Failure.PERMISSION_DENIED));
    runInOrder(
        fails("outcome " + id, 4, "(?s)kv: .*outcome is still unknown.*"),
        prints("outcome " + id, 0, "applied: increment, the sum was 3"));
  }

  private String requestIdOfLostWrite(Behaviour lost, String line) {
    cluster.node(1).next(lost, Behaviour.refuse(Failure.DISK_FULL));
    var terminal = CapturedTerminal.within(Map.of("XDG_STATE_HOME", state.toString()));
    String command = line + " --json --server " + cluster.address("n1");
    assertEquals(4, terminal.kv(command.split(" ")));
    Matcher id = Pattern.compile("\"request_id\":\"([^\"]+)\"").matcher(terminal.out());
    assertTrue(id.find(), terminal::out);
    return id.group(1);
  }

  @Test
  void aSupersededWriteSucceedsAndIsReported() {
    runInOrder(prints("put -k k a one", 0, "version .*"));
    for (int i = 0; i < 4; i++) {
      cluster.node(1).next(Behaviour.supersede());
    }
    runInOrder(
        prints("put -k k a two", 0, "superseded: a later write .* this value was not kept"),
        prints("put -k k a two --json", 0, "\\{.*,\"version\":\"\\w+\",\"superseded\":true}"),
        prints("del -k k a", 0, "superseded: a later write .* nothing was deleted"),
        prints("del -k k a --json", 0, "\\{.*\"existed\":true,.*\"superseded\":true}"),
        prints("get -k k a", 0, "one"));
  }

  @Test
  void casAppliesOnlyIfItsConditionHolds() {
    runInOrder(
        prints("cas -k k lock --absent me", 0, "applied; the row is in version \\w+"),
        prints("cas -k k lock --absent you", 3, "not applied; the row is in version \\w+"),
        prints("cas -k k lock --version 00 --delete", 3, "not applied; the row is in version \\w+"),
        prints("cas -k k gone --version 00 x --json", 3, "\\{\"key\":\"gone\",\"applied\":false}"),
        prints("cas -k k lock --equals you us", 3, "not applied; .*"),
        prints("cas -k k lock --equals me us", 0, "applied; .*"),
        prints("cas -k k lock --present them", 0, "applied; .*"),
        prints("cas -k k gone --present them", 3, "not applied; there is no row"),
        prints("cas -k k lock --equals them --delete", 0, "applied; there is no row"),
        fails("cas -k k lock --equals-file none x", 2, "(?s)kv: cannot read the value: .*"),
        fails("cas -k k lock --absent --present x", 2, "(?s)kv: .*mutually exclusive.*"),
        fails("cas -k k lock --absent --delete x", 2, "kv: --delete takes no value\n.*"),
        fails("cas -k k lock --absent --delete --file f", 2, "kv: --delete takes no value\n.*"),
        fails("cas -k k lock --version zz x", 2, "kv: --version 'zz' is not hexadecimal\n.*"));
  }

  @Test
  void putAndCasAcceptATtl() {
    runInOrder(
        prints("put -k k a one --ttl 30s", 0, "version .*"),
        prints("get -k k a --json", 0, "\\{.*,\"expires_at\":\"1970-01-01T00:00:30Z\"}"),
        prints("get -k k a", 0, "one"),
        prints("cas -k k b --absent two --ttl 365d", 0, "applied; .*"),
        prints("get -k k b --json", 0, "\\{.*,\"expires_at\":\"1971-01-01T00:00:00Z\"}"),
        prints("put -k k a one", 0, "version .*"),
        prints("get -k k a --json", 0, "\\{.*,\"version\":\"\\w+\"}"),
        fails("cas -k k b --version 00 --delete --ttl 1s", 2, "kv: --delete takes no --ttl\n.*"),
        fails("put -k k a one --ttl 0s", 2, "(?s)kv: .*'0s' is not a duration.*"),
        fails("put -k k a one --ttl 3651d", 2, "(?s)kv: .*maximum of 87600h.*"));
  }

  @Test
  void aRangeDeleteRequiresConfirmation() {
    for (String key : List.of("a1", "a2", "a3", "a4", "a5", "b1", "b2", "c")) {
      runInOrder(prints("put -k k " + key + " v", 0, "version .*"));
    }
    runInOrder(
        fails(
            "del -k k --prefix a", 2, "(?s)kv: all rows of \"k\" that begin with a would .*--yes"),
        fails("del -k k", 2, "(?s)kv: the key is missing, .*"),
        fails(
            "del -k k a1 --prefix a --yes", 2, "(?s)kv: a key and a range cannot both be given.*"),
        prints("delete -k k --prefix a --yes", 0, "deleted 5 rows"),
        prints("del -k k --prefix a --yes --json", 0, "\\{\"deleted\":0,\"complete\":true}"),
        prints("del -k k --start b2 --end c --yes", 0, "deleted 1 row"),
        prints("scan -k k --keys-only", 0, "b1\nc"));
  }

  @Test
  void aRangeDeletePromptsOnAnInteractiveTerminal() {
    runInOrder(prints("put -k k a1 v", 0, "version .*"));
    String[] delete = {
      "del", "-k", "k", "--prefix", "a", "--session", "none", "--server", cluster.address("n1")
    };
    for (String no : List.of("", "n\n", "yeah\n")) {
      var terminal = CapturedTerminal.typing(no);
      assertEquals(3, terminal.kv(delete), terminal::err);
      assertTrue(terminal.err().contains("Delete them? [y/N] nothing was deleted"), terminal::err);
    }
    assertEquals("v", cluster.row("a1"));
    var yes = CapturedTerminal.typing("y\n");
    assertEquals(0, yes.kv(delete), yes::err);
    assertEquals("deleted 1 row\n", yes.out());
    assertNull(cluster.row("a1"));
  }

  @Test
  void aFailedRangeDeleteReportsItsProgress() {
    for (String key : List.of("a1", "a2", "a3", "a4", "a5", "a6", "a7", "a8")) {
      runInOrder(prints("put -k k " + key + " v", 0, "version .*"));
    }
    runInOrder(fails("del -k none --prefix a --yes", 3, "(?s)kv: KEYSPACE_UNKNOWN.*"));
    cluster
        .node(1)
        .next(Behaviour.honest(), Behaviour.honest(), Behaviour.refuse(Failure.DISK_FULL));
    runInOrder(
        new Case(
            "del -k k --prefix a --yes",
            3,
            "deleted \\d rows; there may be more: run it again to go on",
            "(?s)kv: DISK_FULL.*"));
  }

  @Test
  void getsetAndGetdelPrintThePreviousValue() {
    runInOrder(
        new Case("getset -k k a one", 0, "", "kv: there was no row 'a'"),
        prints("getset -k k a two --ttl 30s", 0, "one"),
        prints("get -k k a --json", 0, "\\{.*,\"expires_at\":\"1970-01-01T00:00:30Z\"}"),
        prints(
            "getset -k k a three --json",
            0,
            "\\{\"key\":\"a\",\"found\":true,\"value\":\"two\",\"version\":\"\\w+\"}"),
        prints("getdel -k k a", 0, "three"),
        fails("getdel -k k a", 1, "kv: there was no row 'a'"),
        prints("getdel -k k a --json", 1, "\\{\"key\":\"a\",\"found\":false,.*}"));
  }

  @Test
  void touchChangesOrRemovesTheTtl() {
    runInOrder(
        prints("touch -k k a --ttl 30s", 1, "there is no row"),
        prints("put -k k a one", 0, "version .*"),
        prints("touch -k k a --ttl 30s", 0, "version \\w+"),
        prints("get -k k a --json", 0, "\\{.*,\"expires_at\":\"1970-01-01T00:00:30Z\"}"),
        prints("touch -k k a --forever --json", 0, "\\{.*\"existed\":true,\"version\":\"\\w+\"}"),
        prints("get -k k a --json", 0, "\\{.*\"value\":\"one\",\"version\":\"\\w+\"}"),
        fails("touch -k k a", 2, "(?s)kv: .*--ttl.*--forever.*"));
  }

  @Test
  void incrAddsToANumberAndRefusesOtherValues() {
    runInOrder(
        prints("incr -k k n", 0, "1"),
        prints("incr -k k n 41", 0, "42"),
        prints("incr -k k n -2", 0, "40"),
        prints("incr -k k n --json", 0, "\\{\"key\":\"n\",\"value\":41,\"version\":\"[0-9a-f]+\"}"),
        prints("put -k k word x", 0, "version .*"),
        fails("incr -k k word", 3, "(?s)kv: NOT_A_NUMBER.*"));
  }

  @Test
  void rowsAreScannedInKeyOrder() {
    runInOrder(
        prints("put -k k a 1", 0, "version .*"),
        prints("put -k k b 2", 0, "version .*"),
        prints("put -k k c 3", 0, "version .*"),
        prints("scan -k k", 0, "a\t1\nb\t2\nc\t3"),
        prints("scan -k k --start b --end c", 0, "b\t2"),
        new Case(
            "scan -k k --limit 1 --keys-only", 0, "a", "more rows may follow: --continue [\\w-]+"),
        prints("scan -k k --page-size 1 --keys-only", 0, "a\nb\nc"),
        prints("scan -k k --reverse --page-size 2", 0, "c\t3\nb\t2\na\t1"),
        prints("scan -k k --reverse --start a --end c --keys-only", 0, "b\na"),
        new Case(
            "scan -k k --reverse --limit 2 --keys-only --json",
            0,
            "\\{\"key\":\"c\".*}\n\\{\"key\":\"b\".*}\n\\{\"continue\":\"[\\w-]+\"}",
            ""),
        fails("scan -k k --reverse --end a --continue x", 2, "(?s)kv: --end and --continue .*"),
        prints(
            "scan -k k --limit 1 --keys-only --json",
            0,
            "(?s)\\{\"key\":\"a\".*\\{\"continue\":\"[\\w-]+\"}"),
        fails("scan -k k --page-size 0", 2, "(?s)kv: --page-size 0 is not between 1 and 1000.*"),
        fails(
            "scan -k k --start a --continue x",
            2,
            "(?s)kv: --start and --continue are mutually exclusive.*"),
        fails("scan -k k --continue x", 2, "(?s).*TOKEN_MALFORMED.*leave out --continue.*"),
        prints("scan -k k b --values-only", 0, "2"),
        prints("scan -k k --count", 0, "3"),
        new Case("scan -k k --count --receipt", 0, "3", RECEIPT),
        prints("scan -k k --count --json --receipt", 0, "\\{\"count\":3," + JSON_RECEIPTS + "}"),
        prints("scan -k k b --json", 0, "\\{\"key\":\"b\",\"value\":\"2\",\"version\":\"\\w+\"}"),
        prints("scan -k k b --json --receipt", 0, "\\{\"key\":\"b\".*}\n\\{" + JSON_RECEIPTS + "}"),
        new Case("scan -k k b --receipt", 0, "b\t2", RECEIPT),
        fails("scan -k k --count --keys-only", 2, "(?s)kv: --keys-only, .*"));
  }

  @Test
  void keyspacesAreCreatedDescribedAlteredAndDropped() {
    runInOrder(
        prints(
            "keyspace create orders --default-level strong", 0, "(?s)KEYSPACE.*orders .*strong.*"),
        fails("keyspace create orders", 3, "(?s)kv: KEYSPACE_EXISTS.*"),
        prints("keyspace create orders --if-not-exists", 0, "(?s)KEYSPACE.*orders .*strong.*"),
        fails(
            "keyspace create orders --if-not-exists --default-level session",
            3,
            "(?s).*default-level is strong instead of session.*alter --server \\S+ orders --default-level session.*"),
        fails("keyspace create other --if-not-exists --siblings", 2, "(?s)kv: --siblings is for.*"),
        fails("keyspace create other --pinned=false --siblings=true", 2, "(?s)kv: --siblings is.*"),
        prints("keyspace create other --if-not-exists", 0, "(?s)KEYSPACE.*other .*"),
        prints("keyspace drop other --if-exists --yes", 0, "dropped other"),
        prints("keyspace drop other --if-exists --yes", 0, "there is no keyspace other"),
        prints(
            "keyspace list --json", 0, "(?s)\\{\"keyspace\":\"k\".*\n\\{\"keyspace\":\"orders\".*"),
        prints("keyspace describe orders", 0, "(?s)KEYSPACE.*orders.*"),
        fails(
            "keyspace describe order", 3, "(?s).*no keyspace \"order\"; did you mean \"orders\".*"),
        prints("keyspace alter orders --max-value-bytes 9", 0, "(?s).*orders .* 9 .*"),
        fails("keyspace alter orders", 2, "(?s)kv: no option to change.*"),
        fails("keyspace drop orders", 2, "(?s)kv: all rows of \"orders\" would be lost.*"),
        prints("keyspace drop orders --yes", 0, "dropped orders"),
        fails("get -k orders a", 3, "(?s)kv: KEYSPACE_UNKNOWN.*"));
  }

  @Test
  void replicasAreCompared() {
    runInOrder(
        prints("admin digest", 0, "(?s)SHARD .*\n\nEQUAL"),
        prints("admin digest --json", 0, "\\{\"equal\":true,.*\"not_compared\":\\[],.*}"));
    cluster.node(2).digests(DigestScript.WITHHELD);
    runInOrder(
        new Case(
            "admin digest",
            5,
            "(?s).*\n\nNOT COMPARED",
            "kv: not compared: shard 0 on n2, shard 1 on n2\n.*"));
  }

  @Test
  void benchFailsOnAnUnknownKeyspaceOrInvalidOptions() {
    runInOrder(
        fails("bench -k typo --seconds 5 --warm-up 5", 3, "(?s)kv: KEYSPACE_UNKNOWN.*"),
        fails("bench -k typo --rate 10 --puts 100", 3, "(?s)kv: KEYSPACE_UNKNOWN.*"),
        fails("bench -k k --rate 0", 2, "(?s)kv: --rate 0 is not between.*"),
        fails("bench -k k --value-bytes-max 10", 2, "(?s)kv: --value-bytes-max 10 is not.*"),
        fails("bench -k k --html /no/such/page.html", 2, "(?s)kv: cannot write .*"),
        fails("bench -k k --receipt", 2, "kv: kv bench has no receipts to show\n.*"));
  }

  @Test
  void aWriteWithoutAnAnswerIsUnknownAndAReadIsUnavailable() {
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.silent());
    }
    runInOrder(
        fails("put -k k a 1 --timeout 1500ms", 4, "(?s)kv: OUTCOME_UNKNOWN.*"),
        fails("get -k k a --timeout 1500ms", 5, "(?s)kv: UNAVAILABLE.*--timeout.*"),
        prints(
            "get -k k a --timeout 1500ms --json",
            5,
            "\\{\"error\":\\{\"code\":\"UNAVAILABLE\".*\"definite\":true.*}}"));
  }

  @Test
  void aServerAddressGetsTheDefaultPortAndIsValidated() {
    var terminal = CapturedTerminal.piped();
    assertEquals(5, terminal.kv("get", "a", "--server", "127.9.9.9", "--timeout", "1s"));
    assertTrue(terminal.err().contains("[127.9.9.9:7400]"), terminal::err);
    for (String wrong : List.of("a:b", "127.0.0.1:0", "[::1")) {
      var refused = CapturedTerminal.piped();
      assertEquals(2, refused.kv("get", "a", "--server", wrong), refused::err);
      assertTrue(refused.err().contains("is not host:port"), refused::err);
    }
  }

  @Test
  void aTimeoutLongerThanADayIsAUsageError() {
    runInOrder(fails("get -k k a --timeout 9999999h", 2, "(?s)kv: .*maximum of 24h.*"));
  }

  @Test
  void aSessionIsKeptInTheStateDirectoryInAFileOrNotAtAll() throws IOException {
    Path file = state.resolve("mine");
    runInOrder(prints("put -k k a 1 --session none", 0, "version .*"));
    assertEquals(List.of(), sessions());
    runInOrder(prints("put -k k a 1 --session " + file, 0, "version .*"));
    assertTrue(Files.size(file) > 0);
    assertEquals(List.of(), sessions());
    runInOrder(prints("put -k k a 1", 0, "version .*"));
    assertEquals(1, sessions().size());
    Files.writeString(file, "no token");
    String damaged = "(?s)kv: the session file .* this run uses a new session; .*";
    runInOrder(new Case("get -k k a --session " + file, 0, "1", damaged));
    assertEquals("no token", Files.readString(file), "an unrelated file must not be overwritten");
    Files.writeString(file, "");
    runInOrder(
        new Case("get -k k a --session " + file, 0, "1", damaged),
        prints("get -k k a --session " + file, 0, "1"));
    assertFalse(Files.exists(state.resolve("none")));
  }

  @Test
  void anExplicitDirectoryWithoutAClusterIsAnError() {
    for (List<String> named : List.of(List.of("--dir", "mistyped"), List.<String>of())) {
      var terminal = CapturedTerminal.within(Map.of("KV_HOME", state.resolve("none").toString()));
      List<String> words = new ArrayList<>(List.of("get", "k"));
      words.addAll(named);
      assertEquals(5, terminal.kv(words.toArray(String[]::new)));
      assertTrue(terminal.err().contains("there is no cluster in "), terminal.err());
    }
  }

  @Test
  void anOmittedValueIsReadFromStandardInputWithANotice() {
    runInOrder(
        new Case("put -k k a", 0, "version .*", "the value is 0 bytes from standard input.*"),
        fails("put -k k a --value-required", 2, "(?s)kv: the value is missing.*"));
  }

  private List<Path> sessions() throws IOException {
    Path directory = state.resolve("capstan");
    if (!Files.exists(directory)) {
      return List.of();
    }
    try (var files = Files.list(directory)) {
      return files.filter(file -> !file.toString().endsWith(".lock")).toList();
    }
  }

  private void runInOrder(Case... cases) {
    for (Case one : cases) {
      var terminal = CapturedTerminal.within(Map.of("XDG_STATE_HOME", state.toString()));
      List<String> words = new ArrayList<>(List.of(one.line().split(" ")));
      int end = words.indexOf("--") < 0 ? words.size() : words.indexOf("--");
      words.addAll(end, List.of("--server", cluster.address("n1")));
      int exit = terminal.kv(words.toArray(String[]::new));
      String context = "kv " + one.line() + "\n" + terminal.out() + terminal.err();
      assertEquals(one.exit(), exit, context);
      assertMatches(one.out(), terminal.out(), context);
      assertMatches(one.err(), terminal.err(), context);
    }
  }

  private static void assertMatches(String pattern, String text, String context) {
    String whole = text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
    assertTrue(Pattern.matches(pattern, whole), () -> context + "\ndoes not match " + pattern);
  }
}

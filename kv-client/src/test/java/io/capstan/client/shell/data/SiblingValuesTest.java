package io.capstan.client.shell.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.merge.AsyncMaps;
import io.capstan.client.merge.AsyncSets;
import io.capstan.client.shell.CapturedTerminal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands on rows, in a keyspace that keeps siblings. */
class SiblingValuesTest {
  @TempDir private Path state;
  private FakeCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(1);
    run(0, "keyspace", "create", "carts", "--mode", "eventual", "--siblings");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private CapturedTerminal run(int exit, String... words) {
    var terminal = CapturedTerminal.within(Map.of("XDG_STATE_HOME", state.toString()));
    List<String> line = new ArrayList<>(List.of(words));
    line.addAll(List.of("--server", cluster.address("n1")));
    assertEquals(exit, terminal.kv(line.toArray(String[]::new)), terminal::err);
    return terminal;
  }

  private CapturedTerminal get(int exit, String... flags) {
    List<String> words = new ArrayList<>(List.of("get", "ann", "-k", "carts"));
    words.addAll(List.of(flags));
    return run(exit, words.toArray(String[]::new));
  }

  @Test
  void siblingsAreAllShownAndReplacedTogether() {
    get(1);
    run(0, "put", "ann", "milk", "-k", "carts");
    run(0, "put", "ann", "bread", "-k", "carts");
    assertEquals("bread", get(0).out(), "a put replaces the existing values");
    run(0, "put", "ann", "eggs", "-k", "carts", "--seen", "none");

    CapturedTerminal both = get(0);
    assertEquals("bread\neggs\n", sorted(both.out()));
    Matcher seen = Pattern.compile("--seen ([\\w-]+)").matcher(both.err());
    assertTrue(seen.find(), both::err);
    assertTrue(get(0, "--json").out().contains("\"seen\":\"" + seen.group(1) + "\""));

    run(0, "put", "ann", "later", "-k", "carts", "--seen", "none");
    run(0, "put", "ann", "bread, eggs", "-k", "carts", "--seen", seen.group(1));
    assertEquals("bread, eggs\nlater\n", sorted(get(0).out()));
    assertEquals("deleted\n", run(0, "del", "ann", "-k", "carts").out());
    assertEquals("there was no row\n", run(1, "del", "ann", "-k", "carts").out());
  }

  private static String sorted(String lines) {
    return String.join("\n", lines.lines().sorted().toList()) + "\n";
  }

  @Test
  void countersAreSummedAndScansShowUserKeys() {
    assertEquals("5\n", run(0, "incr", "hits", "5", "-k", "carts").out());
    assertEquals("7\n", run(0, "incr", "hits", "2", "-k", "carts").out());
    run(0, "put", "ann", "milk", "-k", "carts");
    assertEquals("ann\tmilk\nhits\t2\nhits\t5\n", sorted(run(0, "scan", "-k", "carts").out()));
  }

  @Test
  void scansDecodeTupleKeysOnlyOnRequest() {
    String key = "acme#web%20app#%n0000000000000000001#";
    run(0, "keyspace", "create", "plain");
    run(0, "put", key, "v", "-k", "plain");
    run(0, "put", "plain", "v", "-k", "plain");

    assertEquals(key + "\tv\nplain\tv\n", run(0, "scan", "-k", "plain").out());
    assertEquals(
        "(acme, web app, 1)\tv\nplain\tv\n", run(0, "scan", "--tuples", "-k", "plain").out());
    String json = run(0, "scan", "--tuples", "--json", "-k", "plain").out();
    assertTrue(json.contains(key + "\",\"key_tuple\":[\"acme\",\"web app\",1],"), json);
    assertTrue(json.contains("\"plain\",\"value\""), json);
  }

  @Test
  void aScanDecodesTheKeyOfAnElementButNotItsName() {
    run(0, "set", "add", "acme#", "x#", "-k", "carts");

    assertEquals("(acme)/x#\n", run(0, "scan", "--tuples", "--keys-only", "-k", "carts").out());
  }

  @Test
  void anAdditionWithARequestIdCountsOnce() {
    assertEquals("5\n", run(0, "incr", "sold", "5", "-k", "carts", "--request-id", "a").out());
    assertEquals("5\n", run(0, "incr", "sold", "5", "-k", "carts", "--request-id", "a").out());
    assertEquals("7\n", run(0, "incr", "sold", "2", "-k", "carts", "--request-id", "b").out());
    assertTrue(run(2, "incr", "sold", "-k", "k", "--request-id", "a").err().contains("siblings"));
  }

  @Test
  void setsAndMapsArePrintedAndDeletedAndCountersAreKept() {
    try (CapstanClient client = CapstanClient.builder().seeds(cluster.address("n1")).build()) {
      AsyncKeyspace carts = client.keyspaceAsync("carts");
      byte[] ann = "ann".getBytes(UTF_8);
      new AsyncSets(carts).add(ann, "vip".getBytes(UTF_8)).toCompletableFuture().join();
      new AsyncMaps(carts)
          .put(ann, "town".getBytes(UTF_8), "Ghent".getBytes(UTF_8), Duration.ZERO)
          .toCompletableFuture()
          .join();
    }
    run(0, "incr", "ann", "3", "-k", "carts");
    assertEquals("vip\ntown\tGhent\n3\n", get(0).out());
    assertTrue(get(0, "--json").out().contains("\"counter\":3"));
    assertEquals("deleted\n", run(0, "del", "ann", "-k", "carts").out());
    assertEquals("3\n", get(0).out());
    assertTrue(run(2, "del", "ann", "-k", "carts").err().contains(increment() + "-3"));
  }

  private String increment() {
    return "kv incr --server " + cluster.address("n1") + " KEY -- ";
  }

  @Test
  void deletingACounterAtTheMinimumSuggestsTwoIncrements() {
    run(0, "incr", "low", "-k", "carts", Long.toString(Long.MIN_VALUE));
    String hint = run(2, "del", "low", "-k", "carts").err();
    assertTrue(hint.contains(increment() + "1, then " + increment() + Long.MAX_VALUE), hint);
    run(0, "incr", "low", "1", "-k", "carts");
    assertEquals("0\n", run(0, "incr", "low", Long.toString(Long.MAX_VALUE), "-k", "carts").out());
  }

  private CapturedTerminal inCarts(int exit, String line) {
    return run(exit, (line + " -k carts").split(" ", -1));
  }

  @Test
  void setElementsAreAddedReadAndRemoved() {
    assertTrue(inCarts(1, "set get ann").err().contains("there is no set 'ann'"));
    assertEquals("added\n", inCarts(0, "set add ann vip").out());
    assertEquals(
        "{\"key\":\"ann\",\"element\":\"new\"}\n",
        inCarts(0, "set add 616e6e 6e6577 --key-hex --json").out());
    assertEquals("new\nvip\n", inCarts(0, "set get ann").out());
    assertEquals("true\n", inCarts(0, "set contains ann vip").out());
    assertEquals("removed\n", inCarts(0, "set remove ann vip").out());
    assertEquals("there was no such element\n", inCarts(1, "set remove ann vip").out());
    assertEquals("false\n", inCarts(1, "set contains ann vip").out());
    assertEquals(
        "{\"key\":\"ann\",\"found\":true,\"elements\":[{\"element\":\"new\"}]}\n",
        inCarts(0, "set get ann --json").out());
  }

  @Test
  void mapFieldsAreWrittenReadAndRemoved() {
    assertTrue(inCarts(1, "map get ann").err().contains("there is no map 'ann'"));
    inCarts(0, "map put ann milk 1");
    inCarts(0, "map put ann milk 2");
    inCarts(0, "map put ann eggs 6");
    assertEquals("2", inCarts(0, "map get ann milk").out());
    assertEquals("eggs\t6\nmilk\t2\n", inCarts(0, "map get ann").out());
    assertEquals(
        "{\"key\":\"ann\",\"field\":\"eggs\",\"found\":true,\"value\":\"6\"}\n",
        inCarts(0, "map get ann eggs --json").out());
    assertEquals(
        "{\"key\":\"ann\",\"field\":\"milk\",\"existed\":true}\n",
        inCarts(0, "map remove ann milk --json").out());
    inCarts(1, "map remove ann milk");
    assertTrue(inCarts(1, "map get ann milk").err().contains("there is no field 'milk' in 'ann'"));
  }

  @Test
  void setAndMapCommandsRejectMistakes() {
    assertTrue(run(2, "set", "add", "ann", "vip", "-k", "k").err().contains("--siblings"));
    assertTrue(run(2, "map", "get", "ann", "-k", "k").err().contains("--siblings"));
    inCarts(2, "set add ann");
    assertTrue(inCarts(2, "map put ann milk -h").err().contains("nothing was written"));
    inCarts(1, "map get ann");
  }

  @Test
  void theShellRunsSetAndMapCommandsInItsKeyspace() {
    String out =
        run(
                0,
                "shell",
                "-e",
                "use carts",
                "-e",
                "set add ann vip",
                "-e",
                "map put ann milk 2",
                "-e",
                "get ann")
            .out();
    assertTrue(out.endsWith("added\nwritten\nvip\nmilk\t2\n"), out);
  }

  @Test
  void optionsThatDoNotFitTheKeyspaceAreRefused() {
    run(2, "put", "a", "1", "-k", "k", "--seen", "none");
    run(2, "put", "a", "1", "-k", "carts", "--seen", "%");
    run(2, "incr", "hits", "1", "-k", "carts", "--ttl", "1m");
    run(2, "del", "hits", "--counter", "-k", "k");
    run(2, "del", "--prefix", "h", "--yes", "--counter", "-k", "carts");
    run(2, "keyspace", "create", "x", "--siblings");
    run(
        2,
        "keyspace",
        "create",
        "x",
        "--mode",
        "eventual",
        "--siblings",
        "--linearizable-register");
  }
}

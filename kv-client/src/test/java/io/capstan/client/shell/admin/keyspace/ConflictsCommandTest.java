package io.capstan.client.shell.admin.keyspace;

import static io.capstan.client.LostWrites.lost;
import static io.capstan.client.LostWrites.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.v1.Conflict;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the output and exit codes of {@code kv conflicts}. */
final class ConflictsCommandTest {
  private static final String STAMP = "020000000000010000";

  private FakeCluster cluster;
  private CapturedTerminal terminal;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(1);
    kv(0, "keyspace", "create", "e", "--mode", "eventual", "--conflict-journal", "10");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void kv(int exit, String... words) {
    terminal = CapturedTerminal.within(Map.of());
    List<String> line = new ArrayList<>(List.of(words));
    line.addAll(List.of("--server", cluster.address("n1")));
    assertEquals(exit, terminal.kv(line.toArray(String[]::new)), terminal.out() + terminal.err());
  }

  private static Conflict present(Conflict conflict, String value) {
    return conflict.toBuilder().setPresent(write(value, 9)).build();
  }

  private void assertPrinted(String text) {
    String all = terminal.out() + terminal.err();
    assertTrue(all.contains(text), () -> text + " is not in:\n" + all);
  }

  @Test
  void aListShortensValuesAndShowsNoControlCharacters() {
    cluster
        .node(1)
        .conflicts(
            present(lost("k", "one\ntwo\u001b[31m", 1, 9), "x".repeat(50)), lost("z", "z", 2, 9));
    kv(0, "conflicts", "list", "e");
    assertPrinted("KEY  LOST");
    assertPrinted("one\\ntwo\\u001b[31m");
    assertPrinted("x".repeat(31) + "…  1970-01-01T00:00:00.009Z  " + STAMP);
    assertPrinted("(nothing)");
    kv(0, "conflicts", "list", "e", "--limit", "1", "--json");
    assertPrinted("{\"key\":\"k\",\"lost\":{\"deleted\":false,\"value\":\"one\\ntwo");
    assertPrinted("there are more");
    kv(2, "conflicts", "list", "e", "--limit", "-1");
  }

  @Test
  void aLongKeyIsNotTruncated() {
    String key = "tenant:0123456789abcdef:cart:0123456789";
    cluster.node(1).conflicts(lost(key, "one", 1, 9));
    kv(0, "conflicts", "list", "e");
    assertPrinted(key + "  one");
  }

  @Test
  void theJournalIsEnabledAfterTheKeyspaceIsCreated() {
    assertPrinted("eventual, journal of 10");
    kv(2, "keyspace", "create", "s", "--conflict-journal", "20");
    kv(2, "keyspace", "create", "s", "--mode", "eventual", "--conflict-journal", "2000000000");
    kv(3, "keyspace", "describe", "s");
    assertPrinted("there is no keyspace");
    cluster.ofEarlierRelease();
    kv(5, "keyspace", "alter", "e", "--conflict-journal", "20");
    assertPrinted("a node runs an earlier release");
    kv(5, "keyspace", "create", "f", "--mode", "eventual", "--conflict-journal", "20");
    assertPrinted(
        "kv keyspace alter --server " + cluster.address("n1") + " f --conflict-journal 20");
  }

  @Test
  void aSupersededRestoreIsReported() {
    cluster.node(1).conflicts(lost("k", "old", 1, 9));
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.supersede());
    }
    kv(0, "conflicts", "restore", "e", "k", STAMP, "--yes");
    assertPrinted("lost again, as version 6c6f7374");
  }

  @Test
  void aKeyWithoutLostWritesIsNotFound() {
    cluster.node(2).conflicts(present(lost("k", "old", 1, 9), "new"));
    kv(0, "conflicts", "show", "e", "k");
    assertPrinted("lost          old");
    assertPrinted("holds         new");
    kv(1, "conflicts", "show", "e", "other");
    assertPrinted("no write of 'other'");
    kv(1, "conflicts", "restore", "e", "other", STAMP, "--yes");
  }

  @Test
  void aLostWriteIsRestoredOnceItIsConfirmed() {
    cluster.node(2).conflicts(present(lost("k", "old", 1, 9), "new"), lost("k", "older", 2, 9));
    kv(2, "conflicts", "restore", "e", "k", STAMP);
    assertPrinted("old would replace new");
    kv(2, "conflicts", "restore", "e", "k", "02", "--yes");
    assertPrinted("2 lost writes match this stamp prefix");
    kv(0, "conflicts", "restore", "e", "k", STAMP, "--yes");
    assertPrinted("restored, version ");
    assertEquals("old", cluster.row("k"));
  }
}

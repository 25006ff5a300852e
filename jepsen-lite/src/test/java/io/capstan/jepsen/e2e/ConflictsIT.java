package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.CapstanClient;
import io.capstan.client.Conflicts;
import io.capstan.client.Keyspace;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Mode;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the conflict journal of an EVENTUAL keyspace on real processes. */
@Tag("slow")
@Tag("consistency")
@Order(SharedCluster.CLASS_ORDER)
class ConflictsIT {
  private static final String KEYSPACE = "conflicts";

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void lostWritesAreListedAndRestoredButMissedWritesAreNotConflicts() {
    ProcessCluster cluster = lab.sharedCluster();
    Lab.createKeyspace(cluster, KEYSPACE, Mode.MODE_EVENTUAL);
    CapstanClient one = lab.client(cluster.addresses());
    Lab.get(
        one.admin()
            .alterKeyspace(
                AlterKeyspaceRequest.newBuilder()
                    .setName(KEYSPACE)
                    .setConflictJournal(100)
                    .build()));
    cluster.nodes().forEach(node -> awaitJournal(cluster, node));
    CapstanClient other = lab.client(cluster.addresses());
    put(one, "cart", "book");
    put(other, "cart", "lamp");
    await(one, List.of("book"));

    put(one, "counter", "start");
    cluster.node("n3").kill();
    for (int i = 0; i < 20; i++) {
      put(one, "counter", "" + i);
    }
    cluster.node("n3").start();
    cluster.awaitReady();
    Lab.awaitAgreement(one);
    await(one, List.of("book"));

    Lab.get(one.conflicts(KEYSPACE).restore(found(one).conflicts().get(0)));
    assertEquals("book", value(other, "cart"));
    await(one, List.of("lamp"));
  }

  /** A node records no conflicts until it learns that the journal is enabled. */
  private static void awaitJournal(ProcessCluster cluster, ServerProcess node) {
    try (NodeCalls calls = NodeCalls.to(cluster, node)) {
      Lab.AWAIT.until(
          () -> node.id() + " knows of the journal",
          Lab.TIMEOUT,
          () ->
              calls.cluster().getKeyspacesList().stream()
                  .filter(keyspace -> keyspace.getName().equals(KEYSPACE))
                  .anyMatch(keyspace -> keyspace.getOptions().getConflictJournal() > 0));
    }
  }

  private static void put(CapstanClient client, String key, String value) {
    Keyspace rows = client.keyspace(KEYSPACE);
    var unused = rows.put(key.getBytes(UTF_8), value.getBytes(UTF_8));
  }

  private static String value(CapstanClient client, String key) {
    Keyspace rows = client.keyspace(KEYSPACE);
    return new String(rows.get(key.getBytes(UTF_8)).value().orElseThrow().bytes(), UTF_8);
  }

  private static Conflicts.Found found(CapstanClient client) {
    return Lab.get(client.conflicts(KEYSPACE).list(new byte[0], 0, 0));
  }

  private static List<String> lost(CapstanClient client) {
    return found(client).conflicts().stream()
        .map(conflict -> conflict.getLost().getValue().toStringUtf8())
        .toList();
  }

  /**
   * Polls, because a row repaired by anti-entropy counts as a conflict until the node receives the
   * writes that it missed.
   */
  private static void await(CapstanClient client, List<String> expected) {
    Lab.AWAIT.until(
        () -> expected + " are lost, not " + lost(client),
        Lab.TIMEOUT,
        () -> lost(client).equals(expected));
  }
}

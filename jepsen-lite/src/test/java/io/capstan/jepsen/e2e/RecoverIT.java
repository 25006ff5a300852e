package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.error.Failure;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.v1.Recovery;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Recovers a cluster from one node after the other two are permanently lost. */
@Tag("slow")
@Tag("membership")
class RecoverIT {
  private static final List<String> KEYSPACES = List.of("strong", "eventual");
  private static final int ROWS = 300;

  @RegisterExtension final Lab lab = new Lab();
  private final Shell kv = new Shell();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void recoveryFromOneNodeKeepsAllRowsEvenIfTheLostNodesReturn() throws Exception {
    ProcessCluster cluster = lab.cluster(3, Map.of());
    CapstanClient client = lab.client(cluster.addresses());
    for (String name : KEYSPACES) {
      write(client.keyspaceAsync(name), 0);
    }
    Lab.awaitAgreement(client); // ensures that the survivor has every row
    cluster.killAll();

    ServerProcess survivor = cluster.node("n1");
    run(0, "admin", "recover", survivor.plan().data());
    assertTrue(kv.err().contains("nothing was changed"), kv::err);
    run(0, "admin", "recover", survivor.plan().data(), "--json");
    assertTrue(kv.out().startsWith("{\"shard\":0,\"replica\":true,\"last_entry\":"), kv::out);
    run(2, "admin", "recover", survivor.plan().data(), "--unsafe");
    assertTrue(kv.err().contains("writes that only n2, n3 had would be lost"), kv::err);
    run(0, "admin", "recover", survivor.plan().data(), "--unsafe", "--yes");

    survivor.start();
    cluster.awaitReady("n1");
    CapstanClient recovered = lab.client(List.of(survivor.address()));
    List<Recovery> recoveries = get(recovered.cluster()).toProto().getRecoveriesList();
    assertEquals(List.of("n1"), recoveries.stream().map(Recovery::getNode).toList());
    for (String name : KEYSPACES) {
      assertHasRows(recovered.keyspaceAsync(name), 0);
      write(recovered.keyspaceAsync(name), ROWS);
    }
    CapstanClient late =
        lab.client(
            CapstanClient.builder()
                .seeds(List.of(survivor.address()))
                .session(client.session().token()));
    assertEquals(
        Failure.TOKEN_FOREIGN,
        Lab.failure(late.keyspaceAsync("strong").get(new byte[] {1})).failure());

    // With their old directories they are a majority of the old cluster.
    cluster.node("n2").start();
    cluster.node("n3").start();
    for (String id : List.of("n4", "n5")) {
      cluster.add(cluster.joining(id).with("join", survivor.address())).start();
      cluster.awaitReady(id);
    }
    Members members = new Members(recovered);
    members.add("n4");
    members.add("n5");
    members.awaitMoved();
    for (String name : KEYSPACES) {
      assertHasRows(recovered.keyspaceAsync(name), 0);
      assertHasRows(recovered.keyspaceAsync(name), ROWS);
    }
    cluster.node("n2").kill();
    cluster.node("n3").kill();
    Lab.awaitAgreement(recovered);
    measured("recovery: %d rows of each keyspace from one node of three", ROWS);
  }

  private static void write(AsyncKeyspace keyspace, int first) {
    for (int i = first; i < first + ROWS; i++) {
      byte[] text = text(i);
      var unused = get(keyspace.put(text, text));
    }
  }

  private static void assertHasRows(AsyncKeyspace keyspace, int first) {
    Set<String> there = new HashSet<>(Rows.values(keyspace));
    assertFalse(there.isEmpty());
    for (int i = first; i < first + ROWS; i++) {
      String value = new String(text(i), UTF_8);
      assertTrue(there.contains(value), () -> keyspace.name() + " has no " + value);
    }
  }

  private static byte[] text(int number) {
    return "%06d".formatted(number).getBytes(UTF_8);
  }

  private void run(int code, Object... words) {
    assertEquals(code, kv.run(words), () -> kv.out() + kv.err());
  }
}

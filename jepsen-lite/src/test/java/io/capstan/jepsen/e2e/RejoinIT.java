package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Each node of three loses its disk in turn, and comes back under its own name. */
@Tag("slow")
@Tag("membership")
class RejoinIT {
  private static final int ROWS = 300;
  private static final List<String> KEYSPACES = List.of("strong", "eventual");

  @RegisterExtension final Lab lab = new Lab();
  private final Shell kv = new Shell();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void noRowIsLostWhenEveryDiskIsReplacedInTurn() throws IOException {
    ProcessCluster cluster =
        lab.cluster(
            3,
            Map.of(
                "strong-shards",
                "2",
                "raft-log-flush-bytes",
                "16KiB",
                "timeout-request-max",
                "5s"));
    String servers = String.join(",", cluster.addresses());
    CapstanClient client = lab.client(cluster.addresses());
    for (String name : KEYSPACES) {
      Keyspace keyspace = client.keyspace(name);
      IntStream.range(0, ROWS)
          .forEach(i -> keyspace.put(("row" + i).getBytes(UTF_8), new byte[200]));
    }
    assertEquals(2, kv.run("admin", "node", "rejoin", "n3", "--server", servers));
    assertTrue(kv.err().contains("is running with its disk"), kv::err);

    ServerProcess n3 = cluster.node("n3");
    Path oldDisk = lab.directory("old-disk");
    n3.kill();
    Files.move(n3.plan().data(), oldDisk);
    assertEquals(0, kv.run("admin", "node", "rejoin", "n3", "--server", servers), kv::err);
    n3.start();
    cluster.awaitReady("n3");

    for (String id : List.of("n1", "n2")) {
      cluster.node(id).kill();
      Lab.delete(cluster.node(id).plan().data());
      cluster.add(cluster.node(id).plan().with("rejoin", "true")).start();
      cluster.awaitReady(id);
    }

    Lab.awaitAgreement(client);
    for (String name : KEYSPACES) {
      assertEquals(ROWS, Rows.values(client.keyspaceAsync(name)).size(), name);
    }
    assertTrue(get(client.admin().latestCluster()).movesLeft().none());

    n3.kill();
    Lab.delete(n3.plan().data());
    Files.move(oldDisk, n3.plan().data());
    n3.start();
    assertEquals(1, n3.awaitEnd());
    assertTrue(n3.console().contains("has rejoined the cluster with another disk"), n3::console);
  }
}

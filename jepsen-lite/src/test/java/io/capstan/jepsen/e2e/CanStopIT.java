package io.capstan.jepsen.e2e;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The command {@code kv admin node can-stop} and the route {@code /can-stop} on real nodes. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("membership")
class CanStopIT {
  @RegisterExtension final Lab lab = new Lab();

  private final Shell kv = new Shell();

  @Test
  void aSecondNodeCannotStopUntilTheFirstIsBack() {
    ProcessCluster cluster = lab.cluster(3, Map.of());
    ServerProcess n1 = cluster.node("n1");
    CapstanClient client = lab.client(cluster.addresses());
    Resharder resharder = new Resharder(client);
    resharder.rebalance(2);
    resharder.await(2, Lab.TIMEOUT);
    assertEquals(0, canStop(n1, "n3", "--wait", "3m"), kv::err);
    assertEquals("yes: every quorum keeps its majority without n3\n", kv.out());
    awaitStatus(n1, "", 200);

    assertEquals(2, canStop(n1, "n9"));
    assertEquals(400, status(n1, "?nodes=n9"));
    assertEquals(3, canStop(n1, "n2", "n3", "--wait", "1h", "--json"));
    assertTrue(kv.out().startsWith("{\"answer\":\"unavoidable\""), kv::out);
    assertEquals(0, canStop(n1, "n2", "n3", "--wait", "1h", "--allow-unavoidable"));
    awaitStatus(n1, "?nodes=n2,n3", 409);

    cluster.node("n3").kill();
    assertEquals(503, status(n1, ""));
    assertEquals(3, canStop(n1, "n2", "--allow-unavoidable"));
    Stream.of("metadata", "shard 1", "EVENTUAL majority", "n3 does not respond")
        .forEach(text -> assertTrue(kv.out().contains(text), kv::out));
    awaitStatus(n1, "?nodes=n3", 200);

    cluster.node("n3").start();
    assertEquals(0, canStop(n1, "n2", "--wait", "3m"), kv::err);
    cluster.node("n2").kill();
    lab.client(cluster.addresses()).keyspace("strong").put(new byte[1], new byte[1]);
  }

  private int canStop(ServerProcess seed, String... words) {
    var command = Stream.of("admin", "node", "can-stop", "--server", seed.address());
    return kv.run(Stream.concat(command, Stream.of(words)).toArray());
  }

  private static void awaitStatus(ServerProcess node, String query, int wanted) {
    Lab.AWAIT.until(
        () -> "/can-stop" + query + " returns " + wanted,
        Lab.TIMEOUT,
        () -> status(node, query) == wanted);
  }

  private static int status(ServerProcess node, String query) {
    URI page = URI.create("http://127.0.0.1:" + node.plan().ports().admin() + "/can-stop" + query);
    try {
      return ((HttpURLConnection) page.toURL().openConnection()).getResponseCode();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

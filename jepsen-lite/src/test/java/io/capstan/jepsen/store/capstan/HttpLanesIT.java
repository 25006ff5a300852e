package io.capstan.jepsen.store.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.runtime.Randoms;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every operation of the workloads, through the HTTP API of one node. */
@Tag("slow")
@Tag("consistency")
class HttpLanesIT {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static ProcessCluster cluster;

  private record Client(Lane lane, StoreClient store) {
    static Client of(String name) {
      Lane lane =
          CapstanLanes.lanes(false).stream()
              .filter(each -> each.name().equals(name))
              .findFirst()
              .orElseThrow();
      CapstanLanes.Row row = CapstanLanes.of(lane);
      String address = NodePlan.HOST + ":" + cluster.node("n1").plan().ports().admin();
      HttpSession session = new HttpSession(HTTP, node -> address, row, Duration.ofSeconds(30));
      return new Client(lane, new HttpStoreClient(session, row, List.of("n1"), Randoms.seeded(1)));
    }

    @Nullable String ok(String operation, String key, @Nullable String value) {
      Reply reply = store.call(new Request(operation, key, value, "n1").prefixedWith(lane));
      assertEquals(Event.Type.OK, reply.type(), reply::toString);
      assertEquals("n1", reply.servedBy(), reply::toString);
      return reply.value();
    }

    int countTo(int increments) {
      for (int i = 0; i < increments; i++) {
        ok("increment", "counter", "1");
      }
      return Integer.parseInt(String.valueOf(ok("read", "counter", null)));
    }
  }

  @BeforeAll
  static void start(@TempDir Path directory) {
    Map<String, String> settings = Map.of("http-api", "true", "replication", "1");
    cluster =
        new ProcessCluster(
            directory, "http-lanes", 1, ServerJvm.ofThisProcess(), settings, new LoopbackNetwork());
    cluster.start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"http-strong", "http-session", "http-eventual-session"})
  void registersAndSetsReturnWhatWasWritten(String lane) {
    Client client = Client.of(lane);
    client.ok("write", "register", "1");
    assertEquals("1", client.ok("read", "register", null));
    client.ok("delete", "register", null);
    assertNull(client.ok("read", "register", null));
    client.ok("add", "set", "2");
    client.ok("add", "set", "1");
    assertEquals("[1 2]", client.ok("read", "set", null));
  }

  @Test
  void conditionalWritesAndBatchesReturnWhatWasWritten() {
    Client client = Client.of("http-strong");
    client.ok("write", "cas", "1");
    assertNull(client.ok("cas", "cas", "[1 2]"));
    assertEquals("false", client.ok("cas", "cas", "[1 3]"));
    assertEquals("2", client.ok("read", "cas", Lane.SESSION));
    client.ok("append", "list", "2");
    client.ok("append", "list", "1");
    assertEquals("[2 1]", client.ok("read", "list", null));
    assertNull(client.ok("read-all", "batch", null));
    client.ok("write-all", "batch", "7");
    assertEquals("7", client.ok("read-all", "batch", null));
  }

  @Test
  void abandonedIncrementsApplyOnceOnlyWithAnIdempotencyKey() {
    assertEquals(50, Client.of("http-strong").countTo(50));
    assertTrue(Client.of("http-unkeyed").countTo(50) > 50);
  }
}

package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.failure;
import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.session.SessionToken;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests a cluster that lost all its disks and was recreated with the same name and addresses. */
@Tag("slow")
@Tag("membership")
class RecreatedClusterIT {
  private static final List<String> KEYSPACES = List.of("strong", "eventual");

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aRecreatedClusterRefusesClientsAndTokensOfTheOldOne() throws IOException {
    ProcessCluster cluster = lab.cluster(1, Map.of());
    CapstanClient old = lab.client(cluster.addresses());
    put(old, 5);
    SessionToken token = old.session().token();
    recreate(cluster);
    put(lab.client(cluster.addresses()), 4);

    for (String name : KEYSPACES) {
      AsyncKeyspace rows = old.keyspaceAsync(name);
      assertWrongCluster(Failure.WRONG_CLUSTER, failure(rows.put(bytes("lost"), bytes("x"))));
      assertWrongCluster(Failure.WRONG_CLUSTER, failure(rows.get(bytes("key"))));
      CapstanClient withOldToken =
          lab.client(Lab.clientBuilder().seeds(cluster.addresses()).session(token));
      assertWrongCluster(
          Failure.TOKEN_FOREIGN, failure(withOldToken.keyspaceAsync(name).get(bytes("key"))));
    }
  }

  private static void put(CapstanClient client, int times) {
    for (int i = 0; i < times; i++) {
      for (String name : KEYSPACES) {
        var unused = get(client.keyspaceAsync(name).put(bytes("key"), bytes("value " + i)));
      }
    }
  }

  private static void recreate(ProcessCluster cluster) throws IOException {
    cluster.killAll();
    for (ServerProcess node : cluster.nodes()) {
      Lab.delete(node.plan().data());
    }
    cluster.nodes().forEach(ServerProcess::start);
    cluster.awaitReady();
  }

  private static void assertWrongCluster(Failure expected, CapstanException refusal) {
    assertEquals(expected, refusal.failure(), refusal::toString);
    assertTrue(
        refusal.toString().matches("(?s).*(another|a different) cluster.*"), refusal::toString);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}

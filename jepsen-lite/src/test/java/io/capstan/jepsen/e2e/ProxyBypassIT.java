package io.capstan.jepsen.e2e;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Connections;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks in the kernel's socket table that no node has a connection that a partition would miss.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
class ProxyBypassIT {
  private static final byte[] ROW = {1};

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Tag("network")
  void nodesThatAdvertiseLocalhostUseTheirProxies() {
    assertNoDirectConnection(
        ServerJvm.ofThisProcess(), ProxyNetwork.forAnyClient(Randoms.system(), Ticker.system()));
  }

  @ParameterizedTest
  @ValueSource(strings = {Releases.FIRST, Releases.SECOND, Releases.THIRD, Releases.FOURTH})
  @Tag("compatibility")
  void nodesOfEveryReleaseUseTheirProxies(String release) throws Exception {
    ServerJvm jvm = ServerJvm.ofThisProcess().withClasses(Releases.lib(release) + "/*");
    assertNoDirectConnection(
        jvm,
        jvm.usesRatisTransport()
            ? ProxyNetwork.withLoopbackAliases(Randoms.system(), Ticker.system(), false)
            : new ProxyNetwork(Randoms.system(), Ticker.system(), false));
  }

  private void assertNoDirectConnection(ServerJvm jvm, ProxyNetwork network) {
    ProcessCluster cluster =
        lab.closing(
            new ProcessCluster(
                lab.directory(Lab.CLUSTER),
                Lab.CLUSTER,
                2,
                jvm,
                Map.of("replication", "2"),
                lab.closing(network)));
    cluster.start();
    CapstanClient client =
        lab.client(
            Lab.clientBuilder().seeds(cluster.addresses()).clientChannels(cluster.channels()));
    for (var keyspace : Lab.get(client.admin().latestCluster()).keyspaces()) {
      var unused = client.keyspace(keyspace.getName()).put(ROW, ROW);
    }

    assertTrue(network.links().stream().anyMatch(network::isConnected));
    for (ServerProcess node : cluster.nodes()) {
      var connections = new Connections(Path.of("/proc/" + ((LocalProcess) node).handle().pid()));
      for (ServerProcess peer : cluster.othersThan(node.id())) {
        assertFalse(
            connections.isConnectedTo(peer.plan().ports().client()), "client port of " + peer.id());
        assertFalse(
            connections.isConnectedTo(peer.plan().ports().raft()), "Raft port of " + peer.id());
      }
    }
  }
}

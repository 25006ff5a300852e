package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.CapstanClient;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.transport.TlsFiles;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests keyspace administration during startup and failures, and with roles. */
@Tag("slow")
@Timeout(400)
class KeyspacesClusterTest {
  private static final Duration DEADLINE = Duration.ofMinutes(2);
  private static final Path CA_FUNCTIONS =
      Path.of("../../kv-server/src/test/resources/company-ca.sh").toAbsolutePath();

  private final ExecutorService pool = Executors.newCachedThreadPool();
  @TempDir private Path directory;

  @AfterEach
  void stop() {
    pool.shutdownNow();
  }

  @Test
  void tenInstancesStartBeforeTheClusterDuringAnElectionAndWithoutAMajority() throws Exception {
    try (ThreeNodes cluster = new ThreeNodes(directory)) {
      List<Future<?>> early = race(cluster, "early");
      cluster.start(1, 2, 3);
      assertKnownToAllNodes(cluster, early, "early");

      String leader =
          cluster
              .node(1)
              .admin()
              .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
              .getMetadata()
              .getLeader();
      cluster.stop(leader.isEmpty() ? 1 : Integer.parseInt(leader.substring(1)));
      assertKnownToAllNodes(cluster, race(cluster, "late"), "late");

      cluster.stop(cluster.running().iterator().next());
      assertKnownToAllNodes(cluster, race(cluster, "late"), "late");
    }
  }

  private List<Future<?>> race(ThreeNodes cluster, String prefix) {
    List<Future<?>> instances = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      instances.add(
          pool.submit(() -> {
            try (Capstan client =
                Capstan.builder().seeds(cluster.addresses()).deadline(DEADLINE).build()) {
              client
                  .keyspaces()
                  .ensure(
                      KeyspaceSpec.strong(prefix + "-config").fullHistory(),
                      KeyspaceSpec.eventual(prefix + "-carts").siblings(),
                      KeyspaceSpec.eventual(prefix + "-events").conflictJournal(5));
            }
          }));
    }
    return instances;
  }

  private static void assertKnownToAllNodes(
      ThreeNodes cluster, List<Future<?>> instances, String prefix) throws Exception {
    for (Future<?> instance : instances) {
      instance.get();
    }
    var request = GetClusterRequest.newBuilder().setKnowsSplits(true).build();
    for (int node : cluster.running()) {
      var known = cluster.node(node).admin().getCluster(request).getKeyspacesList();
      assertEquals(3, known.stream().filter(each -> each.getName().startsWith(prefix)).count());
    }
  }

  @Test
  void aUserWithoutTheAdminRoleEnsuresOnlyExistingKeyspaces() throws Exception {
    Assumptions.assumeTrue(
        shell("openssl version | grep '^OpenSSL [3-9]'") == 0, "needs OpenSSL 3");
    assertEquals(
        0, shell("create_ca Example; issue_node node; issue admin /CN=admin DNS:admin clientAuth"));
    Path ca = directory.resolve("root.crt");
    Path identity = directory.resolve("node.pem");
    try (TestNode node = new TestNode(directory.resolve("data"))) {
      node.launch(
          Seams.system(), "--tls-ca=" + ca, "--tls-cert=" + identity, "--tls-key=" + identity);
      try (Capstan shop =
          Capstan.builder()
              .seeds(node.address)
              .deadline(DEADLINE)
              .tls(ca)
              .token(addWriter(node, ca))
              .build()) {
        Keyspaces keyspaces = shop.keyspaces();
        KeyspaceSpec existing = KeyspaceSpec.eventual("eventual");
        keyspaces.ensure(existing);
        shop.keyspace("eventual").put("a", "1");

        assertEquals(Failure.KEYSPACE_EXISTS, refusal(() -> keyspaces.ensure(existing.siblings())));
        assertEquals(
            Failure.PERMISSION_DENIED, refusal(() -> keyspaces.ensure(KeyspaceSpec.strong("new"))));
        assertEquals(Failure.PERMISSION_DENIED, refusal(() -> keyspaces.drop("eventual")));
      }
    }
  }

  private static Failure refusal(Runnable call) {
    return assertThrows(RefusedException.class, call::run).failure();
  }

  private String addWriter(TestNode node, Path ca) {
    Path identity = directory.resolve("admin.pem");
    var files = new TlsFiles(ca, Optional.of(new TlsFiles.Identity(identity, identity)));
    var user = SetUserRequest.newBuilder().setName("shop").setNewToken(true);
    user.getGrantsBuilder().addGrantsBuilder().setRole(Role.ROLE_WRITE).setKeyspace("eventual");
    try (var operator =
        CapstanClient.builder().seeds(node.address).deadline(DEADLINE).tls(files).build()) {
      return operator.admin().setUser(user.build()).toCompletableFuture().join().getToken();
    }
  }

  private int shell(String script) throws IOException, InterruptedException {
    return new ProcessBuilder("bash", "-ec", "source \"$0\"; " + script, CA_FUNCTIONS.toString())
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("openssl.log").toFile())
        .start()
        .waitFor();
  }
}

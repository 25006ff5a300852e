package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ReleaseClasses;
import io.capstan.runtime.Threads;
import io.capstan.v1.Mode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The clients of releases 1 and 2 and of this build, while shards are split and merged. */
@Tag("slow")
@Tag("compatibility")
@Timeout(900)
@EnabledOnOs(value = OS.LINUX, disabledReason = "builds releases with GNU tools")
class ReleasesAcrossSplitsIT {
  @RegisterExtension final Lab lab = new Lab();

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void noRequestFailsOrReturnsAWrongResult(int replication) throws Exception {
    ProcessCluster cluster =
        lab.cluster(3, Map.of("strong-shards", "2", "replication", String.valueOf(replication)));
    var shards = new Resharding(lab.client(cluster.addresses()));
    List<Callable<?>> clients = new ArrayList<>(clients(cluster, "early"));
    during(clients, () -> {});
    during(clients, () -> shards.split(0));
    clients.addAll(clients(cluster, "late"));
    during(clients, () -> shards.merge(2, 1));
    during(clients, () -> shards.merge(0, 1));
    during(clients, () -> shards.split(0));
    if (replication > 1) {
      Lab.awaitAgreement(shards.operator());
    }
  }

  @Test
  void release2NeitherCreatesNorRestoresABackupAfterASplit() throws Exception {
    ProcessCluster cluster = lab.cluster(1, Map.of());
    CapstanClient client = lab.client(cluster.addresses());
    String server = "--server=" + cluster.addresses().get(0);
    String backups = lab.directory("backups").toString();
    byte[] key = "hello".getBytes(UTF_8);
    client.keyspace("strong").put(key, key);
    release2(0, "", "backup", "create", backups, server);
    AutomaticGrowthIT.awaitStatus(cluster, "a client of release 1 or 2 connected");
    new Resharding(client).split(0);

    Shell kv = new Shell();
    assertEquals(
        0, kv.run("backup", "restore", backups, "--keyspace=strong", "--as=old", server), kv::err);
    assertTrue(client.keyspace("old").exists(key).value());
    release2(5, "shards have been split or merged", "backup", "create", backups + "2", server);
    assertEquals(0, kv.run("backup", "create", backups, server), kv::err);
    release2(2, "format 2", "backup", "restore", backups, server);
  }

  private static void release2(int code, String message, String... words) throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> line =
        new ArrayList<>(
            List.of(
                java, "-cp", Releases.lib(Releases.SECOND) + "/*", "io.capstan.client.shell.Kv"));
    line.addAll(List.of(words));
    line.add("--timeout=1m");
    Process kv = new ProcessBuilder(line).redirectErrorStream(true).start();
    String output = new String(kv.getInputStream().readAllBytes(), UTF_8);
    assertEquals(code, kv.waitFor(), output);
    assertTrue(output.contains(message), output);
  }

  private List<Callable<?>> clients(ProcessCluster cluster, String name) throws Exception {
    List<Callable<?>> clients = new ArrayList<>();
    Lab.createKeyspace(cluster, name, Mode.MODE_STRONG);
    clients.add(
        lab.closing(new CheckedRounds(cluster.addresses(), name, CheckedRounds.THIS_RELEASE)));
    for (String release : List.of(Releases.FIRST, Releases.SECOND)) {
      Lab.createKeyspace(cluster, name + release, Mode.MODE_STRONG);
      AutoCloseable old =
          ReleaseClasses.link(Releases.lib(release), CheckedRounds.class, AutoCloseable.class)
              .getConstructor(List.class, String.class, int.class)
              .newInstance(
                  cluster.addresses(), name + release, release.equals(Releases.FIRST) ? 1 : 2);
      clients.add((Callable<?>) lab.closing(old));
    }
    return clients;
  }

  /** Runs each client throughout a change, and for one more round. */
  private static void during(List<Callable<?>> clients, Runnable change) throws Exception {
    ExecutorService threads = Threads.fixed("test-client", clients.size() + 1);
    try {
      Future<?> changed = threads.submit(change);
      List<Future<?>> running = new ArrayList<>(List.of(changed));
      for (Callable<?> client : clients) {
        running.add(
            threads.submit(() -> {
              while (!changed.isDone()) {
                client.call();
              }
              return client.call();
            }));
      }
      for (Future<?> each : running) {
        each.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }
}

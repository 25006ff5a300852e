package io.capstan.jepsen.e2e;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.Watches;
import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.Network;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.MappedChannels;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests clients that reach a cluster only through a TCP forwarder. The nodes advertise {@code
 * localhost}, which is 127.0.0.2 for them and 127.0.0.1 for the client.
 */
@Tag("slow")
@Tag("network")
@EnabledOnOs(OS.LINUX)
class ForwardedPortIT {
  private static final String INSIDE = "127.0.0.2";
  private static final byte[] KEY = {'k'};
  private static final int WRITES = 50;
  private static final KeyspaceOptions DEFAULTS = KeyspaceOptions.getDefaultInstance();

  @RegisterExtension final Lab lab = new Lab();
  @TempDir Path directory;
  private final List<String> notices = new CopyOnWriteArrayList<>();

  @Test
  void incrementsApplyOnceAndAWatchMissesNothingWhileTheLeaderChanges() throws IOException {
    ProcessCluster cluster = hiddenCluster(Map.of("strong-shards", "1"));
    ServerProcess leader = Lab.leader(cluster, 0);
    Forwarder seed = forwarder(0, cluster.othersThan(leader.id()).get(0));
    CapstanClient client = client(seed.address());
    client.connect();
    Keyspaces.ensure(
        client,
        "history",
        () ->
            client
                .admin()
                .createHistoryKeyspace("history", Retention.getDefaultInstance(), false, DEFAULTS));
    List<Integer> watched = watch(client.keyspaceAsync("history").watches());
    List<CompletionStage<?>> writes = new ArrayList<>();
    for (int i = 0; i < 3 * WRITES; i++) {
      writes.add(client.keyspaceAsync("strong").increment(KEY, 1));
      writes.add(client.keyspaceAsync("history").put(new byte[] {(byte) i}, KEY));
      Lab.get(writes.get(Math.max(0, writes.size() - 20))); // keeps the latest writes in flight
      if (i == WRITES) {
        seed.disconnect();
      } else if (i == 2 * WRITES) {
        leader.kill();
      }
    }
    writes.forEach(Lab::get);
    assertEquals(3 * WRITES + 1, increment(client));
    Lab.AWAIT.until(
        () -> "all changes arrive: " + watched, Lab.TIMEOUT, () -> watched.size() >= 3 * WRITES);
    assertEquals(
        IntStream.range(0, 3 * WRITES).boxed().toList(), watched.stream().sorted().toList());
    leader.start();
    cluster.awaitReady();
    Lab.awaitAgreement(client);
    assertEquals(1, notices.size(), notices::toString);
  }

  @Test
  void misleadingAddressesAreBypassedUntilTheyLeadToTheirNodes() throws IOException {
    ProcessCluster cluster = hiddenCluster(Map.of("strong-shards", "3", "replication", "1"));
    ProcessCluster namesake =
        lab.closing(
            new ProcessCluster(
                lab.directory("namesake"),
                Lab.CLUSTER,
                1,
                ServerJvm.ofThisProcess(),
                Map.of(),
                new LoopbackNetwork()));
    namesake.start();
    List<Forwarder> misleading =
        List.of(
            forwarder(port(cluster.node("n1")), namesake.node("n1")),
            forwarder(port(cluster.node("n2")), cluster.node("n3")),
            forwarder(port(cluster.node("n3"))));
    Forwarder balancer = forwarder(0, cluster.nodes().toArray(ServerProcess[]::new));
    CapstanClient client = client(balancer.address());
    long count = 0;
    for (String id : List.of("n3", "n2", "n1")) {
      assertEquals(++count, increment(client));
      assertEquals(id, Lab.get(client.admin().nodeStatus(id)).getNodeId());
      balancer.disconnect();
    }
    runCommands(balancer.address());
    assertEquals(
        Optional.empty(), Lab.get(lab.client(namesake.addresses()).cluster()).keyspace("loaded"));

    for (Forwarder wrong : misleading) {
      wrong.close();
    }
    assertEquals(++count, increment(client));
    assertEquals(1, notices.size(), notices::toString);
    for (ServerProcess node : cluster.nodes()) {
      forwarder(port(node), node);
    }
    byte[] large = new byte[100_000];
    Lab.AWAIT.until(
        () -> "writes bypass the seed",
        Lab.TIMEOUT,
        () -> {
          long before = balancer.forwardedBytes();
          client.keyspace("strong").put(KEY, large);
          return balancer.forwardedBytes() - before < large.length;
        });
  }

  @Test
  void failuresAndRestartsCauseNoNotice() throws IOException {
    ProcessCluster cluster = hiddenCluster(Map.of());
    for (ServerProcess node : cluster.nodes()) {
      forwarder(port(node), node);
    }
    cluster.node("n3").kill();
    CapstanClient client = client(cluster.node("n1").address());
    assertEquals(Failure.UNAVAILABLE, Lab.failure(client.admin().nodeStatus("n3")).failure());
    assertEquals(1, increment(client));
    cluster.node("n2").kill();
    cluster.othersThan("n1").forEach(ServerProcess::start);
    cluster.awaitReady();
    Lab.awaitAgreement(client);
    assertEquals(List.of(), notices);
  }

  @Test
  void aConfinedClientSharesThePartitionOfItsSeed() {
    ProxyNetwork network =
        lab.closing(ProxyNetwork.forAnyClient(Randoms.seeded(1), Ticker.system()));
    ProcessCluster cluster = lab.planned(Lab.CLUSTER, 3, Map.of(), network);
    cluster.start();
    ServerProcess seed = cluster.othersThan(Lab.leader(cluster, 0).id()).get(0);
    CapstanClient client = lab.client(Lab.clientBuilder().seeds(seed.address()).seedsOnly());
    assertEquals(1, increment(client));
    Lab.awaitAgreement(client);
    Set<String> others =
        cluster.othersThan(seed.id()).stream().map(ServerProcess::id).collect(Collectors.toSet());
    network.disturb(Link.around(seed.id(), others), new Disturbance.Cut());

    var local =
        client
            .keyspace("eventual")
            .with(
                RequestOptions.DEFAULT
                    .withLevel(Level.EVENTUAL)
                    .withQuorum(Quorum.ONE)
                    .withReceipt(true));
    for (int i = 0; i < 10; i++) {
      assertEquals(seed.address(), local.put(KEY, KEY).receipt().orElseThrow().nodeAddress());
      assertTrue(local.exists(KEY).value());
    }
    var strong = RequestOptions.DEFAULT.withLevel(Level.STRONG).withDeadline(Duration.ofSeconds(1));
    assertTrue(
        Lab.failure(client.keyspaceAsync("strong").with(strong).get(KEY)).failure().definite());
    var brief =
        client.transactions().with(RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(3)));
    CapstanException refusal =
        assertThrows(
            CapstanException.class,
            () -> brief.run(tx -> tx.put("strong", KEY, tx.get("strong", KEY).orElseThrow())));
    assertTrue(refusal.failure().definite(), refusal::toString);
    network.heal();
    assertEquals(2, increment(client));
  }

  private void runCommands(String seed) throws IOException {
    Path rows = Files.writeString(directory.resolve("rows.csv"), "key,value\na,1\nb,2\nc,3\nd,4\n");
    Path exported = directory.resolve("rows.jsonl");
    kv(seed, "keyspace", "create", "loaded");
    kv(
        seed,
        "load",
        rows.toString(),
        "-k",
        "loaded",
        "--header",
        "--key",
        "key",
        "--value",
        "value");
    kv(seed, "export", exported.toString(), "-k", "loaded");
    assertEquals(4, Files.readAllLines(exported).size());
    kv(seed, "admin", "node", "list");
    kv(seed, "backup", "create", directory.resolve("backups").toString());
  }

  /** Runs a command, which must succeed and mention the fallback once. */
  private void kv(String seed, String... words) {
    var errors = new ByteArrayOutputStream();
    Terminal terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(OutputStream.nullOutputStream()),
            new PrintStream(errors, true, StandardCharsets.UTF_8),
            Terminal.Interactive.NONE,
            Map.of("HOME", directory.toString()));
    int exit =
        Kv.run(
            terminal,
            Stream.concat(Stream.of(words), Stream.of("--server", seed, "--timeout", "30s"))
                .toArray(String[]::new));
    String said = errors.toString(StandardCharsets.UTF_8);
    assertEquals(0, exit, said);
    assertEquals(
        1, said.lines().filter(line -> line.contains("go through the seed " + seed)).count(), said);
  }

  private static long increment(CapstanClient client) {
    return client.keyspace("strong").increment(KEY, 1).value().value();
  }

  /** Returns a list that receives the first byte of each changed key. */
  private static List<Integer> watch(Watches watches) {
    List<Integer> keys = new CopyOnWriteArrayList<>();
    var start = CompletableFuture.completedFuture(Lab.get(watches.now(KeyRanges.ALL)));
    watches
        .watch(KeyRanges.ALL, () -> start, Runnable::run)
        .subscribe(
            new Flow.Subscriber<>() {
              @Override
              public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
              }

              @Override
              public void onNext(Watches.Page page) {
                page.changes().forEach(change -> keys.add(change.getKey().byteAt(0) & 0xff));
              }

              @Override
              public void onError(Throwable failure) {
                keys.add(-1);
              }

              @Override
              public void onComplete() {}
            });
    return keys;
  }

  private CapstanClient client(String seed) {
    return lab.client(Lab.clientBuilder().seeds(seed).onSeedFallback(notices::add));
  }

  private Forwarder forwarder(int port, ServerProcess... nodes) throws IOException {
    return lab.closing(
        new Forwarder(
            port,
            Stream.of(nodes)
                .map(node ->
                    new InetSocketAddress(
                        node.plan().settings().getOrDefault("listen", NodePlan.HOST), port(node)))
                .toList()));
  }

  private static int port(ServerProcess node) {
    return node.plan().ports().client();
  }

  private ProcessCluster hiddenCluster(Map<String, String> settings) throws IOException {
    Path hosts = Files.writeString(directory.resolve("hosts"), INSIDE + " localhost\n");
    ProcessCluster cluster = lab.planned(Lab.CLUSTER, 3, settings, new Hidden(hosts.toString()));
    cluster.start();
    return cluster;
  }

  private record Hidden(String hostsFile) implements Network {
    @Override
    public NodePlan attach(NodePlan plan) {
      return plan.with("listen", INSIDE)
          .named("localhost", Map.of("jdk.net.hosts.file", hostsFile));
    }

    @Override
    public ChannelFactory channels() {
      return MappedChannels.ofHosts(host -> INSIDE);
    }

    @Override
    public void close() {}
  }
}

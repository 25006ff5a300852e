package io.capstan.jepsen.store.etcd;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.FreePorts;
import io.capstan.jepsen.cluster.LocalProcess;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessGroup;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.workload.Lane;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.etcd.jetcd.api.HashKVRequest;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * An etcd cluster as the store under test. It runs the {@code etcd} binary on the path with default
 * settings (100 ms heartbeats, 1,000 ms election timeout, every write synced). The members are
 * local processes named {@code n1}, {@code n2} and so on, each with its own ports and directory.
 * The network must give each member a single address. No member outlives this process.
 *
 * <p>Thread safety: see {@link Target}.
 */
public final class EtcdTarget implements Target {
  public static final String NAME = "etcd";

  private static final String PROGRAM = "etcd";
  private static final Duration REQUEST_MAX = Duration.ofSeconds(2);
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(1);
  private static final long VERSION_SECONDS_MAX = 10;
  private static final int TAIL_LINES = 20;
  private static final Duration SERVING_MAX = Duration.ofSeconds(60);

  /** A restarted node that finds no leader for this long is taken to be in a leaderless cluster. */
  private static final Duration LEADERLESS_MAX = Duration.ofSeconds(10);

  private final FaultyNetwork network;
  private final Ticker ticker;
  private final EtcdNodes api = new EtcdNodes(this::address);
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(STATUS_TIMEOUT)
          .build();
  private final ProcessGroup members = new ProcessGroup();

  /**
   * Configures a cluster without starting it.
   *
   * @param directory the parent of the nodes' directories
   * @param nodes the number of members
   * @param network the network between the members; the caller closes it after the target
   * @throws UnsupportedFaultException if the network relies on hosts files or Docker images
   */
  public EtcdTarget(Path directory, int nodes, FaultyNetwork network, Ticker ticker) {
    requireNetwork(network.name());
    this.network = network;
    this.ticker = ticker;
    FreePorts ports = new FreePorts(Randoms.system());
    List<NodePlan> plans =
        IntStream.rangeClosed(1, nodes)
            .mapToObj(number -> plan(directory.toAbsolutePath(), "n" + number, ports))
            .map(network::attach)
            .toList();
    String cluster =
        plans.stream()
            .map(plan -> plan.id() + "=" + peerUrl(plan))
            .collect(Collectors.joining(","));
    for (NodePlan plan : plans) {
      var unused = members.add(new LocalProcess(plan, command(plan, cluster)));
    }
  }

  /** Returns why etcd cannot run on this machine and how to fix that, or empty if it can. */
  public static Optional<String> unavailableReason() {
    try {
      Process version =
          new ProcessBuilder(PROGRAM, "--version").redirectOutput(Redirect.DISCARD).start();
      boolean ended = version.waitFor(VERSION_SECONDS_MAX, TimeUnit.SECONDS);
      boolean unused = version.destroyForcibly().isAlive();
      return ended ? Optional.empty() : Optional.of("etcd --version timed out");
    } catch (IOException e) {
      return Optional.of(e.getMessage() + "; Debian has etcd in the package etcd-server");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for etcd --version", e);
    }
  }

  /**
   * Checks that etcd can be tested on the named network backend.
   *
   * @throws UnsupportedFaultException if the network relies on hosts files or Docker images
   */
  public static void requireNetwork(String network) {
    String problem =
        switch (network) {
          case "docker" -> "its containers run Capstan's image";
          case "proxy" ->
              "it gives each node its own proxy and hosts file through Java system properties";
          default -> "";
        };
    if (!problem.isEmpty()) {
      throw new UnsupportedFaultException(
          "etcd cannot be tested on the network %s: %s".formatted(network, problem));
    }
  }

  private static NodePlan plan(Path directory, String id, FreePorts ports) {
    return new NodePlan(id, ports.three(), directory.resolve(id), Map.of());
  }

  private static List<String> command(NodePlan plan, String cluster) {
    Map<String, String> flags = new LinkedHashMap<>();
    flags.put("name", plan.id());
    flags.put("data-dir", plan.data().toString());
    flags.put("listen-client-urls", url(plan, plan.ports().client()));
    flags.put("advertise-client-urls", url(plan, plan.ports().client()));
    flags.put("listen-peer-urls", peerUrl(plan));
    flags.put("initial-advertise-peer-urls", peerUrl(plan));
    // This port responds as soon as the process starts; the client port waits for a leader.
    flags.put("listen-metrics-urls", url(plan, plan.ports().admin()));
    flags.put("initial-cluster", cluster);
    flags.put("initial-cluster-state", "new");
    flags.put("logger", "zap");
    flags.put("log-outputs", "stderr");
    List<String> command = new ArrayList<>(List.of(PROGRAM));
    flags.forEach((flag, value) -> command.add("--" + flag + "=" + value));
    return command;
  }

  private static String peerUrl(NodePlan plan) {
    return url(plan, plan.ports().raft());
  }

  private static String url(NodePlan plan, int port) {
    return "http://" + plan.host() + ":" + port;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void start() {
    members.startAll();
    members.all().forEach(node -> await(node, () -> isHealthy(node)));
  }

  @Override
  public List<ServerProcess> nodes() {
    return List.copyOf(members.all());
  }

  @Override
  public Optional<String> leader() {
    Map<String, CompletableFuture<OptionalLong>> terms = new LinkedHashMap<>();
    members.all().forEach(node -> terms.put(node.id(), termLed(node)));
    TreeMap<Long, String> leaders = new TreeMap<>();
    terms.forEach((id, term) -> term.join().ifPresent(led -> leaders.put(led, id)));
    return Optional.ofNullable(leaders.lastEntry()).map(Map.Entry::getValue);
  }

  /** Returns the node's term if the node reports being leader. */
  private CompletableFuture<OptionalLong> termLed(ServerProcess node) {
    return CompletableFuture.supplyAsync(
            () ->
                api.call(
                    node.id(),
                    STATUS_TIMEOUT,
                    channel ->
                        MaintenanceGrpc.newBlockingStub(channel)
                            .status(StatusRequest.getDefaultInstance())),
            task -> Threads.start("jepsen-etcd-status", task))
        .thenApply((StatusResponse status) ->
            status.getLeader() == status.getHeader().getMemberId()
                ? OptionalLong.of(status.getRaftTerm())
                : OptionalLong.empty())
        .exceptionally(unreachable -> OptionalLong.empty());
  }

  @Override
  public List<Lane> lanes() {
    return EtcdLanes.named("", "Raft");
  }

  @Override
  public StoreClient client(Lane lane) {
    return api.client(lane, REQUEST_MAX, ticker);
  }

  /** Returns the address at which a colocated client reaches the node. */
  private String address(String node) {
    return hostAndPort(node, members.get(node).plan().ports().client());
  }

  private String hostAndPort(String node, int port) {
    return network.hostOf(node) + ":" + port;
  }

  @Override
  public void awaitServing(Node node) {
    ServerProcess process = members.get(node.id());
    long start = ticker.nanos();
    await(
        process,
        () ->
            isHealthy(process)
                || (ticker.nanos() - start > LEADERLESS_MAX.toNanos() && isListening(process)));
  }

  private void await(ServerProcess node, BooleanSupplier condition) {
    Await.system()
        .until(
            () -> node.id() + " is serving; end of its log:\n" + node.tail(TAIL_LINES),
            SERVING_MAX,
            () -> {
              if (!node.isAlive()) {
                throw new IllegalStateException(
                    node.id() + " has exited; end of its log:\n" + node.tail(TAIL_LINES));
              }
              return condition.getAsBoolean();
            });
  }

  /** Returns true if the node passes etcd's health check, which reads through the leader. */
  private boolean isHealthy(ServerProcess node) {
    return health(address(node.id())).contains("\"true\"");
  }

  /** Returns true if the node has started far enough to search for a leader. */
  private boolean isListening(ServerProcess node) {
    String place = hostAndPort(node.id(), node.plan().ports().admin());
    return !health(place).isEmpty();
  }

  /** Returns the response of {@code /health}, or an empty string on failure or timeout. */
  private String health(String place) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://" + place + "/health"))
            .timeout(STATUS_TIMEOUT)
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .thenApply(HttpResponse::body)
        .exceptionally(unreachable -> "")
        .join();
  }

  /** Returns true if all members report the same revision and key-value hash. */
  @Override
  public boolean isSettled() {
    try {
      return members.all().stream()
              .map(node ->
                  api.call(
                      node.id(),
                      STATUS_TIMEOUT,
                      channel ->
                          MaintenanceGrpc.newBlockingStub(channel)
                              .hashKV(HashKVRequest.getDefaultInstance())))
              .map(held -> held.getHeader().getRevision() + " " + held.getHash())
              .distinct()
              .count()
          == 1;
    } catch (EtcdException unreachable) {
      return false;
    }
  }

  @Override
  public void close() {
    api.close();
    members.close();
  }
}

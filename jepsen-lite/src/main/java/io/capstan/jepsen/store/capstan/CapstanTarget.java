package io.capstan.jepsen.store.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Quorum;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.Ballast;
import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.Digests;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.MappedChannels;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.power.PowerSupply;
import io.capstan.jepsen.store.NodeChange;
import io.capstan.jepsen.store.NodeClock;
import io.capstan.jepsen.store.NodeDisk;
import io.capstan.jepsen.store.NodeLogs;
import io.capstan.jepsen.store.NodeTime;
import io.capstan.jepsen.store.Reach;
import io.capstan.jepsen.store.ScalingChange;
import io.capstan.jepsen.store.ScalingFault;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.store.etcd.EtcdNodes;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Request;
import io.capstan.jepsen.workload.Workload;
import io.capstan.jepsen.workload.Workloads;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A Capstan cluster as the store under test. Every node replicates all data, so the side of a
 * partition with a majority of nodes also has a majority of replicas. With regions, that holds only
 * for EVENTUAL rows. See {@link Target} for thread safety.
 */
public final class CapstanTarget implements Target {
  public static final String NAME = "capstan";

  /** The server setting that lists the enabled server faults. */
  public static final String FAULTS = "faults";

  private static final String CLOCK_FILE = "clock.millis";

  /** The {@link #FAULTS} entry for clock faults. The path is relative to the node's directory. */
  public static final String CLOCK_FAULT = "clock=" + CLOCK_FILE;

  private static final String DISK_FILE = "disk.condition";

  /** The {@link #FAULTS} entry for disk faults. The path is relative to the node's directory. */
  public static final String DISK_FAULT = "disk=" + DISK_FILE;

  private static final String TIME_FILE = "stop.millis";

  /** The {@link #FAULTS} entry for long pauses. The path is relative to the node's directory. */
  public static final String TIME_FAULT = "stop=" + TIME_FILE;

  /** The {@link #FAULTS} entry for interrupted splits and merges. */
  public static final String MIGRATION_FAULT = "migration=" + SplitOrMerge.FILE;

  /** The initial shard, which is never removed. Leader faults target its leader. */
  private static final int SHARD = 0;

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(1);

  /** A shard of this size takes over a second to transfer, and the log is purged every second. */
  private static final long LARGE_SHARD_BYTES = 96 << 20;

  private static final Duration DIGEST_MAX = Duration.ofSeconds(10);

  private final ProcessCluster cluster;
  private final FaultyNetwork network;
  private final Duration timeout;
  private final boolean spare;
  private final boolean large;
  private final Optional<RegionLayout> layout;
  private final Optional<PowerSupply> power;
  private final AtomicInteger switches = new AtomicInteger();
  private final CapstanClient adminClient;
  private final Members members;

  /** Guarded by this. */
  private final Set<String> createdKeyspaces = new HashSet<>();

  /** Guarded by this. */
  private @Nullable EtcdNodes etcdApi;

  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<String, ChannelFactory> channelsBeside = new ConcurrentHashMap<>();
  private final Set<Integer> shardStarts = ConcurrentHashMap.newKeySet();
  private final Map<String, Driver> drivers = new ConcurrentHashMap<>();
  private final ClusterProbe probe;
  private final TransactionProbe transactions;

  /**
   * The clients that each lane's processes share in a run with regions. Clients of their own would
   * need about a thousand connections, whose probes and reconnects saturate the proxies.
   */
  private final Map<String, ClientPool> sharedClients = new ConcurrentHashMap<>();

  /**
   * Takes ownership of a cluster that is configured on the given network but not yet started.
   *
   * @param timeout the timeout of each client request
   * @param spare whether to add a spare node, which holds no data unless a fault moves replicas to
   *     it
   * @param large whether to fill the STRONG shard with rows that no workload uses
   * @param layout the regions of the network, if it has any
   * @param power the supply of the nodes' disks, if they have one; closed with this target
   */
  public CapstanTarget(
      ProcessCluster cluster,
      FaultyNetwork network,
      Duration timeout,
      boolean spare,
      boolean large,
      Optional<RegionLayout> layout,
      Optional<PowerSupply> power) {
    this.power = power;
    this.layout = layout;
    this.large = large;
    this.cluster = cluster;
    this.network = network;
    this.timeout = timeout;
    this.adminClient =
        CapstanClient.builder()
            .seeds(cluster.addresses())
            .clientChannels(cluster.channels())
            .build();
    this.spare = spare;
    this.probe = new ClusterProbe(cluster, STATUS_TIMEOUT);
    this.members = new Members(adminClient);
    this.transactions = new TransactionProbe(adminClient, Ticker.system());
  }

  /** Takes ownership of a cluster that needs no large shard. */
  public CapstanTarget(
      ProcessCluster cluster, FaultyNetwork network, Duration timeout, boolean spare) {
    this(cluster, network, timeout, spare, false, Optional.empty(), Optional.empty());
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void start() {
    cluster.start();
    layout.ifPresent(this::setUpRegions);
    if (spare) {
      cluster
          .add(cluster.joining(SpareChange.SPARE).with("weight", SpareChange.SPARE_WEIGHT))
          .start();
      cluster.awaitReady(SpareChange.SPARE);
    }
    if (large) {
      Ballast.load(adminClient, LARGE_SHARD_BYTES);
    }
  }

  private void setUpRegions(RegionLayout regions) {
    for (String region : regions.regions()) {
      int nodes = regions.nodesIn(region).size();
      if (nodes > Reach.voters(regions)) {
        members.setReplication(region, nodes);
        members.awaitMoved();
      }
    }
    Regions.preferLeaders(adminClient, probe, regions);
  }

  @Override
  public String regionOf(String node) {
    return layout.map(regions -> regions.regionOf(node)).orElse("");
  }

  @Override
  public boolean hasReplica(Lane lane, Request request) {
    if (layout.isEmpty() || !lane.conditional()) {
      return true;
    }
    ClusterView view =
        Retried.get(
            "the cluster view is available",
            () -> adminClient.cluster().toCompletableFuture().join());
    int id = view.shardOf(ByteString.copyFromUtf8(request.key()));
    return view.shards().stream()
        .anyMatch(shard -> shard.getId() == id && shard.getReplicasList().contains(request.node()));
  }

  @Override
  public List<? extends Node> nodes() {
    return cluster.othersThan(SpareChange.SPARE);
  }

  @Override
  public List<? extends Node> spares() {
    return spare ? List.of(cluster.node(SpareChange.SPARE)) : List.of();
  }

  @Override
  public Optional<String> leader() {
    return probe.shardLeader(SHARD);
  }

  @Override
  public List<Lane> lanes() {
    return CapstanLanes.lanes(layout.isPresent());
  }

  @Override
  public boolean isUsual(Lane lane) {
    return isDefault(lane, layout.isPresent());
  }

  private static boolean isDefault(Lane lane, boolean hasRegions) {
    return hasRegions
        ? lane.name().equals(Lane.STRONG) || CapstanLanes.needsRegions(lane.name())
        : !lane.coordinates() && failsOver(lane);
  }

  /** Returns the number of lanes that a run of the workload uses if it names none. */
  public static int defaultLanes(Workload workload, boolean hasRegions) {
    List<Lane> suited = CapstanLanes.lanes(hasRegions).stream().filter(workload::suits).toList();
    int usual = (int) suited.stream().filter(lane -> isDefault(lane, hasRegions)).count();
    return usual > 0 ? usual : suited.size();
  }

  /** Returns true if a run uses the etcd API, for which the servers then need a port. */
  public static boolean usesEtcdApi(String workload, List<String> lanes) {
    return lanes.isEmpty()
        ? !Workloads.OF_ROWS.contains(workload) && !Workloads.isTransactional(workload)
        : lanes.stream().anyMatch(CapstanLanes::usesEtcdApi);
  }

  /** Returns true if a run uses the HTTP API, which the servers must then enable. */
  public static boolean usesHttpApi(List<String> lanes) {
    return lanes.stream().anyMatch(CapstanLanes::usesHttpApi);
  }

  /**
   * Checks that the client libraries which these lanes drive are installed.
   *
   * @throws IllegalArgumentException if one is missing
   */
  public static void requireLibraries(List<String> lanes) {
    lanes.stream()
        .flatMap(lane -> Library.of(lane).stream())
        .distinct()
        .forEach(Library::requireInstalled);
  }

  /** Returns true if the lane's clients are held to using other nodes when their own is faulty. */
  public static boolean failsOver(Lane lane) {
    return !CapstanLanes.usesEtcdApi(lane.name())
        && !lane.drivesLibrary()
        && !CapstanLanes.usesHttpApi(lane.name())
        && !CapstanLanes.usesOneSeed(lane.name());
  }

  private String clientAddress(String node) {
    return network.hostOf(node) + ":" + cluster.node(node).plan().ports().client();
  }

  private String adminAddress(String node) {
    return network.hostOf(node) + ":" + cluster.node(node).plan().ports().admin();
  }

  private synchronized EtcdNodes etcdApi() {
    if (etcdApi == null) {
      etcdApi =
          new EtcdNodes(node ->
              network.hostOf(node)
                  + ":"
                  + cluster.node(node).plan().settings().get(NodePlan.ETCD_PORT));
    }
    return etcdApi;
  }

  @Override
  public StoreClient client(Lane lane) {
    if (CapstanLanes.usesEtcdApi(lane.name())) {
      return etcdApi().client(lane, timeout, Ticker.system());
    }
    Optional<Library> library = Library.of(lane.name());
    if (library.isPresent()) {
      return libraryClient(library.get(), lane.name());
    }
    CapstanLanes.Row row = CapstanLanes.of(lane);
    ensureKeyspace(row.keyspace());
    if (CapstanLanes.usesHttpApi(lane.name())) {
      HttpSession session = new HttpSession(http, this::adminAddress, row, timeout);
      return new HttpStoreClient(
          session, row, nodes().stream().map(Node::id).toList(), Randoms.system());
    }
    // A shared client's running total would restore another process's lost increment.
    boolean shared = layout.isPresent() && !lane.merges();
    ClientPool clients =
        shared ? sharedClients.computeIfAbsent(lane.name(), this::newPool) : newPool(lane.name());
    return new CapstanStoreClient(
        row, timeout, Ticker.system(), clients, /* ownsClients= */ !shared, transactions);
  }

  private StoreClient libraryClient(Library library, String lane) {
    return new LibraryStoreClient(
            drivers.computeIfAbsent(lane, added -> Driver.start(library)),
            lane,
            nodes().stream().map(Node::id).toList(),
            library == Library.JAVA ? this::clientAddress : this::adminAddress,
            transactions)
        .open(library, timeout);
  }

  private ClientPool newPool(String lane) {
    return new ClientPool(node ->
        CapstanLanes.usesOneSeed(lane)
            ? confinedClient(node, CapstanClient.builder())
            : colocatedClient(node, CapstanClient.builder()));
  }

  /** Creates a keyspace on first use, unless servers have it by default. */
  private synchronized void ensureKeyspace(String keyspace) {
    KeyspaceOptions usual = KeyspaceOptions.getDefaultInstance();
    if (keyspace.equals(CapstanLanes.REGISTERS) && createdKeyspaces.add(keyspace)) {
      Keyspaces.ensure(
          adminClient, keyspace, () -> adminClient.admin().createRegisterKeyspace(keyspace, usual));
    } else if (keyspace.equals(CapstanLanes.SIBLINGS) && createdKeyspaces.add(keyspace)) {
      Keyspaces.ensure(
          adminClient, keyspace, () -> adminClient.admin().createSiblingsKeyspace(keyspace, usual));
    } else if (keyspace.equals(CapstanLanes.HISTORY) && createdKeyspaces.add(keyspace)) {
      Retention all = Retention.getDefaultInstance();
      Keyspaces.ensure(
          adminClient,
          keyspace,
          () -> adminClient.admin().createHistoryKeyspace(keyspace, all, false, usual));
    }
  }

  /** Returns the nodes' client addresses. */
  public List<String> addresses() {
    return cluster.addresses();
  }

  /** Returns the address at which a client beside the node reaches each advertised one. */
  public UnaryOperator<String> routesBeside(String node) {
    if (channelsBeside.computeIfAbsent(node, network::channelsBeside)
        instanceof MappedChannels mapped) {
      return mapped::addressOf;
    }
    throw new UnsupportedFaultException(network.name() + " does not route clients by address");
  }

  /** Creates a session of the HTTP API, which the servers must have enabled. */
  public RowClient httpRows(String keyspace, RandomGenerator random) {
    return new HttpRows(
        () -> new HttpSession(http, this::adminAddress, keyspace, Quorum.KEYSPACE_DEFAULT, timeout),
        nodes().stream().map(Node::id).toList(),
        random);
  }

  /** Returns the control of servers that run with {@link ConversionControl#FAULT}. */
  public ConversionControl conversionControl() {
    return new ConversionControl(cluster, probe);
  }

  /** Creates a client that reaches all nodes through one. */
  private CapstanClient confinedClient(String node, CapstanClient.Builder builder) {
    return builder.seeds(clientAddress(node)).seedsOnly().deadline(timeout).build();
  }

  /** Creates a client that prefers the node and reaches the others through that node's links. */
  public CapstanClient colocatedClient(String node, CapstanClient.Builder builder) {
    ChannelFactory channels = channelsBeside.computeIfAbsent(node, network::channelsBeside);
    layout.ifPresent(regions -> builder.region(regions.regionOf(node)));
    return builder
        .seeds(cluster.addresses())
        .prefer(node)
        .deadline(timeout)
        .clientChannels(channels)
        .build();
  }

  @Override
  public void awaitServing(Node node) {
    cluster.awaitReady(node.id());
  }

  /** Returns the node's clock if the server runs with the {@code clock} fault. */
  @Override
  public Optional<NodeClock> clock(Node node) {
    NodePlan plan = cluster.node(node.id()).plan();
    if (!runsWith(CLOCK_FAULT, plan)) {
      return Optional.empty();
    }
    FaultFile file = new FaultFile(plan.directory().resolve(CLOCK_FILE));
    return Optional.of(new FileClock(file, new NodeMetrics(plan, http)));
  }

  /** Returns the node's disk if the server runs with the {@code disk} fault. */
  @Override
  public Optional<NodeDisk> disk(Node node) {
    NodePlan plan = cluster.node(node.id()).plan();
    FaultFile file = new FaultFile(plan.directory().resolve(DISK_FILE));
    return runsWith(DISK_FAULT, plan) ? Optional.of(new FileDisk(file)) : Optional.empty();
  }

  @Override
  public Optional<SyncDelay> syncs(String node) {
    return SyncDelay.of(cluster.node(node).plan());
  }

  @Override
  public Optional<PowerSupply> power() {
    return power;
  }

  @Override
  public Optional<NodeLogs> logs(Node node) {
    return Optional.of(new LogFiles(cluster.node(node.id()).plan().data()));
  }

  /** Returns the node's monotonic clock if the server runs with the {@code stop} fault. */
  @Override
  public Optional<NodeTime> time(Node node) {
    NodePlan plan = cluster.node(node.id()).plan();
    FaultFile file = new FaultFile(plan.directory().resolve(TIME_FILE));
    return runsWith(TIME_FAULT, plan) ? Optional.of(new FileTime(file)) : Optional.empty();
  }

  /** Returns the change. Changes that move replicas are available only if there is a spare. */
  @Override
  public Optional<NodeChange> change(NodeChange.Kind kind, Node node) {
    String id = node.id();
    return switch (kind) {
      case ADDRESS -> Optional.of(new AddressChange(adminClient, cluster, id));
      case RESTORE -> Optional.of(new RestoredCopy(adminClient, cluster, id));
      case REJOIN -> Optional.of(new Rejoin(adminClient, cluster, id));
      case SWITCH ->
          withSpare(() ->
              new KillAtSwitch(
                  adminClient, members, cluster, id, this::leader, switches.getAndIncrement()));
      case DRAIN -> withSpare(() -> SpareChange.drain(adminClient, members, id));
      case WEIGHT -> withSpare(() -> SpareChange.weight(adminClient, members, id));
      case DISK_LOST -> withSpare(() -> SpareChange.diskLost(adminClient, members, id, cluster));
    };
  }

  @Override
  public Optional<ScalingChange> scaling(ScalingFault fault, RandomGenerator random) {
    if (fault.interruptsMigration()
        && !runsWith(MIGRATION_FAULT, cluster.nodes().iterator().next().plan())) {
      return Optional.empty();
    }
    return Optional.of(
        fault.migrates()
            ? new SplitOrMerge(
                fault, new Resharder(adminClient), cluster, probe, random, shardStarts::add)
            : new ReplicationChange(members, nodes().size(), probe, random));
  }

  @Override
  public Set<Integer> shardStarts() {
    return Set.copyOf(shardStarts);
  }

  private Optional<NodeChange> withSpare(Supplier<NodeChange> change) {
    return spare ? Optional.of(change.get()) : Optional.empty();
  }

  @Override
  public void awaitMoved() {
    if (spare) {
      members.awaitMoved();
    }
  }

  @Override
  public Lane withReplicaDataLoss(Lane lane) {
    return CapstanLanes.withReplicaDataLoss(lane);
  }

  private static boolean runsWith(String fault, NodePlan plan) {
    return plan.settings().getOrDefault(FAULTS, "").contains(fault);
  }

  /**
   * Returns true if no intent remains, no disk is stalled, and all replicas report the same
   * digests.
   */
  @Override
  public boolean isSettled() {
    try {
      return transactions.areIntentsResolved(
              cluster.nodes().stream().map(node -> new NodeMetrics(node.plan(), http)))
          && cluster.nodes().stream().noneMatch(this::isStalled)
          && Digests.areEqual(adminClient, DIGEST_MAX);
    } catch (CompletionException e) {
      return false;
    }
  }

  /** A stall outlasts its fault by some seconds, in which the node would refuse the final reads. */
  private boolean isStalled(ServerProcess node) {
    return node.isAlive()
        && adminClient
            .admin()
            .nodeStatus(node.id())
            .handle((status, failure) -> status != null && status.getDiskStalled())
            .toCompletableFuture()
            .join();
  }

  @Override
  public synchronized void close() {
    if (etcdApi != null) {
      etcdApi.close();
    }
    // A method reference would link Driver, whose JSON library capstan-test does not ship.
    for (Driver driver : drivers.values()) {
      driver.close();
    }
    adminClient.close();
    sharedClients.values().forEach(ClientPool::close);
    channelsBeside.values().forEach(ChannelFactory::close);
    cluster.close();
    power.ifPresent(PowerSupply::close);
  }
}

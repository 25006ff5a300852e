package io.capstan.client.fake;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Three scripted nodes in this process, each of which holds every shard and slice. Initially, n1
 * leads all shards and the keyspace "k" exists. Clients can reach only these nodes.
 */
public final class FakeCluster implements AutoCloseable {
  static final String ID = "fake";
  static final long LINEAGE = 77;

  private final FakePeerClock clock = new FakePeerClock();
  private final Map<String, String> zones = new ConcurrentHashMap<>();
  private final Map<String, String> regions = new ConcurrentHashMap<>();
  private final int shards;
  private final FakeStore store;
  private final FakeKeyspaces keyspaces = new FakeKeyspaces();
  private final List<FakeNode> nodes = new ArrayList<>();
  private final List<String> addresses = new ArrayList<>();
  private final List<Server> servers = new ArrayList<>();
  private final Channels channels = new Channels();
  private volatile String leader = "n1";
  private volatile List<String> sliceReplicas = List.of("n1", "n2", "n3");
  private volatile int format;
  private volatile GetClusterResponse layout = GetClusterResponse.getDefaultInstance();
  private volatile long epoch = 1;
  private volatile long incarnation = 1;
  private volatile boolean undescribedAfterAChange;

  /** Creates a cluster on gRPC's in-process transport, reachable through {@link #client}. */
  public FakeCluster(int shards) throws IOException {
    this(shards, false);
  }

  private FakeCluster(int shards, boolean tcp) throws IOException {
    this.shards = shards;
    this.store = new FakeStore(shards);
    String run = UUID.randomUUID().toString();
    for (String id : List.of("n1", "n2", "n3")) {
      FakeNode node = new FakeNode(id, this);
      nodes.add(node);
      String name = id + "-" + run + ":1";
      Server server =
          builder(name, tcp)
              .addService(node.keyValue())
              .addService(node.admin())
              .addService(clock)
              .build();
      servers.add(server.start());
      addresses.add(tcp ? "127.0.0.1:" + server.getPort() : name);
    }
  }

  /** Creates a cluster that listens on loopback TCP ports. */
  public static FakeCluster overTcp(int shards) throws IOException {
    return new FakeCluster(shards, true);
  }

  private static ServerBuilder<?> builder(String name, boolean tcp) {
    return tcp
        ? NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .directExecutor()
        : InProcessServerBuilder.forName(name).directExecutor();
  }

  /** Returns a client builder whose only seed is n1. */
  public CapstanClient.Builder client() {
    return CapstanClient.builder()
        .seeds(address("n1"))
        .clientChannels(channels)
        .random(Randoms.seeded(7));
  }

  public FakeNode node(int number) {
    return nodes.get(number - 1);
  }

  public String address(String nodeId) {
    return addresses.get(nodeNumber(nodeId) - 1);
  }

  private static int nodeNumber(String nodeId) {
    return Integer.parseInt(nodeId.substring(1));
  }

  public void zoneIs(String nodeId, String zone) {
    zones.put(nodeId, zone);
  }

  /** Sets the regions of n1, n2 and n3, and the format that regions need. */
  public void regionsAre(String... names) {
    format = Feature.REGIONS.format();
    for (int i = 0; i < names.length; i++) {
      regions.put("n" + (i + 1), names[i]);
    }
  }

  /** Sets the replicas that the nodes report for every EVENTUAL slice. */
  public void slicesAreOn(String... nodeIds) {
    sliceReplicas = List.of(nodeIds);
  }

  public void timeIs(Instant now) {
    clock.source = () -> now;
  }

  public void refusesTimeRequests() {
    clock.secured = true;
  }

  public void ignoresTimeRequests() {
    clock.silent = true;
  }

  public void leaderIs(String nodeId) {
    leader = nodeId;
  }

  /** Simulates a new cluster with the same name and addresses. */
  public void isReplaced() {
    incarnation = 2;
  }

  /** Sets the placement epoch that responses report. */
  public void epochIs(long newEpoch) {
    epoch = newEpoch;
  }

  /** Makes GetCluster fail on all nodes after the first keyspace change. */
  public void isNotDescribedAfterAChange() {
    undescribedAfterAChange = true;
  }

  /** Returns the old keyspaces in this many cluster views after the next keyspace change. */
  public void isDescribedLate(int descriptions) {
    keyspaces.describeLate(descriptions);
  }

  /** Sets the metadata format that the nodes report. */
  public void formatIs(int newFormat) {
    format = newFormat;
  }

  /** Reports that the only initial shard is being split in half, or has been. */
  public void splits(boolean switched) {
    Shard shard =
        Shard.newBuilder().addAllReplicas(List.of("n1", "n2", "n3")).setLeader("n1").build();
    int kept = switched ? Token.SLICES / 2 : Token.SLICES;
    layout =
        GetClusterResponse.newBuilder()
            .addCurrentShards(SliceRanges.assign(shard, SliceRanges.between(0, kept)))
            .addCurrentShards(
                SliceRanges.assign(
                    shard.toBuilder().setId(5).build(), SliceRanges.between(kept, Token.SLICES)))
            .addMigrations(Migration.newBuilder().setTarget(5).setSwitched(switched))
            .build();
    epoch = switched ? 3 : 2;
  }

  public void forgetSessions() {
    store.forgetSessions();
  }

  /** Returns the stored value, regardless of the responses that clients received. */
  public @Nullable String row(String key) {
    ByteString value = store.row(ByteString.copyFromUtf8(key));
    return value == null ? null : value.toStringUtf8();
  }

  /** Returns the number of writes applied plus sessions opened. */
  public long index() {
    return store.index();
  }

  String leader() {
    return leader;
  }

  /** Delivers the leader's mark to all armed digests, and returns the marked shards. */
  List<Integer> mark(String nodeId) {
    if (!nodeId.equals(leader)) {
      return List.of();
    }
    nodes.forEach(node -> node.admin().marked());
    return IntStream.range(0, shards()).boxed().toList();
  }

  long incarnation() {
    return incarnation;
  }

  long epoch() {
    return epoch;
  }

  /** Makes the nodes act like a release without conflict journals or siblings. */
  public void ofEarlierRelease() {
    keyspaces.ofEarlierRelease();
  }

  FakeKeyspaces keyspaces() {
    return keyspaces;
  }

  int shards() {
    return shards;
  }

  FakeStore store() {
    return store;
  }

  GetClusterResponse describedBy(String nodeId) {
    if (undescribedAfterAChange && nodes.stream().anyMatch(node -> node.changeCalls() > 0)) {
      throw Status.UNAVAILABLE.withDescription("as scripted").asRuntimeException();
    }
    GetClusterResponse.Builder view =
        GetClusterResponse.newBuilder()
            .setClusterId(ID)
            .setClusterIncarnation(incarnation)
            .setEpoch(nodes.get(nodeNumber(nodeId) - 1).describedEpoch())
            .setSlices(Token.SLICES)
            .setFormat(format)
            .setAnsweredBy(nodeId)
            .addAllKeyspaces(keyspaces.described());
    for (FakeNode node : nodes) {
      view.addNodes(
          Node.newBuilder()
              .setId(node.id())
              .setAddress(address(node.id()))
              .setRegion(regions.getOrDefault(node.id(), ""))
              .setZone(zones.getOrDefault(node.id(), "")));
    }
    for (int shard = 0; shard < shards; shard++) {
      view.addShards(
          Shard.newBuilder()
              .setId(shard)
              .setLineage(LINEAGE)
              .addAllReplicas(List.of("n1", "n2", "n3"))
              .setLeader("n1"));
    }
    for (String name : new TreeSet<>(regions.values())) {
      view.addRegionsBuilder()
          .setName(name)
          .setReplicas(Collections.frequency(regions.values(), name));
    }
    // Only a cluster with EVENTUAL keyspaces has slices to compare.
    int slices = keyspaces.hasEventual() ? Token.SLICES : 0;
    for (int slice = 0; slice < slices; slice++) {
      view.addSliceReplicasBuilder().addAllReplicas(sliceReplicas);
    }
    return view.mergeFrom(layout).build();
  }

  @Override
  public void close() {
    channels.close();
    servers.forEach(Server::shutdownNow);
  }

  private static final class Channels implements ChannelFactory {
    private final List<ManagedChannel> opened = new ArrayList<>();

    @Override
    public synchronized ManagedChannel open(String hostPort) {
      ManagedChannel channel = InProcessChannelBuilder.forName(hostPort).directExecutor().build();
      opened.add(channel);
      return channel;
    }

    @Override
    public synchronized void close() {
      opened.forEach(ManagedChannel::shutdownNow);
    }
  }
}

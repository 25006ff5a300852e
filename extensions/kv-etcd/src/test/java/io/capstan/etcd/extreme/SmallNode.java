package io.capstan.etcd.extreme;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.merge.AsyncMaps;
import io.capstan.limits.Limits;
import io.capstan.server.Main;
import io.capstan.server.testing.TestNode;
import io.capstan.transport.UnusedPorts;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Mode;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Retention;
import io.etcd.jetcd.api.KVGrpc;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A node process on loopback that has a 256 MiB heap and exits if it runs out. */
public final class SmallNode implements AutoCloseable {
  static final String CLUSTER_ID = "tests";
  static final List<String> KEYSPACES = List.of("eventual", "strong", "history");
  static final String CRDTS = "crdts";
  static final int EVENTUAL_INCARNATION = 2;

  /** The number of 1 MiB values in each keyspace. */
  static final int VALUES = 16;

  /**
   * The number of 1 MiB values of the etcd API, whose ranges have no page limit. Together they
   * exceed the heap.
   */
  private static final int ETCD_VALUES = 140;

  private static final String BYSTANDER = "the-keyspace-of-a-second-client-with-quite-a-long-name";

  final int dataPort;
  final int raftPort;
  final int adminPort;
  public final int etcdPort = UnusedPorts.one();
  private final TestNode node;
  private final Path log;
  private final Process process;
  private final ManagedChannel channel;

  /** Starts the process without waiting until it serves. */
  public SmallNode(Path directory) throws IOException {
    node = new TestNode(directory.resolve("n1"));
    dataPort = node.port;
    raftPort = node.raftPort;
    adminPort = node.adminPort;
    channel = connect(dataPort);
    log = directory.resolve("console.log");
    // With a hosts file, the JVM never queries DNS.
    Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
    var builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx256m",
            "-XX:+UseG1GC",
            "-XX:+ExitOnOutOfMemoryError",
            "-XX:TieredStopAtLevel=1",
            "-Djdk.net.hosts.file=" + hosts,
            "-cp",
            System.getProperty("capstan.extreme.classpath", System.getProperty("java.class.path")),
            Main.class.getName());
    builder
        .command()
        .addAll(
            node.flags(
                "--cluster-id=" + CLUSTER_ID,
                "--etcd-port=" + etcdPort,
                "--http-api=true",
                "--playground=true"));
    process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  static ManagedChannel connect(int port) {
    return Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create())
        .proxyDetector(target -> null)
        .directExecutor()
        .disableRetry()
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  /** Connects with a window so small that the responses of a stalled stream stay in the node. */
  static ManagedChannel connectWithSmallWindow(int port) {
    return NettyChannelBuilder.forAddress("127.0.0.1", port)
        .usePlaintext()
        .proxyDetector(target -> null)
        .flowControlWindow(1024)
        .build();
  }

  static String key(int number) {
    return "big/" + number;
  }

  String address() {
    return "127.0.0.1:" + dataPort;
  }

  /** Blocks until the node serves. */
  public void awaitReady() {
    try (CapstanClient client = CapstanClient.builder().seeds(address()).build()) {
      client.connect(Duration.ofMinutes(2));
    }
  }

  /** Waits for the node, then creates the keyspaces and stores the values. */
  void fill() {
    awaitReady();
    createKeyspaces();
    fillMap();
    ByteString value = ByteString.copyFrom(new byte[Limits.VALUE_BYTES_MAX]);
    for (String keyspace : KEYSPACES) {
      for (int i = 0; i < VALUES; i++) {
        put(keyspace, key(i), value);
      }
    }
    ManagedChannel etcd = connect(etcdPort);
    var put = io.etcd.jetcd.api.PutRequest.newBuilder().setValue(value);
    for (int i = 0; i < ETCD_VALUES; i++) {
      KVGrpc.newBlockingStub(etcd).put(put.setKey(ByteString.copyFromUtf8(key(i))).build());
    }
    etcd.shutdownNow();
  }

  /** Stores a map of nearly the largest size, whose bytes take six times as much space in JSON. */
  private void fillMap() {
    try (CapstanClient client = CapstanClient.builder().seeds(address()).build()) {
      client.connect(Duration.ofMinutes(2));
      var maps = new AsyncMaps(client.keyspace(CRDTS).async());
      for (byte field = 0; field < 3; field++) {
        maps.put(
                key(0).getBytes(StandardCharsets.UTF_8),
                new byte[] {field},
                new byte[Limits.VALUE_BYTES_MAX],
                Duration.ZERO)
            .toCompletableFuture()
            .join();
      }
    }
  }

  void createKeyspaces() {
    var admin = AdminGrpc.newBlockingStub(channel);
    var request = CreateKeyspaceRequest.newBuilder().setMode(Mode.MODE_STRONG);
    admin.createKeyspace(request.setName(BYSTANDER).build());
    admin.createKeyspace(
        request.setName("history").setHistory(Retention.getDefaultInstance()).build());
    admin.createKeyspace(
        request.clear().setName(CRDTS).setMode(Mode.MODE_EVENTUAL).setSiblings(true).build());
    assertTrue(
        admin.getCluster(GetClusterRequest.getDefaultInstance()).getKeyspacesList().stream()
            .anyMatch(each ->
                each.getMode() == Mode.MODE_EVENTUAL
                    && each.getIncarnation() == EVENTUAL_INCARNATION));
  }

  /** Puts a small value as a second client, without retries. */
  void putSmall() {
    put(BYSTANDER, "small", ByteString.copyFromUtf8("value"));
  }

  void put(String keyspace, String key, ByteString value) {
    var request = PutRequest.newBuilder();
    request.getHeaderBuilder().setKeyspace(keyspace);
    request.getPutBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value);
    KeyValueGrpc.newBlockingStub(channel)
        .withDeadlineAfter(ExtremeRequestsTest.TIMEOUT)
        .put(request.build());
  }

  /** Returns the value of a metric without labels. */
  double metric(String name) {
    return node.page("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findAny()
        .orElseThrow();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Returns the lines of the log that report an exhausted heap, stack or direct memory. */
  List<String> memoryErrors() {
    return logLines("MemoryError|StackOverflowError");
  }

  /** Returns the first few distinct lines of the log that contain a regular expression. */
  List<String> logLines(String regex) {
    try (Stream<String> lines = Files.lines(log, StandardCharsets.ISO_8859_1)) {
      return lines.filter(Pattern.compile(regex).asPredicate()).distinct().limit(5).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
    process.destroyForcibly().onExit().join();
  }
}

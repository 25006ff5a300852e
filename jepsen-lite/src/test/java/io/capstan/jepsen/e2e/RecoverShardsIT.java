package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanRange;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.ring.Token;
import io.capstan.runtime.Threads;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Quorum;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanRequest;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Shard;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Five nodes with five shards lose nodes during transfers, are recovered, and meet the lost nodes
 * again.
 */
@Tag("slow")
@Tag("membership")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class RecoverShardsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int ACCOUNTS = 40;
  private static final int EVENTUAL_ROWS = 100;

  @RegisterExtension final Lab lab = new Lab();
  private final Shell kv = new Shell();
  private final AtomicInteger started = new AtomicInteger();
  private final AtomicInteger committed = new AtomicInteger();
  private final Map<String, ManagedChannel> channels = new TreeMap<>();
  private ProcessCluster cluster;
  private CapstanClient client;
  private GetClusterResponse before;

  @BeforeEach
  void start() {
    cluster = lab.cluster(5, Map.of("strong-shards", "5"));
    client = lab.client(cluster.addresses());
    before = get(client.cluster()).toProto();
    for (int i = 0; i < EVENTUAL_ROWS; i++) {
      var put =
          PutRequest.newBuilder()
              .setHeader(
                  OperationHeader.newBuilder()
                      .setKeyspace("eventual")
                      .setQuorum(Quorum.QUORUM_ALL));
      put.getPutBuilder().setKey(ByteString.copyFromUtf8("e" + i));
      var unused = data(cluster.node("n1")).put(put.build());
    }
  }

  @Test
  void twoKilledNodesCostNoRowThatASurvivorHadCommitted() {
    List<String> lost = before.getShards(0).getReplicasList().subList(0, 2);
    loseAndRecover(lost, ServerProcess::killAtOnce, ServerProcess::start);
    Lab.awaitAgreement(client);
  }

  @Test
  void aSuspendedMajorityOfTheMetadataIsReplacedAndStopsWhenItResumes() {
    loseAndRecover(List.of("n3", "n4", "n5"), ServerProcess::pause, ServerProcess::resume);
  }

  private void loseAndRecover(
      List<String> lost, Consumer<ServerProcess> lose, Consumer<ServerProcess> revive) {
    List<ServerProcess> survivors =
        cluster.nodes().stream().filter(node -> !lost.contains(node.id())).toList();
    duringTransfers(() -> lost.stream().map(cluster::node).forEach(lose));
    Map<String, Long> surviving = new TreeMap<>();
    survivors.forEach(node -> readReplicas(node, surviving));
    assertTrue(surviving.size() > ACCOUNTS);

    String report = recover(survivors.get(0).address(), lost);
    lost.stream().map(cluster::node).forEach(revive);
    for (String id : lost) {
      Await.system().until(() -> id + " has stopped", TIMEOUT, () -> !cluster.node(id).isAlive());
      assertTrue(
          cluster.node(id).console().contains("declared lost"), () -> cluster.node(id).tail(20));
    }

    Map<String, Long> recovered = new TreeMap<>();
    strong()
        .scan(ScanRange.all())
        .forEachRemaining(
            row -> recovered.put(new String(row.key(), UTF_8), number(row.version())));
    surviving.forEach(
        (key, version) -> assertTrue(recovered.getOrDefault(key, -1L) >= version, key));
    assertPartialTransfersAreListed(recovered.keySet(), report);
    assertEventualRowsSurvive(lost);
    long total = total();
    assertTrue(total == 0 || !report.contains("\"in_doubt\":[]"), report);
    IntStream.range(0, ACCOUNTS).forEach(i -> transfer());
    assertEquals(total, total());
    GetClusterResponse after = get(client.cluster()).toProto();
    after
        .getShardsList()
        .forEach(shard -> assertEquals(survivors.size(), shard.getReplicasCount()));
    after
        .getSliceReplicasList()
        .forEach(slice -> assertEquals(survivors.size(), slice.getReplicasCount()));
    Lab.measured("recovery without %s: %d surviving rows; %.1500s", lost, surviving.size(), report);
  }

  private String recover(String server, List<String> lost) {
    String names = lost.stream().sorted().collect(Collectors.joining(","));
    run(5, "status", "--server", server, "--timeout", "5s");
    assertTrue(
        kv.err().contains("kv admin recover --server " + server + " --lost " + names), kv::err);
    run(0, "admin", "recover", "--server", server, "--lost", names, "--plan");
    assertEquals(lost.size() > 2, kv.out().contains("metadata"), kv::out);
    run(2, "admin", "recover", "--server", server, "--lost", names);
    assertTrue(kv.err().contains("acknowledged writes may be lost"), kv::err);
    run(0, "admin", "recover", "--server", server, "--lost", names, "--yes", "--json");
    for (Shard shard : before.getShardsList()) {
      assertEquals(
          shard.getReplicasList().stream().filter(lost::contains).count() > 1,
          kv.out().contains("\"shard " + shard.getId()),
          kv::out);
    }
    return kv.out();
  }

  private void duringTransfers(Runnable fault) {
    AtomicBoolean ended = new AtomicBoolean();
    Runnable transfers =
        () -> {
          while (!ended.get()) {
            try {
              transfer();
            } catch (CapstanException unavailable) {
              // The ledger shows what became of the transfer.
            }
          }
        };
    List<CompletableFuture<Void>> tellers =
        Stream.generate(() ->
                CompletableFuture.runAsync(
                    transfers, task -> Threads.daemon("teller", task).start()))
            .limit(8)
            .toList();
    try {
      Await.system().until(() -> "transfers commit", TIMEOUT, () -> committed.get() >= 100);
      fault.run();
    } finally {
      ended.set(true);
    }
    tellers.forEach(CompletableFuture::join);
  }

  /** Moves one unit between two accounts, and writes two ledger rows. */
  private void transfer() {
    int id = started.incrementAndGet();
    client.transact(tx -> {
      tx.increment("strong", bytes("account" + id % ACCOUNTS), -1);
      tx.increment("strong", bytes("account" + (7 * id + 11) % ACCOUNTS), 1);
      tx.put("strong", bytes("debit" + id), bytes(""));
      tx.put("strong", bytes("credit" + id), bytes(""));
    });
    committed.incrementAndGet();
  }

  /** Collects the highest version of each row in a node's own replicas. */
  private void readReplicas(ServerProcess node, Map<String, Long> versions) {
    var header =
        OperationHeader.newBuilder()
            .setKeyspace("strong")
            .setLevel(Level.LEVEL_EVENTUAL)
            .setNoForwarding(true);
    for (Shard shard : before.getShardsList()) {
      if (shard.getReplicasList().contains(node.id())) {
        ScanResult page =
            data(node)
                .scan(
                    ScanRequest.newBuilder()
                        .setHeader(header)
                        .setScan(Scan.newBuilder().setShard(shard.getId()).setLimit(1000))
                        .build())
                .getResult();
        assertTrue(page.getNext().isEmpty());
        page.getRowsList()
            .forEach(row ->
                versions.merge(
                    row.getKey().toStringUtf8(),
                    number(row.getVersion().toByteArray()),
                    Math::max));
      }
    }
  }

  private void assertPartialTransfersAreListed(Set<String> keys, String report) {
    for (int id = 1; id <= started.get(); id++) {
      if (keys.contains("debit" + id) != keys.contains("credit" + id)) {
        assertTrue(
            report.contains("debit" + id + '"') || report.contains("credit" + id + '"'),
            id + " is not in " + report);
      }
    }
  }

  private void assertEventualRowsSurvive(List<String> lost) {
    for (int i = 0; i < EVENTUAL_ROWS; i++) {
      byte[] key = bytes("e" + i);
      assertEquals(
          lost.containsAll(before.getSliceReplicas(Token.sliceOf(key)).getReplicasList()),
          client.keyspace("eventual").get(key).value().isEmpty());
    }
  }

  private long total() {
    List<byte[]> accounts =
        IntStream.range(0, ACCOUNTS).mapToObj(i -> bytes("account" + i)).toList();
    return strong().batchGet(accounts).value().stream()
        .flatMap(Optional::stream)
        .mapToLong(value -> Long.parseLong(new String(value.bytes(), UTF_8)))
        .sum();
  }

  private Keyspace strong() {
    return client
        .keyspace("strong")
        .with(RequestOptions.DEFAULT.withLevel(io.capstan.client.Level.STRONG));
  }

  private KeyValueGrpc.KeyValueBlockingStub data(ServerProcess node) {
    return KeyValueGrpc.newBlockingStub(
            channels.computeIfAbsent(node.address(), cluster.channels()::open))
        .withDeadlineAfter(TIMEOUT);
  }

  private static long number(byte[] version) {
    return ((LogVersion) Version.parse(version)).number();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private void run(int code, Object... words) {
    assertEquals(code, kv.run(words), () -> kv.out() + kv.err());
  }
}

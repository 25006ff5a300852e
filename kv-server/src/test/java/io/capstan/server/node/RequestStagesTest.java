package io.capstan.server.node;

import static io.capstan.server.coordinator.Operations.get;
import static io.capstan.server.coordinator.Operations.put;
import static io.capstan.server.coordinator.Operations.text;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.Shards;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.Get;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetRequest;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PutRequest;
import io.capstan.v1.Quorum;
import io.capstan.v1.Receipt;
import io.capstan.v1.Reserve;
import io.capstan.v1.SlowRequest;
import io.capstan.v1.StageTime;
import io.capstan.v1.StageTime.Stage;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The stages that real nodes report. A test repeats a request if its stage may be too short. */
class RequestStagesTest {
  private static final int SHARDS = 3;

  private static ThreeNodes cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = ThreeNodes.serving(directory, "--strong-shards=" + SHARDS, "--log-slow-requests=5ms");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aSlowDiskIsLogSync(@TempDir Path directory) throws IOException {
    AtomicLong skipped = new AtomicLong();
    AtomicLong nextSyncNanos = new AtomicLong();
    Substitutes slowDisk =
        new Substitutes() {
          @Override
          public LogDisk logDisk(LogDisk own) {
            return () -> skipped.addAndGet(nextSyncNanos.getAndSet(0));
          }
        };
    try (TestNode node = new TestNode(directory)) {
      node.start(
          Seams.system().withTicker(() -> Ticker.system().nanos() + skipped.get()).with(slowDisk),
          "--strong-shards=1",
          "--log-slow-requests=300ms");

      Await.until(
          "a put has waited for the slow sync",
          () -> {
            nextSyncNanos.set(300_000_000);
            var unused = node.data().put(putRequest(header("strong")));
            return slowRequests(node).stream()
                .anyMatch(slow ->
                    stage(slow.getStagesList(), Stage.STAGE_LOG_SYNC).getMicros() >= 300_000);
          });
    }
  }

  @Test
  void aWriteNamesBothFollowers() {
    Await.until(
        "a write has waited for the followers",
        () -> {
          Receipt receipt =
              cluster.data(1).put(putRequest(header("strong"))).getHeader().getReceipt();
          assertTrue(receipt.getStagesCount() > 0, receipt::toString);
          return replication(receipt)
              .equals(String.join(", ", others(List.of("n1", "n2", "n3"), receipt)));
        });
  }

  @Test
  void aStrongReadNamesTheFollowersThatItsRoundAsked() {
    GetRequest read =
        GetRequest.newBuilder()
            .setHeader(header("strong").setLevel(Level.LEVEL_STRONG))
            .setGet(get("k").getGet())
            .build();

    Await.until(
        "a leader has named the follower that confirmed a read",
        () ->
            IntStream.rangeClosed(1, 3)
                .mapToObj(node -> cluster.data(node).get(read).getHeader().getReceipt())
                .filter(Receipt::getByLeader)
                .anyMatch(receipt ->
                    replicationIncludes(receipt, others(receipt.getReplicasList(), receipt))));
  }

  private static boolean replicationIncludes(Receipt receipt, Set<String> nodes) {
    return List.of(replication(receipt).split(", ", -1)).containsAll(nodes) && !nodes.isEmpty();
  }

  @Test
  void aQuorumWriteNamesAReplica() {
    PutRequest write = putRequest(header("eventual").setQuorum(Quorum.QUORUM_ALL));

    Await.until(
        "a write has waited for another replica",
        () -> replication(cluster.data(1).put(write).getHeader().getReceipt()).matches("n[23]"));
  }

  /** Whichever node leads the contended key's shard, the coordinator learns of the lock wait. */
  @Test
  void aLockingReadNamesTheContendedKeyAndItsHolderInAnyShard() {
    AtomicLong ids = new AtomicLong();
    for (int shard = 0; shard < SHARDS; shard++) {
      int contended = shard;
      Await.until(
          "a locking read has waited in shard " + shard,
          () -> {
            long holder = ids.incrementAndGet();
            ByteString hot = keyIn(contended, "hot" + holder);
            reserve(holder, hot);
            reserve(ids.incrementAndGet(), keyIn((contended + 1) % SHARDS, "own" + holder), hot);
            return slowRequestsOfAll().stream()
                .filter(slow -> slow.getKey().equals(hot))
                .map(slow -> stage(slow.getStagesList(), Stage.STAGE_LOCK_WAIT).getWaitedFor())
                .anyMatch(text -> text.startsWith("locking read %08x, held ".formatted(holder)));
          });
    }
  }

  private static void reserve(long id, ByteString... keys) {
    var reserve = Reserve.newBuilder().setId(id).setLeaseMillis(250);
    var transact = Transact.newBuilder();
    for (ByteString key : keys) {
      reserve.addExclusive(transact.getStepsCount());
      transact.addStepsBuilder().setGet(Get.newBuilder().setKey(key));
    }
    var unused =
        cluster
            .data(1)
            .transact(
                TransactRequest.newBuilder()
                    .setHeader(header("strong"))
                    .setTransact(transact.setReserve(reserve))
                    .build());
  }

  private static ByteString keyIn(int shard, String prefix) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> text(prefix + "." + i))
        .filter(key -> Shards.shardOfSlice(Token.sliceOf(key.toByteArray()), SHARDS) == shard)
        .findFirst()
        .orElseThrow();
  }

  private static Set<String> others(List<String> nodes, Receipt receipt) {
    Set<String> others = new TreeSet<>(nodes);
    others.remove(receipt.getServedBy());
    return others;
  }

  private static String replication(Receipt receipt) {
    return stage(receipt.getStagesList(), Stage.STAGE_REPLICATION).getWaitedFor();
  }

  private static StageTime stage(List<StageTime> stages, Stage wanted) {
    return stages.stream()
        .filter(time -> time.getStage() == wanted)
        .findFirst()
        .orElse(StageTime.getDefaultInstance());
  }

  private static List<SlowRequest> slowRequestsOfAll() {
    List<SlowRequest> all = new ArrayList<>();
    cluster.running().forEach(number -> all.addAll(slowRequests(cluster.node(number))));
    return all;
  }

  private static List<SlowRequest> slowRequests(TestNode node) {
    return node.admin()
        .getNodeStatus(GetNodeStatusRequest.newBuilder().setSlowRequests(true).build())
        .getSlowRequestsList();
  }

  private static OperationHeader.Builder header(String keyspace) {
    return OperationHeader.newBuilder().setKeyspace(keyspace).setWantReceipt(true);
  }

  private static PutRequest putRequest(OperationHeader.Builder header) {
    return PutRequest.newBuilder().setHeader(header).setPut(put("k", "v").getPut()).build();
  }
}

package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.RangeDeletion;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.client.ShardHistory;
import io.capstan.client.WriteOutcome;
import io.capstan.client.WriteResult;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.Failure;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.Token;
import io.capstan.session.SessionToken;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Retention;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Operations that begin before a split or merge and end after it, on one node. */
@Tag("slow")
@Tag("membership")
@Timeout(300)
class ClientAcrossSplitsIT {
  private static final KeyspaceOptions OPTIONS = KeyspaceOptions.getDefaultInstance();
  private static final List<String> KEYS =
      IntStream.range(1000, 6000).mapToObj(i -> "k/" + i).toList();

  /** A key in slice 203, which the first split migrates. */
  private static final byte[] MOVING = bytes("hello");

  @RegisterExtension final Lab lab = new Lab();
  private final Shell kv = new Shell();
  private ProcessCluster cluster;
  private CapstanClient client;
  private Resharding shards;

  @BeforeEach
  void start() {
    cluster = lab.cluster(1, Map.of());
    connect();
  }

  private void connect() {
    client = lab.client(cluster.addresses());
    shards = new Resharding(lab.client(cluster.addresses()));
  }

  @Test
  void scansAndRangeDeletionsContinue() {
    fill("strong");
    ScanRange range = ScanRange.prefix(bytes("k/")).pageRows(100);
    Iterator<Row> forward = client.keyspace("strong").scan(range);
    Iterator<Row> backward = client.keyspace("strong").scan(range.reverse(true));
    Map<Integer, Runnable> changes =
        Map.of(950, () -> shards.split(0), 2950, () -> shards.merge(0, 1));
    for (int i = 0; i < KEYS.size(); i++) {
      changes.getOrDefault(i, () -> {}).run();
      assertArrayEquals(bytes(KEYS.get(i)), forward.next().key());
      assertArrayEquals(bytes(KEYS.get(KEYS.size() - 1 - i)), backward.next().key());
    }
    assertFalse(forward.hasNext() || backward.hasNext());

    RangeDeletion deletion = client.keyspaceAsync("strong").deleteRange(range);
    assertFalse(get(deletion.nextStep()).isDone());
    int added = shards.split(0);
    assertFalse(get(deletion.nextStep()).isDone());
    assertFalse(get(deletion.nextStep()).isDone());
    shards.merge(0, added);
    Lab.AWAIT.until(
        () -> "the range is empty", Lab.LONG_DEADLINE, () -> get(deletion.nextStep()).isDone());
    assertEquals(KEYS.size(), deletion.deleted());
    assertEquals(List.of(), keys("strong"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"strong", "pinned"})
  void unknownWritesKeepTheirOutcomes(String name) {
    get(client.admin().createPinnedKeyspace("pinned", false, OPTIONS));
    LossyChannels channels = lab.closing(new LossyChannels());
    Keyspace rows =
        lab.client(Lab.clientBuilder().seeds(cluster.addresses()).clientChannels(channels))
            .keyspace(name);
    for (Runnable change :
        List.<Runnable>of(() -> shards.split(0), () -> shards.merge(0, 1), () -> shards.split(0))) {
      long before = rows.increment(MOVING, 1).value().value();
      UnknownWrite applied = unknown(rows, channels, ResponseFrame.class);
      Lab.AWAIT.until(
          () -> "the write is applied",
          Lab.LONG_DEADLINE,
          () -> rows.increment(MOVING, 0).value().value() > before);
      UnknownWrite fenced = unknown(rows, channels, RequestFrame.class);
      UnknownWrite retried = unknown(rows, channels, RequestFrame.class);
      change.run();

      var found =
          assertInstanceOf(WriteOutcome.Done.class, get(client.outcome(applied.requestId())));
      assertEquals(before + 1, ((WriteResult.Increment) found.result()).value());
      assertInstanceOf(WriteOutcome.Never.class, get(client.outcome(fenced.requestId())));
      assertEquals(Failure.FENCED, Lab.failure(rows.async().retry(fenced)).failure());
      assertEquals(before + 2, ((WriteResult.Increment) rows.retry(retried).value()).value());
      assertEquals(before + 1, ((WriteResult.Increment) rows.retry(applied).value()).value());
      assertEquals(before + 2, rows.increment(MOVING, 0).value().value());
    }
  }

  private static UnknownWrite unknown(Keyspace rows, LossyChannels channels, Class<?> lost) {
    channels.lose(lost);
    var brief = rows.async().with(RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(2)));
    UnknownWrite write = UnknownWrite.of(Lab.failure(brief.increment(MOVING, 1))).orElseThrow();
    channels.lose(Void.class);
    return write;
  }

  @Test
  void locksLeasesAndWatchesAreUnaffected() {
    get(
        client
            .admin()
            .createHistoryKeyspace("locks", Retention.getDefaultInstance(), false, OPTIONS));
    ShardHistory history = get(client.keyspaceAsync("locks").historyOfAll(MOVING));
    var lock = new WaitQueue(history, ByteString.copyFrom(MOVING));
    long lease = 1;
    get(history.grant(lease, Lab.TIMEOUT));
    get(lock.awaitTurn(lease, ByteString.EMPTY));
    for (Runnable change : List.<Runnable>of(() -> shards.split(0), () -> shards.merge(0, 1))) {
      get(history.grant(lease + 1, Lab.TIMEOUT));
      var waiting = lock.awaitTurn(lease + 1, ByteString.EMPTY);
      change.run();
      get(history.keepAlive(lease));
      assertFalse(waiting.isDone());
      get(history.revoke(lease++));
      get(waiting);
      var locks = shards.operator().keyspaceAsync("locks");
      assertEquals(0, get(locks.historyOfAll(MOVING)).shard());
      assertEquals(
          Set.of(0),
          get(locks.watches().now(KeyRanges.prefix(ByteString.EMPTY))).getShardsMap().keySet());
    }
  }

  @Test
  void aBackupDuringSplitsAndMergesHasEveryRow() {
    get(client.admin().createPinnedKeyspace("pinned", false, OPTIONS));
    fill("strong");
    fill("pinned");
    var changes =
        CompletableFuture.runAsync(() -> {
          shards.merge(0, shards.split(0));
          shards.split(0);
        });
    List<Path> backups = new ArrayList<>();
    do {
      backups.add(lab.directory("backup" + backups.size()));
      backup("create", backups.get(backups.size() - 1));
    } while (!changes.isDone() && backups.size() < 8);
    get(changes);
    for (Path backup : backups) {
      backup("restore", backup, "--keyspace=strong", "--replace");
      assertEquals(KEYS, keys("strong"));
    }
    backup("restore", backups.get(backups.size() - 1), "--keyspace=pinned", "--as=copy");
    assertEquals(KEYS, keys("copy"));
    assertTrue(get(client.cluster()).keyspace("copy").orElseThrow().getPinned());
  }

  @Test
  void aNodeThatWasKilledDuringASplitIsRecovered() {
    fill("strong");
    for (boolean switched : List.of(false, true)) {
      int added = shards.startSplit(0);
      Lab.AWAIT.until(
          () -> "the split has progressed",
          Lab.LONG_DEADLINE,
          () ->
              !switched
                  || get(client.cluster()).shards().stream()
                      .anyMatch(shard -> shard.getId() == added && shard.getSlices() > 0));
      cluster.killAll();
      recover();
      assertTrue(get(client.cluster()).movesLeft().none());
      assertEquals(KEYS, keys("strong"));
    }
    shards.merge(0, shards.split(0));
    assertEquals(KEYS, keys("strong"));
  }

  @Test
  void aRecoveryReportsTheSlicesOfAMissingShardAndServesThem() throws IOException {
    fill("strong");
    shards.split(0);
    ClusterView view = get(client.cluster());
    cluster.killAll();
    var group =
        new UUID(SessionToken.fingerprint(view.clusterId()), view.shards().get(1).getLineage());
    Lab.delete(cluster.node("n1").plan().data().resolve("raft").resolve(group.toString()));
    recover();

    assertTrue(kv.err().contains("slices [128-255]"), kv::err);
    assertEquals(
        KEYS.stream().filter(key -> Token.sliceOf(bytes(key)) < 128).toList(), keys("strong"));
    fill("strong");
    shards.merge(0, 1);
    assertEquals(KEYS, keys("strong"));
  }

  private void recover() {
    assertEquals(
        0,
        kv.run("admin", "recover", cluster.node("n1").plan().data(), "--unsafe", "--yes"),
        kv::err);
    cluster.node("n1").start();
    cluster.awaitReady();
    connect();
  }

  private void backup(Object... words) {
    List<Object> line = new ArrayList<>(List.of("backup"));
    line.addAll(List.of(words));
    line.addAll(List.of("--server", cluster.addresses().get(0), "--timeout=1m"));
    assertEquals(0, kv.run(line.toArray()), kv::err);
  }

  private void fill(String keyspace) {
    var rows = client.keyspaceAsync(keyspace);
    for (int from = 0; from < KEYS.size(); from += 250) {
      KEYS.subList(from, from + 250).stream()
          .map(key -> rows.put(bytes(key), MOVING, Duration.ofHours(1)))
          .toList()
          .forEach(Lab::get);
    }
  }

  private List<String> keys(String keyspace) {
    List<String> found = new ArrayList<>();
    client
        .keyspace(keyspace)
        .scan(ScanRange.all())
        .forEachRemaining(row -> found.add(new String(row.key(), UTF_8)));
    return found;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}

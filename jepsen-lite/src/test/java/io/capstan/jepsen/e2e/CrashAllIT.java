package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.NodeDigest;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.checker.SetChecker;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.history.Operation;
import io.capstan.runtime.Threads;
import io.capstan.server.core.Row;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.v1.ShardDigest;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("storage")
class CrashAllIT {

  private static final Map<String, String> TWO_SHARDS = Map.of("strong-shards", "2");
  private static final int WRITES_BETWEEN = 400;
  private static final int IN_FLIGHT = 64;

  /** The exit code of a JVM after SIGTERM. */
  private static final int SIGTERM_EXIT = 143;

  @RegisterExtension final Lab lab = new Lab();

  @Test
  void aFullCrashLosesNoAcknowledgedWriteAndDigestsDetectABitFlip() throws InterruptedException {
    ProcessCluster cluster = lab.cluster(3, TWO_SHARDS);
    CapstanClient client = lab.client(cluster.addresses());
    crashRepeatedly(cluster, client, 5);
    flipARow(cluster, client);
  }

  private void crashRepeatedly(ProcessCluster cluster, CapstanClient client, int crashes)
      throws InterruptedException {
    RequestOptions brief = RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(3));
    Writes writes = lab.writes(client.keyspaceAsync("strong").with(brief), IN_FLIGHT);
    long slowest = 0;
    for (int crash = 1; crash <= crashes; crash++) {
      Thread writer = crashUnderLoad(cluster, writes);
      long began = System.nanoTime();
      cluster.start();
      slowest = Math.max(slowest, System.nanoTime() - began);
      writer.join();
      writes.awaitAll();
      assertNothingLost(client, writes, crash);
    }
    measured(
        "crash of all nodes: %d times, %d writes acknowledged, none lost; slowest restart %d ms",
        crashes, writes.acknowledged(), TimeUnit.NANOSECONDS.toMillis(slowest));
    assertEqualReplicas(client);
  }

  /**
   * Kills all nodes under load. Returns the writer thread, which may still await in-flight writes.
   */
  private static Thread crashUnderLoad(ProcessCluster cluster, Writes writes) {
    int target = writes.acknowledged() + WRITES_BETWEEN;
    AtomicBoolean killed = new AtomicBoolean();
    Thread writer = Threads.start("writer", () -> write(writes, () -> !killed.get()));
    Lab.AWAIT.until(
        () -> "there is load, and writes are in flight",
        Lab.TIMEOUT,
        () -> writes.acknowledged() >= target && writes.inFlight() > 0);
    cluster.killAll();
    killed.set(true);

    return writer;
  }

  private static void write(Writes writes, BooleanSupplier keepRunning) {
    try {
      writes.add(keepRunning);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static void assertNothingLost(CapstanClient client, Writes writes, int crash) {
    List<String> values =
        Rows.values(
            client.keyspaceAsync("strong").with(RequestOptions.DEFAULT.withLevel(Level.STRONG)));
    Verdict verdict = SetChecker.of(Operation.of(writes.history())).check(new HashSet<>(values));
    assertTrue(verdict.isValid(), () -> "after crash " + crash + ": " + verdict.reason());
  }

  private static void assertEqualReplicas(CapstanClient client) {
    Map<Integer, Map<String, String>> hashes = hashes(client);
    assertEquals(2, hashes.size(), () -> "shards: " + hashes);
    hashes.forEach((shard, byNode) -> {
      assertEquals(3, byNode.size(), () -> "shard " + shard + ": " + byNode);
      assertEquals(1, new HashSet<>(byNode.values()).size(), () -> shard + ": " + byNode);
    });
  }

  /** Returns the digests by shard and node. */
  private static Map<Integer, Map<String, String>> hashes(CapstanClient client) {
    Map<Integer, Map<String, String>> hashes = new TreeMap<>();
    // A digest is refused during a leader election.
    List<NodeDigest> digests =
        Retried.get("a digest is made", () -> client.admin().digest().toCompletableFuture().join());
    for (NodeDigest digest : digests) {
      for (ShardDigest shard : digest.shards()) {
        String hash = shard.getSha256().toStringUtf8() + " of " + shard.getRows() + " rows";
        hashes.computeIfAbsent(shard.getShard(), s -> new TreeMap<>()).put(digest.nodeId(), hash);
      }
    }
    return hashes;
  }

  private static void flipARow(ProcessCluster cluster, CapstanClient client) {
    ServerProcess victim = cluster.node("n2");
    assertEquals(SIGTERM_EXIT, victim.stop());
    int shard = flipFirstRow(victim);
    cluster.start();
    Map<String, String> byNode = Optional.ofNullable(hashes(client).get(shard)).orElseThrow();
    String flipped = byNode.remove("n2");
    assertEquals(2, byNode.size());
    assertEquals(1, new HashSet<>(byNode.values()).size(), () -> "the others: " + byNode);
    assertNotEquals(byNode.values().iterator().next(), flipped);
    measured("digest: equal on 3 replicas after the crashes, one flipped row makes it differ");
  }

  /**
   * Flips a bit of one row's value on disk, keeping its encoding valid. Returns the row's shard.
   */
  private static int flipFirstRow(ServerProcess stopped) {
    try (RocksRowStore store =
            RocksRowStore.open(stopped.plan().data().resolve("strong"), RocksOptions.STRONG);
        RowStore.View view = store.snapshot()) {
      byte[] from = {1};
      byte[] to = {2};
      RowStore.Entry entry = view.scan(from, to, RowStore.PageLimit.FIRST).get(0);
      Row row = RowCodec.decode(entry.key(), entry.value());
      byte[] payload = row.payload().toByteArray();
      payload[0] ^= 1;
      Row flipped =
          new Row(row.flags(), row.expiryMillis(), row.version(), ByteString.copyFrom(payload));
      store.write(new RowStore.Batch().put(entry.key(), RowCodec.encode(entry.key(), flipped)));
      return RowKey.parse(entry.key()).shard();
    }
  }
}

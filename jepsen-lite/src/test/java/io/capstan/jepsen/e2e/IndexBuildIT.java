package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.WriteOp;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.runtime.Ticker;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Builds of an index that are interrupted by SIGKILL, while a client changes the indexed field. */
@Tag("slow")
@Tag("indexes")
@Timeout(900)
class IndexBuildIT {
  private static final String KEYSPACE = "strong";
  private static final String INDEX = "by-rank";
  private static final int ROWS = 40_000;
  private static final int BATCH_ROWS = 100;

  /** A build can finish before the kill, or before the test has seen it continue. */
  private static final int ATTEMPTS = 5;

  private static final Await OFTEN = new Await(Ticker.system(), Duration.ofMillis(5));

  @RegisterExtension final Lab lab = new Lab();

  private final SplittableRandom random = new SplittableRandom(1);
  private final int[] ranks = random.ints(ROWS, 0, 1_000).toArray();
  private ProcessCluster cluster;
  private CapstanClient client;
  private Keyspace rows;

  @BeforeEach
  void load() {
    cluster = lab.cluster(3, Map.of("strong-shards", "1"));
    client = lab.client(Lab.clientBuilder().seeds(cluster.addresses()).deadline(Lab.TIMEOUT));
    rows = client.keyspace(KEYSPACE).with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
    for (int first = 0; first < ROWS; first += BATCH_ROWS) {
      rows.batchWrite(
          IntStream.range(first, first + BATCH_ROWS)
              .mapToObj(row -> WriteOp.put(key(row), value(row)))
              .toList());
    }
  }

  @Test
  void aBuildContinuesFromItsCursorWhicheverNodesAreKilled() {
    interruptBuild("the leader", () -> List.of(Lab.leader(cluster, 0)));
    interruptBuild(
        "a follower", () -> cluster.othersThan(Lab.leader(cluster, 0).id()).subList(0, 1));
    interruptBuild("all nodes", () -> List.copyOf(cluster.nodes()));
  }

  private void interruptBuild(String who, Supplier<List<ServerProcess>> victims) {
    boolean wasSeenToContinue = false;
    for (int attempt = 0; attempt < ATTEMPTS && !wasSeenToContinue; attempt++) {
      wasSeenToContinue = buildAndKill(who, victims.get());
      assertComplete();
      Lab.get(client.admin().dropIndex(KEYSPACE, INDEX, Lab.TIMEOUT));
    }
    assertTrue(wasSeenToContinue, "no build was seen to outlast the kill of " + who);
  }

  /** Returns true if the build was still unfinished when the shard served again. */
  private boolean buildAndKill(String who, List<ServerProcess> victims) {
    Lab.get(client.admin().createIndex(KEYSPACE, INDEX, List.of("/rank"), Lab.TIMEOUT));
    long before = writeUntil(status -> status.getIndexedRows() >= ROWS / 4).getIndexedRows();
    victims.forEach(ServerProcess::killAtOnce);
    victims.forEach(ServerProcess::awaitEnd);
    boolean hasQuorum = victims.size() == 1;
    if (!hasQuorum) {
      victims.forEach(ServerProcess::start);
    }
    IndexStatus after = writeUntil(status -> status.getSilentShardsCount() == 0);
    Lab.measured("killed %s at %d rows; next seen at %d", who, before, after.getIndexedRows());
    assertTrue(after.getIndexedRows() >= before, () -> before + " rows were followed by " + after);
    var unused = writeUntil(IndexStatus::getReady);
    if (hasQuorum) {
      victims.forEach(ServerProcess::start);
    }
    cluster.awaitReady();
    return !after.getReady();
  }

  /** Alternates between a put and a look at the index. The put waits for a current leader. */
  private IndexStatus writeUntil(Predicate<IndexStatus> condition) {
    IndexStatus[] latest = new IndexStatus[1];
    OFTEN.until(
        () -> "the build advances: " + latest[0],
        Lab.TIMEOUT,
        () -> {
          int row = random.nextInt(ROWS);
          ranks[row] = random.nextInt(1_000);
          rows.put(key(row), value(row));
          latest[0] = status();
          return condition.test(latest[0]);
        });
    return latest[0];
  }

  private void assertComplete() {
    Lab.awaitAgreement(client);
    assertEquals(ROWS, writeUntil(IndexStatus::getReady).getIndexedRows());
    List<String> found = new ArrayList<>();
    rows.query(IndexQuery.newBuilder().setIndex(INDEX).setLimit(1_000).build())
        .forEachRemaining(row -> found.add(text(row.key(), row.value())));
    List<Integer> order =
        IntStream.range(0, ROWS)
            .boxed()
            .sorted(Comparator.comparingInt(row -> ranks[row]))
            .toList();
    assertEquals(ROWS, found.size());
    for (int i = 0; i < ROWS; i++) {
      assertEquals(text(key(order.get(i)), value(order.get(i))), found.get(i));
    }
  }

  private IndexStatus status() {
    return Lab.get(client.admin().listIndexes(KEYSPACE, Lab.TIMEOUT)).get(0);
  }

  private static byte[] key(int row) {
    return Integer.toString(100_000 + row).getBytes(UTF_8);
  }

  private byte[] value(int row) {
    return ("{\"rank\":" + ranks[row] + "}").getBytes(UTF_8);
  }

  private static String text(byte[] key, byte[] value) {
    return new String(key, UTF_8) + " " + new String(value, UTF_8);
  }
}

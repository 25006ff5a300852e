package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.Receipt;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanPage;
import io.capstan.client.Value;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.runtime.Randoms;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Packed gets from each node's row cache, compared with a model and with scans, which use neither
 * packing nor the cache. No node restarts, so each cache keeps the rows of the previous comparison.
 * {@code CachedRowStoreTest} checks each kind of invalidation separately.
 */
@Tag("slow")
@Tag("membership")
class CachedReadsIT {
  private static final int KEYS = 200;
  private static final Map<String, Mode> KEYSPACES =
      new TreeMap<>(Map.of("raft", Mode.MODE_STRONG, "quorum", Mode.MODE_EVENTUAL));

  @RegisterExtension final Lab lab = new Lab();

  private final RandomGenerator random = Randoms.seeded(1);
  private final Map<String, String> model = new TreeMap<>();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void getsMatchTheModelThroughExpiryLeaderChangesSnapshotsMovesAndDrops() throws Exception {
    ProcessCluster cluster = lab.cluster(3, Map.of());
    KEYSPACES.forEach((name, mode) -> Lab.createKeyspace(cluster, name, mode));
    CapstanClient client = lab.client(cluster.addresses());
    change(client);
    compare(cluster, "n1", "n2", "n3");

    ServerProcess deposed = Lab.leader(cluster, 0);
    deposed.pause();
    change(client);
    deposed.resume();
    compare(cluster, "n1", "n2", "n3");

    String follower = cluster.othersThan(Lab.leader(cluster, 0).id()).get(0).id();
    CompletionStage<String> snapshot = client.admin().rebuild(follower, 0);
    change(client);
    get(snapshot);
    compare(cluster, "n1", "n2", "n3");

    // Node n1 misses changes while its replicas are away, and then receives them as a snapshot.
    cluster.add(cluster.joining("n4")).start();
    cluster.awaitReady();
    Members members = new Members(client);
    members.swap("n1", "n4");
    members.awaitMoved();
    change(client);
    compare(cluster, "n2", "n3", "n4");
    members.swap("n4", "n1");
    members.awaitMoved();
    compare(cluster, "n1", "n2", "n3");

    KEYSPACES.keySet().forEach(name -> get(client.admin().dropKeyspace(name)));
    KEYSPACES.forEach((name, mode) -> Lab.createKeyspace(cluster, name, mode));
    model.clear();
    change(lab.client(cluster.addresses()));
    compare(cluster, "n1", "n2", "n3");
  }

  /** Applies the same concurrent writes to both keyspaces and to the model. */
  private void change(CapstanClient client) {
    List<CompletionStage<?>> writes = new ArrayList<>();
    for (int i = random.nextInt(2); i < KEYS; i += 1 + random.nextInt(2)) {
      byte[] key = ("k" + i).getBytes(UTF_8);
      String value = "v" + random.nextInt();
      boolean deletes = random.nextInt(4) == 0;
      boolean expires = random.nextInt(4) == 0;
      for (String name : KEYSPACES.keySet()) {
        AsyncKeyspace keyspace = client.keyspaceAsync(name);
        Duration ttl = expires ? Duration.ofSeconds(1) : Duration.ZERO;
        writes.add(deletes ? keyspace.delete(key) : keyspace.put(key, value.getBytes(UTF_8), ttl));
      }
      model.compute("k" + i, (same, old) -> deletes || expires ? null : value);
    }
    writes.forEach(Lab::get);
  }

  /** Requires each node's gets to match the model as soon as its scan does. */
  private void compare(ProcessCluster cluster, String... nodes) {
    RequestOptions local = RequestOptions.DEFAULT.withLevel(Level.EVENTUAL).withReceipt(true);
    for (String node : nodes) {
      try (CapstanClient client =
          Lab.clientBuilder().seeds(cluster.node(node).address()).prefer(node).build()) {
        compare(client.keyspaceAsync("raft").with(local), node);
        compare(client.keyspaceAsync("quorum").with(local.withQuorum(Quorum.ONE)), node);
      }
    }
  }

  private void compare(AsyncKeyspace keyspace, String node) {
    String where = keyspace.name() + " on " + node;
    Lab.AWAIT.until(
        () -> "the scan of " + where + " matches the model",
        Lab.TIMEOUT,
        () -> scanMatches(keyspace, node));
    Lab.AWAIT.until(
        () -> "no get of " + where + " is hedged",
        Lab.TIMEOUT,
        () -> checkGets(keyspace, node) == KEYS);
  }

  private boolean scanMatches(AsyncKeyspace keyspace, String node) {
    Map<String, String> rows = new TreeMap<>();
    for (ScanPage page : Rows.pages(keyspace)) {
      if (!isServedBy(node, page.receipts())) {
        return false;
      }
      page.rows()
          .forEach(row -> rows.put(new String(row.key(), UTF_8), new String(row.value(), UTF_8)));
    }
    return rows.equals(model);
  }

  /** Gets all keys at once, checks the results that the node served, and returns their number. */
  private int checkGets(AsyncKeyspace keyspace, String node) {
    List<CompletionStage<Answer<Optional<Value>>>> gets = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      gets.add(keyspace.get(("k" + i).getBytes(UTF_8)));
    }
    int checked = 0;
    for (int i = 0; i < KEYS; i++) {
      Answer<Optional<Value>> answer = get(gets.get(i));
      if (isServedBy(node, answer.receipts())) {
        assertEquals(
            Optional.ofNullable(model.get("k" + i)),
            answer.value().map(value -> new String(value.bytes(), UTF_8)),
            "k" + i + " of " + keyspace.name() + " on " + node);
        checked++;
      }
    }
    return checked;
  }

  private static boolean isServedBy(String node, List<Receipt> receipts) {
    assertFalse(receipts.isEmpty());
    return receipts.stream().allMatch(receipt -> receipt.served().getServedBy().equals(node));
  }
}

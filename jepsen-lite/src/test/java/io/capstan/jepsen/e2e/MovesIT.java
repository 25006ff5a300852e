package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;
import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.history.Event;
import io.capstan.runtime.Threads;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Shard;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Moves replicas to other nodes while clients write. */
@Tag("slow")
@Tag("membership")
class MovesIT {
  private static final String HITS = "hits";

  @RegisterExtension final Lab lab = new Lab();

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void aLostNodeIsReplacedAndAnotherOneDrainedUnderLoad() throws Exception {
    ProcessCluster cluster = lab.cluster(3, Map.of("replace-after", "10s"));
    ServerProcess fourth = cluster.add(cluster.joining("n4"));
    fourth.start();
    cluster.awaitReady();
    CapstanClient client = lab.client(cluster.addresses());
    AsyncKeyspace keyspace = client.keyspaceAsync("strong");
    Writes increments = lab.writes(keyspace, 16);
    Writes rows = lab.writes(client.keyspaceAsync("eventual"), 4);
    ExecutorService threads = Threads.fixed("writer", 2);
    lab.closing(threads::shutdownNow);
    AtomicBoolean keepRunning = new AtomicBoolean(true);
    CompletableFuture<Void> load =
        CompletableFuture.allOf(
            CompletableFuture.runAsync(
                () -> write(() -> increments.increment(HITS, keepRunning::get)), threads),
            CompletableFuture.runAsync(() -> write(() -> rows.add(keepRunning::get)), threads));

    cluster.node("n3").kill();
    awaitHolders(client, Set.of("n1", "n2", "n4")); // the spare replaces n3 automatically
    Members members = new Members(client);
    members.remove("n3");
    int afterTheFirst = increments.acknowledged();

    ServerProcess fifth = cluster.add(cluster.joining("n5"));
    fifth.start();
    cluster.awaitReady("n5");
    members.swap("n1", "n5");
    awaitHolders(client, Set.of("n2", "n4", "n5"));
    members.remove("n1");

    keepRunning.set(false);
    get(load);
    increments.awaitAll();
    rows.awaitAll();
    increments.retryUnknown();
    assertTrue(increments.acknowledged() > afterTheFirst, "writes made no progress");
    long number = number(keyspace);
    int done = increments.acknowledged();
    assertTrue(
        done <= number && number <= done + increments.unknown().size(),
        () -> done + " increments were acknowledged, and the number is " + number);
    Set<String> there = new HashSet<>(Rows.values(client.keyspaceAsync("eventual")));
    assertEquals(
        List.of(),
        rows.history().stream()
            .filter(event -> event.type() == Event.Type.OK)
            .map(Event::key)
            .filter(value -> !there.contains(value))
            .toList());
    Lab.awaitAgreement(client);
    measured(
        "moves: %d increments and %d rows while two nodes were replaced",
        done, rows.acknowledged());
  }

  private interface Writing {
    void run() throws InterruptedException;
  }

  private static void write(Writing writing) {
    try {
      writing.run();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static long number(AsyncKeyspace keyspace) {
    RequestOptions strong = RequestOptions.DEFAULT.withLevel(Level.STRONG);
    byte[] value =
        get(keyspace.with(strong).get(HITS.getBytes(UTF_8))).value().orElseThrow().bytes();
    return Long.parseLong(new String(value, UTF_8));
  }

  private static void awaitHolders(CapstanClient client, Set<String> nodes) {
    Lab.AWAIT.until(
        () -> "all groups are held by " + nodes + ": " + get(client.cluster()).toProto(),
        Lab.TIMEOUT,
        () -> {
          GetClusterResponse now = get(client.cluster()).toProto();
          return groups(now).allMatch(group -> isHeldBy(group, nodes))
              && now.getSliceReplicasList().stream()
                  .allMatch(slice -> nodes.equals(new HashSet<>(slice.getReplicasList())));
        });
  }

  private static Stream<Shard> groups(GetClusterResponse cluster) {
    return Stream.concat(cluster.getShardsList().stream(), Stream.of(cluster.getMetadataGroup()));
  }

  private static boolean isHeldBy(Shard group, Set<String> nodes) {
    return new HashSet<>(group.getReplicasList()).equals(nodes)
        && group.getNextReplicasCount() == 0;
  }
}

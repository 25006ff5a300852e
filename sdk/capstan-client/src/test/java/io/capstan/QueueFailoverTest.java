package io.capstan;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A work queue whose shard loses its leader while items are added, taken and held. */
@Tag("slow")
@Timeout(300)
class QueueFailoverTest {
  private static final Duration LONG = Duration.ofMinutes(10);
  private static final String END = "end";
  private static final int WORKERS = 4;

  private final ExecutorService threads = Executors.newCachedThreadPool(Threads.daemon("test"));
  private final Set<String> done = ConcurrentHashMap.newKeySet();
  private volatile boolean stopped;

  @AfterEach
  void stop() {
    threads.shutdownNow();
  }

  @Test
  void everyItemIsDoneOnceAcrossALeaderFailure(@TempDir Path directory) throws IOException {
    try (ThreeNodes cluster =
            ThreeNodes.serving(directory, "--strong-shards=1", "--timeout-drain=0");
        Capstan first = connect(cluster);
        Capstan second = connect(cluster)) {
      WorkQueue<String> queue = queue(first);
      queue.add("held");
      var held = queue.take(LONG, Duration.ZERO).orElseThrow();
      List<CompletableFuture<Void>> workers = new ArrayList<>();
      for (int i = 0; i < WORKERS; i++) {
        WorkQueue<String> own = queue(i % 2 == 0 ? first : second);
        workers.add(CompletableFuture.runAsync(() -> work(own), threads));
      }
      var producer = CompletableFuture.supplyAsync(() -> produce(queue), threads);
      Await.until("the workers are busy", () -> done.size() >= 20);

      cluster.stop(Fixtures.leader(cluster));
      stopped = true;

      int added = Await.result(producer);
      workers.forEach(Await::result);
      assertEquals(IntStream.range(0, added).mapToObj(i -> "" + i).collect(toSet()), done);
      assertTrue(held.done(), "a claim outlives the leader that granted it");
      assertEquals(0, first.keyspace("jobs").at(Level.STRONG).scan("{q}queue/").count());
    }
  }

  /** Adds items until 20 have followed the leader's stop, and returns their number. */
  private int produce(WorkQueue<String> queue) {
    int added = 0;
    for (int afterStop = 0; afterStop < 20; afterStop += stopped ? 1 : 0) {
      queue.add("" + added++);
    }
    IntStream.range(0, WORKERS).forEach(i -> queue.add(END));
    return added;
  }

  private void work(WorkQueue<String> queue) {
    while (true) {
      var item = queue.take(LONG, LONG).orElseThrow();
      assertTrue(item.done());
      if (item.value().equals(END)) {
        return;
      }
      assertTrue(done.add(item.value()), "delivered twice: " + item.value());
    }
  }

  private static WorkQueue<String> queue(Capstan client) {
    client.keyspaces().ensure(KeyspaceSpec.strong("jobs").fullHistory());
    return client.keyspace("jobs").queue("q");
  }

  private static Capstan connect(ThreeNodes cluster) {
    return Capstan.builder().seeds(cluster.addresses()).deadline(Await.LONGEST).build();
  }
}

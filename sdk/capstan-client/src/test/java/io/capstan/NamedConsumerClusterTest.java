package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.client.CapstanClient;
import io.capstan.ring.Token;
import io.capstan.runtime.Poll;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ChangeShardsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Handovers under load, on three nodes. */
@Tag("slow")
@Timeout(300)
class NamedConsumerClusterTest {
  @Test
  void eachChangeTakesEffectOnceAndInOrderThroughJoinsKillsASplitAndAFailover(
      @TempDir Path directory) throws IOException {
    try (ThreeNodes cluster = ThreeNodes.serving(directory, "--strong-shards=1");
        ConsumerFixture test = new ConsumerFixture(String.join(",", cluster.addresses()))) {
      Map<String, List<Long>> heard = new ConcurrentHashMap<>();
      Supplier<ConsumerHandle> listener =
          () ->
              test.client
                  .consumer("listener", test.source)
                  .instanceTimeout(Duration.ofMinutes(2))
                  .listen(event ->
                      heard
                          .computeIfAbsent(event.key(), key -> new CopyOnWriteArrayList<>())
                          .add(Long.valueOf(event.value().orElseThrow())));
      ConsumerHandle firstListener = listener.get();
      Capstan killed = test.open(test.builder());
      startCounting(test, killed);
      ConsumerHandle closed = startCounting(test, test.client);

      underLoad(
          test,
          () -> {
            var unused = listener.get();
            startCounting(test, test.open(test.builder()));
            test.awaitOwners(3);
            split(test.raw);
            killed.close();
            test.awaitOwners(2);
            firstListener.close();
            cluster.stop(Fixtures.leader(cluster));
            closed.close();
            test.awaitOwners(1);
          });

      test.awaitCaughtUp();
      Await.untilPollingSlowly(
          "the listener has caught up",
          () -> test.client.consumer("listener", test.source).lag().isZero());
      assertEquals(Optional.empty(), test.effects.get("misordered"));
      test.source
          .at(Level.STRONG)
          .scan()
          .forEach(row -> {
            assertEquals(Optional.of(row.value()), test.effects.get(row.key()));
            assertEquals(
                LongStream.rangeClosed(1, Long.parseLong(row.value())).boxed().toList(),
                heard.get(row.key()));
          });
    }
  }

  /** Starts an instance that counts each key's changes, whose values are 1, 2 and so on. */
  private static ConsumerHandle startCounting(ConsumerFixture test, Capstan client) {
    var counts = client.keyspace(test.effects.name(), Codec.utf8(), Codec.number());
    return test.consumer(client)
        .instanceTimeout(Duration.ofSeconds(4))
        .transact((tx, event) -> {
          long count = tx.get(counts, event.key()).orElse(0L) + 1;
          tx.put(
              counts,
              count == Long.parseLong(event.value().orElseThrow()) ? event.key() : "misordered",
              count);
        });
  }

  /** Runs the faults during rounds in which 100 callers increment one key, and 20 their own. */
  private static void underLoad(ConsumerFixture test, Runnable faults) {
    var done =
        Callers.start(() -> {
          faults.run();
          return true;
        });
    do {
      var unused = Callers.run(120, i -> test.source.increment(i < 100 ? "hot" : "key" + i, 1));
    } while (!done.isDone() && Poll.system().pause());
    done.join();
  }

  private static void split(CapstanClient operator) {
    Await.result(
        operator
            .admin()
            .changeShards(
                ChangeShardsRequest.newBuilder()
                    .setSplit(ChangeShardsRequest.Split.newBuilder().setShard(0))
                    .build()));
    Await.untilPollingSlowly(
        "the shard has split",
        () -> Await.result(operator.cluster()).shards().get(0).getSlices() < Token.SLICES);
  }
}

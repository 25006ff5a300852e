package io.capstan.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.Capstan;
import io.capstan.ConsumerHandle;
import io.capstan.Keyspace;
import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Two instances of a transactional consumer, on opposite sides of partitions. Every change
 * increments a counter, and its effect appends the new count to a list.
 */
@Tag("slow")
@Tag("feed")
@Timeout(420)
@CapstanCluster(nodes = 3)
class ConsumerFaultsIT {
  private static final List<String> KEYS = IntStream.range(0, 16).mapToObj(i -> "k" + i).toList();

  /** The nodes whose instance has called its handler since this set was cleared. */
  private final Set<String> active = ConcurrentHashMap.newKeySet();

  private long rounds;

  @Test
  void eachChangeTakesEffectOnceAndInOrder(TestCluster cluster) {
    cluster.keyspaces().ensure(KeyspaceSpec.strong("counters").feed(Duration.ofHours(1)));
    cluster.keyspaces().ensure(KeyspaceSpec.strong("effects"));
    Capstan writer = cluster.client();
    try (Capstan first = clientBeside(cluster, "n1");
        Capstan second = clientBeside(cluster, "n2");
        ConsumerHandle unusedFirst = startInstance(first, "n1");
        ConsumerHandle unusedSecond = startInstance(second, "n2")) {
      writeUntilBothAreActive(writer);
      underLoad(writer, () -> cluster.reshard(3));
      underLoad(writer, () -> cluster.cutOff("n1"));
      underLoad(writer, cluster::heal);
      writeUntilBothAreActive(writer);
      underLoad(writer, () -> cluster.kill("n2"));
      underLoad(
          writer,
          () -> {
            cluster.restart("n2");
            cluster.awaitReady();
            cluster.reshard(2);
          });
      writeUntilBothAreActive(writer);
      awaitEffects(writer);
    }
    KEYS.forEach(key -> assertEquals(expectedEffects(), effects(writer, key), key));
  }

  private static Capstan clientBeside(TestCluster cluster, String node) {
    return Capstan.builder()
        .seeds(cluster.address(node))
        .seedsOnly()
        .deadline(Duration.ofSeconds(30))
        .build();
  }

  private ConsumerHandle startInstance(Capstan client, String node) {
    Keyspace<String, String> effects = client.keyspace("effects");
    return client
        .consumer("lists", client.keyspace("counters"))
        .instanceTimeout(Duration.ofSeconds(4))
        .transact((tx, event) -> {
          active.add(node);
          tx.put(
              effects,
              event.key(),
              tx.get(effects, event.key()).orElse("") + event.value().orElseThrow() + " ");
        });
  }

  /** Writes during and after a step, and waits for the effects, which may need a takeover. */
  private void underLoad(Capstan writer, Runnable step) {
    writeRound(writer);
    CompletableFuture<?> done = CompletableFuture.runAsync(step);
    do {
      writeRound(writer);
    } while (!done.isDone());
    done.join();
    writeRound(writer);
    awaitEffects(writer);
  }

  private void writeUntilBothAreActive(Capstan writer) {
    active.clear();
    while (active.size() < 2) {
      writeRound(writer);
    }
  }

  private void writeRound(Capstan writer) {
    rounds++;
    KEYS.forEach(key -> assertEquals(rounds, writer.keyspace("counters").increment(key, 1)));
  }

  private void awaitEffects(Capstan reader) {
    String expected = expectedEffects();
    for (String key : KEYS) {
      String found;
      do {
        found = effects(reader, key);
        assertTrue(expected.startsWith(found), key + " has the effects " + found);
      } while (!found.equals(expected));
    }
  }

  private String expectedEffects() {
    return LongStream.rangeClosed(1, rounds)
        .mapToObj(count -> count + " ")
        .collect(Collectors.joining());
  }

  private static String effects(Capstan reader, String key) {
    return reader.keyspace("effects").at(Level.STRONG).get(key).orElse("");
  }
}

package io.capstan.server.coordinator.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Timers;
import io.capstan.server.eventual.feed.MergeFeeds;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.WatchPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** A watch from the region eu, which has three of each slice's four replicas. */
class EventualWatchTest {
  private static final List<String> EU = List.of("eu1", "eu2", "eu3");
  private static final List<String> REPLICAS = List.of("eu1", "eu2", "eu3", "us1");

  private final ClusterState state = cluster();
  private final Keyspace keyspace = state.keyspace("eventual", 0);
  private final WatchPosition now = WatchStarts.origin(state, keyspace);
  private final Map<String, MergeFeeds> feeds = new HashMap<>();
  private final Set<String> down = new HashSet<>();
  private final List<String> asked = new ArrayList<>();
  private final List<Runnable> pauses = new ArrayList<>();
  private final EventualWatch.Environment environment =
      new EventualWatch.Environment(() -> state, this::read, this::pause);

  @Test
  void aWatchReadsOnlyItsRegionWhileAReplicaThereResponds() {
    down.addAll(List.of("eu1", "eu2"));
    assertEquals(Set.of("eu3"), open(now).position().getNodesMap().keySet());
    assertEquals(EU, asked);
  }

  @Test
  void aWatchStartsInTheOtherRegionsIfItsOwnIsDown() {
    down.addAll(EU);
    KeyspaceWatch watch = open(now);
    assertEquals(Set.of("us1"), watch.position().getNodesMap().keySet());
    assertEquals(REPLICAS, asked, "no node costs a second timeout");
    assertEquals(4, watch.newReaders().size());
    assertEquals(watch.position(), open(watch.position()).position());
  }

  @Test
  void aWatchDoesNotStartIfAllRegionsAreDown() {
    down.addAll(REPLICAS);
    assertFails(Failure.UNAVAILABLE, () -> open(now));
  }

  @Test
  void aBookmarkWaitsForItsRegion() {
    WatchPosition bookmark = open(now).position();
    down.addAll(EU);
    assertFails(Failure.UNAVAILABLE, () -> open(bookmark));
    down.clear();
    assertEquals(bookmark, open(bookmark).position());
  }

  @Test
  void aPageIsRefusedOnceTheCallerHasLostAccess() {
    KeyspaceWatch watch =
        open(
            now,
            () -> {
              throw CapstanException.of(Failure.PERMISSION_DENIED, "revoked");
            });
    KeyspaceWatch.Page page = watch.newReaders().get(0).read(0).toCompletableFuture().join();
    assertEquals(
        Failure.PERMISSION_DENIED, assertThrows(CapstanException.class, page::consume).failure());
  }

  /** A front end holds a permit or memory during such a read, for which other watches wait. */
  @Test
  void aFailedReadOfAWithheldPageEndsBeforeThePause() {
    down.addAll(List.of("eu1", "eu2"));
    KeyspaceWatch watch = open(now);
    WatchPosition before = watch.position();
    environment.suspects().clear();
    down.add("eu3");
    List<CompletableFuture<KeyspaceWatch.Page>> polls = new ArrayList<>();
    for (KeyspaceWatch.Reader reader : watch.newReaders()) {
      var large = reader.read(0).toCompletableFuture();
      assertTrue(large.isDone());
      assertEquals(List.of(), large.join().consume());
      polls.add(reader.read(1).toCompletableFuture());
    }
    assertEquals(before, watch.position());
    assertTrue(polls.stream().noneMatch(CompletableFuture::isDone), "each replica gets its pause");

    pauses.forEach(Runnable::run);
    CapstanException end =
        assertThrows(CapstanException.class, () -> polls.forEach(poll -> poll.join().consume()));
    assertEquals(Failure.UNAVAILABLE, end.failure());
  }

  @Test
  void onlyTheFirstWatchWaitsForTheWithheldPageOfAFailedReplica() {
    List<KeyspaceWatch.Reader> first = open(now).newReaders();
    KeyspaceWatch watch = open(now);
    List<KeyspaceWatch.Reader> second = watch.newReaders();
    WatchPosition before = watch.position();
    down.addAll(EU);
    asked.clear();
    readWithheldPages(first);
    readWithheldPages(second);
    assertEquals(EU, asked.stream().sorted().toList());
    assertEquals(before, watch.position());

    down.clear();
    open(now); // Any successful read ends the suspicion.
    asked.clear();
    readWithheldPages(second);
    assertEquals(EU, asked.stream().sorted().toList());
  }

  private static void readWithheldPages(List<KeyspaceWatch.Reader> readers) {
    for (KeyspaceWatch.Reader reader : readers) {
      assertEquals(List.of(), reader.read(0).toCompletableFuture().join().consume());
    }
  }

  private Timers.Timer pause(Duration delay, Runnable task) {
    pauses.add(task);
    return () -> pauses.remove(task);
  }

  private static void assertFails(Failure expected, Executable call) {
    assertEquals(
        expected, CapstanException.from(assertThrows(CompletionException.class, call)).failure());
  }

  private KeyspaceWatch open(WatchPosition from) {
    return open(from, () -> {});
  }

  private KeyspaceWatch open(WatchPosition from, Runnable authorization) {
    return new EventualWatch(
            environment,
            authorization,
            new KeyspaceWatch.EventualOptions("eu", () -> 1 << 20),
            keyspace,
            KeyRange.getDefaultInstance(),
            from)
        .open()
        .toCompletableFuture()
        .join();
  }

  private CompletionStage<ReadMergesResponse> read(String node, ReadMergesRequest request) {
    asked.add(node);
    return down.contains(node)
        ? CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "down"))
        : feeds
            .computeIfAbsent(node, id -> new MergeFeeds(() -> 1, Runnable::run))
            .read(request.getKeyspaceIncarnation(), request, Timers.system());
  }

  private static ClusterState cluster() {
    var metadata = Gateways.cluster(Feature.LATEST_FORMAT).metadata().toBuilder().clearNodes();
    REPLICAS.forEach(
        id -> metadata.addNodesBuilder().setId(id).setRegion(id.substring(0, 2)).setWeight(1));
    metadata.addRegionsBuilder().setName("eu").setReplicas(3);
    metadata.addRegionsBuilder().setName("us").setReplicas(1);
    metadata.getShardsBuilderList().forEach(shard -> shard.clearReplicas().addAllReplicas(EU));
    metadata
        .getSlicesBuilderList()
        .forEach(slice -> slice.clearReplicas().addAllReplicas(REPLICAS));
    return new ClusterState(metadata.build());
  }
}

package io.capstan.server.eventual.antientropy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.hints.HintDelivery;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.ingest.BulkCopy;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RoundTripCounter;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.Completeness.Loss;
import io.capstan.server.eventual.replica.CountedReplica;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The rebuild of a node that has lost rows, and its return to quorums. */
@Timeout(60)
class RebuildTest {
  private static final int SLICE = 7;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  @TempDir Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private final FakeReplica here = new FakeReplica();
  private final FakeReplica b = new FakeReplica();
  private final FakeReplica c = new FakeReplica();
  private final Map<String, FakeReplica> others = Map.of("b", b, "c", c);
  private final Map<String, Replica> reached = new HashMap<>(others);
  private final ManualScheduler timers = new ManualScheduler();
  private final List<BulkCopy.Wanted> copied = new CopyOnWriteArrayList<>();
  private final Set<KeyspaceSlice> postponed = new HashSet<>();
  private final BulkCopy bulk =
      new BulkCopy() {
        @Override
        public BulkCopy.Result copy(List<BulkCopy.Wanted> slices) {
          copied.addAll(slices);
          return new BulkCopy.Result(postponed, Set.of());
        }
      };
  private PeerTimeout timeout = PeerTimeout.of(TIMEOUT);
  private Completeness completeness;
  private Replica counted;
  private Rebuild rebuild;

  @BeforeEach
  void lose() throws IOException {
    completeness = Completeness.of(FileOps.system(), directory);
    completeness.lost("a test took them", Randoms.seeded(1));
    counted = new CountedReplica(here, completeness);
    List<Held> held =
        List.of(new Held(new KeyspaceSlice(2, SLICE), QuorumRule.of(List.of("b", "c"), 2)));
    rebuild = rebuild(held, Runnable::run);
  }

  private Rebuild rebuild(List<Held> held, Executor background) {
    return new Rebuild(
        completeness,
        here,
        node -> Optional.ofNullable(reached.get(node)),
        () -> Optional.of(held),
        bulk,
        new LongOperations(nanos::get),
        timeout,
        () -> {},
        nanos::get,
        background,
        timers);
  }

  @AfterEach
  void close() {
    rebuild.close();
    timers.shutdownNow();
    here.close();
    others.values().forEach(FakeReplica::close);
  }

  private static ReplicaKey key(String key) {
    return new ReplicaKey(2, SLICE, ByteString.copyFromUtf8(key));
  }

  private static Row row(long millis, String value) {
    return Row.of(new Stamp(HybridTime.ofMillis(millis), 0, 0, 0), ByteString.copyFromUtf8(value));
  }

  private void tickAfter(Duration more) {
    nanos.addAndGet(more.toNanos());
    timers.tick();
  }

  @Test
  void aRebuildEndsAfterATwoWayMergeWithBothPeers() {
    here.with(key("only here"), row(1, "v")).with(key("newer here"), row(3, "v"));
    b.with(key("b"), row(1, "v")).with(key("newer here"), row(2, "v"));
    c.with(key("c"), Row.tombstone(LastWriteWins.stamp(row(4, ""))));
    c.outOfReach(true);
    tickAfter(TIMEOUT);
    assertTrue(here.held(key("b")).isPresent(), "one of the two is merged");
    assertTrue(completeness.loss().isPresent(), "one of the two is not enough");
    c.outOfReach(false);
    tickAfter(Duration.ZERO);
    assertEquals(Optional.empty(), completeness.loss());
    assertTrue(here.held(key("c")).isPresent());
    for (FakeReplica other : others.values()) {
      assertEquals(Optional.of(row(1, "v")), other.held(key("only here")));
      assertEquals(Optional.of(row(3, "v")), other.held(key("newer here")));
    }
  }

  @Test
  void aPeerWithAFullDiskDoesNotBlockTheRebuild() {
    here.with(key("only here"), row(1, "v"));
    b.with(key("b"), row(1, "v")).full(true);
    tickAfter(TIMEOUT);
    assertTrue(here.held(key("b")).isPresent());
    assertEquals(Optional.empty(), completeness.loss());
  }

  @Test
  void slicesDoNotWaitForEachOther() {
    rebuild.close();
    List<Held> two =
        List.of(
            new Held(new KeyspaceSlice(2, SLICE), QuorumRule.of(List.of("b"), 1)),
            new Held(new KeyspaceSlice(2, SLICE + 1), QuorumRule.of(List.of("b"), 1)));
    Row row = row(1, "v");
    b.with(key("k"), row).with(new ReplicaKey(2, SLICE + 1, key("k").key()), row).mute(true);
    reached.put(
        "b",
        new ForwardingReplica(b) {
          @Override
          public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
            return b.among(List.of()).sum(keyspaceIncarnation, slice); // Only pages are withheld.
          }
        });
    ExecutorService background = Threads.fixed("test-rebuild", Rebuild.THREADS);
    try (Rebuild several = rebuild(two, background)) {
      tickAfter(TIMEOUT);
      Await.until("requests for both slices are in flight", () -> b.unanswered() == 2);
      assertEquals(Optional.empty(), several.obstacle());
    } finally {
      background.shutdownNow();
    }
  }

  @Test
  void emptyKeyspacesShareARoundTrip() {
    rebuild.close();
    RoundTripCounter roundTrips = new RoundTripCounter();
    timeout = roundTrips.timeout();
    reached.replaceAll((node, replica) -> roundTrips.remote(replica));
    List<Held> held = new ArrayList<>();
    for (int keyspace = 2; keyspace < 22; keyspace++) {
      held.add(new Held(new KeyspaceSlice(keyspace, SLICE), QuorumRule.of(List.of("b", "c"), 2)));
    }
    c.with(key("k"), row(1, "v"));
    rebuild = rebuild(held, Runnable::run);

    tickAfter(timeout.limit());

    assertEquals(Optional.empty(), completeness.loss());
    assertEquals(Optional.of(row(1, "v")), here.held(key("k")));
    assertEquals(2, roundTrips.count(), "one for all digests, and one for the slice that differs");
  }

  @Test
  void aBlockedRebuildReportsTheReplicaAndTheCause() {
    b.store.write(new RowStore.Batch().put(key("damaged").toBytes(), new byte[20]));
    tickAfter(TIMEOUT);
    assertTrue(completeness.loss().isPresent());
    String obstacle = rebuild.obstacle().orElse("nothing");
    assertTrue(obstacle.contains("slice 7"), obstacle);
    assertTrue(obstacle.contains("with b: CORRUPT_ROW"), obstacle);
    b.store.write(new RowStore.Batch().delete(key("damaged").toBytes()));
    tickAfter(Duration.ofSeconds(1));
    assertEquals(Optional.empty(), completeness.loss());
    assertEquals(Optional.empty(), rebuild.obstacle());
  }

  @Test
  void anIncompletePeerDoesNotCountAsASource(@TempDir Path peerDirectory) throws IOException {
    Completeness peerCompleteness = Completeness.of(FileOps.system(), peerDirectory);
    peerCompleteness.lost("the same test", Randoms.seeded(3));
    reached.put("b", new CountedReplica(b, peerCompleteness));
    tickAfter(TIMEOUT);
    assertTrue(completeness.loss().isPresent());
    peerCompleteness.clearLoss();
    tickAfter(Duration.ofSeconds(1));
    assertEquals(Optional.empty(), completeness.loss());
  }

  @Test
  void aRebuildWaitsForWritesInFlightBeforeTheLoss() {
    tickAfter(TIMEOUT.minusNanos(1));
    assertTrue(completeness.loss().isPresent());
    tickAfter(Duration.ofNanos(1));
    assertEquals(Optional.empty(), completeness.loss());
  }

  @Test
  void theCopyOverlapsTheWaitAndPrecedesTheComparison() {
    postponed.add(new KeyspaceSlice(2, SLICE));
    tickAfter(Duration.ZERO);
    assertEquals(List.of("b", "c"), copied.get(0).sources());

    tickAfter(TIMEOUT);
    assertTrue(completeness.loss().isPresent());

    postponed.clear();
    tickAfter(TIMEOUT);
    assertEquals(Optional.empty(), completeness.loss());
  }

  @Test
  void aNewLossRestartsTheRebuildAndItsDelay() throws IOException {
    tickAfter(TIMEOUT);
    assertEquals(Optional.empty(), completeness.loss());
    b.with(key("b"), row(1, "v"));
    c.outOfReach(true);
    completeness.lost("a repair left rows out", Randoms.seeded(2));
    tickAfter(Duration.ofHours(1));
    tickAfter(TIMEOUT.minusNanos(1));
    assertEquals(Optional.empty(), here.held(key("b")));
    tickAfter(Duration.ofNanos(1));
    assertTrue(here.held(key("b")).isPresent());
    assertTrue(completeness.loss().isPresent(), "c was merged before this loss only");
    c.outOfReach(false);
    tickAfter(Duration.ofSeconds(1));
    assertEquals(Optional.empty(), completeness.loss());
  }

  @Test
  void aLossRecordedJustAfterTheStartWaitsOnlyOnce() throws IOException {
    completeness.lost("its disk was replaced", Randoms.seeded(2));
    tickAfter(Duration.ZERO);
    tickAfter(TIMEOUT);
    assertEquals(Optional.empty(), completeness.loss());
  }

  @Test
  void aNewLossDoesNotWaitForTheBackoffOfAnEarlierOne() throws IOException {
    c.outOfReach(true);
    for (int i = 0; i < 10; i++) {
      tickAfter(Duration.ofMinutes(1));
    }
    c.outOfReach(false);
    completeness.lost("a repair left rows out", Randoms.seeded(2));
    tickAfter(Duration.ZERO);
    tickAfter(TIMEOUT);
    assertEquals(Optional.empty(), completeness.loss());
  }

  @Test
  void aLossSurvivesARestartUntilTheRebuildEnds() throws IOException {
    Completeness later = Completeness.of(FileOps.system(), directory);
    assertEquals(completeness.loss(), later.loss());
    tickAfter(TIMEOUT);
    assertEquals(Optional.empty(), Completeness.of(FileOps.system(), directory).loss());
  }

  @Test
  void aSecondLossGetsANewIdAndKeepsBothCauses() throws IOException {
    Loss first = completeness.loss().orElseThrow();
    completeness.lost("a second test took more", Randoms.seeded(2));
    Loss both = completeness.loss().orElseThrow();
    assertNotEquals(first.id(), both.id());
    assertEquals("a test took them; a second test took more", both.found());
    assertEquals(Optional.of(both), Completeness.of(FileOps.system(), directory).loss());
  }

  @Test
  void anIncompleteReplicaStoresWritesButCountsInNoQuorum() {
    assertEquals(Failure.NOT_CAUGHT_UP, Await.code(counted.store(key("k"), row(1, "v"))));
    assertEquals(Optional.of(row(1, "v")), here.held(key("k")));
    assertEquals(Failure.NOT_CAUGHT_UP, Await.code(counted.read(key("k"))));
    tickAfter(TIMEOUT);
    assertEquals(Optional.of(row(1, "v")), Await.result(counted.read(key("k"))));
    assertFalse(Await.result(counted.store(key("k"), row(2, "v"))).superseded());
  }

  @Test
  void aHintIsDeletedOnceAnIncompleteReplicaStoresIt() {
    HintStore hints = new HintStore(b.store, b.writer(), 10, 1 << 20, () -> true);
    hints.keep("here", key("k"), row(1, "v"));
    Await.until("the hint is kept", () -> hints.total() == 1);
    try (HintDelivery delivery =
        new HintDelivery(hints, node -> Optional.of(counted), () -> 0, Runnable::run, timers)) {
      timers.tick();
      Await.until("the hint is gone", () -> hints.total() == 0);
      assertEquals(Optional.of(row(1, "v")), here.held(key("k")), delivery::toString);
    }
  }
}

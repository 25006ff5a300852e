package io.capstan.server.eventual.antientropy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Blocking;
import io.capstan.runtime.Threads;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.RepairingReplica;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Repairs with a peer in the same region and two in others. */
@Timeout(60)
class DistantRepairTest {
  private static final List<KeyspaceSlice> SLICES =
      IntStream.range(0, 256).mapToObj(slice -> new KeyspaceSlice(2, slice)).toList();
  private static final ReplicaKey KEY = new ReplicaKey(2, 7, ByteString.copyFromUtf8("k"));
  private static final Row ROW = Row.of(new Stamp(new HybridTime(1), 0, 0, 0), KEY.key());

  private final FakeReplica here = new FakeReplica();
  private final FakeReplica near = new FakeReplica();
  private final FakeReplica us = new FakeReplica().distant(70);
  private final FakeReplica ap = new FakeReplica().distant(180);
  private final Map<String, Replica> peers = Map.of("near", near, "us", us, "ap", ap);
  private final ExecutorService threads = Threads.onDemand("distant");
  private final PeerTimeout timeout =
      new PeerTimeout(Duration.ofMinutes(5), Blocking.THREAD, threads);
  private final ManualScheduler timers = new ManualScheduler();
  private final AtomicLong nanos = new AtomicLong();
  private final AntiEntropy antiEntropy =
      new AntiEntropy(
          here,
          this::peer,
          node -> SLICES,
          () -> List.of("ap", "us", "near"),
          new DistantPeers() {
            @Override
            public String region(String peer) {
              return peer.equals("near") ? "" : peer;
            }
          },
          Duration.ofMinutes(10),
          timeout,
          () -> {},
          nanos::get,
          Runnable::run,
          timers);

  @AfterEach
  void close() {
    antiEntropy.close();
    threads.shutdownNow();
    timers.shutdownNow();
    List.of(here, near, us, ap).forEach(FakeReplica::close);
  }

  private Optional<Replica> peer(String node) {
    return Optional.ofNullable(peers.get(node));
  }

  @Test
  void aSilentRegionDelaysNoOtherPeerAndIsAskedForAllDigestsAtOnce() {
    here.with(KEY, ROW);
    ap.mute(true);

    timers.tick();

    assertEquals(Optional.of(ROW), near.held(KEY));
    Await.until("the other region is repaired", () -> us.held(KEY).isPresent());
    Await.until("all digests are requested", () -> ap.unanswered() == SLICES.size());
  }

  @Test
  void aRequestedRepairStartsBeforeTheIntervalAndReportsItsEnd() {
    awaitRepair();
    here.with(KEY, ROW);
    nanos.addAndGet(Duration.ofSeconds(5).toNanos());
    assertTrue(antiEntropy.repairWithin(Duration.ofSeconds(5), "ap"::equals));

    awaitRepair();

    assertEquals(Optional.of(ROW), ap.held(KEY));
  }

  private void awaitRepair() {
    Await.until(
        "the repair is done",
        () -> {
          timers.tick();
          return antiEntropy.repairWithin(Duration.ZERO, "ap"::equals);
        });
  }

  @Test
  void sourcesAreTriedFromTheNearestUntilOneSucceeds() throws Exception {
    List<String> tried = new ArrayList<>();

    List<String> merged =
        new NearestFirst(this::peer, timeout)
            .merge(List.of("ap", "us", "near"), node -> tried.add(node) && !node.equals("near"));

    assertEquals(List.of("near", "us", "ap"), tried);
    assertEquals(List.of("us", "ap"), merged);
  }

  @Test
  void aCorruptRowIsNotReplacedWithoutTheNeighborThatHasALocalWrite() {
    here.store.write(new RowStore.Batch().put(KEY.toBytes(), new byte[20]));
    near.with(KEY, ROW).outOfReach(true);
    Replica repairing =
        here.repairingFrom(
            new RepairingReplica.Others(
                List.of(near, us, ap), responders -> responders.contains(near)));
    Row older = Row.of(new Stamp(HybridTime.ZERO, 1, 0, 0), ByteString.EMPTY);

    assertEquals(Failure.CORRUPT_ROW, Await.code(repairing.store(KEY, older)));
    near.outOfReach(false);
    assertTrue(Await.result(repairing.store(KEY, older)).superseded());
  }
}

package io.capstan.server.eventual.antientropy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.remote.RemoteReplica;
import io.capstan.server.eventual.remote.ReplicaRequests;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Anti-entropy between a local and a remote replica of a slice, and its network cost. */
@Timeout(60)
class SliceComparisonTest {
  private static final int KEYSPACE = 2;
  private static final int SLICE = 9;
  private static final int ROWS = 4000;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[100]);

  private final FakeReplica here = new FakeReplica();
  private final FakeReplica there = new FakeReplica();
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong requests = new AtomicLong();
  private final ReplicaRequests answering =
      new ReplicaRequests(
          there, (incarnation, slice, epoch) -> {}, Tracing.OFF, there.purgeParticipant());
  private final RemoteReplica remote =
      new RemoteReplica(
          () -> true,
          request -> {
            requests.incrementAndGet();
            bytes.addAndGet(request.build().getSerializedSize());
            return answering
                .answer(request.build())
                .thenApply(answer -> {
                  bytes.addAndGet(answer.getSerializedSize());
                  return answer;
                });
          },
          Ticker.system());
  private final SplittableRandom random = new SplittableRandom(1);
  private static final List<ReplicaKey> KEYS =
      IntStream.iterate(0, n -> n + 1)
          // Pads to nine digits. A format string would take seconds for a million candidates.
          .mapToObj(n -> "user-" + Integer.toString(1_000_000_000 + n).substring(1))
          .map(ByteString::copyFromUtf8)
          .filter(key -> Token.sliceOf(key.toByteArray()) == SLICE)
          .limit(ROWS)
          .map(key -> new ReplicaKey(KEYSPACE, SLICE, key))
          .toList();

  @AfterEach
  void close() {
    here.close();
    there.close();
  }

  private static Row row(long millis) {
    return Row.of(new Stamp(HybridTime.ofMillis(millis), 1, 2, millis), VALUE);
  }

  private void fillBoth() {
    fill(here);
    fill(there);
  }

  private static void fill(FakeReplica replica) {
    RowStore.Batch rows = new RowStore.Batch();
    for (ReplicaKey key : KEYS) {
      rows.put(key.toBytes(), RowCodec.encode(key.toBytes(), row(1)));
    }
    replica.store.write(rows);
  }

  private int compare() throws Exception {
    bytes.set(0);
    return new SliceComparison(here, remote, PeerTimeout.of(Duration.ofSeconds(10)))
        .compare(KEYSPACE, SLICE);
  }

  @Test
  void equalReplicasExchangeOnlyDigests() throws Exception {
    fillBoth();
    assertEquals(0, compare());
    assertTrue(bytes.get() < 100, bytes + " bytes");
  }

  @Test
  void repairCostsAtMostTwiceTheBytesOfTheDifferingRows() throws Exception {
    fillBoth();
    bytes.set(0);
    // Measures the cost of sending only these rows, by writing them to another keyspace.
    for (int i = 0; i < ROWS / 100; i++) {
      ReplicaKey key = KEYS.get(random.nextInt(ROWS));
      Row later = row(2 + i);
      here.with(key, later);
      remote
          .store(new ReplicaKey(KEYSPACE + 1, SLICE, key.key()), later)
          .toCompletableFuture()
          .join();
    }
    long needed = bytes.get();
    assertTrue(compare() > ROWS / 200);
    assertTrue(bytes.get() <= 2 * needed, bytes + " bytes where " + needed + " were needed");
    assertEquals(0, compare());
  }

  @Test
  void rowsGoToWhicheverSideLacksThem() throws Exception {
    fillBoth();
    ReplicaKey mine = KEYS.get(1);
    ReplicaKey its = KEYS.get(2);
    here.with(mine, row(7));
    there.with(its, row(8));
    assertEquals(2, compare());
    assertEquals(Optional.of(row(7)), there.held(mine));
    assertEquals(Optional.of(row(8)), here.held(its));
  }

  @Test
  void aNewReplicaFetchesPagesAndKeepsItsNewerRows() throws Exception {
    fill(there);
    ReplicaKey written = KEYS.get(1);
    here.with(written, row(7));

    AtomicLong pauses = new AtomicLong();
    PeerTimeout timeout = PeerTimeout.of(Duration.ofSeconds(10));

    assertEquals(
        ROWS,
        SliceComparison.forMove(here, remote, timeout, pauses::incrementAndGet)
            .compare(KEYSPACE, SLICE));
    assertEquals(ROWS / Limits.SCAN_ROWS_MAX, pauses.get());

    assertTrue(requests.get() < 20, requests + " requests");
    assertEquals(Optional.of(row(7)), here.held(written));
    assertEquals(Optional.of(row(7)), there.held(written));
    assertEquals(0, compare());
  }

  @Test
  void aLateRowOfASliceThatHasLeftIsHandedOverAndNothingIsFetched() throws Exception {
    fill(there);
    here.with(KEYS.get(1), row(7));
    PeerTimeout timeout = PeerTimeout.of(Duration.ofSeconds(10));

    assertEquals(
        1, SliceComparison.forLeaving(here, remote, timeout, () -> {}).compare(KEYSPACE, SLICE));

    assertEquals(Optional.of(row(7)), there.held(KEYS.get(1)));
    assertEquals(Optional.empty(), here.held(KEYS.get(2)));
    assertTrue(bytes.get() < 1_000, bytes + " bytes");
  }

  @Test
  void theHigherWriterIdBreaksATimestampTieOnEitherSide() throws Exception {
    fillBoth();
    Row earlier = Row.of(new Stamp(HybridTime.ofMillis(7), 1, 0, 0), VALUE);
    Row later = Row.of(new Stamp(HybridTime.ofMillis(7), 2, 0, 0), VALUE);
    here.with(KEYS.get(1), earlier);
    there.with(KEYS.get(1), later);
    here.with(KEYS.get(2), later);
    there.with(KEYS.get(2), earlier);

    assertTrue(compare() >= 2);

    assertEquals(Optional.of(later), here.held(KEYS.get(1)));
    assertEquals(Optional.of(later), there.held(KEYS.get(2)));
  }

  @Test
  void movesAndRebuildsFindARowWhoseShortDigestsCollide() throws Exception {
    try (FakeReplica lookalike = new FakeReplica()) {
      fillBoth();
      fill(lookalike);
      // The short digests of the peer are those of a replica without the hidden row.
      Replica colliding =
          new ForwardingReplica(remote) {
            @Override
            public CompletionStage<MerkleResponse> tree(MerkleRequest request) {
              return request.isProof() ? super.tree(request) : lookalike.tree(request);
            }
          };
      ReplicaKey visible = KEYS.get(1);
      ReplicaKey hidden = KEYS.get(2);
      PeerTimeout timeout = PeerTimeout.of(Duration.ofSeconds(30));
      long millis = 1;
      for (SliceComparison comparison :
          List.of(
              SliceComparison.forMove(here, colliding, timeout, () -> {}),
              SliceComparison.forLeaving(here, colliding, timeout, () -> {}),
              SliceComparison.forRebuild(here, colliding, timeout, () -> {}))) {
        Row later = row(++millis);
        lookalike.with(visible, later);
        there.with(visible, later).with(hidden, later);

        assertEquals(2, comparison.compare(KEYSPACE, SLICE));
        assertEquals(Optional.of(later), here.held(hidden));
        lookalike.with(hidden, later);
      }
    }
  }

  @Test
  void repairWorksWithAnOlderPeerThatSendsFullStamps() throws Exception {
    fillBoth();
    there.with(KEYS.get(1), row(7));
    Replica older =
        new RemoteReplica(
            () -> true,
            request -> {
              if (request.hasKnown()) {
                request.getKnownBuilder().clearTimesOnly();
              }
              return answering.answer(request.build());
            },
            Ticker.system());

    assertEquals(
        1,
        new SliceComparison(here, older, PeerTimeout.of(Duration.ofSeconds(10)))
            .compare(KEYSPACE, SLICE));
    assertEquals(Optional.of(row(7)), here.held(KEYS.get(1)));
  }

  @Test
  void rowsFromAnotherRegionAreReadInBatchesOfLimitedSize() throws Exception {
    fill(there);
    Row large = Row.of(row(2).version(), ByteString.copyFrom(new byte[1 << 20]));
    KEYS.subList(0, 3).forEach(key -> there.with(key, large));
    Replica distant =
        new ForwardingReplica(remote) {
          @Override
          public long distanceNanos() {
            return 1;
          }
        };

    assertEquals(
        ROWS,
        new SliceComparison(here, distant, PeerTimeout.of(Duration.ofSeconds(30)))
            .compare(KEYSPACE, SLICE));

    assertTrue(requests.get() < 30, requests + " requests");
    assertEquals(0, compare());
  }
}

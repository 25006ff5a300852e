package io.capstan.server.eventual.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.replica.HintTotals;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Writes to three replicas, some with full disks, and the space limits of hints. */
@Timeout(60)
class FullDisksTest {
  private static final long HINT_BYTES_MAX = 1000;

  private final FakeReplica a = new FakeReplica();
  private final FakeReplica b = new FakeReplica();
  private final FakeReplica c = new FakeReplica();
  private final Map<String, FakeReplica> replicas = Map.of("a", a, "b", b, "c", c);
  private final Ticker ticker = Ticker.system();
  private final ScheduledExecutorService timers = Threads.scheduler("test-timer");
  private final AtomicBoolean room = new AtomicBoolean(true);
  private final HintStore hints =
      new HintStore(a.store, a.writer(), 100, HINT_BYTES_MAX, room::get);
  private final QuorumOperations quorum =
      new QuorumOperations(
          node -> Optional.ofNullable(replicas.get(node)),
          hints,
          ticker,
          timers,
          Duration.ofSeconds(1),
          new RoundTrips(),
          incarnation -> false);

  @AfterEach
  void close() {
    quorum.close();
    timers.shutdownNow();
    replicas.values().forEach(FakeReplica::close);
  }

  private static ReplicaKey key(String key) {
    return new ReplicaKey(2, 7, ByteString.copyFromUtf8(key));
  }

  private static Row row(int bytes) {
    return Row.of(stamp(1), ByteString.copyFrom(new byte[bytes]));
  }

  private static Stamp stamp(long time) {
    return new Stamp(new HybridTime(time), 0, 0, 0);
  }

  private CompletionStage<WriteResult> write(Row row) {
    return quorum.write(
        key("k"),
        row,
        QuorumRule.of(List.of("a", "b", "c"), 2),
        ticker.nanos() + Duration.ofSeconds(9).toNanos());
  }

  @Test
  void aReplicaWithAFullDiskIsSkippedAndHinted() {
    c.full(true);
    WriteResult done = Await.result(write(row(1)));
    assertEquals(Set.of("a", "b"), done.stored());
    assertEquals(Set.of("c"), done.hinted());
    assertEquals(Failure.DISK_FULL, Await.code(c.store(key("k"), row(1))));
  }

  @Test
  void aMajorityOfFullDisksRefusesPutsButAcceptsDeletes() {
    b.full(true);
    c.full(true);
    assertEquals(Failure.DISK_FULL, Await.code(write(row(1))));
    assertEquals(Optional.empty(), a.held(key("k")));
    assertEquals(0, hints.total());
    Await.result(write(Row.tombstone(stamp(2))));
  }

  @Test
  void hintsAreDroppedOverTheByteLimitOrOnAFullDisk() {
    hints.keep("c", key("one"), row(600));
    Await.until("one is kept", () -> hints.total() == 1);
    hints.keep("c", key("two"), row(600));
    assertEquals(1, hints.dropped());
    hints.keep("b", key("two"), row(600));
    Await.until("another node's is kept", () -> hints.total() == 2);
    room.set(false);
    hints.keep("c", key("small"), row(1));
    assertEquals(2, hints.dropped());
  }

  @Test
  void hintTotalsArePersistedAndRecountedIfInvalidated() {
    hints.keep("c", key("one"), row(600));
    hints.keep("c", key("two"), row(100));
    Await.until("both are kept", () -> hints.total() == 2);
    Await.result(hints.delivered("c", hints.firstPage("c", 1).get(0)));
    HintTotals.Total left = HintTotals.of(a.store).of("c");
    assertEquals(new HintTotals.Total(1, hints.totalBytes()), left);
    HintTotals.invalidate(a.store);
    assertEquals(1, HintTotals.of(a.store).of("c").rows());
  }
}

package io.capstan.server.eventual.antientropy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.CountedReplica;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Anti-entropy with one peer, which has a corrupt row in one of its ten slices. */
@Timeout(60)
class AntiEntropyTest {
  private static final int CORRUPT = 4;
  private static final List<KeyspaceSlice> SLICES =
      IntStream.range(0, 10).mapToObj(slice -> new KeyspaceSlice(2, slice)).toList();
  private static final Row ROW =
      Row.of(new Stamp(new HybridTime(1), 0, 0, 0), ByteString.copyFromUtf8("v"));

  private final FakeReplica here = new FakeReplica();
  private final FakeReplica there = new FakeReplica();
  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong pauses = new AtomicLong();
  private final ManualScheduler timers = new ManualScheduler();
  private final AntiEntropy antiEntropy =
      new AntiEntropy(
          here,
          node -> Optional.of(there),
          node -> SLICES,
          () -> List.of("n2"),
          DistantPeers.NONE,
          Duration.ofMinutes(10),
          PeerTimeout.of(Duration.ofSeconds(10)),
          pauses::incrementAndGet,
          nanos::get,
          Runnable::run,
          timers);

  AntiEntropyTest() {
    SLICES.forEach(each -> here.with(key(each.slice()), ROW));
    there.store.write(new RowStore.Batch().put(key(CORRUPT).toBytes(), new byte[20]));
  }

  @AfterEach
  void close() {
    antiEntropy.close();
    timers.shutdownNow();
    here.close();
    there.close();
  }

  private static ReplicaKey key(int slice) {
    return new ReplicaKey(2, slice, ByteString.copyFromUtf8("k"));
  }

  private boolean isRepaired(int slice) {
    return there.store.get(key(slice).toBytes()) != null
        && slice != CORRUPT
        && there.held(key(slice)).equals(Optional.of(ROW));
  }

  @Test
  void aFailingSliceDoesNotBlockTheRepairOfLaterSlices() {
    timers.tick();
    timers.tick();
    for (KeyspaceSlice each : SLICES) {
      assertEquals(each.slice() != CORRUPT, isRepaired(each.slice()), each.toString());
    }
    assertEquals(9, antiEntropy.repaired());
    assertEquals(2 * 9, pauses.get(), "after the copies, and after the slice");
    assertEquals(1, antiEntropy.failed());
  }

  @Test
  void aPeersRefusalDoesNotWaitForTheLocalDigest(@TempDir Path directory) throws Exception {
    Completeness lost = Completeness.of(FileOps.system(), directory);
    lost.lost("a test took them", Randoms.seeded(1));
    here.mute(true);
    SliceComparison comparison =
        new SliceComparison(
            here, new CountedReplica(there, lost), PeerTimeout.of(Duration.ofSeconds(1)));
    ReplicaLostException refused =
        assertThrows(ReplicaLostException.class, () -> comparison.compare(2, 0));
    assertEquals(Failure.NOT_CAUGHT_UP, refused.refusal().orElseThrow().failure());
  }

  @Test
  void repeatedRefusalsLogOneWarningWithoutAStackTrace() {
    there.failing(true);
    var warnings = new ListAppender<ILoggingEvent>();
    Logger logger = (Logger) LoggerFactory.getLogger(AntiEntropy.class);
    warnings.start();
    logger.addAppender(warnings);
    try {
      for (int i = 0; i < 5; i++) {
        timers.tick();
      }
    } finally {
      logger.detachAppender(warnings);
    }
    assertEquals(5, antiEntropy.failed());
    assertEquals(1, warnings.list.size());
    assertNull(warnings.list.get(0).getThrowableProxy());
  }

  @Test
  void aFailedSliceIsRetriedWithBackoff() {
    timers.tick();
    timers.tick();
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    timers.tick();
    assertEquals(2, antiEntropy.failed());
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    timers.tick();
    assertEquals(2, antiEntropy.failed());
    there.store.write(new RowStore.Batch().delete(key(CORRUPT).toBytes()));
    nanos.addAndGet(Duration.ofSeconds(1).toNanos());
    timers.tick();
    assertEquals(2, antiEntropy.failed());
    assertEquals(10, antiEntropy.repaired());
  }

  @Test
  void afterAnOutageAllSlicesAreRepairedExceptThoseInBackoff() {
    timers.tick();
    timers.tick();
    there.outOfReach(true);
    timers.tick();
    Row later = Row.of(new Stamp(new HybridTime(2), 0, 0, 0), ByteString.copyFromUtf8("w"));
    here.with(key(0), later);
    there.outOfReach(false);
    timers.tick();
    assertEquals(Optional.of(later), there.held(key(0)));
    assertEquals(1, antiEntropy.failed());
    assertTrue(isRepaired(9));
  }

  @Test
  void theAgreementAgeIsThatOfTheOldestUnrepairedSlice() {
    timers.tick();
    timers.tick();
    nanos.addAndGet(Duration.ofMinutes(11).toNanos());
    assertEquals(Map.of("n2", 10L), antiEntropy.slicesLeft());
    timers.tick();
    timers.tick();
    assertEquals(Map.of("n2", 1L), antiEntropy.slicesLeft());
    assertEquals(Map.of("n2", 660L), antiEntropy.agreementAgeSeconds());

    there.store.write(new RowStore.Batch().delete(key(CORRUPT).toBytes()));
    nanos.addAndGet(Duration.ofSeconds(5).toNanos());
    timers.tick();
    assertEquals(Map.of("n2", 0L), antiEntropy.slicesLeft());
    assertEquals(Map.of("n2", 5L), antiEntropy.agreementAgeSeconds());
  }
}

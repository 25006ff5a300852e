package io.capstan.server.eventual.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.RoundTrips;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Writes through a coordinator whose own replica is {@code a}. */
@Timeout(60)
class SpareCopiesTest {
  private static final List<String> NODES = List.of("a", "b");
  private static final ReplicaKey KEY = new ReplicaKey(2, 7, ByteString.copyFromUtf8("k"));
  private static final Stored STORED = new Stored(LastWriteWins.Fate.STORED, false);

  private long nanos;
  private final FakeReplica rows = new FakeReplica();
  private final Recording local = new Recording(true);
  private final Recording peer = new Recording(false);
  private final ManualScheduler timers = new ManualScheduler();
  private final QuorumOperations quorum =
      new QuorumOperations(
          node -> Optional.of(node.equals("a") ? local : peer),
          (node, key, row) -> {},
          () -> nanos,
          timers,
          Duration.ofSeconds(1),
          new RoundTrips(),
          incarnation -> false);

  private final class Recording extends ForwardingReplica {
    final boolean isLocal;
    CompletableFuture<Stored> response = CompletableFuture.completedFuture(STORED);
    int writes;

    Recording(boolean isLocal) {
      super(rows);
      this.isLocal = isLocal;
    }

    @Override
    public boolean isLocal() {
      return isLocal;
    }

    @Override
    public CompletionStage<Stored> store(ReplicaKey key, Row row) {
      writes++;
      return response;
    }
  }

  @BeforeEach
  void beginBurst() {
    for (int i = 0; i < SpareCopies.BURST_WRITES; i++) {
      assertTrue(write().isDone());
    }
    assertEquals(0, unsent());
    timers.tick();
  }

  @AfterEach
  void close() {
    timers.shutdownNow();
    rows.close();
  }

  private CompletableFuture<WriteResult> write() {
    return write(1, 1);
  }

  private CompletableFuture<WriteResult> write(int needed, long bytes) {
    Row row =
        Row.of(new Stamp(new HybridTime(1), 0, 0, 0), ByteString.copyFrom(new byte[(int) bytes]));
    return quorum.write(KEY, row, QuorumRule.of(NODES, needed), nanos + 1).toCompletableFuture();
  }

  private int unsent() {
    return local.writes - peer.writes;
  }

  @Test
  void copiesWaitForTheEndOfTheIntervalUntilTheBurstEnds() {
    assertTrue(write().isDone());
    assertTrue(write().isDone());
    assertEquals(2, unsent());
    timers.tick();
    assertEquals(0, unsent());

    timers.tick();
    assertEquals(0, timers.waiting());
    assertTrue(write().isDone());
    assertEquals(0, unsent());
  }

  @Test
  void aHungLocalDiskEndsTheBurstAndThePeerAcknowledges() {
    local.response = new CompletableFuture<>();
    var delayed = write();
    assertFalse(delayed.isDone());
    for (int i = 0; i < 3; i++) {
      timers.tick();
      var next = write();
      assertTrue(CompletableFuture.allOf(delayed, next, write()).isDone());
    }
  }

  @Test
  void aSlowLocalDiskEndsTheBurst() {
    local.response = new CompletableFuture<>();
    var slow = write();
    nanos += SpareCopies.QUICK_NANOS + 1;
    local.response.complete(STORED);
    assertEquals(Set.of("a"), slow.join().stored());
    timers.tick();
    assertTrue(write().isDone());
    assertEquals(0, unsent());
  }

  @Test
  void aLocalFailureSendsTheCopiesAtOnce() {
    local.response = new CompletableFuture<>();
    var earlier = write();
    local.response.completeExceptionally(new IllegalStateException("as scripted"));
    assertEquals(Set.of("b"), earlier.join().stored());
    assertEquals(Set.of("b"), write().join().stored());
  }

  @Test
  void largerQuorumsAndLargeRowsAreNotHeld() {
    assertTrue(write(2, 1).isDone());
    assertTrue(write(1, SpareCopies.HELD_BYTES_MAX).isDone());
    assertEquals(0, unsent());
  }

  @Test
  void aReadOfThePeerSendsTheCopies() {
    assertTrue(write().isDone());
    quorum.readAgreed(List.of(KEY), QuorumRule.all(NODES), 1).toCompletableFuture().join();
    assertEquals(0, unsent());
  }

  @Test
  void aShutdownSendsTheCopies() {
    assertTrue(write().isDone());
    assertTrue(write().isDone());
    quorum.close();
    assertTrue(write().isDone());
    assertEquals(0, unsent());
  }
}

package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.v1.Outcome;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The requests with which a client takes a snapshot, against a scripted node. */
final class SnapshotHoldTest {
  private FakeCluster cluster;
  private CapstanClient client;

  @BeforeEach
  void start() throws IOException {
    cluster = new FakeCluster(1);
    cluster.formatIs(11);
    cluster.node(1).always(snapshot("confirmed", false));
    client = cluster.client().deadline(Duration.ofSeconds(30)).build();
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void copiesOfAHoldShareAnIdAndTheAnsweredOneIsConfirmed() throws InterruptedException {
    cluster.node(1).next(Behaviour.refuse(Failure.UNAVAILABLE), snapshot("held", true));
    open().close();

    Transact hold = received();
    assertTrue(hold.getProvisional());
    assertNotEquals(0, hold.getHoldId());
    assertEquals(hold, received());
    Transact confirmation = received();
    assertTrue(confirmation.getConfirm());
    assertEquals("held", confirmation.getSnapshot().toStringUtf8());
    assertEquals("confirmed", received().getSnapshot().toStringUtf8());
  }

  @Test
  void aFailedHoldIsReleasedByItsId() throws InterruptedException {
    cluster.node(1).next(Behaviour.refuse(Failure.LIMIT_EXCEEDED));
    assertThrows(CapstanException.class, this::open);

    long id = received().getHoldId();
    Transact release = received();
    assertTrue(release.getRelease());
    assertEquals(id, release.getHoldId());
  }

  @Test
  void aFailedConfirmationReleasesTheSnapshotAndCanBeRetried() throws InterruptedException {
    cluster.node(1).next(snapshot("held", true), Behaviour.refuse(Failure.SNAPSHOT_EXPIRED));
    assertEquals(Failure.UNAVAILABLE, assertThrows(CapstanException.class, this::open).failure());

    assertTrue(received().getProvisional());
    assertTrue(received().getConfirm());
    assertTrue(received().getRelease());
  }

  @Test
  void aSnapshotOfRelease4IsNotConfirmed() throws InterruptedException {
    cluster.node(1).next(snapshot("held", false));
    open().close();

    assertTrue(received().getHoldMillis() > 0);
    assertTrue(received().getRelease());
  }

  @Test
  void anInterruptedCallReleasesItsSnapshot() throws InterruptedException {
    CompletableFuture<Boolean> gaveUp = delayHold();
    Thread.currentThread().interrupt();
    assertEquals(Failure.INTERRUPTED, assertThrows(CapstanException.class, this::open).failure());
    assertTrue(Thread.interrupted());
    assertReleasedAfter(gaveUp);
  }

  @Test
  void aCanceledCallReleasesItsSnapshot() throws InterruptedException {
    CompletableFuture<Boolean> gaveUp = delayHold();
    var opening = Snapshot.openAsync(Duration.ofHours(1), List.of(client.keyspace("k").async()));
    assertTrue(opening.toCompletableFuture().cancel(false));
    assertReleasedAfter(gaveUp);
  }

  private CompletableFuture<Boolean> delayHold() {
    CompletableFuture<Boolean> gaveUp = new CompletableFuture<>();
    cluster
        .node(1)
        .next((item, link) ->
            Futures.reportFailure(gaveUp.thenRun(() -> snapshot("held", true).handle(item, link))));
    return gaveUp;
  }

  private void assertReleasedAfter(CompletableFuture<Boolean> gaveUp) throws InterruptedException {
    gaveUp.complete(true);
    assertTrue(received().getProvisional());
    assertTrue(received().getConfirm());
    assertTrue(received().getRelease());
  }

  private Snapshot open() {
    return Snapshot.open(Duration.ofHours(1), client.keyspace("k"));
  }

  private Transact received() throws InterruptedException {
    return cluster.node(1).received().getOperation().getTransact();
  }

  private static Behaviour snapshot(String id, boolean provisional) {
    var result = TransactResult.newBuilder().setApplied(true).setProvisional(provisional);
    result.setSnapshot(ByteString.copyFromUtf8(id));
    return Behaviour.answer(Outcome.newBuilder().setTransact(result).build());
  }
}

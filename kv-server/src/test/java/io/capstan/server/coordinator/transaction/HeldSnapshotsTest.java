package io.capstan.server.coordinator.transaction;

import static io.capstan.server.coordinator.transaction.FaultyNode.assertRefused;
import static io.capstan.server.coordinator.transaction.FaultyNode.get;
import static io.capstan.server.coordinator.transaction.FaultyNode.header;
import static io.capstan.server.coordinator.transaction.FaultyNode.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.testing.Await;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.ListSnapshotsRequest;
import io.capstan.v1.ReleaseSnapshotRequest;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanKeyspaceRequest;
import io.capstan.v1.ScanResponse;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactRequest;
import io.capstan.v1.TransactResult;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The lifetime of held snapshots whose responses are lost, and their administration. */
class HeldSnapshotsTest extends FaultyNodeFixture {
  private static final int HOUR = 3_600_000;

  private final ByteString key = node.keyIn(0);

  @AfterEach
  void releaseAll() {
    held().forEach(snapshot -> release(snapshot.getId()));
  }

  @Test
  void confirmingOneCopyOfAHoldReleasesTheOthers() {
    send(provisional(7));
    node.transact(put(key, "second"));
    TransactResult second = send(provisional(7));
    send(provisional(8));
    assertTrue(second.getProvisional());
    assertEquals(List.of(false, false, false), longLived());

    TransactResult kept = send(request().setSnapshot(second.getSnapshot()).setConfirm(true));

    assertEquals(List.of(false, true), longLived());
    TransactResult read = send(request().setSnapshot(kept.getSnapshot()));
    assertEquals("second", read.getResults(0).getRow().getValue().toStringUtf8());
  }

  @Test
  void aHoldIdReleasesOnlyUnconfirmedSnapshots() {
    send(request().setSnapshot(send(provisional(7)).getSnapshot()));
    send(provisional(7));

    send(request().setHoldId(7).setRelease(true));

    assertEquals(List.of(true), longLived());
    assertEquals(3, held().get(0).getShardsCount());
  }

  @Test
  void aCallerThatCannotConfirmGetsTheFullLifetime() {
    assertFalse(send(request().setHoldMillis(HOUR)).getProvisional());
    assertEquals(List.of(true), longLived());
  }

  @Test
  void theSecondPageConfirmsAProvisionalScan() {
    node.transact(put(key, "a"), put(node.keyIn(1), "b"));
    var scan = ScanKeyspaceRequest.newBuilder().setHeader(header()).setHoldMillis(HOUR);
    scan.setScan(Scan.newBuilder().setLimit(1)).setProvisional(true);
    ScanResponse first = node.data.scanKeyspace(scan.build());
    assertEquals(List.of(false), longLived());

    node.data.scanKeyspace(scan.setSnapshot(first.getSnapshot()).build());

    assertEquals(List.of(true), longLived());
  }

  /** The hold is routed like release 4's. Its first leadership confirmation is the receipt's. */
  @Test
  void aFailedReceiptReleasesItsSnapshot() {
    AtomicBoolean first = new AtomicBoolean(true);
    node.beforeConfirmation =
        () ->
            first.getAndSet(false)
                ? CompletableFuture.failedFuture(CapstanException.of(Failure.DISK_FULL, "test"))
                : CompletableFuture.allOf();

    var hold = transact(request().setHoldMillis(HOUR)).toBuilder();
    hold.getContextBuilder()
        .setEpoch(node.admin.getCluster(GetClusterRequest.getDefaultInstance()).getEpoch());

    assertThrows(StatusRuntimeException.class, () -> node.data.transact(hold.build()));

    assertFalse(first.get());
    Await.until("the snapshot is released", () -> held().isEmpty());
  }

  @Test
  void aCanceledCallLeavesNoSnapshot() {
    CompletableFuture<Boolean> confirming = new CompletableFuture<>();
    CompletableFuture<Boolean> canceled = new CompletableFuture<>();
    node.calls =
        own ->
            (shard, command, deadline) ->
                command.getSnapshot().hasKeep()
                    ? own.call(shard, command, deadline)
                        .whenComplete((done, failure) -> confirming.complete(true))
                        .thenCombine(canceled, (done, later) -> done)
                    : own.call(shard, command, deadline);
    var call =
        KeyValueGrpc.newFutureStub(node.data.getChannel())
            .transact(transact(request().setHoldMillis(HOUR)));
    Await.result(confirming);
    call.cancel(true);
    node.read(key); // follows the cancellation on the connection
    canceled.complete(true);

    Await.until("the snapshot is released", () -> held().isEmpty());
  }

  @Test
  void aReleaseThatMissesANodeIsRepeated() {
    ByteString snapshot = send(request().setHoldMillis(HOUR)).getSnapshot();
    node.calls =
        own ->
            (shard, command, deadline) ->
                CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "test"));
    send(request().setSnapshot(snapshot).setRelease(true));
    assertEquals(List.of(true), longLived());

    node.calls = own -> own;

    Await.until("the snapshot is released", () -> held().isEmpty());
  }

  @Test
  void anAdministratorListsAndReleasesASnapshot() {
    ByteString snapshot = send(request().setHoldMillis(HOUR)).getSnapshot();
    HeldSnapshot listed = held().get(0);
    assertEquals(List.of("strong"), listed.getKeyspacesList());

    assertEquals(List.of(), release(listed.getId() + 1));
    assertEquals(3, release(listed.getId()).get(0).getShardsCount());

    assertEquals(List.of(), held());
    assertRefused(
        Failure.SNAPSHOT_EXPIRED,
        "an administrator has released snapshot %016x".formatted(listed.getId()),
        () -> send(request().setSnapshot(snapshot)));
  }

  @Test
  void aConfirmationOrReleaseMustNameItsSnapshot() {
    for (var bad : List.of(request().setConfirm(true), request().setRelease(true))) {
      assertRefused(Failure.INVALID_ARGUMENT, "set hold_millis", () -> send(bad));
    }
  }

  /** Returns for each snapshot whether it has its full lifetime, in sorted order. */
  private static List<Boolean> longLived() {
    return held().stream().map(snapshot -> snapshot.getLeftMillis() > 10_000).sorted().toList();
  }

  private static List<HeldSnapshot> held() {
    return node.admin.listSnapshots(ListSnapshotsRequest.getDefaultInstance()).getSnapshotsList();
  }

  private static List<HeldSnapshot> release(long id) {
    var request = ReleaseSnapshotRequest.newBuilder().setId(id).build();
    return node.admin.releaseSnapshot(request).getSnapshotsList();
  }

  private Transact.Builder request() {
    return Transact.newBuilder().addSteps(get(key));
  }

  private Transact.Builder provisional(long holdId) {
    return request().setHoldMillis(HOUR).setProvisional(true).setHoldId(holdId);
  }

  private static TransactRequest transact(Transact.Builder transact) {
    return TransactRequest.newBuilder().setHeader(header()).setTransact(transact).build();
  }

  private static TransactResult send(Transact.Builder transact) {
    return node.data.transact(transact(transact)).getResult();
  }
}

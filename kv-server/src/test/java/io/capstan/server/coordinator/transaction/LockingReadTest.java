package io.capstan.server.coordinator.transaction;

import static io.capstan.server.coordinator.transaction.FaultyNode.absent;
import static io.capstan.server.coordinator.transaction.FaultyNode.assertRefused;
import static io.capstan.server.coordinator.transaction.FaultyNode.get;
import static io.capstan.server.coordinator.transaction.FaultyNode.header;
import static io.capstan.server.coordinator.transaction.FaultyNode.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.Reserve;
import io.capstan.v1.Transact;
import io.capstan.v1.Transact.Step;
import io.capstan.v1.TransactRequest;
import io.capstan.v1.TransactResult;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Locking reads and early validation on a real node (protocols/transactions.md R26). */
class LockingReadTest extends FaultyNodeFixture {

  private ByteString a;
  private ByteString b;

  @BeforeEach
  void chooseKeys() {
    a = node.keyIn(0);
    b = node.keyIn(1);
  }

  @Test
  void aDoomedAttemptTakesNoLockAndADuplicateGetsItsRecordedOutcome() {
    Step create =
        Step.newBuilder()
            .setCompareAndSet(CompareAndSet.newBuilder().setKey(a).setAbsent(true).setValue(a))
            .build();
    var keyed = header().setIdempotencyKey("create");
    TransactResult first = node.transact(keyed, create, put(b, "once")).getResult();
    assertTrue(first.getApplied());
    AtomicInteger prepares = new AtomicInteger();
    node.dropped = command -> command.hasPrepare() && prepares.incrementAndGet() < 0;

    assertEquals(first, node.transact(keyed, create, put(b, "once")).getResult());
    TransactResult doomed = node.transact(put(node.keyIn(0), "never"), put(b, "never"), absent(a));

    assertFalse(doomed.getApplied());
    assertEquals(2, doomed.getFailedStep());
    assertEquals(first.getResults(0).getVersion(), doomed.getFailedVersion());
    assertEquals(0, prepares.get());
    assertEquals("once", node.read(b));
  }

  @Test
  void aTransactionReadsACommittedRowBeforeItsIntentIsResolved() {
    node.dropped = TransactionCommand::hasResolve;
    ByteString version = node.transact(put(a, "new"), put(b, "new")).getResults(1).getVersion();

    GetResult locked =
        reserve(Reserve.newBuilder().setId(1), get(a), get(b)).getResults(1).getRow();

    assertEquals("new", locked.getValue().toStringUtf8());
    assertEquals(version, locked.getVersion());
    var first = GetRequest.newBuilder().setHeader(header().setLevel(Level.LEVEL_SESSION));
    first.getGetBuilder().setKey(b).setAwaitWriters(true);
    assertEquals(locked, node.data.get(first.build()).getResult());
  }

  @Test
  void anAbortedIntentIsNeverRead() {
    node.dropped = command -> command.hasResolve() || command.hasDecide();
    assertRefused(
        Failure.DISK_FULL, "dropped", () -> node.transact(put(a, "never"), put(b, "never")));

    assertFalse(reserve(Reserve.newBuilder().setId(2), get(b)).getResults(0).getRow().getFound());
  }

  @Test
  void aCommitAFailedConditionAndACancellationEachEndTheReservation() {
    var both = Reserve.newBuilder().setLeaseMillis(2000).addExclusive(0).addExclusive(1);
    assertTrue(reserve(both.setId(10), get(a), get(b)).getApplied());
    node.transact(header().setReservation(10), put(a, "1"), put(b, "1"));
    assertTrue(reserve(both.setId(11), get(a), get(b)).getApplied());
    node.transact(header().setReservation(11), absent(a), put(b, "2"));
    assertTrue(reserve(both.setId(12), get(a), get(b)).getApplied());
    reserve(both.clone().setCancel(true), get(a), get(b));

    assertFalse(reserve(both.setId(13), get(a), get(b)).getContended());
  }

  @Test
  void aLargeRowIsReservedButNotReturned() {
    node.transact(put(a, "x".repeat(1 << 20)));

    TransactResult result = reserve(Reserve.newBuilder().setId(3), get(a), get(b));

    assertEquals(
        List.of(false, true), result.getResultsList().stream().map(step -> step.hasRow()).toList());
  }

  @Test
  void aMalformedRequestIsRefused() {
    var request = Reserve.newBuilder();
    assertRefused(Failure.INVALID_ARGUMENT, "random id", () -> reserve(request, get(a)));
    assertRefused(
        Failure.INVALID_ARGUMENT, "only gets", () -> reserve(request.setId(4), put(a, "")));
    assertRefused(
        Failure.INVALID_ARGUMENT, "positions", () -> reserve(request.addExclusive(-1), get(a)));
  }

  private static TransactResult reserve(Reserve.Builder terms, Step... steps) {
    var request = Transact.newBuilder().addAllSteps(List.of(steps)).setReserve(terms);
    return node.data
        .transact(TransactRequest.newBuilder().setHeader(header()).setTransact(request).build())
        .getResult();
  }
}

package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.routing.Target;
import io.capstan.client.session.IdWaiter;
import io.capstan.client.session.WriteId;
import io.capstan.client.session.WriteIds;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Get;
import io.capstan.v1.OpenSessionResult;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the failure that a write reports, and when its request id is released. */
final class WriteStateTest {
  private static final Request PUT =
      request(Operation.newBuilder().setPut(Put.getDefaultInstance()).build());
  private static final Request GET =
      request(Operation.newBuilder().setGet(Get.getDefaultInstance()).build());

  private final WriteIds ids =
      new WriteIds((shard, nanos) ->
          CompletableFuture.completedFuture(OpenSessionResult.newBuilder().setSession(7).build()));
  private final WriteState state = new WriteState(PUT);

  private static Request request(Operation operation) {
    return new Request(operation, OperationHeader.getDefaultInstance(), v -> Target.shard(0), 1);
  }

  private static CapstanException error(Failure failure) {
    return CapstanException.of(failure, "planted");
  }

  private WriteId newId() {
    List<WriteId> granted = new ArrayList<>();
    ids.acquire(
        0,
        new IdWaiter() {
          @Override
          public boolean granted(WriteId id) {
            return granted.add(id);
          }

          @Override
          public long leftNanos() {
            return 0;
          }

          @Override
          public void refused(CapstanException cause) {
            throw cause;
          }
        });
    return granted.get(0);
  }

  /** Returns true if the write's id, which is the first of its session, has been released. */
  private boolean isIdReleased() {
    return newId().toProto().getFirstIncomplete() > 1;
  }

  private void sent() {
    assertTrue(state.needsIdentity());
    state.identify(new Identity.Remembered(newId(), Target.shard(0)));
    assertFalse(state.needsIdentity());
  }

  private static UnknownWrite unknown(CapstanException reported) {
    assertEquals(Failure.OUTCOME_UNKNOWN, reported.failure());
    return UnknownWrite.of(reported).orElseThrow();
  }

  @Test
  void aWriteWhoseAttemptsWereAllRefusedFailsDefinitely() {
    sent();
    state.refused(Failure.NOT_LEADER);
    CapstanException refusal = error(Failure.DISK_FULL);
    assertSame(refusal, state.failed(refusal, Object::toString));
    assertTrue(isIdReleased());
  }

  @Test
  void aRefusalAfterAnUnansweredAttemptLeavesTheOutcomeUnknown() {
    sent();
    state.unanswered();
    state.refused(Failure.DISK_FULL);
    unknown(state.failed(error(Failure.DISK_FULL), Object::toString));
    assertFalse(isIdReleased(), "the write may be retried under its id");
  }

  @ParameterizedTest
  @EnumSource(Failure.class)
  void onlyAnIndefiniteFailureLeavesAWriteInDoubt(Failure failure) {
    sent();
    state.refused(failure);
    assertEquals(!failure.definite(), state.mayHaveHappened());
  }

  @ParameterizedTest
  @EnumSource(names = {"NOT_A_NUMBER", "NUMBER_OVERFLOW"})
  void aFailureRecordedInTheLogIsDefiniteForAllAttempts(Failure failure) {
    sent();
    state.unanswered();
    CapstanException outcome = error(failure);
    assertSame(outcome, state.failed(outcome, Object::toString));
    assertTrue(isIdReleased());
  }

  @ParameterizedTest
  @EnumSource(names = {"SESSION_EXPIRED", "DUPLICATE_EXPIRED", "STAMP_TOO_OLD"})
  void anUnknownWriteWithAnExpiredIdCannotBeRetried(Failure failure) {
    sent();
    state.unanswered();
    CapstanException reported = state.failed(error(failure), Object::toString);
    assertEquals(Failure.OUTCOME_UNKNOWN, reported.failure());
    assertEquals(Optional.empty(), UnknownWrite.of(reported));
    assertTrue(isIdReleased());
  }

  @Test
  void aRefusedRetryKeepsTheSameUnknownWriteAndId() {
    sent();
    state.unanswered();
    UnknownWrite write = unknown(state.failed(error(Failure.UNAVAILABLE), Object::toString));
    write.beginRetry();
    WriteState retry = new WriteState(write);
    assertSame(state.identity(), retry.identity());
    assertSame(write, unknown(retry.failed(error(Failure.DISK_FULL), Object::toString)));
    assertFalse(isIdReleased());
    write.forget();
    assertTrue(isIdReleased());
  }

  @Test
  void anExpiredSessionRequiresAnIdFromANewSession() {
    sent();
    state.sessionExpired();
    assertTrue(state.needsIdentity());
    assertEquals(1, newId().toProto().getSequence(), "the first id of a new session");
  }

  @Test
  void aReadNeverHasAnUnknownOutcome() {
    WriteState read = new WriteState(GET);
    assertFalse(read.needsIdentity());
    read.unanswered();
    read.refused(Failure.INTERNAL);
    assertFalse(read.mayHaveHappened());
    CapstanException cause = error(Failure.DEADLINE_EXCEEDED);
    assertSame(cause, read.failed(cause, Object::toString));
  }
}

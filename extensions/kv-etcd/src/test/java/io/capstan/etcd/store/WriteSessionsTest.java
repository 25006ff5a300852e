package io.capstan.etcd.store;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.security.Caller;
import io.capstan.v1.OpenSessionResult;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.RequestId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** The request ids of etcd writes, in sessions with a window of two. */
class WriteSessionsTest {
  private static final OperationResponse SUCCESS =
      new OperationResponse(OutcomeHeader.getDefaultInstance(), Outcome.getDefaultInstance());

  private final WriteSessions sessions =
      new WriteSessions((caller, header, operation, timeout) ->
          timeout.compareTo(this.latency) < 0
              ? completedFuture(refusal(Failure.OUTCOME_UNKNOWN))
              : serve(header.getRequestId(), operation));
  private final List<String> ids = new ArrayList<>();
  private final List<CompletableFuture<OperationResponse>> writes = new ArrayList<>();
  private Duration timeLeft = Duration.ofSeconds(1);
  private Duration latency = Duration.ZERO;
  private int opened;
  private boolean leaderless;

  @Test
  void aWriteIsNotSentAfterItsDeadline() {
    timeLeft = Duration.ofNanos(1);
    assertEquals(Failure.DEADLINE_EXCEEDED.proto(), write("ann").outcome().getError().getCode());
    assertEquals(List.of(), ids);
  }

  @Test
  void aSessionMayTakeAsLongToOpenAsItsFirstWriteAllows() {
    latency = Duration.ofSeconds(7);
    timeLeft = Duration.ofSeconds(20);
    write("ann");
    assertEquals(List.of("1:1 from 1"), ids);
  }

  @Test
  void idsStayWithinTheWindowOfTheirUser() {
    write("ann");
    write("ann");
    write("ann");
    writes.get(0).complete(SUCCESS);
    write("ann");
    write("bob");
    assertEquals(
        List.of("1:1 from 1", "1:2 from 1", "0:0 from 0", "1:3 from 2", "2:1 from 1"), ids);
  }

  @Test
  void aSessionIsOpenedAgainAfterAFailureAndAfterItExpires() {
    leaderless = true;
    assertEquals(Failure.UNAVAILABLE.proto(), write("ann").outcome().getError().getCode());
    leaderless = false;
    write("ann");
    writes.get(0).complete(refusal(Failure.SESSION_EXPIRED));
    write("ann");
    assertEquals(List.of("1:1 from 1", "2:1 from 1"), ids);
  }

  /** Starts a write, and returns its response if it is immediate. */
  private OperationResponse write(String user) {
    Caller caller = new Caller(user, Caller.Proof.CERTIFICATE, ByteString.EMPTY, "");
    return sessions
        .execute(
            caller,
            OperationHeader.getDefaultInstance(),
            Operation.getDefaultInstance(),
            () -> timeLeft)
        .toCompletableFuture()
        .getNow(SUCCESS);
  }

  private CompletionStage<OperationResponse> serve(RequestId id, Operation operation) {
    if (leaderless) {
      return completedFuture(refusal(Failure.OUTCOME_UNKNOWN));
    }
    if (operation.hasOpenSession()) {
      var session = OpenSessionResult.newBuilder().setSession(++opened).setWindow(2);
      return completedFuture(
          new OperationResponse(
              SUCCESS.header(), Outcome.newBuilder().setOpenSession(session).build()));
    }
    ids.add("%d:%d from %d".formatted(id.getSession(), id.getSequence(), id.getFirstIncomplete()));
    writes.add(new CompletableFuture<>());
    return writes.get(writes.size() - 1);
  }

  private static OperationResponse refusal(Failure failure) {
    return OperationResponse.refused(CapstanException.of(failure, "").error());
  }
}

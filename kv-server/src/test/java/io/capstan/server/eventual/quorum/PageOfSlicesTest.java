package io.capstan.server.eventual.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.server.eventual.remote.ReplicaRequests;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.testing.Await;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Page requests for slices that have moved away during a scan. */
class PageOfSlicesTest {
  private final FakeReplica replica = new FakeReplica();
  private final Set<Integer> movedAway = new HashSet<>();
  private final ReplicaRequests requests =
      new ReplicaRequests(
          replica,
          (keyspace, slice, epoch) -> check(slice),
          Tracing.OFF,
          replica.purgeParticipant());

  @AfterEach
  void close() {
    replica.close();
  }

  private void check(int slice) {
    if (movedAway.contains(slice)) {
      throw CapstanException.of(Failure.NOT_A_REPLICA, "slice " + slice + " is not held");
    }
  }

  private ReplicaAnswer pageOf(Integer... slices) throws Exception {
    ReplicaRequest.Builder request = ReplicaRequest.newBuilder().setKeyspaceIncarnation(2);
    request.getPageBuilder().addAllSlices(List.of(slices));
    return Await.result(requests.answer(request.build()));
  }

  @Test
  void aNodeAnswersForTheSlicesThatItHolds() throws Exception {
    movedAway.add(7);
    assertEquals(ReplicaAnswer.KindCase.PAGE, pageOf(6, 7).getKindCase());
  }

  @Test
  void aNodeThatHoldsNoRequestedSliceRefuses() throws Exception {
    movedAway.addAll(List.of(6, 7));
    ReplicaAnswer answer = pageOf(6, 7);
    assertEquals(Failure.NOT_A_REPLICA, CapstanException.from(answer.getError()).failure());
  }
}

package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.IncrementRequest;
import io.capstan.v1.IncrementResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Idempotency keys in a cluster that changes its leader and restarts (idempotency.md R19). */
@Timeout(240)
@Tag("slow")
class IdempotencyFailoverTest {
  @Test
  void aRetriedIncrementCountsOnce(@TempDir Path directory) throws IOException {
    try (ThreeNodes nodes = new ThreeNodes(directory)) {
      nodes.start(1, 2, 3);
      nodes.awaitReady(1, 2, 3);
      IncrementResponse first = increment(nodes, "first", 1);
      String leader = first.getHeader().getReceipt().getServedBy();

      nodes.stop(Integer.parseInt(leader.substring(1)));
      IncrementResponse retry = increment(nodes, "first", 1);
      assertNotEquals(leader, retry.getHeader().getReceipt().getServedBy());
      assertEquals(first.getResult(), retry.getResult());
      assertFalse(retry.getHeader().getSession().isEmpty());
      assertEquals(2, increment(nodes, "second", 1).getResult().getValue());

      nodes.running().forEach(nodes::stop);
      nodes.start(1, 2, 3);
      nodes.awaitReady(1, 2, 3);
      assertEquals(first.getResult(), increment(nodes, "first", 1).getResult());
      var reused = assertThrows(CapstanException.class, () -> increment(nodes, "second", 5));
      assertEquals(Failure.IDEMPOTENCY_KEY_REUSED, reused.failure());
      assertEquals(3, increment(nodes, "third", 1).getResult().getValue());
    }
  }

  /** Sends the same increment to all running nodes, and repeats that until any succeeds. */
  private static IncrementResponse increment(ThreeNodes nodes, String key, long delta) {
    IncrementRequest.Builder request = IncrementRequest.newBuilder();
    request.getHeaderBuilder().setKeyspace("strong").setIdempotencyKey(key).setWantReceipt(true);
    request.getIncrementBuilder().setKey(ByteString.copyFromUtf8("n")).setDelta(delta);
    List<IncrementResponse> responses = new ArrayList<>();
    Await.until(
        "the increment succeeds",
        () -> {
          for (int node : nodes.running()) {
            try {
              responses.add(nodes.data(node).increment(request.build()));
            } catch (StatusRuntimeException e) {
              if (!GrpcErrors.fromStatus(e).failure().mayPass()) {
                throw GrpcErrors.fromStatus(e);
              }
            }
          }
          return !responses.isEmpty();
        });
    return responses.get(0);
  }
}

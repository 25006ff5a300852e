package io.capstan.server.eventual.remote;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class AntiEntropyTrafficTest {
  private final AntiEntropyTraffic bytes = new AntiEntropyTraffic();

  @Test
  void aRequestAndItsResponseAreCountedAndUnchanged() {
    ReplicaRequest.Builder request = ReplicaRequest.newBuilder().setKeyspaceIncarnation(7);
    ReplicaAnswer answer = ReplicaAnswer.newBuilder().setId(1_000).build();
    var answered =
        bytes
            .counting(sent -> {
              assertEquals(request.build(), sent.build());
              return CompletableFuture.completedFuture(answer);
            })
            .apply(request);
    assertEquals(answer, answered.toCompletableFuture().join());
    assertEquals(request.build().getSerializedSize() + answer.getSerializedSize(), bytes.total());
  }

  @Test
  void theBytesOfAFailedRequestAreCounted() {
    var unused =
        bytes
            .counting(sent -> CompletableFuture.failedFuture(new IllegalStateException()))
            .apply(ReplicaRequest.newBuilder().setKeyspaceIncarnation(7));
    assertTrue(bytes.total() > 0);
  }
}

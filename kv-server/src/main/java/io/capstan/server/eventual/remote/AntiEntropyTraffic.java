package io.capstan.server.eventual.remote;

import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;

/**
 * A counter of anti-entropy traffic: this node's requests and their responses, excluding transport
 * overhead. Thread-safe.
 */
public final class AntiEntropyTraffic {
  private final LongAdder bytes = new LongAdder();

  /** Wraps a peer connection so that its requests and responses are counted. */
  public Function<ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> counting(
      Function<ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peer) {
    return request -> {
      CompletionStage<ReplicaAnswer> answered = peer.apply(request);
      // measured after sending, which fills in more fields
      bytes.add(request.build().getSerializedSize());
      return answered.thenApply(answer -> {
        bytes.add(answer.getSerializedSize());
        return answer;
      });
    };
  }

  /** Counts rows that a rebuild has received in bulk. */
  public void add(long copiedBytes) {
    bytes.add(copiedBytes);
  }

  public long total() {
    return bytes.sum();
  }
}

package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.v1.DigestRequest;
import io.capstan.v1.DigestResponse;
import io.capstan.v1.ShardDigest;
import io.capstan.v1.SliceDigest;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One node's response stream for a digest: a confirmation that it is armed, then the hashes of its
 * replicas.
 *
 * <p>Thread safety: the futures are thread-safe, and gRPC calls the observer methods one at a time.
 */
public final class DigestStream implements ClientResponseObserver<DigestRequest, DigestResponse> {
  private final CompletableFuture<Boolean> armed = new CompletableFuture<>();
  private final CompletableFuture<Digests> digests = new CompletableFuture<>();
  private final List<ShardDigest> shards = new ArrayList<>();
  private final List<SliceDigest> slices = new ArrayList<>();
  // Set before the call starts, and so before this object is visible to other threads.
  private @Nullable ClientCallStreamObserver<DigestRequest> call;

  public record Digests(List<ShardDigest> shards, List<SliceDigest> slices) {}

  DigestStream() {}

  /** Returns a future that completes once the node is sure to see any later mark. */
  public CompletableFuture<Boolean> armed() {
    return armed;
  }

  /** Returns a future that completes when the node has hashed all its replicas. */
  public CompletableFuture<Digests> digests() {
    return digests;
  }

  /** Cancels the call, which disarms the node. */
  public void cancel() {
    if (call != null) {
      call.cancel("the digest is no longer needed", null);
    }
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<DigestRequest> started) {
    call = started;
  }

  @Override
  public void onNext(DigestResponse event) {
    if (event.hasDigest()) {
      shards.add(event.getDigest());
    } else if (event.hasSlice()) {
      slices.add(event.getSlice());
    } else {
      armed.complete(true);
    }
  }

  @Override
  public void onError(Throwable failure) {
    CapstanException cause = GrpcErrors.fromStatus(failure);
    armed.completeExceptionally(cause);
    digests.completeExceptionally(cause);
  }

  @Override
  public void onCompleted() {
    armed.completeExceptionally(
        CapstanException.of(Failure.INTERNAL, "the digest ended before the node was armed"));
    digests.complete(new Digests(List.copyOf(shards), List.copyOf(slices)));
  }
}

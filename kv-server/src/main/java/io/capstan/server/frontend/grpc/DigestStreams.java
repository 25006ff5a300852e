package io.capstan.server.frontend.grpc;

import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.server.cluster.admin.LocalAdministration;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.v1.DigestRequest;
import io.capstan.v1.DigestResponse;
import io.capstan.v1.Role;
import io.capstan.v1.ShardDigest;
import io.capstan.v1.SliceDigest;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** The handler of Digest, which streams the digests of the local replicas. Thread-safe. */
record DigestStreams(LocalAdministration local, Access access, Executor workers) {
  void open(DigestRequest request, StreamObserver<DigestResponse> answer) {
    var stream = (ServerCallStreamObserver<DigestResponse>) answer;
    CompletableFuture<Void> ended = new CompletableFuture<>();
    stream.setOnCancelHandler(() -> ended.complete(null));
    Caller caller = Caller.current();
    workers.execute(() -> {
      try {
        access.check(caller, Need.of(Role.ROLE_ADMIN, ""));
        List<CompletableFuture<ShardDigest>> shards = local.digest(request.getNonce());
        Futures.onCompletion(
            ended, (value, thrown) -> shards.forEach(shard -> shard.cancel(false)));
        stream.onNext(DigestResponse.newBuilder().setArmed(true).build());
        send(shards, local.slices(), stream, ended);
      } catch (RuntimeException failure) {
        stream.onError(GrpcErrors.toStatus(Responses.error(failure)));
        ended.complete(null);
      }
    });
  }

  /** Streams the shard digests in order, then the slice digests. Stops at the first failure. */
  private static void send(
      List<CompletableFuture<ShardDigest>> shards,
      CompletionStage<List<SliceDigest>> slices,
      StreamObserver<DigestResponse> answer,
      CompletableFuture<Void> ended) {
    CompletionStage<Void> sent = CompletableFuture.completedFuture(null);
    for (CompletableFuture<ShardDigest> shard : shards) {
      sent =
          sent.thenCompose(before -> shard)
              .thenAccept(
                  digest -> answer.onNext(DigestResponse.newBuilder().setDigest(digest).build()));
    }
    sent =
        sent.thenCompose(before -> slices)
            .thenAccept(all ->
                all.forEach(
                    slice -> answer.onNext(DigestResponse.newBuilder().setSlice(slice).build())));
    Futures.onCompletion(
        sent,
        (done, failure) -> {
          if (failure == null) {
            answer.onCompleted();
          } else if (!ended.isDone()) {
            answer.onError(GrpcErrors.toStatus(Responses.error(failure)));
          }
          ended.complete(null);
        });
  }
}

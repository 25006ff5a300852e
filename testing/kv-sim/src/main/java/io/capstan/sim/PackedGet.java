package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.server.EventualNode;
import io.capstan.server.coordinator.PackedResponse;
import io.capstan.server.coordinator.Request;
import io.capstan.server.coordinator.Response;
import io.capstan.session.SessionToken;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** The execution of a get as a pack of one, with the response in the form of a single get. */
final class PackedGet {
  private PackedGet() {}

  static boolean isPossible(Request request) {
    Get get = request.operation().getGet();
    return request.operation().hasGet() && !get.hasCrdt() && !get.getStampOnly();
  }

  /** Executes the get, and executes it singly on {@code threads} if the node defers it. */
  static CompletionStage<Response> execute(EventualNode node, Request get, Executor threads) {
    return node.getPacked(get)
        .thenCompose(
            packed -> {
              GetResult result = packed.result(0);
              return result == null
                  ? CompletableFuture.completedFuture(get).thenComposeAsync(node::execute, threads)
                  : CompletableFuture.completedFuture(unpacked(get, packed, result));
            });
  }

  private static Response unpacked(Request get, PackedResponse packed, GetResult result) {
    byte[] key = get.operation().getGet().getKey().toByteArray();
    OutcomeHeader shared = packed.header();
    OutcomeHeader.Builder header = shared.toBuilder().clearRowFloors();
    if (shared.hasReceipt()) {
      header.getReceiptBuilder().setVersion(result.getVersion()).setShard(Token.sliceOf(key));
    }
    if (!result.getVersion().isEmpty()) {
      SessionToken seen =
          SessionToken.parse(shared.getSession().toByteArray())
              .withoutStamps()
              .withStamp(
                  shared.getRowFloors().getKeyspaceIncarnation(),
                  Token.of(key),
                  (Stamp) Version.parse(result.getVersion().toByteArray()));
      ByteString bytes = ByteString.copyFrom(seen.toBytes());
      header.setSession(bytes);
      header.setUnsettled(shared.getRowFloors().getSettled() ? ByteString.EMPTY : bytes);
    }
    GetResult visible = result.getFound() ? result : GetResult.getDefaultInstance();
    return new Response(header.build(), io.capstan.v1.Outcome.newBuilder().setGet(visible).build());
  }
}

package io.capstan.sim;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.ring.Token;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.node.EventualNode;
import io.capstan.session.SessionToken;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Put;
import io.capstan.v1.PutResult;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The execution of a get or put on the packed path, with the response in its single form. */
final class PackedRequests {
  private static final int MIXED_GETS_MAX = 3;

  private final Deque<OperationRequest> recentSessionGets = new ArrayDeque<>();

  static boolean isPossible(OperationRequest request) {
    Operation operation = request.operation();
    return operation.hasPut()
        ? !operation.getPut().hasCrdt() && !request.header().getStamp().isEmpty()
        : operation.hasGet() && !operation.getGet().hasCrdt() && !operation.getGet().getStampOnly();
  }

  /** Executes the request, and executes it singly on {@code threads} if the node defers it. */
  CompletionStage<OperationResponse> execute(
      EventualNode node, OperationRequest request, Executor threads) {
    Supplier<CompletionStage<OperationResponse>> singly =
        () -> completedFuture(request).thenComposeAsync(node::execute, threads);
    return request.operation().hasPut() ? put(node, request, singly) : get(node, request, singly);
  }

  /**
   * Returns a pack that ends with the get. A SESSION get follows earlier ones of any session and
   * key.
   */
  private PackedGets pack(OperationRequest get) {
    var pack = PackedGets.newBuilder();
    if (get.header().getLevel() != Level.LEVEL_SESSION) {
      return pack.addKeys(get.operation().getGet().getKey()).build();
    }
    if (recentSessionGets.size() == MIXED_GETS_MAX) {
      recentSessionGets.remove();
    }
    recentSessionGets.add(get);
    for (OperationRequest each : recentSessionGets) {
      pack.addKeys(each.operation().getGet().getKey()).addSessions(each.header().getSession());
    }
    return pack.build();
  }

  /** Executes only the subpack that has the get, because no client awaits the others. */
  private CompletionStage<OperationResponse> get(
      EventualNode node,
      OperationRequest get,
      Supplier<CompletionStage<OperationResponse>> singly) {
    PackedGets pack = pack(get);
    Subpack<PackedGetsResponse> subpack =
        Collections.max(
            node.getPacked(get, pack),
            Comparator.comparingInt(each -> each.positions().get(each.positions().size() - 1)));
    return subpack
        .start()
        .thenCompose(packed -> {
          GetResult result = packed.result(subpack.positions().size() - 1);
          if (result == null) {
            return singly.get();
          }
          ByteString key = get.operation().getGet().getKey();
          GetResult visible = result.getFound() ? result : GetResult.getDefaultInstance();
          return completedFuture(
              new OperationResponse(
                  unpacked(packed.header(), key, result.getVersion()),
                  io.capstan.v1.Outcome.newBuilder().setGet(visible).build()));
        });
  }

  /** Packs the put twice, which is idempotent, so that replicas receive several rows at once. */
  private static CompletionStage<OperationResponse> put(
      EventualNode node,
      OperationRequest request,
      Supplier<CompletionStage<OperationResponse>> singly) {
    Put put = request.operation().getPut();
    ByteString stamp = request.header().getStamp();
    var puts = PackedPuts.newBuilder().setTtlMillis(put.getTtlMillis());
    for (int id = 0; id < 2; id++) {
      puts.addIds(id).addKeys(put.getKey()).addValues(put.getValue()).addStamps(stamp);
    }
    return node.putPacked(request, puts.build())
        .thenCompose(packed -> {
          if (packed instanceof Answered answered) {
            return completedFuture(unpacked(answered, put.getKey(), stamp));
          }
          return packed == Deferred.SENT
              ? singly.get().thenApply(OperationResponse::afterEarlierAttempt)
              : singly.get();
        });
  }

  private static OperationResponse unpacked(Answered packed, ByteString key, ByteString stamp) {
    if (packed.shared().outcome().hasError()) {
      return packed.shared();
    }
    var result =
        PutResult.newBuilder().setVersion(stamp).setSuperseded(packed.superseded().contains(0));
    return new OperationResponse(
        unpacked(packed.shared().header(), key, stamp),
        io.capstan.v1.Outcome.newBuilder().setPut(result).build());
  }

  private static OutcomeHeader unpacked(OutcomeHeader shared, ByteString key, ByteString version) {
    long token = KeySlices.sessionHash(shared.getRowFloors().getKeyspaceIncarnation(), key);
    OutcomeHeader.Builder header = shared.toBuilder().clearRowFloors().clearSession();
    if (shared.hasReceipt()) {
      header.getReceiptBuilder().setVersion(version).setShard(Token.sliceOf(token));
    }
    if (!version.isEmpty()) {
      SessionToken seen =
          SessionToken.parse(shared.getSession().toByteArray())
              .withoutStamps()
              .withStamp(
                  shared.getRowFloors().getKeyspaceIncarnation(),
                  token,
                  (Stamp) Version.parse(version.toByteArray()));
      ByteString bytes = ByteString.copyFrom(seen.toBytes());
      header.setSession(bytes);
      header.setUnsettled(shared.getRowFloors().getSettled() ? ByteString.EMPTY : bytes);
    }
    return header.build();
  }
}

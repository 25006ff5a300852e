package io.capstan.client.transport;

import static io.capstan.client.transport.UnaryAnswer.call;

import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetTimeRequest;
import io.capstan.v1.GetTimeResponse;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** The calls that read a node's wall clock. Thread-safe. */
public final class TimeCalls {
  private static final long LIMIT_SECONDS = 2;
  private static final Set<Failure> REFUSALS =
      Set.of(Failure.VERSION_UNSUPPORTED, Failure.UNAUTHENTICATED, Failure.PERMISSION_DENIED);

  private final Nodes nodes;

  /** The nodes that have refused the peer call. Each refusal is audited, so none is asked twice. */
  private final Set<String> refusing = ConcurrentHashMap.newKeySet();

  public TimeCalls(Nodes nodes) {
    this.nodes = nodes;
  }

  /** Sends the cheapest request that a node of the current release answers. */
  public CompletableFuture<GetTimeResponse> ping(String address) {
    var stub =
        AdminGrpc.newStub(nodes.channel(address))
            .withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS);
    return call(stub, AdminGrpc.AdminStub::getTime, GetTimeRequest.getDefaultInstance());
  }

  /** Returns a node's time in milliseconds since the epoch, or empty if it does not report it. */
  public CompletableFuture<OptionalLong> millis(String clusterId, String address) {
    return ping(address)
        .thenApply(time -> OptionalLong.of(time.getMillis()))
        .exceptionallyCompose(thrown ->
            GrpcErrors.fromStatus(thrown).failure() == Failure.VERSION_UNSUPPORTED
                ? ofEarlierRelease(clusterId, address)
                : CompletableFuture.failedFuture(thrown));
  }

  /** Asks the peer service, which a secured node of release 2 or 3 reserves for other nodes. */
  private CompletableFuture<OptionalLong> ofEarlierRelease(String clusterId, String address) {
    if (refusing.contains(address)) {
      return CompletableFuture.completedFuture(OptionalLong.empty());
    }
    var stub =
        PeerGrpc.newStub(nodes.channel(address)).withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS);
    return call(
            stub,
            PeerGrpc.PeerStub::clock,
            ClockRequest.newBuilder().setClusterId(clusterId).build())
        .thenApply(time -> OptionalLong.of(time.getMillis()))
        .exceptionally(thrown -> {
          if (!REFUSALS.contains(GrpcErrors.fromStatus(thrown).failure())) {
            throw GrpcErrors.fromStatus(thrown);
          }
          refusing.add(address);
          return OptionalLong.empty();
        });
  }
}

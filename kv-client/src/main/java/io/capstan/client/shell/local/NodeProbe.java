package io.capstan.client.shell.local;

import io.capstan.transport.ChannelFactory;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A client that queries nodes by address. Each method sends its request immediately and returns a
 * supplier that blocks for the response, so many requests can be in flight. Not thread-safe.
 */
final class NodeProbe {
  /** The default timeout for a local node, which may be busy. */
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);

  private final ChannelFactory factory;
  private final Duration timeout;
  private final Map<String, ManagedChannel> channels = new HashMap<>();

  /** Creates a probe with a per-request timeout. The caller closes the factory. */
  NodeProbe(ChannelFactory factory, Duration timeout) {
    this.factory = factory;
    this.timeout = timeout;
  }

  /** Requests the node's status. The result is empty on failure or timeout. */
  Supplier<Optional<GetNodeStatusResponse>> status(String address) {
    return status(address, GetNodeStatusRequest.getDefaultInstance());
  }

  Supplier<Optional<GetNodeStatusResponse>> status(String address, GetNodeStatusRequest request) {
    return send(address, admin -> admin.getNodeStatus(request));
  }

  /** Requests the node's cluster view. The result is empty on failure or timeout. */
  Supplier<Optional<GetClusterResponse>> cluster(String address) {
    return send(
        address,
        admin ->
            admin.getCluster(
                GetClusterRequest.newBuilder()
                    .setKnowsSplits(true)
                    .setKnowsEventualTags(true)
                    .build()));
  }

  private <T> Supplier<Optional<T>> send(
      String address, Function<AdminGrpc.AdminFutureStub, ? extends Future<T>> request) {
    ManagedChannel channel = channels.computeIfAbsent(address, factory::open);
    // Otherwise a node that is just starting would be retried only after gRPC's backoff.
    channel.resetConnectBackoff();
    Future<T> answer =
        request.apply(
            AdminGrpc.newFutureStub(channel)
                .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS));
    return () -> await(answer);
  }

  private static <T> Optional<T> await(Future<T> answer) {
    try {
      return Optional.of(answer.get());
    } catch (ExecutionException noAnswer) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }
}

package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.HostLookup;
import io.capstan.transport.Tunnels;
import io.capstan.v1.GetClusterResponse;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The source of verified connections to members. Each attempt uses a new channel and closes it on
 * failure, because gRPC would keep reconnecting and logging. Thread-safe.
 */
final class Connector {
  /**
   * Long, because a slow node is worth waiting for. Connecting has a shorter timeout of its own.
   */
  private static final Duration VERIFY_TIMEOUT = Duration.ofSeconds(30);

  final Seeds seeds;
  private final ChannelFactory channels;
  private final Tunnels tunnels;
  private final Set<ManagedChannel> opened = ConcurrentHashMap.newKeySet();
  private volatile GetClusterResponse cluster = GetClusterResponse.getDefaultInstance();
  private volatile boolean closed;

  Connector(List<String> seeds, ChannelFactory channels, Tunnels tunnels) {
    this.channels = channels;
    this.tunnels = tunnels;
    this.seeds = new Seeds(seeds, seed -> track(channels.open(seed)));
  }

  /** Sets the view against which nodes are verified, unless it is outdated. */
  synchronized void expect(GetClusterResponse view) {
    if (view.getEpoch() >= cluster.getEpoch()) {
      cluster = view;
    }
  }

  boolean isMember(String address) {
    return cluster.getNodesList().stream().anyMatch(node -> node.getAddress().equals(address));
  }

  /**
   * Returns true if the address is a seed, at which the member that advertises it has responded.
   */
  boolean isVerifiedSeed(String address) {
    return seeds
        .responder(address)
        .filter(node -> node.mismatch(cluster, address).isEmpty())
        .isPresent();
  }

  /** Connects directly. Resolves the name first, because gRPC logs a stack trace if it cannot. */
  CompletableFuture<ManagedChannel> direct(String address) {
    return HostLookup.of(address).thenCompose(found -> verify(address, channels.open(address)));
  }

  /** Opens a channel to whichever node responds at the address. */
  ManagedChannel unverified(String address) {
    return track(channels.open(address));
  }

  CompletableFuture<ManagedChannel> through(String seed, String address) {
    return CompletableFuture.completedFuture(seed)
        .thenApply(seeds::channel)
        .thenCompose(via -> {
          via.resetConnectBackoff();
          return verify(
              address, tunnels.open(address, via, () -> seeds.channel(seeds.after(seed).get(0))));
        });
  }

  private CompletableFuture<ManagedChannel> verify(String address, ManagedChannel channel) {
    return AdminCalls.cluster(track(channel), VERIFY_TIMEOUT)
        .handle((view, thrown) -> {
          Optional<CapstanException> failure =
              view == null
                  ? Optional.of(GrpcErrors.fromStatus(thrown))
                  : Responder.of(view).mismatch(cluster, address);
          if (failure.isPresent()) {
            channel.shutdownNow();
            throw failure.get();
          }
          return channel;
        });
  }

  private ManagedChannel track(ManagedChannel channel) {
    opened.removeIf(ManagedChannel::isTerminated);
    opened.add(channel);
    // Checked after the insertion: either this thread sees the flag, or close() sees the channel.
    return closed ? channel.shutdownNow() : channel;
  }

  boolean isClosed() {
    return closed;
  }

  void close() {
    closed = true;
    opened.forEach(ManagedChannel::shutdownNow);
  }
}

package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.Timeouts;
import io.capstan.transport.ChannelFactory;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One persistent stream to the replicas of each other member. The streams use dedicated
 * connections, so that row traffic does not delay leadership confirmations. Thread-safe.
 */
public final class ReplicaLinks implements ReplicaPeers {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaLinks.class);
  private static final long TEND_MILLIS = 100;

  private final ChannelFactory channels;
  private final Supplier<Map<String, String>> addresses;
  private final LongSupplier epoch;
  private final Greeting greeting;
  private final Timeouts timeouts;
  private final Ticker ticker;
  private final Map<String, ReplicaLink> links = new ConcurrentHashMap<>();
  // Members whose link failure has already been logged.
  private final Set<String> failing = ConcurrentHashMap.newKeySet();
  private final ScheduledFuture<?> tending;

  /**
   * Starts connecting to every other member.
   *
   * @param channels the channel factory, which this object does not close
   * @param addresses supplies the current addresses of all members, including this node, as {@code
   *     host:port} by node ID
   * @param epoch supplies this node's metadata epoch
   */
  public ReplicaLinks(
      ChannelFactory channels,
      Supplier<Map<String, String>> addresses,
      LongSupplier epoch,
      Greeting greeting,
      Timeouts timeouts,
      Ticker ticker,
      ScheduledExecutorService timers) {
    this.channels = channels;
    this.addresses = addresses;
    this.epoch = epoch;
    this.greeting = greeting;
    this.timeouts = timeouts;
    this.ticker = ticker;
    this.tending = timers.scheduleWithFixedDelay(this::tend, 0, TEND_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Returns true if the stream to the node is open and making progress. */
  @Override
  public boolean isReachable(String nodeId) {
    ReplicaLink link = links.get(nodeId);
    return link != null && link.isUp();
  }

  /** Sends a request. The returned stage completes on an event loop. */
  @Override
  public CompletionStage<ReplicaAnswer> replicate(String nodeId, ReplicaRequest.Builder request) {
    ReplicaLink link = links.get(nodeId);
    return link != null
        ? link.send(request)
        : CompletableFuture.failedFuture(
            CapstanException.of(Failure.UNAVAILABLE, "no stream to the replicas of " + nodeId));
  }

  private void tend() {
    Map<String, String> now = addresses.get();
    links.forEach(
        (id, link) -> {
          if (!link.connection().address().equals(now.get(id)) && links.remove(id, link)) {
            close(link);
          }
        });
    now.forEach(
        (id, address) -> {
          if (!id.equals(greeting.self().getId())) {
            tend(id, address);
          }
        });
  }

  /** Maintains one link, catching failures so that they do not affect the other links. */
  private void tend(String id, String address) {
    try {
      links.computeIfAbsent(id, unused -> connect(address)).maintain();
      failing.remove(id);
    } catch (RuntimeException e) {
      if (failing.add(id)) {
        LOG.error("Cannot connect to the replicas of {} at {}", id, address, e);
      }
    }
  }

  private ReplicaLink connect(String address) {
    PeerConnection connection =
        new PeerConnection(address, channels.open(address), greeting, ticker, false, () -> {});
    ReplicaFrame template =
        ReplicaFrame.newBuilder()
            .setFormat(ReplicaStream.FORMAT)
            .setClusterId(greeting.clusterId())
            .setFrom(greeting.self().getId())
            .build();
    return new ReplicaLink(
        connection, template, epoch, timeouts.peerHello(), timeouts.peerCall(), ticker);
  }

  private static void close(ReplicaLink link) {
    link.close();
    link.connection().close();
  }

  @Override
  public void close() {
    tending.cancel(false);
    links.values().forEach(ReplicaLinks::close);
    links.clear();
  }
}

package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import io.capstan.server.node.config.Timeouts;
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

  /** The maintenance interval while a link is down or has requests in flight. */
  private static final long TEND_MILLIS = 100;

  private static final long IDLE_TEND_MILLIS_MAX = 500;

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
  private final Sweeper whileBusy;
  private volatile boolean closed;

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
    this.whileBusy = new Sweeper(timers, TEND_MILLIS, this::isBusy, this::tend);
    // A link's timeout counts from when it was last seen idle, so the interval must be far shorter.
    long idleMillis =
        Math.min(IDLE_TEND_MILLIS_MAX, Math.max(TEND_MILLIS, timeouts.peerCall().toMillis() / 10));
    this.tending = timers.scheduleWithFixedDelay(this::tend, 0, idleMillis, TimeUnit.MILLISECONDS);
  }

  /** Connects promptly to members that were added or have moved. */
  public void refresh() {
    whileBusy.soon();
  }

  private boolean isBusy() {
    return !links.values().stream().allMatch(ReplicaLink::isIdle);
  }

  /** Returns true if the stream to the node is open and making progress. */
  @Override
  public boolean isReachable(String nodeId) {
    ReplicaLink link = links.get(nodeId);
    boolean up = link != null && link.isUp();
    if (!up) {
      whileBusy.soon();
    }
    return up;
  }

  /** Sends a request. The returned stage completes on an event loop. */
  @Override
  public CompletionStage<ReplicaAnswer> replicate(String nodeId, ReplicaRequest.Builder request) {
    whileBusy.soon();
    ReplicaLink link = links.get(nodeId);
    return link != null
        ? link.send(request)
        : CompletableFuture.failedFuture(
            CapstanException.of(Failure.UNAVAILABLE, "no stream to the replicas of " + nodeId));
  }

  private void tend() {
    if (closed) {
      return;
    }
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
    if (isBusy()) {
      whileBusy.soon();
    }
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
        connection,
        template,
        epoch,
        timeouts.peerHello(),
        timeouts.peerCall(),
        timeouts.requestDeadlineMax(),
        ticker);
  }

  private static void close(ReplicaLink link) {
    link.close();
    link.connection().close();
  }

  @Override
  public void close() {
    closed = true;
    tending.cancel(false);
    links.values().forEach(ReplicaLinks::close);
    links.clear();
  }
}

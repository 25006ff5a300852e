package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Sweeper;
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

  /** The maintenance interval while a link is down or has requests in flight. */
  private static final long BUSY_INTERVAL_MILLIS = 100;

  private static final long IDLE_INTERVAL_MILLIS_MAX = 500;

  private final ChannelFactory channels;
  private final Supplier<Map<String, String>> addresses;
  private final LongSupplier epoch;
  private final Greeting greeting;
  private final Timeouts timeouts;
  private final RoundTrips roundTrips;
  private final Ticker ticker;
  private final PeerLinks<ReplicaLink> links;
  // Members whose link failure has already been logged.
  private final Set<String> failing = ConcurrentHashMap.newKeySet();
  private final ScheduledFuture<?> maintenance;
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
      RoundTrips roundTrips,
      Ticker ticker,
      ScheduledExecutorService timers) {
    this.channels = channels;
    this.addresses = addresses;
    this.epoch = epoch;
    this.greeting = greeting;
    this.timeouts = timeouts;
    this.roundTrips = roundTrips;
    this.ticker = ticker;
    this.links = new PeerLinks<>(addresses, this::connect);
    this.whileBusy = new Sweeper(timers, BUSY_INTERVAL_MILLIS, this::isBusy, this::maintain);
    // A link's timeout counts from when it was last seen idle, so the interval must be far shorter.
    long idleMillis =
        Math.min(
            IDLE_INTERVAL_MILLIS_MAX,
            Math.max(BUSY_INTERVAL_MILLIS, timeouts.peerCall().toMillis() / 10));
    this.maintenance =
        timers.scheduleWithFixedDelay(this::maintain, 0, idleMillis, TimeUnit.MILLISECONDS);
  }

  /** Connects promptly to members that were added or have moved. */
  public void refresh() {
    whileBusy.soon();
  }

  private boolean isBusy() {
    return !links.allMatch(ReplicaLink::isIdle);
  }

  /** Returns true if the stream to the node is open and making progress. */
  @Override
  public boolean isReachable(String nodeId) {
    ReplicaLink link = links.cached(nodeId);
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
    ReplicaLink link = links.cached(nodeId);
    return link != null
        ? link.send(request)
        : CompletableFuture.failedFuture(
            CapstanException.of(Failure.UNAVAILABLE, "no stream to the replicas of " + nodeId));
  }

  private void maintain() {
    if (closed) {
      return;
    }
    links.closeOutdated();
    addresses
        .get()
        .forEach((id, address) -> {
          if (!id.equals(greeting.self().getId())) {
            maintain(id, address);
          }
        });
    if (isBusy()) {
      whileBusy.soon();
    }
  }

  /** Maintains one link, catching failures so that they do not affect the other links. */
  private void maintain(String id, String address) {
    try {
      ReplicaLink link = links.getOrCreate(id);
      if (link != null) {
        link.setRoundTrip(roundTrips.nanos(id));
        link.maintain();
      }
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
            .setPeerId(greeting.peerId())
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

  @Override
  public void close() {
    closed = true;
    maintenance.cancel(false);
    links.close();
  }
}

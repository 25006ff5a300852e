package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * A forwarder that uses the other nodes' Pipeline method, which never forwards and which every
 * release serves. Connections are opened on first use, and are separate from those for replication.
 * Thread-safe.
 */
public final class ForwardingLinks implements Forwarder {
  private final ChannelFactory channels;
  private final Greeting greeting;
  private final ForwardingStream.Environment environment;
  private final PeerLinks<Link> links;

  /**
   * Creates a forwarder, whose connections close with {@code channels}.
   *
   * @param addresses supplies the members' current addresses, by node ID
   * @param context supplies this node's view of the cluster
   * @param timeout the timeout of a handshake or a liveness probe
   */
  public ForwardingLinks(
      ChannelFactory channels,
      Supplier<Map<String, String>> addresses,
      Supplier<RequestContext> context,
      Greeting greeting,
      Duration timeout,
      Ticker ticker,
      ScheduledExecutorService timers) {
    this.channels = channels;
    this.links = new PeerLinks<>(addresses, Link::new);
    this.greeting = greeting;
    this.environment =
        new ForwardingStream.Environment(context, timeout, channels.writer(), ticker, timers);
  }

  @Override
  public CompletionStage<ResponseFrame.Item> forward(
      String nodeId, RequestFrame.Item.Builder item, long deadlineNanos) {
    Link link = links.getOrCreate(nodeId);
    if (link == null) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.UNAVAILABLE, "node " + nodeId + " is not a known member"));
    }
    return link.stream(item.getOperation().hasReadChanges()).send(item, deadlineNanos);
  }

  @Override
  public boolean isSuspected(String nodeId) {
    Link link = links.current(nodeId);
    return link != null && link.isSuspected();
  }

  /**
   * The streams to one node. Long polls have their own, so that they cannot fill the node's window.
   */
  private final class Link implements PeerLinks.Link {
    private final PeerConnection connection;
    private final Map<Boolean, ForwardingStream> streams = new HashMap<>();
    private boolean failed;

    Link(String address) {
      connection =
          new PeerConnection(
              address, channels.open(address), greeting, environment.ticker(), false, () -> {});
    }

    @Override
    public String address() {
      return connection.address();
    }

    @Override
    public void close() {
      connection.close();
    }

    synchronized ForwardingStream stream(boolean longPolls) {
      ForwardingStream stream = streams.get(longPolls);
      if (stream == null || stream.isBroken()) {
        failed |= stream != null;
        stream = ForwardingStream.open(connection, environment);
        streams.put(longPolls, stream);
      }
      return stream;
    }

    /** Returns true while the node is unreachable, and reconnects in the background. */
    synchronized boolean isSuspected() {
      return !stream(false).isOpen() && failed;
    }
  }
}

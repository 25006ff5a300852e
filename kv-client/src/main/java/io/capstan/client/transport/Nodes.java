package io.capstan.client.transport;

import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.Tunnels;
import io.capstan.v1.GetClusterResponse;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A client's connections: one channel and one stream per address, opened on first use and kept
 * until the client closes. Each channel is a {@link Route}, unless a custom factory decides how
 * addresses are reached. Thread-safe.
 */
public final class Nodes implements AutoCloseable {
  private final ChannelFactory channels;
  private final Function<String, StreamEvents> events;
  private final @Nullable Routes routes;
  private final Map<String, Link> links = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /**
   * The settings for reaching members through seeds.
   *
   * @param seedsOnly whether to connect to no other address
   * @param notices receives one message when the client first falls back
   * @param refreshView called if a seed does not know an address of the client's view
   */
  public record Fallback(
      List<String> seeds,
      boolean seedsOnly,
      Consumer<String> notices,
      Runnable refreshView,
      Ticker ticker,
      Timers timers) {}

  /** Creates an instance with per-address stream callbacks. It never closes {@code channels}. */
  public Nodes(ChannelFactory channels, Function<String, StreamEvents> events, Fallback fallback) {
    this.channels = channels;
    this.events = events;
    this.routes =
        Tunnels.of(channels)
            .map(tunnels -> new Connector(fallback.seeds(), channels, tunnels))
            .map(connector -> new Routes(connector, fallback, address -> stream(address).renew()))
            .orElse(null);
  }

  private record Link(Channel channel, Runnable resetBackoff, NodeStream stream) {
    void close() {
      stream.close();
      if (channel instanceof ManagedChannel custom) {
        custom.shutdownNow();
      }
    }
  }

  /** Returns the stream to a {@code host:port}. After {@link #close}, sends fail immediately. */
  public NodeStream stream(String address) {
    return link(address).stream();
  }

  Channel channel(String address) {
    return link(address).channel();
  }

  /**
   * Fetches the cluster view from a member, or from whichever node responds at a seed's address.
   */
  public CompletableFuture<GetClusterResponse> fetchView(String address, Duration limit) {
    Seeds seeds = seedsWith(address);
    if (seeds == null) {
      return AdminCalls.cluster(channel(address), limit);
    }
    return AdminCalls.cluster(seeds.channel(address), limit)
        .thenApply(view -> {
          seeds.responded(address, Responder.of(view));
          return view;
        });
  }

  /** Sets the cluster to which members must belong. Must be called before a view is used. */
  public void viewArrived(GetClusterResponse view) {
    if (routes != null) {
      routes.viewArrived(view);
    }
  }

  /** Returns true if the client reaches some members only through a seed. */
  public boolean isRelaying() {
    return routes != null && routes.isRelaying();
  }

  /** Returns true if requests to a member pass through no other node. */
  public boolean isOneHopAway(String address) {
    return routes == null || routes.isOneHopAway(address);
  }

  /** Resets gRPC's reconnect backoff, which can grow to two minutes. */
  public void reconnectNow(String address) {
    Seeds seeds = seedsWith(address);
    if (seeds != null) {
      seeds.channel(address).resetConnectBackoff();
    }
    link(address).resetBackoff().run();
  }

  private @Nullable Seeds seedsWith(String address) {
    return routes != null && routes.connector.seeds.contains(address)
        ? routes.connector.seeds
        : null;
  }

  /** Fails all operations in flight and closes all channels. */
  @Override
  public void close() {
    closed = true;
    links.values().forEach(Link::close);
    if (routes != null) {
      routes.close();
    }
  }

  private Link link(String address) {
    Link link = links.get(address);
    if (link == null) {
      link = links.computeIfAbsent(address, this::open);
      // Checked after the insertion: either this thread sees the flag, or close() sees the link.
      if (closed) {
        link.close();
      }
    }
    return link;
  }

  private Link open(String address) {
    if (routes == null) {
      ManagedChannel custom = channels.open(address);
      return newLink(address, custom, custom::resetConnectBackoff);
    }
    Route route = routes.to(address);
    return newLink(address, route, route::resetConnectBackoff);
  }

  private Link newLink(String address, Channel channel, Runnable resetBackoff) {
    return new Link(
        channel,
        resetBackoff,
        new NodeStream(channel, resetBackoff, channels.writer(), events.apply(address)));
  }
}

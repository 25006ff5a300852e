package io.capstan.client.transport;

import io.capstan.transport.ChannelFactory;
import io.grpc.ManagedChannel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * A client's connections: one channel and one stream per address, opened on first use and kept
 * until the client closes. Thread-safe.
 */
public final class Nodes implements AutoCloseable {
  private final ChannelFactory channels;
  private final Function<String, StreamEvents> events;
  private final Map<String, Link> links = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /** Creates an instance with per-address stream callbacks. It never closes {@code channels}. */
  public Nodes(ChannelFactory channels, Function<String, StreamEvents> events) {
    this.channels = channels;
    this.events = events;
  }

  private record Link(ManagedChannel channel, NodeStream stream) {
    void close() {
      stream.close();
      channel.shutdownNow();
    }
  }

  /** Returns the stream to a {@code host:port}. After {@link #close}, sends fail immediately. */
  public NodeStream stream(String address) {
    return link(address).stream();
  }

  ManagedChannel channel(String address) {
    return link(address).channel();
  }

  /** Resets gRPC's reconnect backoff, which can grow to two minutes. */
  public void reconnectNow(String address) {
    channel(address).resetConnectBackoff();
  }

  /** Fails all operations in flight and closes all channels. */
  @Override
  public void close() {
    closed = true;
    links.values().forEach(Link::close);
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
    ManagedChannel channel = channels.open(address);
    return new Link(channel, new NodeStream(channel, channels.writer(), events.apply(address)));
  }
}

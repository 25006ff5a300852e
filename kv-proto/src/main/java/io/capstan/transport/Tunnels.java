package io.capstan.transport;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import java.util.Optional;
import java.util.function.Supplier;

/** A factory of channels whose connections pass through another node. Thread-safe. */
public final class Tunnels {
  private final NettyChannels channels;

  private Tunnels(NettyChannels channels) {
    this.channels = channels;
  }

  /** Returns tunnels with a factory's credentials and threads, or empty for a custom factory. */
  public static Optional<Tunnels> of(ChannelFactory factory) {
    if (factory instanceof PlaintextChannels plaintext) {
      return of(plaintext.channels);
    }
    if (factory instanceof TlsChannels tls) {
      return of(tls.channels);
    }
    return factory instanceof NettyChannels netty
        ? Optional.of(new Tunnels(netty))
        : Optional.empty();
  }

  /**
   * Creates a channel to a member. TLS verifies the member's host name, as on a direct connection.
   *
   * @param via a channel to the node that relays the bytes
   * @param alternative supplies the channel through which to try the member if the tunnel is silent
   */
  public ManagedChannel open(String hostPort, Channel via, Supplier<Channel> alternative) {
    return channels.openTunnel(hostPort, via, alternative);
  }
}

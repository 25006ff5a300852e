package io.capstan.jepsen.network;

import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.grpc.ManagedChannel;
import java.util.function.UnaryOperator;

/** A channel factory that connects to other addresses than the advertised ones. Thread-safe. */
public final class MappedChannels implements ChannelFactory {
  private final ChannelFactory channels = new PlaintextChannels(1);
  private final UnaryOperator<String> addressOf;

  /** Creates a factory that maps each {@code host:port} with a thread-safe function. */
  public MappedChannels(UnaryOperator<String> addressOf) {
    this.addressOf = addressOf;
  }

  /** Creates a factory that maps only hosts, and keeps the ports. */
  public static MappedChannels ofHosts(UnaryOperator<String> hostOf) {
    return new MappedChannels(hostPort -> {
      int colon = hostPort.lastIndexOf(':');
      return hostOf.apply(hostPort.substring(0, colon)) + hostPort.substring(colon);
    });
  }

  /** Returns the address at which these channels reach an advertised one. */
  public String addressOf(String hostPort) {
    return addressOf.apply(hostPort);
  }

  @Override
  public ManagedChannel open(String hostPort) {
    return channels.open(addressOf.apply(hostPort));
  }

  @Override
  public void close() {
    channels.close();
  }
}

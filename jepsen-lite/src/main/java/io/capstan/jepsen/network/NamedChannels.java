package io.capstan.jepsen.network;

import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import io.grpc.ManagedChannel;
import java.util.function.UnaryOperator;

/** A channel factory that resolves host names without the system resolver. Thread-safe. */
public final class NamedChannels implements ChannelFactory {
  private final ChannelFactory channels = new PlaintextChannels(1);
  private final UnaryOperator<String> addressOf;

  /** Creates a factory that maps hosts with {@code addressOf}, which must be thread-safe. */
  public NamedChannels(UnaryOperator<String> addressOf) {
    this.addressOf = addressOf;
  }

  @Override
  public ManagedChannel open(String hostPort) {
    int colon = hostPort.lastIndexOf(':');
    return channels.open(addressOf.apply(hostPort.substring(0, colon)) + hostPort.substring(colon));
  }

  @Override
  public void close() {
    channels.close();
  }
}

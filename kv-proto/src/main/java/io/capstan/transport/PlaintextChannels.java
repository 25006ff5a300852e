package io.capstan.transport;

import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.concurrent.Executor;

/** A factory of channels without TLS, for use only on trusted networks. Thread-safe. */
public final class PlaintextChannels implements ChannelFactory {
  final ChannelFactory channels;

  /**
   * Creates a factory. No thread starts until the first channel is used.
   *
   * @param threads the number of event loops that all channels share; one or two are enough
   */
  public PlaintextChannels(int threads) {
    channels = new NettyChannels(threads, InsecureChannelCredentials.create());
  }

  @Override
  public ManagedChannel open(String hostPort) {
    return channels.open(hostPort);
  }

  @Override
  public Executor writer() {
    return channels.writer();
  }

  @Override
  public void close() {
    channels.close();
  }
}

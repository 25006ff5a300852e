package io.capstan.transport;

import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.concurrent.Executor;

/**
 * Channels without TLS: only for networks where everybody is trusted.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class PlaintextChannels implements ChannelFactory {
  private final ChannelFactory channels;

  /**
   * Starts no thread before the first channel is used.
   *
   * @param threads event loops shared by all channels; one or two are enough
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

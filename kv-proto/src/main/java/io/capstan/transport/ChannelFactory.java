package io.capstan.transport;

import io.grpc.ManagedChannel;
import java.util.concurrent.Executor;

/** A factory of gRPC channels that owns their shared resources. Thread-safe. */
public interface ChannelFactory extends AutoCloseable {
  /**
   * Creates a channel that connects on first use. The caller may shut it down or leave that to
   * {@link #close}.
   *
   * @param hostPort {@code host:port}, with IPv6 addresses in brackets
   */
  ManagedChannel open(String hostPort);

  /**
   * Returns the executor on which to write to the channels. Channels with their own threads perform
   * their writes on those threads anyway, so data that has queued up by then can share a message.
   * The default is the calling thread.
   */
  default Executor writer() {
    return Runnable::run;
  }

  /** Shuts down all channels and cancels their calls, without waiting. */
  @Override
  void close();
}

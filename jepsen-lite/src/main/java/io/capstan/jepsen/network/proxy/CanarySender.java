package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Ticker;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The sender of one link's canaries. It uses a single streaming call, which is reopened after a
 * failure. Each canary contains the sender's number, a sequence number and the send time.
 *
 * <p>Once {@value #IN_FLIGHT_MAX} canaries are in flight, sending stops until one arrives or the
 * links heal. The limit is low because a healed link must deliver its backlog before any new
 * message.
 *
 * <p>Confined to the network's event loop, except for the constructor, {@link #link} and {@link
 * #close}.
 */
final class CanarySender extends ClientCall.Listener<byte[]> {
  private static final int IN_FLIGHT_MAX = 16;

  private final int number;
  private final Link link;
  private final ManagedChannel channel;
  private final Ticker ticker;
  private volatile @Nullable ClientCall<byte[], byte[]> call;
  private long sent;
  private long arrived;

  /** Takes ownership of {@code channel}, which must connect through the link. */
  CanarySender(int number, Link link, ManagedChannel channel, Ticker ticker) {
    this.number = number;
    this.link = link;
    this.channel = channel;
    this.ticker = ticker;
  }

  Link link() {
    return link;
  }

  /** Sends a canary, unless too many are in flight. */
  void send() {
    ClientCall<byte[], byte[]> open = call;
    if (open == null) {
      open =
          channel.newCall(Frames.method(Canaries.METHOD), CallOptions.DEFAULT.withWaitForReady());
      call = open;
      open.start(this, new Metadata());
    }
    if (open.isReady() && sent - arrived < IN_FLIGHT_MAX) {
      sent++;
      open.sendMessage(
          ByteBuffer.allocate(20).putInt(number).putLong(sent).putLong(ticker.nanos()).array());
    }
  }

  void arrived(long canary) {
    arrived = Math.max(arrived, canary);
  }

  /** Stops counting outstanding canaries as in flight, and resets the reconnect backoff. */
  void healed() {
    arrived = sent;
    channel.resetConnectBackoff();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    call = null;
  }

  void close() {
    channel.shutdownNow();
  }
}

package io.capstan.server.transport.budget;

import io.capstan.runtime.Ticker;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * One connection's shares of the pools, and the observer of its HTTP/2 frames. gRPC's own hooks
 * reveal neither the length of a message before it is complete, nor the bytes that a stream has
 * buffered but not requested. Confined to the event loop, except where noted.
 */
final class BudgetedConnection extends Http2FrameListenerDecorator {
  /** The time without progress after which a call loses its memory in a shortage. */
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(5);

  final MemoryPool.Share calls;
  final MemoryPool.Share requests;
  final MemoryPool.Share streamBuffers;
  final MemoryPool.Share responses;
  final MemoryPool.Share sendBuffers;
  final Ticker ticker;

  private final GrpcMemory memory;
  private final ChannelHandlerContext context;
  private final Http2ConnectionHandler http2;
  private final Map<Integer, InboundCall<?, ?>> open = new HashMap<>();
  private long windowUpdateNanos;

  private BudgetedConnection(Channel channel, Http2ConnectionHandler http2, GrpcMemory memory) {
    super(http2.decoder().frameListener());
    this.context = channel.pipeline().context(http2);
    this.memory = memory;
    this.http2 = http2;
    this.calls = memory.calls.new Share();
    this.requests = memory.requests.new Share();
    this.streamBuffers = memory.streamBuffers.new Share();
    this.responses = memory.responses.new Share();
    this.sendBuffers = memory.sendBuffers.new Share();
    this.ticker = memory.ticker;
    this.windowUpdateNanos = ticker.nanos();
  }

  static BudgetedConnection install(Channel channel, GrpcMemory memory) {
    Http2ConnectionHandler http2 = channel.pipeline().get(Http2ConnectionHandler.class);
    var connection = new BudgetedConnection(channel, http2, memory);
    http2.decoder().frameListener(connection);
    memory.opened(connection);
    var unused = channel.closeFuture().addListener(closed -> memory.closed(connection));
    return connection;
  }

  /** Returns the stream of the call that is starting. gRPC starts it while reading its headers. */
  Http2Stream newestStream() {
    return http2.connection().stream(http2.connection().remote().lastStreamCreated());
  }

  void opened(Http2Stream stream, InboundCall<?, ?> call) {
    open.put(stream.id(), call);
  }

  void closed(Http2Stream stream) {
    open.remove(stream.id());
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean last)
      throws Http2Exception {
    InboundCall<?, ?> call = open.get(streamId);
    int size = data.readableBytes();
    if (call == null || call.isRefused()) {
      return size + padding; // Discards the data, but lets the client finish sending.
    }
    // A slice that stays buffered would retain the whole read buffer, with other streams' frames.
    ByteBuf frame = call.receive(data) ? data.retain() : data.copy();
    try {
      return super.onDataRead(context, streamId, frame, padding, last);
    } finally {
      frame.release();
      call.chargeBuffered();
    }
  }

  @Override
  public void onWindowUpdateRead(ChannelHandlerContext context, int streamId, int increment)
      throws Http2Exception {
    windowUpdateNanos = ticker.nanos();
    InboundCall<?, ?> call = open.get(streamId);
    if (call != null) {
      call.outbound.noteProgress();
    }
    super.onWindowUpdateRead(context, streamId, increment);
  }

  /** Returns the received bytes of messages that the service has not requested yet. */
  int unrequestedBytes(Http2Stream stream) {
    return http2.decoder().flowController().unconsumedBytes(stream);
  }

  /**
   * Returns true if the client reads, and the stream only waits for its share of the connection.
   */
  boolean isSending(Http2Stream stream) {
    return http2.encoder().flowController().windowSize(stream) > 0
        && !isStalledSince(windowUpdateNanos);
  }

  boolean isStalledSince(long progressNanos) {
    return ticker.nanos() - progressNanos > STALL_NANOS;
  }

  /** Ends the calls that hold memory without making progress. Thread-safe. */
  void evictStalledCalls() {
    execute(() -> List.copyOf(open.values()).forEach(InboundCall::evictIfStalled));
  }

  /**
   * Cancels a call and discards its unsent messages, behind which a status would wait. Thread-safe.
   */
  void reset(Http2Stream stream) {
    execute(() -> {
      if (!open.containsKey(stream.id())) {
        return;
      }
      memory.canceled(context.channel().remoteAddress());
      long code = Http2Error.CANCEL.code();
      try {
        listener.onRstStreamRead(context, stream.id(), code);
      } catch (Http2Exception e) {
        http2.onError(context, false, e);
      }
      var unused = http2.resetStream(context, stream.id(), code, context.newPromise());
      stream.close(); // A client that does not read would delay the frame indefinitely.
      context.flush();
    });
  }

  private void execute(Runnable task) {
    try {
      context.executor().execute(task);
    } catch (RejectedExecutionException stopped) {
      // Stopping the server ends all calls.
    }
  }
}

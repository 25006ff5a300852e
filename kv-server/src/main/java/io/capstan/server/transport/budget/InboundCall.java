package io.capstan.server.transport.budget;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.io.InputStream;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The receiving side of a call, which charges requests as they arrive and parses them. A unary
 * request reserves its declared length at its first frame, so that an admitted upload can finish.
 * Confined to the event loop.
 */
final class InboundCall<Q, R> extends ServerCall.Listener<InputStream> {
  /** The estimated heap of an open call, including a small request or response. */
  static final int CALL_BYTES = 4 << 10;

  /** The compression flag and the length that precede a gRPC message. */
  private static final int PREFIX_BYTES = 5;

  /** The minimum charge for a buffered frame, which covers the objects that hold it. */
  private static final int FRAME_BYTES_MIN = 128;

  /** The number of bytes that count as progress, so that a trickle cannot hold memory. */
  private static final int PROGRESS_BYTES = 16 << 10;

  final OutboundCall<Q, R> outbound;

  private final BoundedParser<Q> parser;
  private final BudgetedConnection connection;
  private final boolean oneRequest;
  private final CallReservation slot;
  private final CallReservation received;
  private ServerCall.@Nullable Listener<Q> service;
  private @Nullable StreamMemory streamMemory;
  private long bufferedBytes;
  private long declaredBytes;
  private long parsedBytes;
  private long bytesSinceProgress;
  private long progressNanos;
  private boolean halfClosed;

  InboundCall(OutboundCall<Q, R> outbound, BoundedParser<Q> parser, BudgetedConnection connection) {
    this.outbound = outbound;
    this.parser = parser;
    this.connection = connection;
    this.oneRequest = outbound.getMethodDescriptor().getType().clientSendsOneMessage();
    this.slot = new CallReservation(connection.calls);
    this.received =
        new CallReservation(oneRequest ? connection.requests : connection.streamBuffers);
    this.progressNanos = connection.ticker.nanos();
  }

  InboundCall<Q, R> start(ServerCallHandler<Q, R> handler, Metadata headers) {
    if (!slot.hasRoom(CALL_BYTES)) {
      refuse(slot.shortage());
      return this;
    }
    if (outbound.getMethodDescriptor().getType() == MethodType.UNARY) {
      service = handler.startCall(outbound, headers);
    } else {
      streamMemory =
          new StreamMemory(
              slot, connection.requests, connection.responses, outbound::resetIfOverdrawn);
      service = streamMemory.asCurrent(() -> handler.startCall(outbound, headers));
      outbound.reserveSendBuffer();
    }
    slot.add(CALL_BYTES); // Only now, because gRPC reports no end if the handler throws.
    connection.opened(outbound.stream, this);
    return this;
  }

  boolean isRefused() {
    return service == null;
  }

  /** Counts a DATA frame, and returns true if it starts with a whole message. */
  boolean receive(ByteBuf data) {
    int size = data.readableBytes();
    boolean first = bufferedBytes == 0;
    bytesSinceProgress += size;
    if ((first && !oneRequest) || bytesSinceProgress >= PROGRESS_BYTES) {
      noteProgress();
    }
    bufferedBytes += Math.max(size, FRAME_BYTES_MIN);
    if (!first || size < PREFIX_BYTES) {
      return false;
    }
    long length = PREFIX_BYTES + data.getUnsignedInt(data.readerIndex() + 1);
    declaredBytes = oneRequest ? length : 0;
    return length <= size;
  }

  private void noteProgress() {
    bytesSinceProgress = 0;
    progressNanos = connection.ticker.nanos();
  }

  /** Charges the bytes that gRPC still holds after a frame, or refuses the call. */
  void chargeBuffered() {
    // The service runs a unary request at the half-close, so it is too late to refuse it then.
    if (service != null && !(oneRequest && halfClosed) && !tryCharge()) {
      refuse(received.shortage());
    }
  }

  private boolean tryCharge() {
    long bytes = Math.max(bufferedBytes, declaredBytes) + parsedBytes;
    return received.tryResize(bytes <= CALL_BYTES / 2 ? 0 : bytes);
  }

  @Override
  public void onMessage(InputStream message) {
    ServerCall.Listener<Q> listener = service;
    if (listener == null) {
      return;
    }
    bufferedBytes = connection.unrequestedBytes(outbound.stream);
    declaredBytes = 0;
    Q request;
    try {
      request = parser.parse(message, this::admit);
    } catch (CapstanException refusal) {
      refuse(refusal);
      return;
    }
    listener.onMessage(request);
  }

  private void admit(long heapBytes) {
    if (!oneRequest && streamMemory != null) {
      noteProgress();
      streamMemory.delivering(heapBytes);
      received.resize(Math.min(received.bytes(), bufferedBytes));
    } else {
      parsedBytes += heapBytes;
      if (!tryCharge()) {
        throw received.shortage();
      }
    }
  }

  void evictIfStalled() {
    if (outbound.isStalled()) {
      connection.reset(outbound.stream);
    } else if (connection.unrequestedBytes(outbound.stream) > 0 && service != null) {
      noteProgress(); // The client is waiting for this node.
    } else if (!halfClosed
        && (oneRequest || received.bytes() > 0)
        && connection.isStalledSince(progressNanos)) {
      if (service == null) {
        connection.reset(outbound.stream); // The client has not even read its refusal.
      } else {
        refuse(
            CapstanException.of(
                Failure.OVERLOADED,
                "the upload stalled while this node was short of memory; send the request again"));
      }
    }
  }

  private void refuse(CapstanException reason) {
    boolean hadEffect = streamMemory != null && streamMemory.messageBytes() > 0;
    outbound.refuse(
        hadEffect && reason.failure() == Failure.OVERLOADED
            ? CapstanException.of(
                Failure.OUTCOME_UNKNOWN,
                reason.error().getMessage() + " (earlier requests of this stream may be applied)")
            : reason);
    noteProgress();
    detach(ServerCall.Listener::onCancel);
  }

  @Override
  public void onHalfClose() {
    ServerCall.Listener<Q> listener = service;
    if (listener == null) {
      return;
    }
    halfClosed = true;
    if (oneRequest && streamMemory != null) {
      streamMemory.runAsCurrent(listener::onHalfClose); // The service starts its stream only now.
    } else {
      listener.onHalfClose();
    }
  }

  @Override
  public void onReady() {
    outbound.releaseIfSent();
    if (service != null) {
      service.onReady();
    }
  }

  @Override
  public void onCancel() {
    release();
    detach(ServerCall.Listener::onCancel);
  }

  @Override
  public void onComplete() {
    release();
    detach(ServerCall.Listener::onComplete);
  }

  private void detach(Consumer<ServerCall.Listener<Q>> lastEvent) {
    ServerCall.Listener<Q> listener = service;
    service = null;
    if (listener != null) {
      lastEvent.accept(listener);
    }
  }

  private void release() {
    connection.closed(outbound.stream);
    slot.close();
    received.close();
    outbound.release();
    if (streamMemory != null) {
      streamMemory.close();
    }
  }
}

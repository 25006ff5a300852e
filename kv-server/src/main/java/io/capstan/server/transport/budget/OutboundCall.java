package io.capstan.server.transport.budget;

import com.google.protobuf.Message;
import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.capstan.server.observability.metrics.CallOutcomes;
import io.capstan.server.observability.metrics.ClientRequest;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The sending side of a call, which charges responses until the transport has written them.
 * Thread-safe, because the event loop may refuse a stream while its service is sending.
 */
final class OutboundCall<Q, R> extends ServerCall<Q, R> {
  /** gRPC's default for the unsent bytes up to which a stream is ready. */
  private static final int SEND_BUFFER_BYTES = 32 << 10;

  final Http2Stream stream;

  private final ServerCall<?, R> call;
  private final MethodDescriptor<Q, R> method;
  private final PortPolicy policy;
  private final BudgetedConnection connection;
  private final CallReservation unsent;
  private final CallReservation sendBuffer;
  private final ClientRequest counted = CallOutcomes.current();
  private volatile long progressNanos;

  // Guarded by this.
  private boolean closed;

  OutboundCall(
      ServerCall<?, R> call,
      MethodDescriptor<Q, R> method,
      PortPolicy policy,
      BudgetedConnection connection) {
    this.call = call;
    this.method = method;
    this.policy = policy;
    this.connection = connection;
    this.stream = connection.newestStream();
    this.unsent = new CallReservation(connection.responses);
    this.sendBuffer = new CallReservation(connection.sendBuffers);
  }

  /**
   * Reserves the bytes that a stream may have unsent while it is ready, which nothing else counts.
   * If the node has too many streams for that, the stream may have only what its call covers.
   */
  void reserveSendBuffer() {
    if (!sendBuffer.tryAdd(SEND_BUFFER_BYTES)) {
      call.setOnReadyThreshold(StreamMemory.COVERED_BYTES);
    }
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!closed) {
      call.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R response) {
    closed |= call.isCancelled(); // gRPC would log a status that follows no response.
    if (closed) {
      return;
    }
    if (method.getType().serverSendsOneMessage()) {
      chargeUnary((Message) response);
      if (!closed) {
        call.sendMessage(response);
      }
    } else {
      call.sendMessage(response);
      chargeStreamed((Message) response);
    }
  }

  private void chargeUnary(Message response) {
    int size = response.getSerializedSize();
    PortPolicy.Charge charge =
        size <= InboundCall.CALL_BYTES ? PortPolicy.Charge.NONE : policy.chargeFor(response);
    if (charge == PortPolicy.Charge.NONE) {
      return;
    }
    noteProgress();
    if (unsent.tryAdd(size)) {
      return;
    }
    if (charge == PortPolicy.Charge.REFUSABLE) {
      refuse(unsent.shortage());
    } else {
      unsent.add(size);
      resetIfOverdrawn();
    }
  }

  /** Charges a whole message, unless the call is still ready and its send buffer covers it. */
  private void chargeStreamed(Message response) {
    if (!call.isReady() && policy.chargeFor(response) != PortPolicy.Charge.NONE) {
      if (unsent.bytes() == 0) {
        noteProgress();
      }
      unsent.add(response.getSerializedSize());
      resetIfOverdrawn();
      releaseIfSent(); // The call may have become ready before the charge.
    }
  }

  void releaseIfSent() {
    if (unsent.bytes() > 0 && !method.getType().serverSendsOneMessage()) {
      synchronized (unsent) {
        if (call.isReady()) {
          unsent.resize(0);
        }
      }
    }
  }

  /** Cancels the call if responses that could not be refused have overfilled the pool. */
  void resetIfOverdrawn() {
    if (connection.responses.isOverdrawn()) {
      synchronized (this) {
        if (!closed) {
          closed = true;
          connection.reset(stream);
        }
      }
    }
  }

  void noteProgress() {
    progressNanos = connection.ticker.nanos();
  }

  /** Returns true if the client has stopped reading. Must run on the event loop. */
  boolean isStalled() {
    return unsent.bytes() > 0
        && connection.isStalledSince(progressNanos)
        && !connection.isSending(stream);
  }

  synchronized void refuse(CapstanException reason) {
    if (!closed) {
      counted.answered(reason.failure());
      StatusRuntimeException refusal = policy.refuse(reason);
      close(
          refusal.getStatus(), Objects.requireNonNullElseGet(refusal.getTrailers(), Metadata::new));
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!closed) {
      closed = true;
      call.close(GrpcErrors.shortened(status), trailers);
    }
  }

  void release() {
    unsent.close();
    sendBuffer.close();
  }

  @Override
  public void request(int messages) {
    call.request(messages);
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public boolean isCancelled() {
    return call.isCancelled();
  }

  @Override
  public Attributes getAttributes() {
    return call.getAttributes();
  }

  @Override
  public @Nullable String getAuthority() {
    return call.getAuthority();
  }

  @Override
  public MethodDescriptor<Q, R> getMethodDescriptor() {
    return method;
  }
}

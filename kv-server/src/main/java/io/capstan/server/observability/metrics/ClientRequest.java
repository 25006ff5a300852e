package io.capstan.server.observability.metrics;

import io.capstan.error.Failure;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.OperationHeader;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A client's request in the metrics. Only its first outcome is counted, so a service may report an
 * exact error before the transport reports the end of the request. Thread-safe.
 */
public final class ClientRequest {
  /** A request that is not counted, such as a health probe. */
  public static final ClientRequest UNCOUNTED =
      new ClientRequest(null, FrontEnd.HTTP, Kind.CARRIER);

  /** The rule for counting a request that ends without an error response. */
  public enum Kind {
    /** A request that has failed if the client stops waiting for it. */
    SHORT,
    /** A watch or a wait for a lock, which clients cancel in normal operation. */
    LONG_LIVED,
    /** A carrier of requests that are counted elsewhere. Only its refusal is counted. */
    CARRIER
  }

  private final @Nullable ClientMeters meters;
  private final FrontEnd frontEnd;
  private final Kind kind;
  private final AtomicBoolean ended = new AtomicBoolean();
  private volatile KindCase operation = KindCase.KIND_NOT_SET;
  private volatile OperationHeader header = OperationHeader.getDefaultInstance();

  ClientRequest(@Nullable ClientMeters meters, FrontEnd frontEnd, Kind kind) {
    this.meters = meters;
    this.frontEnd = frontEnd;
    this.kind = kind;
  }

  /** Sets the labels of the request, and returns the request. */
  public ClientRequest describe(KindCase operation, OperationHeader header) {
    if (meters != null) {
      this.operation = operation;
      this.header = header;
    }
    return this;
  }

  /** Records the response. {@code failure} is null if the request succeeded. */
  public void answered(@Nullable Failure failure) {
    if (meters != null && !ended.getAndSet(true) && (failure != null || kind != Kind.CARRIER)) {
      meters.record(frontEnd, operation, header, failure, 1);
    }
  }

  /** Records that a watch pauses, because the node has no memory for its changes. */
  public void pausedForMemory() {
    if (meters != null) {
      meters.watchPausedForMemory();
    }
  }

  /** Records that the client has timed out, canceled the request or disconnected. */
  public void abandoned() {
    answered(kind == Kind.SHORT ? Failure.DEADLINE_EXCEEDED : null);
  }
}

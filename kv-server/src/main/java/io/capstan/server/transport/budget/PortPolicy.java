package io.capstan.server.transport.budget;

import com.google.protobuf.Message;
import io.capstan.error.CapstanException;
import io.capstan.error.GrpcErrors;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;

/** The decisions about the memory budget that depend on a port's protocol. Thread-safe. */
public interface PortPolicy {
  /** The treatment of a large response. */
  enum Charge {
    /** The call had no effect, so a refusal may replace a unary response. */
    REFUSABLE,
    /** The response is counted, and sent even if the pool is full. */
    REQUIRED,
    /** The service has a budget of its own for the response. */
    NONE
  }

  default Charge chargeFor(Message response) {
    return Charge.REQUIRED;
  }

  /** Returns a limit on the heap for one parsed request, in addition to the pool's own. */
  default long parsedBytesMax(MethodDescriptor<?, ?> method) {
    return Long.MAX_VALUE;
  }

  /** Returns the status that ends a call. The call's service sees only a cancellation. */
  default StatusRuntimeException refuse(CapstanException reason) {
    return GrpcErrors.toStatus(reason.error());
  }
}

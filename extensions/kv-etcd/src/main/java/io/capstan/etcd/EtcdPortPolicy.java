package io.capstan.etcd;

import com.google.protobuf.Message;
import io.capstan.error.CapstanException;
import io.capstan.etcd.store.EtcdError;
import io.capstan.server.transport.budget.PortPolicy;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;

/** The memory policy of the etcd port, whose refusals are etcd's errors. */
final class EtcdPortPolicy implements PortPolicy {
  /** The limit for the requests of streams, which have at most two keys and may be retained. */
  private static final long STREAMED_BYTES_MAX = 64 << 10;

  /** Leaves the responses to the services' own {@code MemoryBudget}. */
  @Override
  public Charge chargeFor(Message response) {
    return Charge.NONE;
  }

  @Override
  public long parsedBytesMax(MethodDescriptor<?, ?> method) {
    return method.getType() == MethodDescriptor.MethodType.UNARY
        ? Long.MAX_VALUE
        : STREAMED_BYTES_MAX;
  }

  @Override
  public StatusRuntimeException refuse(CapstanException reason) {
    return switch (reason.failure()) {
      case LIMIT_EXCEEDED -> EtcdError.REQUEST_TOO_LARGE.exception();
      case MALFORMED_FRAME -> PortPolicy.super.refuse(reason);
      default -> EtcdError.of(reason).asRuntimeException();
    };
  }
}

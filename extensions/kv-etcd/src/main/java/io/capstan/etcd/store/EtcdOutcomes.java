package io.capstan.etcd.store;

import io.capstan.server.observability.metrics.CallOutcomes;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.observability.metrics.ClientRequest.Kind;
import io.capstan.server.observability.metrics.FrontEnd;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.OperationHeader;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;

/** The labels and error codes of etcd calls in the metrics of client requests. Thread-safe. */
public final class EtcdOutcomes implements ServerInterceptor {
  private static final Set<String> LONG_LIVED =
      Set.of("Watch", "LeaseKeepAlive", "Snapshot", "Lock", "Campaign", "Observe");

  private final ClientMeters clients;
  private final OperationHeader header;

  public EtcdOutcomes(ClientMeters clients, String keyspace) {
    this.clients = clients;
    this.header = OperationHeader.newBuilder().setKeyspace(keyspace).build();
  }

  /** Returns the tracer that counts gRPC calls, except those for health checks and reflection. */
  public CallOutcomes tracer() {
    return new CallOutcomes(method ->
        method.startsWith("grpc.")
            ? ClientRequest.UNCOUNTED
            : begin(FrontEnd.ETCD, method.substring(method.indexOf('/') + 1)));
  }

  /** Begins a request, given the name of its method without the service. */
  public ClientRequest begin(FrontEnd frontEnd, String method) {
    return clients
        .begin(frontEnd, LONG_LIVED.contains(method) ? Kind.LONG_LIVED : Kind.SHORT)
        .describe(operationOf(method), header);
  }

  private static KindCase operationOf(String method) {
    return switch (method) {
      case "Range", "LeaseTimeToLive", "LeaseLeases", "Leader", "Snapshot" -> KindCase.HISTORY_READ;
      case "Put", "DeleteRange", "Txn", "Compact" -> KindCase.HISTORY_WRITE;
      case "LeaseGrant", "LeaseRevoke", "LeaseKeepAlive" -> KindCase.HISTORY_WRITE;
      case "Lock", "Unlock", "Campaign", "Proclaim", "Resign" -> KindCase.HISTORY_WRITE;
      case "Watch", "Observe" -> KindCase.READ_CHANGES;
      default -> KindCase.KIND_NOT_SET;
    };
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ClientRequest request = CallOutcomes.current();
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            if (!status.isOk() && status.getCode() != Status.Code.CANCELLED) {
              request.answered(EtcdError.failureOf(status));
            }
            super.close(status, trailers);
          }
        },
        headers);
  }
}

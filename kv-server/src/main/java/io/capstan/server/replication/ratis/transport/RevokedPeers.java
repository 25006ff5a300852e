package io.capstan.server.replication.ratis.transport;

import io.capstan.server.logging.Audit;
import io.capstan.transport.PeerCertificates;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * An interceptor that ends the Raft calls of peers whose certificate is revoked. It checks every
 * message, because append streams outlive a revocation. Thread-safe.
 *
 * @param revocation describes the revocation of a chain, or returns empty if there is none
 */
record RevokedPeers(
    Function<List<X509Certificate>, Optional<String>> revocation, ServerInterceptor inner)
    implements ServerInterceptor {
  @Override
  public <Q, P> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, P> call, Metadata headers, ServerCallHandler<Q, P> next) {
    var revocable = new RevocableCall<>(call);
    return new CheckedRequests<>(
        inner.interceptCall(revocable, headers, next), revocable, revocation);
  }

  private static final class CheckedRequests<Q> extends SimpleForwardingServerCallListener<Q> {
    private final RevocableCall<Q, ?> call;
    private final Function<List<X509Certificate>, Optional<String>> revocation;
    private final List<X509Certificate> peer;
    private boolean revoked;

    CheckedRequests(
        ServerCall.Listener<Q> ratis,
        RevocableCall<Q, ?> call,
        Function<List<X509Certificate>, Optional<String>> revocation) {
      super(ratis);
      this.call = call;
      this.revocation = revocation;
      this.peer = PeerCertificates.of(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    }

    @Override
    public void onMessage(Q request) {
      revocation.apply(peer).ifPresent(this::refuse);
      if (!revoked) {
        super.onMessage(request);
      }
    }

    private void refuse(String reason) {
      revoked = true;
      Audit.refused(
          "certificate " + peer.get(0).getSubjectX500Principal(),
          PeersOnly.address(call),
          "call the Raft port",
          reason);
      call.close(Status.UNAVAILABLE.withDescription(reason), new Metadata());
    }

    @Override
    public void onHalfClose() {
      if (!revoked) {
        super.onHalfClose();
      }
    }

    @Override
    public void onComplete() {
      if (revoked) {
        super.onCancel(); // Ratis did not close the call, and must release its stream.
      } else {
        super.onComplete();
      }
    }
  }

  /** A call that can be closed while Ratis replies on another thread. */
  private static final class RevocableCall<Q, P> extends SimpleForwardingServerCall<Q, P> {
    private boolean closed;

    RevocableCall(ServerCall<Q, P> call) {
      super(call);
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!closed) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(P message) {
      if (!closed) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }
}

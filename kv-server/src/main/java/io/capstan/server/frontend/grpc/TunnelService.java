package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.v1.Role;
import io.capstan.v1.TunnelFrame;
import io.capstan.v1.TunnelGrpc;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The gRPC service that relays a client's connection to a member's client port. A tunnel grants no
 * permission, because the member authenticates the client itself. Thread-safe.
 */
public final class TunnelService extends TunnelGrpc.TunnelImplBase implements AutoCloseable {
  private final Function<String, Optional<String>> destinations;
  private final Access access;
  private final TunnelQuota quota;
  private final EventLoopGroup eventLoop =
      new MultiThreadIoEventLoopGroup(
          1, Threads.unblocked("capstan-tunnel"), NioIoHandler.newFactory());

  // Guarded by this.
  private final Set<TunnelStream> open = new HashSet<>();
  private boolean closed;

  /**
   * Creates the service. Its thread starts with the first tunnel.
   *
   * @param destinations returns the {@code host:port} to connect to for a member's advertised
   *     address, and empty for any other
   */
  public TunnelService(
      Function<String, Optional<String>> destinations, Access access, TunnelQuota quota) {
    this.destinations = destinations;
    this.access = access;
    this.quota = quota;
  }

  @Override
  public StreamObserver<TunnelFrame> connect(StreamObserver<TunnelFrame> responses) {
    Caller caller = Caller.current();
    var tunnel =
        new TunnelStream(
            this, caller, eventLoop.next(), (ServerCallStreamObserver<TunnelFrame>) responses);
    try {
      access.check(caller, Need.KNOWN);
      admit(tunnel, caller);
    } catch (CapstanException refusal) {
      responses.onError(GrpcErrors.toStatus(refusal.error()));
    }
    return tunnel;
  }

  private synchronized void admit(TunnelStream tunnel, Caller caller) {
    if (closed) {
      throw shuttingDown();
    }
    quota.acquire(caller);
    open.add(tunnel);
    tunnel.start();
  }

  String destinationOf(String address) {
    return destinations
        .apply(address)
        .orElseThrow(() ->
            CapstanException.of(
                Failure.EPOCH_STALE,
                "no member advertises this address; fetch the cluster view again"));
  }

  /** Records the caller's address, because the member's audit log shows this node's instead. */
  void audit(Caller caller, String address) {
    if (caller.proof() != Caller.Proof.NOT_NEEDED) {
      Need audited = new Need(Role.ROLE_UNSPECIFIED, "", "open a tunnel to " + address);
      Futures.reportFailure(
          access.perform(caller, audited, Runnable::run, CompletableFuture::allOf));
    }
  }

  synchronized void ended(TunnelStream tunnel, Caller caller) {
    open.remove(tunnel);
    quota.release(caller);
  }

  private static CapstanException shuttingDown() {
    return CapstanException.of(Failure.UNAVAILABLE, "the relaying node is shutting down");
  }

  /** Ends all tunnels, which would otherwise keep the port from draining. */
  @Override
  public synchronized void close() {
    closed = true;
    open.forEach(tunnel -> tunnel.abort(shuttingDown()));
    var unused = eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}

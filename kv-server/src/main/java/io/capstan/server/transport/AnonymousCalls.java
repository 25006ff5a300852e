package io.capstan.server.transport;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Limits on the size, duration and number of the gRPC calls that need no credentials. A call beyond
 * a limit is reset. Unlike an interceptor, a stream tracer also sees the bytes of an incomplete
 * message. Thread-safe.
 */
public final class AnonymousCalls extends ServerStreamTracer.Factory {
  /**
   * etcd's methods that ignore credentials. Clients may send an expired token with Authenticate,
   * and Patroni lists the members before it authenticates.
   */
  public static final Set<String> ETCD_METHODS =
      Set.of("etcdserverpb.Auth/Authenticate", "etcdserverpb.Cluster/MemberList");

  public static final int REQUEST_BYTES_MAX = 8 << 10;

  /** The prefix of the health and reflection services, whose streams may stay open. */
  private static final String STANDARD_SERVICES = "grpc.";

  private static final int CALLS_MAX = 1024;
  private static final int TIMEOUT_SECONDS = 5;
  private static final ServerStreamTracer UNLIMITED = new ServerStreamTracer() {};

  private final ScheduledExecutorService eventLoop;
  private final Set<Limited> open = Collections.synchronizedSet(new LinkedHashSet<>());

  public AnonymousCalls(ScheduledExecutorService eventLoop) {
    this.eventLoop = eventLoop;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    boolean etcd = ETCD_METHODS.contains(method);
    return etcd || method.startsWith(STANDARD_SERVICES) ? new Limited(etcd) : UNLIMITED;
  }

  private Optional<Limited> oldestIfFull() {
    synchronized (open) {
      return open.size() < CALLS_MAX ? Optional.empty() : Optional.of(open.iterator().next());
    }
  }

  private final class Limited extends ServerStreamTracer {
    private final boolean timed;
    private volatile Context.@Nullable CancellableContext context;
    private long wireBytes;
    private long uncompressedBytes;

    Limited(boolean timed) {
      this.timed = timed;
    }

    @Override
    public Context filterContext(Context parent) {
      oldestIfFull().ifPresent(Limited::reset); // Refusing the new call would lock out every login.
      context =
          timed
              ? parent.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS, eventLoop)
              : parent.withCancellation();
      open.add(this);
      return context;
    }

    @Override
    public void inboundWireSize(long bytes) {
      wireBytes += bytes;
      if (wireBytes > REQUEST_BYTES_MAX) {
        reset();
      }
    }

    @Override
    public void inboundUncompressedSize(long bytes) {
      uncompressedBytes += bytes;
      if (uncompressedBytes > REQUEST_BYTES_MAX) {
        reset();
      }
    }

    @Override
    public void streamClosed(Status status) {
      end(null);
    }

    /** Resets the stream, which gRPC does only for a timeout. */
    private void reset() {
      end(new TimeoutException("the call exceeds a limit for callers without credentials"));
    }

    private void end(@Nullable Throwable cause) {
      if (open.remove(this) && context != null) {
        context.cancel(cause);
      }
    }
  }
}

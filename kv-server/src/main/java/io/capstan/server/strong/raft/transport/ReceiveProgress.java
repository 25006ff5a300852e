package io.capstan.server.strong.raft.transport;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import java.util.concurrent.TimeUnit;

/**
 * The reporter of a stream's incoming bytes. It lets the sender of a large append tell a slow link
 * from a dead one, which a ping cannot, because it queues behind the append. Confined to the {@link
 * RaftLoop}.
 */
final class ReceiveProgress extends ServerStreamTracer {
  /** The response header of a peer that reports progress. Release 3 and earlier do not. */
  static final Metadata.Key<String> HEADER =
      Metadata.Key.of("capstan-progress", Metadata.ASCII_STRING_MARSHALLER);

  private static final Context.Key<ReceiveProgress> CURRENT = Context.key("receive-progress");
  private static final int REPORT_BYTES = 16 << 10;
  private static final long REPORT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final RaftLoop loop;
  private Runnable report = () -> {};
  private long unreportedBytes;
  private long dueNanos;

  private ReceiveProgress(RaftLoop loop) {
    this.loop = loop;
  }

  static ServerStreamTracer.Factory factory(RaftLoop loop) {
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new ReceiveProgress(loop);
      }
    };
  }

  /** Starts reporting for the current call, and returns the headers that announce it. */
  static Metadata report(Runnable report) {
    CURRENT.get().report = report;
    Metadata headers = new Metadata();
    headers.put(HEADER, "1");
    return headers;
  }

  @Override
  public Context filterContext(Context context) {
    return context.withValue(CURRENT, this);
  }

  @Override
  public void inboundWireSize(long bytes) {
    unreportedBytes += bytes;
    if (unreportedBytes >= REPORT_BYTES && loop.nanos() >= dueNanos) {
      unreportedBytes = 0;
      dueNanos = loop.nanos() + REPORT_NANOS;
      loop.execute(report);
    }
  }
}

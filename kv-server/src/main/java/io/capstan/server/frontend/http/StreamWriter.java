package io.capstan.server.frontend.http;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Futures;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultLastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The writer of one streamed body, with one chunk in flight. Confined to the event loop. */
final class StreamWriter {
  private static final Logger LOG = LoggerFactory.getLogger(StreamWriter.class);

  /**
   * The time for which an endless stream that should finish may still wait for its client to read.
   */
  private static final int FINISH_SECONDS = 1;

  private final Channel channel;
  private final BodyStream source;
  private final Duration writeTimeout;
  private final Consumer<Boolean> onEnd;
  private boolean writing;
  private boolean finishing;
  private boolean closed;

  /** Creates a writer. {@code onEnd} is notified once whether the body was terminated properly. */
  StreamWriter(Channel channel, BodyStream source, Duration writeTimeout, Consumer<Boolean> onEnd) {
    this.channel = channel;
    this.source = source;
    this.writeTimeout = writeTimeout;
    this.onEnd = onEnd;
  }

  void start(HttpObject head) {
    write(head, this::pull);
  }

  /** Ends the body as soon as the source has no chunk ready. */
  void finish() {
    finishing = true;
    if (source.isEndless()) {
      var unused =
          channel.eventLoop().schedule(() -> close(false), FINISH_SECONDS, TimeUnit.SECONDS);
    }
    if (!writing && !closed) {
      interrupt();
    }
  }

  /** Closes the source. Idempotent. */
  void close(boolean success) {
    if (!closed) {
      closed = true;
      source.close();
      onEnd.accept(success);
    }
  }

  private void pull() {
    var next = CompletableFuture.completedFuture(source).thenCompose(BodyStream::next);
    if (finishing && !next.isDone()) {
      interrupt();
      return;
    }
    writing = next.isDone();
    boolean wasReady = writing;
    Futures.onCompletionAsync(
        next,
        channel.eventLoop(),
        (chunk, failure) -> {
          if (failure != null) {
            fail(failure);
          } else if (!closed && (wasReady || !finishing)) {
            runStep(() -> chunk.ifPresentOrElse(this::writeChunk, this::writeLast));
          }
        });
  }

  private void runStep(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException bug) {
      fail(bug);
    }
  }

  /** Leaves the body unterminated, which is the only way to report an error after the headers. */
  private void fail(Throwable failure) {
    if (!closed) {
      LOG.error("Failed to stream an HTTP response", failure);
      close(false);
    }
  }

  private void writeChunk(ByteString chunk) {
    write(new DefaultHttpContent(Exchange.wrap(chunk)), this::pull);
  }

  private void interrupt() {
    write(new DefaultLastHttpContent(Exchange.wrap(source.interruption())), () -> close(true));
  }

  private void writeLast() {
    write(LastHttpContent.EMPTY_LAST_CONTENT, () -> close(true));
  }

  private void write(HttpObject part, Runnable then) {
    writing = true;
    Future<?> deadline =
        channel
            .eventLoop()
            .schedule(() -> close(false), writeTimeout.toNanos(), TimeUnit.NANOSECONDS);
    var unused =
        channel
            .writeAndFlush(part)
            .addListener(written -> {
              deadline.cancel(false);
              if (written.isSuccess() && !closed) {
                runStep(then);
              } else {
                close(false);
              }
            });
  }
}

package io.capstan.server.frontend.grpc;

import com.google.protobuf.MessageLite;
import io.capstan.limits.Limits;
import io.capstan.runtime.Flushes;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The outbound queue of one stream, which packs responses into frames and sends them while the
 * receiver is ready. Thread-safe.
 *
 * <p>Only one thread drains the queue at a time; other threads leave their work to that thread. All
 * writes to the gRPC observer happen during a drain, so closing the stream never races with sending
 * a frame.
 */
final class ResponseFramer<A extends MessageLite, F> {
  private static final int ANSWERS_PER_FRAME = 256;
  private static final int BYTES_PER_FRAME = 512 << 10;

  /**
   * The number of queued bytes that triggers an immediate flush, which keeps the receiver busy.
   * Each response counts as its size plus {@link #BYTES_PER_ANSWER}.
   */
  private static final int FLUSH_BYTES = 64 << 10;

  private static final int BYTES_PER_ANSWER = FLUSH_BYTES / 128;

  private final ServerCallStreamObserver<F> out;
  private final Stream<A, F> stream;
  private final Queue<A> queue = new ConcurrentLinkedQueue<>();
  private final AtomicInteger work = new AtomicInteger();
  private final AtomicInteger newBytes = new AtomicInteger();
  private final Runnable flush = this::drain;

  /** The stream that owns the responses. Its methods are called by one thread at a time. */
  interface Stream<A, F> {
    boolean isOver();

    /** Builds a frame from responses whose serialized sizes total {@code bytes}. */
    F frame(List<A> answers, int bytes);

    /** Signals the end of a drain pass. The stream may be closed safely from this callback. */
    void sent();

    /** Reports that a frame was lost. The stream must close in the following {@link #sent}. */
    void abort(Throwable failure);
  }

  ResponseFramer(ServerCallStreamObserver<F> out, Stream<A, F> stream) {
    this.out = out;
    this.stream = stream;
  }

  void add(A answer) {
    queue.add(answer);
    int bytes = newBytes.addAndGet(answer.getSerializedSize() + BYTES_PER_ANSWER);
    if (bytes >= FLUSH_BYTES) {
      drain();
    } else {
      Flushes.soon(flush);
    }
  }

  /** Sends queued responses while the receiver is ready, unless another thread is draining. */
  void drain() {
    newBytes.set(0);
    if (work.getAndIncrement() != 0) {
      return;
    }
    int seen = 1;
    do {
      try {
        while (!stream.isOver() && out.isReady() && !queue.isEmpty()) {
          out.onNext(next());
        }
      } catch (RuntimeException failure) {
        stream.abort(failure);
      }
      stream.sent();
      seen = work.addAndGet(-seen);
    } while (seen != 0);
  }

  private F next() {
    List<A> answers = new ArrayList<>();
    int bytes = 0;
    while (answers.size() < ANSWERS_PER_FRAME && bytes < BYTES_PER_FRAME) {
      A answer = queue.peek();
      if (answer == null || !fits(answer, bytes)) {
        break;
      }
      queue.remove();
      answers.add(answer);
      bytes += answer.getSerializedSize();
    }
    return stream.frame(answers, bytes);
  }

  /** Returns true if the response fits the frame. An oversized one gets a frame of its own. */
  private static boolean fits(MessageLite answer, int bytesBefore) {
    return bytesBefore == 0 || bytesBefore + answer.getSerializedSize() <= Limits.FRAME_BYTES_MAX;
  }
}

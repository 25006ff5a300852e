package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.ResponseFrame;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A client's send queue and pipelined stream to one node.
 *
 * <p>Any thread may enqueue operations. One thread at a time, the drainer, packs them into frames
 * and writes them while the pipeline is ready. The thread that raises the {@code work} counter from
 * 0 becomes the drainer, and loops again if others raised it in the meantime. A thread that
 * delivers a response frame takes that role but defers draining, so that the requests triggered by
 * the responses share one frame.
 *
 * <p>Senders delegate draining to the channel's own thread, so that operations sent in quick
 * succession also share a frame. That thread first lets its {@link WokenCallers} run, and consults
 * the {@link ReadPacer} and the {@link UpdatePacer}.
 *
 * <p>When a pipeline breaks, all sent and queued operations are lost. The next operation opens a
 * new pipeline.
 *
 * <p>Thread-safe. No lock is held while writing a frame or calling a listener.
 */
public final class NodeStream {
  /**
   * The number of gets at which a frame stops attracting requests, so that other replicas serve the
   * rest in parallel. Puts do not count: every replica stores them anyway, and smaller frames would
   * only need more syncs.
   */
  static final int GETS_PER_FRAME = 128;

  private final Channel channel;
  private final Runnable resetBackoff;
  private final Executor writer;
  private final StreamEvents events;
  private final AtomicBoolean writeScheduled = new AtomicBoolean();
  private final ReadPacer pacer = new ReadPacer();
  private final UpdatePacer updates = new UpdatePacer();

  /** Consumed only by the drainer. Canceled exchanges stay queued until it reaches them. */
  private final Queue<Exchange> queue = new ConcurrentLinkedQueue<>();

  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicInteger work = new AtomicInteger();

  /** The approximate number of gets that wait for the scheduled write. */
  private final AtomicInteger queuedGets = new AtomicInteger();

  /** Confined to the drainer. */
  private @Nullable Pipeline pipeline;

  /** The replaced pipelines that still await responses. Confined to the drainer. */
  private final List<Pipeline> finishing = new ArrayList<>();

  private volatile boolean renewing;
  private volatile boolean closed;

  NodeStream(Channel channel, Runnable resetBackoff, Executor writer, StreamEvents events) {
    this.writer = writer;
    this.channel = channel;
    this.resetBackoff = resetBackoff;
    this.events = events;
  }

  /** Queues an operation; its listener may be called before this returns. */
  public void send(Exchange exchange) {
    queue.add(exchange);
    if (exchange.operation().hasGet()) {
      queuedGets.incrementAndGet();
    }
    pace(exchange);
    if (closed) {
      drain();
    } else if (!writeScheduled.get() && writeScheduled.compareAndSet(false, true)) {
      submit(this::writeOrDefer);
    }
  }

  private void pace(Exchange exchange) {
    if (exchange.isStrongGet()) {
      updates.getQueued();
      return;
    }
    pacer.expedite();
    if (exchange.isStrongRowWrite()) {
      updates.writeQueued(exchange.header().shard());
    } else {
      updates.expedite();
    }
  }

  private void submit(Runnable task) {
    try {
      writer.execute(task);
    } catch (RejectedExecutionException channelsClosed) {
      write();
    }
  }

  private void writeOrDefer() {
    if (!(writer instanceof ScheduledExecutorService loop && defer(Timers.on(loop)))) {
      write();
    }
  }

  private boolean defer(Timers timers) {
    Runnable resume = () -> submit(this::write);
    return updates.defer(resume, timers)
        || WokenCallers.ofThisThread().defer(resume, timers)
        || (hasOpenFrame() && pacer.defer(inFlight(), resume, timers));
  }

  private void write() {
    pacer.frameSent();
    updates.frameSent();
    writeScheduled.set(false);
    queuedGets.set(0);
    drain();
  }

  /** Returns the approximate number of operations awaiting a response. */
  public int inFlight() {
    return inFlight.get() + queuedGets.get();
  }

  /**
   * Returns true if a frame is about to be sent, and further operations should join it. A paced
   * frame does not count, because it would draw requests to the slowest node.
   */
  public boolean hasOpenFrame() {
    return writeScheduled.get()
        && queuedGets.get() < GETS_PER_FRAME
        && !pacer.isDelaying()
        && !updates.isDelaying();
  }

  /** Sends further operations on a new pipeline. Those in flight finish on the current one. */
  void renew() {
    renewing = true;
    drain();
  }

  /** Fails all current and future operations. */
  void close() {
    closed = true;
    drain();
  }

  /** Delivers a response frame, and only then writes the requests that it triggered. */
  void deliver(ResponseFrame frame, Pipeline from) {
    boolean elected = work.getAndIncrement() == 0;
    try {
      pacer.frameReceived();
      updates.setSaturated(frame.getSaturated());
      events.frameArrived(frame);
      frame.getItemsList().forEach(from::answer);
    } finally {
      // A scheduled write also collects the requests that other nodes' responses trigger.
      if (elected && !(writeScheduled.get() && work.compareAndSet(1, 0))) {
        drainForAll();
      }
    }
  }

  /** Writes the queued operations, or leaves them to the current drainer. */
  void drain() {
    if (work.getAndIncrement() == 0) {
      drainForAll();
    }
  }

  private void drainForAll() {
    int seen = work.get();
    do {
      drainQueue();
      seen = work.addAndGet(-seen);
    } while (seen != 0);
  }

  private void finishReplaced() {
    if (renewing) {
      renewing = false;
      if (pipeline != null) {
        pipeline.finish();
        finishing.add(pipeline);
        pipeline = null;
      }
    }
    for (int i = finishing.size() - 1; i >= 0; i--) {
      CapstanException end = closed ? clientClosed() : finishing.get(i).broken();
      if (end != null) {
        finishing.remove(i).abandon(end);
      }
    }
  }

  private static CapstanException clientClosed() {
    return CapstanException.of(Failure.UNAVAILABLE, "the client is closed");
  }

  private void drainQueue() {
    finishReplaced();
    Pipeline current = pipeline;
    if (closed) {
      loseAll(current, clientClosed());
      return;
    }
    CapstanException broken = current == null ? null : current.broken();
    if (broken != null) {
      pipeline = null;
      loseAll(current, broken);
      current = null;
    }
    while (!queue.isEmpty()) {
      if (current == null) {
        current = open();
      }
      if (!current.isReady()) {
        dropCanceled();
        return;
      }
      current.write(queue);
    }
  }

  /** Removes canceled exchanges from the head of the queue only; others are removed later. */
  private void dropCanceled() {
    for (Exchange head = queue.peek(); head != null && head.isEnded(); head = queue.peek()) {
      queue.remove();
    }
  }

  private void loseAll(@Nullable Pipeline lost, CapstanException cause) {
    if (lost != null) {
      lost.abandon(cause);
    }
    // Fail only the exchanges queued now, because a listener may enqueue a retry.
    for (int left = queue.size(); left > 0; left--) {
      Exchange exchange = queue.poll();
      if (exchange != null) {
        exchange.lose(cause);
      }
    }
  }

  private Pipeline open() {
    // Skip gRPC's growing reconnect backoff, because there is an operation to send.
    resetBackoff.run();
    Pipeline opened = new Pipeline(this, events, inFlight, updates);
    pipeline = opened;
    KeyValueGrpc.newStub(channel).pipeline(opened);
    return opened;
  }
}

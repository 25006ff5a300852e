package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.limits.Limits;
import io.capstan.runtime.Flushes;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One bidirectional gRPC stream to a node. It writes request frames and matches responses by id. A
 * broken pipeline never recovers.
 *
 * <p>Thread safety: {@link #write}, {@link #isReady}, {@link #finish} and {@link #abandon} are
 * confined to the stream's drainer; gRPC calls the observer's methods one at a time.
 */
final class Pipeline implements ClientResponseObserver<RequestFrame, ResponseFrame> {
  private static final int FRAME_ITEMS_MAX = 256;
  private static final int FRAME_BYTES_WANTED = 512 << 10;

  private final NodeStream owner;
  private final StreamEvents events;
  private final AtomicInteger inFlight;
  private final UpdatePacer updates;
  private final Map<Long, Exchange> unanswered = new ConcurrentHashMap<>();
  private volatile @Nullable ClientCallStreamObserver<RequestFrame> requests;
  private volatile @Nullable CapstanException broken;
  private volatile PackSupport support = PackSupport.NONE;
  private long lastId;
  private long lastFrame;

  Pipeline(NodeStream owner, StreamEvents events, AtomicInteger inFlight, UpdatePacer updates) {
    this.updates = updates;
    this.owner = owner;
    this.events = events;
    this.inFlight = inFlight;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<RequestFrame> stream) {
    stream.setOnReadyHandler(owner::drain);
    requests = stream;
  }

  @Override
  public void onNext(ResponseFrame frame) {
    support = PackSupport.of(frame);
    Flushes.after(() -> owner.deliver(frame, this)); // one wake-up for all its callbacks
  }

  @Override
  public void onError(Throwable failure) {
    markBroken(GrpcErrors.fromStatus(failure));
  }

  @Override
  public void onCompleted() {
    markBroken(CapstanException.of(Failure.UNAVAILABLE, "the node ended the stream"));
  }

  private void markBroken(CapstanException cause) {
    broken = cause;
    owner.drain();
  }

  @Nullable CapstanException broken() {
    return broken;
  }

  boolean isReady() {
    ClientCallStreamObserver<RequestFrame> stream = requests;
    return stream != null && broken == null && stream.isReady();
  }

  /** Writes one frame from the queue, skipping canceled exchanges and leaving what does not fit. */
  void write(Queue<Exchange> queue) {
    FramePacker frame = new FramePacker(support);
    int bytes = 0;
    while (frame.operations() < FRAME_ITEMS_MAX && bytes < FRAME_BYTES_WANTED) {
      Exchange exchange = queue.peek();
      if (exchange == null || (bytes > 0 && bytes + exchange.bytes() > Limits.FRAME_BYTES_MAX)) {
        break;
      }
      queue.remove();
      if (claim(exchange, ++lastId)) {
        frame.add(lastId, exchange);
        bytes += exchange.bytes();
      }
    }
    ClientCallStreamObserver<RequestFrame> stream = requests;
    if (frame.operations() > 0 && stream != null) {
      stream.onNext(
          frame.finish().setFormat(1).setContext(events.context()).setNumber(++lastFrame).build());
    }
  }

  private boolean claim(Exchange exchange, long id) {
    if (exchange.isStrongRowWrite()) {
      updates.writeSent();
    }
    unanswered.put(id, exchange);
    inFlight.incrementAndGet();
    exchange.onCancel(() -> take(id));
    if (exchange.startSending()) {
      return true;
    }
    take(id);
    return false;
  }

  /** Delivers a response to its exchange. Duplicate and late responses are ignored. */
  void answer(ResponseFrame.Item item) {
    if (!item.hasGets() && !item.hasPuts()) {
      Exchange exchange = take(item.getId());
      if (exchange != null) {
        exchange.answer(item);
      }
      return;
    }
    List<Long> ids = item.hasGets() ? item.getGets().getIdsList() : item.getPuts().getIdsList();
    for (int i = 0; i < ids.size(); i++) {
      Exchange exchange = take(ids.get(i));
      if (exchange != null) {
        exchange.answer(FramePacker.unpack(item, i, exchange));
      }
    }
  }

  /** Half-closes the stream. The node ends it after its last response. */
  void finish() {
    ClientCallStreamObserver<RequestFrame> stream = requests;
    if (broken == null && stream != null) {
      stream.onCompleted();
    }
  }

  /** Fails all unanswered exchanges. None is missed: only the drainer adds them and calls this. */
  void abandon(CapstanException cause) {
    ClientCallStreamObserver<RequestFrame> stream = requests;
    if (broken == null && stream != null) {
      broken = cause;
      stream.cancel(cause.getMessage(), null);
    }
    for (Long id : unanswered.keySet()) {
      Exchange exchange = take(id);
      if (exchange != null) {
        exchange.lose(cause);
      }
    }
  }

  private @Nullable Exchange take(long id) {
    Exchange exchange = unanswered.remove(id);
    if (exchange != null) {
      inFlight.decrementAndGet();
      if (exchange.isStrongRowWrite()) {
        updates.writeEnded();
      }
    }
    return exchange;
  }
}

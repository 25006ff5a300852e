package io.capstan.server.transport.budget;

import io.capstan.error.CapstanException;
import io.grpc.Context;
import java.util.function.Supplier;

/**
 * The reservations of a stream. Its service charges the frames that it retains and the responses
 * that it queues, so that it can refuse or delay single operations and keep the stream open.
 * Thread-safe.
 */
public final class StreamMemory {
  /** The unsent bytes that the fixed charge for a call covers. */
  public static final int COVERED_BYTES = InboundCall.CALL_BYTES / 2;

  private static final Context.Key<StreamMemory> CURRENT = Context.key("capstan-stream-memory");

  private final CallReservation state;
  private final CallReservation requests;
  private final CallReservation backlog;
  private final Runnable backlogGrew;

  private volatile long messageBytes;

  StreamMemory(
      CallReservation state,
      MemoryPool.Share requests,
      MemoryPool.Share responses,
      Runnable backlogGrew) {
    this.state = state;
    this.requests = new CallReservation(requests);
    this.backlog = new CallReservation(responses);
    this.backlogGrew = backlogGrew;
  }

  /** Returns the memory of the stream that is starting. It is unlimited in process. */
  public static StreamMemory current() {
    StreamMemory current = CURRENT.get();
    if (current != null) {
      return current;
    }
    var own = new MemoryPool("streams", Integer.MAX_VALUE, /* heapWeight= */ 0, () -> {});
    return new StreamMemory(
        new CallReservation(own.new Share()), own.new Share(), own.new Share(), () -> {});
  }

  /** Starts a stream whose service finds this memory as {@link #current}. */
  public <T> T asCurrent(Supplier<T> start) {
    Context context = Context.current().withValue(CURRENT, this);
    Context previous = context.attach();
    try {
      return start.get();
    } finally {
      context.detach(previous);
    }
  }

  void runAsCurrent(Runnable start) {
    Context.current().withValue(CURRENT, this).run(start);
  }

  void delivering(long heapBytes) {
    messageBytes = heapBytes;
  }

  /** Returns the estimated heap of the message that is being delivered. */
  public long messageBytes() {
    return messageBytes;
  }

  /** Returns the reservation for long-lived state, such as watchers. */
  public CallReservation state() {
    return state;
  }

  public CallReservation requests() {
    return requests;
  }

  /** Returns true if the node has room for a further response of this serialized size. */
  public boolean canQueue(long bytes) {
    return backlog.hasRoom(onHeap(bytes));
  }

  /**
   * Like {@link #canQueue}, for a response that can wait. It leaves room for the responses that
   * would be refused instead.
   */
  public boolean canQueueWithHeadroom(long bytes) {
    return backlog.hasRoomWithHeadroom(onHeap(bytes));
  }

  /** Returns the error for a response that cannot be queued. */
  public CapstanException responseShortage() {
    return backlog.shortage();
  }

  /** Reports the serialized size of the queued responses. Calls must not overlap. */
  public void setBacklog(long bytes) {
    boolean grows = onHeap(bytes) > backlog.bytes();
    backlog.resize(onHeap(bytes));
    if (grows) {
      backlogGrew.run();
    }
  }

  /** Doubles a size: small responses are mostly objects, and G1 rounds large arrays up. */
  private static long onHeap(long serializedBytes) {
    return 2 * serializedBytes;
  }

  /** Releases all reservations. Idempotent. */
  public void close() {
    state.close();
    requests.close();
    backlog.close();
  }
}

package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.OperationTraits.Rows;
import io.capstan.v1.Get;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.ResponseFrame;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to send an operation to a node and receive the response. It ends exactly once:
 * answered, lost, or canceled by its owner, whichever comes first.
 *
 * <p>Thread-safe. The thread that ends the exchange calls the listener, with no lock of this
 * package held.
 */
public final class Exchange {
  /** The maximum size of an item's id, tags and lengths. */
  private static final int ITEM_OVERHEAD_BYTES = 21;

  /** Packing saves little for larger values, and would make small puts wait for them. */
  private static final int PACKED_VALUE_BYTES_MAX = 4 << 10;

  private final AttemptHeader header;
  private final Operation operation;
  private final int replicaSet;
  private final Listener listener;
  private final AtomicReference<State> state = new AtomicReference<>(State.QUEUED);
  private volatile @Nullable Runnable onCancel;
  private volatile @Nullable CompletableFuture<ResponseFrame.Item> lateAnswer;

  /** Creates an exchange. Only mixed packs span several values of {@code replicaSet}. */
  public Exchange(AttemptHeader header, Operation operation, int replicaSet, Listener listener) {
    this.replicaSet = replicaSet;
    this.header = header;
    this.operation = operation;
    this.listener = listener;
  }

  /** The callback for the end of an exchange. Must not block. */
  public interface Listener {
    void answered(ResponseFrame.Item answer);

    /**
     * Called if no response will arrive.
     *
     * @param sent whether the operation may have reached the node
     */
    void lost(boolean sent, CapstanException cause);
  }

  /** The state of the exchange when it was canceled or detached. */
  public enum Cancelled {
    /** The operation will never be sent. */
    BEFORE_IT_WAS_SENT,
    AFTER_IT_WAS_SENT,
    /** The listener has been, or is about to be, called. */
    TOO_LATE
  }

  private enum State {
    QUEUED,
    SENT,
    DETACHED,
    ENDED
  }

  /** Ends the exchange without calling the listener. A later response is ignored. */
  public Cancelled cancel() {
    State before = state.getAndSet(State.ENDED);
    if (before == State.ENDED) {
      return Cancelled.TOO_LATE;
    }
    Runnable cleanUp = onCancel;
    if (cleanUp != null) {
      cleanUp.run();
    }
    return before == State.QUEUED ? Cancelled.BEFORE_IT_WAS_SENT : Cancelled.AFTER_IT_WAS_SENT;
  }

  /**
   * Disconnects the listener. A queued exchange is canceled. One that was sent stays open, and its
   * response or loss completes {@code late}. Only one thread may call this method.
   */
  public Cancelled detach(CompletableFuture<ResponseFrame.Item> late) {
    State before = state.compareAndExchange(State.QUEUED, State.ENDED);
    if (before != State.SENT) {
      return before == State.QUEUED ? Cancelled.BEFORE_IT_WAS_SENT : Cancelled.TOO_LATE;
    }
    lateAnswer = late;
    return state.compareAndSet(State.SENT, State.DETACHED)
        ? Cancelled.AFTER_IT_WAS_SENT
        : Cancelled.TOO_LATE;
  }

  boolean isEnded() {
    return state.get() == State.ENDED;
  }

  void onCancel(Runnable cleanUp) {
    onCancel = cleanUp;
  }

  /** Marks the exchange as sent. Returns false if it ended while queued and must not be sent. */
  boolean startSending() {
    return state.compareAndSet(State.QUEUED, State.SENT);
  }

  void answer(ResponseFrame.Item answer) {
    State before = state.getAndSet(State.ENDED);
    if (before == State.DETACHED) {
      Objects.requireNonNull(lateAnswer).complete(answer);
    } else if (before != State.ENDED) {
      listener.answered(answer);
    }
  }

  void lose(CapstanException cause) {
    State before = state.getAndSet(State.ENDED);
    if (before == State.DETACHED) {
      Objects.requireNonNull(lateAnswer).completeExceptionally(cause);
    } else if (before != State.ENDED) {
      listener.lost(before == State.SENT, cause);
    }
  }

  public AttemptHeader header() {
    return header;
  }

  Operation operation() {
    return operation;
  }

  int replicaSet() {
    return replicaSet;
  }

  /** Returns true for an untraced get that has nothing but a key. */
  boolean isPackableGet() {
    Get get = operation.getGet();
    return operation.hasGet()
        && !get.getStampOnly()
        && !get.getAwaitWriters()
        && !get.hasCrdt()
        && header.shared().getTraceparent().isEmpty();
  }

  /** Returns true for an untraced put of a small value, with no option but a TTL. */
  boolean isPackablePut() {
    Put put = operation.getPut();
    OperationHeader shared = header.shared();
    return operation.hasPut()
        && !put.hasCrdt()
        && !put.getKeepExpiry()
        && put.getValue().size() <= PACKED_VALUE_BYTES_MAX
        && shared.getReservation() == 0
        && !shared.getStampIsLater()
        && shared.getSeenVersion().isEmpty()
        && shared.getTraceparent().isEmpty();
  }

  /** Returns true for a get that asks a shard for a leadership confirmation. */
  boolean isStrongGet() {
    return operation.hasGet()
        && header.shard() != AttemptHeader.NO_SHARD
        && header.shared().getLevel() == Level.LEVEL_STRONG;
  }

  /** Returns true for a write of one row that goes through a shard's log. */
  boolean isStrongRowWrite() {
    return header.requestId() != null && OperationTraits.of(operation).rows() == Rows.ONE;
  }

  /** Returns an upper bound on the operation's size in a frame. */
  int bytes() {
    return ITEM_OVERHEAD_BYTES + header.bytes() + operation.getSerializedSize();
  }
}

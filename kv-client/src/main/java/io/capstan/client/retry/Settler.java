package io.capstan.client.retry;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.SettleQueue.QueuedKey;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Get;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import io.capstan.version.Stamp;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Settles a session's unsettled rows with background majority reads, so that the session can drop
 * their stamps (quorums.md Q7). Thread-safe.
 *
 * <p>Rows seen at quorum ONE are numerous, and are settled only to make room for new ones. A row
 * that a majority read could not repair in time is settled at once, because the session's scans
 * need all replicas until then.
 */
final class Settler {
  /** More than one, so that a backlog shrinks. */
  private static final int READS_PER_ROW = 2;

  private static final int IN_FLIGHT_MAX = 512;
  private static final long DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long PAUSE_AFTER_FAILURE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The pause before a claimed key's first read. It doubles, for about seven minutes in total. */
  private static final long FIRST_PAUSE_MILLIS = 100;

  private static final int TRIES_MAX = 12;

  /** The limit on claimed keys over all sessions. */
  private static final int CLAIMED_MAX = 1_024;

  private final Function<Request, CompletionStage<Completion>> send;
  private final Ticker ticker;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final Semaphore claims = new Semaphore(CLAIMED_MAX);
  private volatile long resumeNanos;
  private volatile @Nullable Timer timer;

  Settler(Function<Request, CompletionStage<Completion>> send, Ticker ticker) {
    this.send = send;
    this.ticker = ticker;
    this.resumeNanos = ticker.nanos();
  }

  /** A scheduler of delayed tasks, which throws RejectedExecutionException once it is shut down. */
  interface Timer {
    void schedule(Runnable task, long delayMillis);
  }

  void scheduleWith(Timer scheduler) {
    timer = scheduler;
  }

  /** Queues the keys of a request that saw unsettled rows, and starts any reads that are due. */
  void sawUnsettled(HeldToken session, ClusterView view, Request request) {
    Keyspace keyspace = view.keyspace(request.header().getKeyspace()).orElse(null);
    // With a sync interval, rows never count as settled.
    if (keyspace == null || keyspace.getOptions().getSyncIntervalMillis() != 0) {
      return;
    }
    session.settleQueue().sawEpoch(view.epoch());
    for (ByteString key : SeenRows.keys(request.operation())) {
      QueuedKey queued = new QueuedKey(keyspace.getName(), keyspace.getIncarnation(), key);
      enqueue(session, queued);
      if (isMajorityRead(request, keyspace)
          && isUnsettled(session, queued)
          && claim(session, queued)) {
        settleSoon(session, queued, 0);
      }
      for (int i = 0; i < READS_PER_ROW && maySend(); i++) {
        session.settleQueue().takeDue().ifPresent(due -> settleOrForget(session, view, due));
      }
    }
  }

  private static boolean isMajorityRead(Request request, Keyspace keyspace) {
    Quorum requested = request.header().getQuorum();
    Quorum quorum =
        requested == Quorum.QUORUM_UNSPECIFIED ? keyspace.getOptions().getReadQuorum() : requested;
    return !request.isWrite() && quorum != Quorum.QUORUM_ONE;
  }

  private boolean claim(HeldToken session, QueuedKey key) {
    if (!claims.tryAcquire()) {
      return false;
    }
    boolean claimed = session.settleQueue().claim(key);
    if (!claimed) {
      claims.release();
    }
    return claimed;
  }

  /** Reads a claimed key after a pause, and repeats until it is settled or no try is left. */
  private void settleSoon(HeldToken session, QueuedKey key, int tries) {
    Timer scheduler = timer;
    if (scheduler == null || tries == TRIES_MAX || !isUnsettled(session, key)) {
      session.settleQueue().release(key);
      claims.release();
      return;
    }
    Runnable read = () -> settle(session, key, () -> settleSoon(session, key, tries + 1));
    try {
      scheduler.schedule(read, FIRST_PAUSE_MILLIS << tries);
    } catch (RejectedExecutionException closed) {
      // The client is closed. Another client may continue the session.
      session.settleQueue().release(key);
    }
  }

  private static boolean isUnsettled(HeldToken session, QueuedKey key) {
    return session.unsettled(key.incarnation(), key.bytes()).isPresent();
  }

  private void settleOrForget(HeldToken session, ClusterView view, QueuedKey key) {
    if (exists(view, key)) {
      settle(session, key, () -> {});
    } else if (session.settleQueue().isLatest(view.epoch())) { // the keyspace was dropped
      session
          .unsettled(key.incarnation(), key.bytes())
          .ifPresent(floor -> session.purged(key.incarnation(), key.bytes(), floor));
    } else {
      enqueue(session, key);
    }
  }

  private boolean maySend() {
    return inFlight.get() < IN_FLIGHT_MAX && ticker.nanos() - resumeNanos >= 0;
  }

  private static boolean exists(ClusterView view, QueuedKey key) {
    return view.keyspace(key.keyspace())
        .filter(keyspace -> keyspace.getIncarnation() == key.incarnation())
        .isPresent();
  }

  private static void enqueue(HeldToken session, QueuedKey key) {
    if (isUnsettled(session, key)) {
      session.settleQueue().add(key);
    }
  }

  private void settle(HeldToken session, QueuedKey key, Runnable then) {
    Stamp floor = session.unsettled(key.incarnation(), key.bytes()).orElse(null);
    if (floor == null) {
      then.run();
      return;
    }
    inFlight.incrementAndGet();
    Futures.onCompletion(
        send.apply(majorityRead(session, key)),
        (answer, failure) -> {
          inFlight.decrementAndGet();
          if (failure != null) {
            resumeNanos = ticker.nanos() + PAUSE_AFTER_FAILURE_NANOS;
          } else if (answer.receipt().getVersion().isEmpty()) {
            // Not even a tombstone, which a SESSION read reports only after tombstone GC.
            session.purged(key.incarnation(), key.bytes(), floor);
          }
          enqueue(session, key); // the row may exist only on a node that is down
          then.run();
        });
  }

  private static Request majorityRead(HeldToken session, QueuedKey key) {
    return new Request(
        Operation.newBuilder().setGet(Get.newBuilder().setKey(key.bytes())).build(),
        OperationHeader.newBuilder()
            .setKeyspace(key.keyspace())
            .setLevel(Level.LEVEL_SESSION)
            .setWantReceipt(true)

            // For a session with marks, the node raises ONE to a local or global majority.
            .setQuorum(
                session.hasMarks(key.incarnation()) ? Quorum.QUORUM_ONE : Quorum.QUORUM_MAJORITY)
            .build(),
        view -> view.targetOf(key.keyspace(), key.bytes()),
        DEADLINE_NANOS,
        Optional.of(session.forBackgroundRead()));
  }
}

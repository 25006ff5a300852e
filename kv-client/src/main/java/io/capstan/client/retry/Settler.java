package io.capstan.client.retry;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.SettleQueue.QueuedKey;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Settles a session's oldest unsettled rows with background majority reads. The session can then
 * drop their stamps, which keeps room for new ones (protocols.md Q7). Thread-safe.
 */
final class Settler {
  /** More than one, so that a backlog shrinks. */
  private static final int READS_PER_ROW = 2;

  private static final int IN_FLIGHT_MAX = 512;
  private static final long DEADLINE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long PAUSE_AFTER_FAILURE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Function<Request, CompletionStage<Completion>> send;
  private final Ticker ticker;
  private final AtomicInteger inFlight = new AtomicInteger();
  private volatile long resumeNanos;

  Settler(Function<Request, CompletionStage<Completion>> send, Ticker ticker) {
    this.send = send;
    this.ticker = ticker;
    this.resumeNanos = ticker.nanos();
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
      enqueue(session, new QueuedKey(keyspace.getName(), keyspace.getIncarnation(), key));
      for (int i = 0; i < READS_PER_ROW && maySend(); i++) {
        session.settleQueue().takeDue().ifPresent(due -> settleOrForget(session, view, due));
      }
    }
  }

  private void settleOrForget(HeldToken session, ClusterView view, QueuedKey key) {
    if (exists(view, key)) {
      settle(session, key);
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
    if (session.unsettled(key.incarnation(), key.bytes()).isPresent()) {
      session.settleQueue().add(key);
    }
  }

  private void settle(HeldToken session, QueuedKey key) {
    Stamp floor = session.unsettled(key.incarnation(), key.bytes()).orElse(null);
    if (floor == null) {
      return;
    }
    inFlight.incrementAndGet();
    var unused =
        send.apply(majorityRead(session, key))
            .whenComplete(
                (answer, failure) -> {
                  inFlight.decrementAndGet();
                  if (failure != null) {
                    resumeNanos = ticker.nanos() + PAUSE_AFTER_FAILURE_NANOS;
                  } else if (answer.receipt().getVersion().isEmpty()) {
                    // Not even a tombstone, which a SESSION read reports only after tombstone GC.
                    session.purged(key.incarnation(), key.bytes(), floor);
                  }
                  enqueue(session, key); // the row may exist only on a node that is down
                });
  }

  private static Request majorityRead(HeldToken session, QueuedKey key) {
    return new Request(
        Operation.newBuilder().setGet(Get.newBuilder().setKey(key.bytes())).build(),
        OperationHeader.newBuilder()
            .setKeyspace(key.keyspace())
            .setLevel(Level.LEVEL_SESSION)
            .setWantReceipt(true)
            .setQuorum(Quorum.QUORUM_MAJORITY)
            .build(),
        view -> view.targetOf(key.keyspace(), key.bytes()),
        DEADLINE_NANOS,
        Optional.of(session.sharingFloors()));
  }
}

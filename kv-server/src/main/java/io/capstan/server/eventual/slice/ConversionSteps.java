package io.capstan.server.eventual.slice;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ConversionRecord;
import io.capstan.peer.v1.EventualReply;
import io.capstan.peer.v1.EventualStep;
import io.capstan.peer.v1.ListChanges;
import io.capstan.protocol.Conversions;
import io.capstan.server.eventual.ingest.DeferredWrites;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.tracking.ChangeTracker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.v1.Keyspace;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The handler of a conversion's steps on this node's EVENTUAL replicas (conversion.md R38).
 * Thread-safe; never blocks.
 */
public final class ConversionSteps {
  private static final long TRACKER_BYTES_MAX = 32L << 20;

  private final String self;
  private final MembershipView view;
  private final ReplicaWriter writer;
  private final SliceRows rows;
  private final DeferredWrites deferred;
  private final Completeness completeness;
  private final RandomGenerator random;
  private final Executor workers;

  /** The targets that existed when this process started. Guarded by this. */
  private @Nullable List<Integer> earlierTargets;

  public ConversionSteps(
      String self,
      MembershipView view,
      ReplicaWriter writer,
      SliceRows rows,
      DeferredWrites deferred,
      Completeness completeness,
      RandomGenerator random,
      Executor workers) {
    this.self = self;
    this.view = view;
    this.writer = writer;
    this.rows = rows;
    this.deferred = deferred;
    this.completeness = completeness;
    this.random = random;
    this.workers = workers;
  }

  /** Returns the fence epoch of an EVENTUAL keyspace if it is paused, and otherwise 0. */
  public static long pauseOf(ClusterState state, int incarnation) {
    Keyspace keyspace = state.findEventual(incarnation);
    return keyspace != null && Conversions.isPaused(keyspace) ? keyspace.getFenceEpoch() : 0;
  }

  /** Executes a step. This node must know the metadata on which the driver based it. */
  public CompletionStage<EventualReply> answer(int keyspace, EventualStep step) {
    return CompletableFuture.completedFuture(step.getList())
        .thenCompose(list -> list.getFenceEpoch() == 0 ? done() : fence(keyspace, list))
        .thenApplyAsync(
            fenced -> {
              ClusterState state = view.get();
              requireComplete(state, keyspace, step.getSlicesChanged());
              return step.hasList()
                  ? list(state, keyspace, step.getList())
                  : EventualReply.getDefaultInstance();
            },
            workers);
  }

  /**
   * Discards the trackers of the conversions that have ended or started over. Call this for every
   * state of the cluster.
   */
  public synchronized void follow() {
    ClusterState state = view.get();
    if (earlierTargets == null) {
      earlierTargets =
          state.metadata().getConversionsList().stream().map(ConversionRecord::getTarget).toList();
    }
    writer.trackers().retain((source, each) -> find(state, source, each.target()).isPresent());
  }

  private static CompletionStage<Void> done() {
    return CompletableFuture.completedFuture(null);
  }

  /** Completes once the batches that may have missed the fence have marked their rows. */
  private synchronized CompletionStage<Void> fence(int keyspace, ListChanges request) {
    tracker(keyspace, request).fence(request.getFenceEpoch());
    return writer.flush();
  }

  private EventualReply list(ClusterState state, int keyspace, ListChanges request) {
    unmarkDeparted(state, keyspace, tracker(keyspace, request));
    EventualReply reply;
    synchronized (this) { // An earlier run must remove no mark once a later run has listed any.
      reply = tracker(keyspace, request).list(request);
    }
    Stream.concat(
            reply.getWholeList().stream(),
            reply.getChangedList().stream().map(EventualReply.Keys::getSlice))
        .filter(slice -> !state.holdersOfSlice(slice).include(self))
        .findFirst()
        .ifPresent(slice -> {
          throw unavailable("is still handing over the rows of slice " + slice);
        });
    return reply;
  }

  /** Removes the marks of the slices that this node neither holds nor has rows of. */
  private void unmarkDeparted(ClusterState state, int keyspace, ChangeTracker tracker) {
    long sequence = tracker.sequence();
    for (int slice : tracker.markedSlices()) {
      if (!state.holdersOfSlice(slice).include(self) && !rows.hasRows(keyspace, slice)) {
        tracker.remove(slice, sequence, sequence);
      }
    }
  }

  /** Returns the tracker for a request of the current run and pause, creating it if necessary. */
  private synchronized ChangeTracker tracker(int keyspace, ListChanges request) {
    ClusterState state = view.get();
    long pause = pauseOf(state, keyspace);
    boolean isCurrent =
        find(state, keyspace, request.getTarget())
            .filter(conversion -> conversion.getRun() == request.getRun())
            .isPresent();
    if (!isCurrent || (request.getFenceEpoch() != 0 && request.getFenceEpoch() != pause)) {
      throw CapstanException.of(Failure.EPOCH_STALE, "it knows a later step of the conversion");
    }
    ChangeTracker tracker = writer.trackers().find(keyspace);
    if (tracker == null || tracker.target() != request.getTarget()) {
      tracker = new ChangeTracker(random.nextLong(), request.getTarget(), TRACKER_BYTES_MAX);
      tracker.fence(pause); // A delayed request must not lift an earlier process's fence.
      writer.trackers().put(keyspace, tracker);
    }
    return tracker;
  }

  private static Optional<ConversionRecord> find(ClusterState state, int source, int target) {
    return state.metadata().getConversionsList().stream()
        .filter(each -> each.getSource() == source && each.getTarget() == target)
        .findFirst();
  }

  private void requireComplete(ClusterState state, int keyspace, long slicesChanged) {
    var unused = state.eventual(keyspace);
    if (state.slicesChanged() != slicesChanged) {
      throw unavailable("knows of a slice that is moving");
    }
    if (completeness.loss().isPresent()) {
      throw unavailable("is rebuilding the rows that it has lost");
    }
    if (completeness.hasAcceptedLoss()) {
      requireUnaffected(state, keyspace);
    }
    if (writer.failure().isPresent()) {
      throw unavailable("cannot write to its disk");
    }
    if (deferred.mayHaveBacklog(keyspace)) {
      throw unavailable("is merging the writes to a slice that it has received");
    }
  }

  /** Fails a conversion whose target may have had rows when this node accepted a loss. */
  private void requireUnaffected(ClusterState state, int keyspace) {
    if (isEarlierTarget(keyspace)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "it has accepted a loss of rows, which may include copied ones; run the command again");
    }
    if (state.metadata().getConversionsList().stream()
        .noneMatch(each -> isEarlierTarget(each.getTarget()))) {
      completeness.forgetAcceptedLoss();
    }
  }

  private synchronized boolean isEarlierTarget(int keyspace) {
    return earlierTargets != null && earlierTargets.contains(keyspace);
  }

  /** Returns an error that makes the driver wait. The driver adds the node's name. */
  private static CapstanException unavailable(String reason) {
    return CapstanException.of(Failure.UNAVAILABLE, "it " + reason);
  }
}

package io.capstan.server.coordinator.snapshot;

import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.server.strong.apply.ReadViews;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One read view in each of several shards, whose windows have an instant in common. Whatever did
 * not change in its window was current at that instant.
 *
 * <p>For example, a client reads key a in shard 0 and key b in shard 1. Both are 0, and shard 0 is
 * the pivot. {@code SnapshotReadsTest} runs the same steps.
 *
 * <pre>
 * step  event                                   view of 0  view of 1  window of 1
 * 1     shard 1 opens its view and its window              b = 0
 * 2     a writer sets b = 1                                b = 0      b
 * 3     the writer then sets a = 1                         b = 0      b
 * 4     shard 0 opens its view: the instant     a = 1      b = 0      b
 * 5     both confirm, and the window ends       a = 1      b = 0      b
 * </pre>
 *
 * <p>The views show a = 1 and b = 0, a state that never existed. Shard 1 finds b in its window and
 * reports the change, so {@link SnapshotPointSearch} tries again with shard 1 as the pivot, and
 * reads a = 1 and b = 1. Had step 2 written another key of shard 1, b would still have been 0 at
 * step 4, and the first result would have been valid. A pivot needs no window, so one busy shard
 * never forces a {@linkplain #takePaused pause}.
 *
 * <p>Thread-safe; every user must close it.
 */
final class SnapshotPoint implements AutoCloseable {
  private static final SnapshotCommand CONFIRM =
      SnapshotCommand.newBuilder().setConfirm(true).build();

  /** The time for the leadership confirmations after a pause, which other readers wait for. */
  private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(2);

  private final ViewCalls calls;
  private final Map<Integer, SnapshotReply> readViews = new ConcurrentSkipListMap<>();
  private final IntentStatus intents = new IntentStatus();
  private final Map<Integer, Long> fastestCallNanos = new ConcurrentHashMap<>();
  private final AtomicLong backoffNanos = new AtomicLong();
  private final AtomicInteger users;

  /** The node that opened a view, and the term in which it led. */
  record Leader(String node, long term) {}

  SnapshotPoint(ViewCalls calls, int users) {
    this.calls = calls;
    this.users = new AtomicInteger(users);
  }

  /**
   * Opens views of the shards without delaying any writer. The instant is that of the pivot's view.
   * The caller must {@link #confirm} the views before it reads them.
   */
  CompletionStage<?> openAround(int pivot, Set<Integer> shards, long deadlineNanos) {
    List<Integer> others = shards.stream().filter(shard -> shard != pivot).toList();
    return ViewCalls.each(
            others, shard -> open(shard, "", SnapshotCommand.Open.newBuilder(), deadlineNanos))
        .thenCompose(done ->
            open(pivot, "", SnapshotCommand.Open.newBuilder().setPivot(true), deadlineNanos));
  }

  /**
   * Takes the snapshot point while the leaders apply no entries, for one round trip or at most the
   * limit.
   */
  CompletionStage<?> takePaused(Map<Integer, Leader> leaders, Duration limit) {
    long endNanos = calls.ticker().nanos() + limit.toNanos();
    return ViewCalls.each(
            leaders.keySet(),
            shard -> {
              Leader leader = Objects.requireNonNull(leaders.get(shard));
              var pause = SnapshotCommand.Open.newBuilder().setPauseMillis((int) limit.toMillis());
              return open(shard, leader.node, pause, endNanos + CONFIRM_TIMEOUT.toNanos() / 2);
            })
        .thenCompose(done -> confirm(endNanos + CONFIRM_TIMEOUT.toNanos()));
  }

  private CompletionStage<?> open(
      int shard, String node, SnapshotCommand.Open.Builder open, long deadlineNanos) {
    return timed(
            shard, SnapshotCommand.newBuilder().setNode(node).setOpen(open).build(), deadlineNanos)
        .thenAccept(readView -> {
          readViews.put(shard, readView);
          intents.addView(shard, readView.getCommitsList());
        });
  }

  /** Ends the windows, and fails unless each view's node still leads in the same term. */
  CompletionStage<?> confirm(long deadlineNanos) {
    return ViewCalls.each(
        readViews.keySet(),
        shard ->
            calls
                .send(shard, toView(shard, CONFIRM.toBuilder()), deadlineNanos)
                .thenAccept(window -> {
                  intents.addWindow(window.getDecidedList());
                  backoffNanos.accumulateAndGet(window.getBackoffNanos(), Math::max);
                }));
  }

  /** Sends a command to a shard's view, with the status of the view's intents. */
  CompletionStage<SnapshotReply> send(
      int shard, SnapshotCommand.Builder command, long deadlineNanos) {
    intents.addTo(command, readView(shard).getIntentsList());
    return timed(shard, toView(shard, command), deadlineNanos);
  }

  private CompletionStage<SnapshotReply> timed(
      int shard, SnapshotCommand command, long deadlineNanos) {
    long startNanos = calls.ticker().nanos();
    return calls
        .send(shard, command, deadlineNanos)
        .whenComplete((reply, failure) ->
            fastestCallNanos.merge(shard, calls.ticker().nanos() - startNanos, Math::min));
  }

  /** Returns the longest useful pause of these shards, which must outlast a round trip to each. */
  long pauseNanosMax() {
    long roundTrip = fastestCallNanos.values().stream().reduce(0L, Math::max);
    return Math.min(
        ReadViews.PAUSE_MAX.toNanos() + 2 * roundTrip, ReadViews.DISTANT_PAUSE_MAX.toNanos());
  }

  private SnapshotCommand toView(int shard, SnapshotCommand.Builder command) {
    return command.setId(readView(shard).getId()).setNode(readView(shard).getNode()).build();
  }

  private SnapshotReply readView(int shard) {
    return Objects.requireNonNull(readViews.get(shard));
  }

  /** Returns the commit records of the intents in a shard's view. */
  List<CommitRecord> commitsOfIntents(int shard) {
    return intents.commitsOf(readView(shard).getIntentsList());
  }

  String node(int shard) {
    return readView(shard).getNode();
  }

  Map<Integer, Leader> leaders() {
    Map<Integer, Leader> leaders = new TreeMap<>();
    readViews.forEach((shard, readView) ->
        leaders.put(shard, new Leader(readView.getNode(), readView.getTerm())));
    return leaders;
  }

  /** Returns the latest shard time of any view, as wall-clock time. */
  long timeMillis() {
    return readViews.values().stream().mapToLong(SnapshotReply::getTimeMillis).max().orElse(0);
  }

  /** Returns the time for which the shards must not be paused again. */
  Duration backoff() {
    return Duration.ofNanos(backoffNanos.get());
  }

  @Override
  public void close() {
    if (users.decrementAndGet() == 0) {
      readViews.forEach(
          (shard, readView) -> calls.release(shard, readView.getNode(), readView.getId()));
    }
  }
}

package io.capstan.server.coordinator.snapshot;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.server.strong.apply.Pins;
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
 * One pin in each of several shards, whose windows have an instant in common. Whatever did not
 * change in its window was current at that instant.
 *
 * <p>For example, a client reads key a in shard 0 and key b in shard 1. Both are 0, and shard 0 is
 * the pivot. {@code SnapshotReadsTest} runs the same steps.
 *
 * <pre>
 * step  event                                   pin of 0   pin of 1   window of 1
 * 1     shard 1 opens its pin and its window               b = 0
 * 2     a writer sets b = 1                                b = 0      b
 * 3     the writer then sets a = 1                         b = 0      b
 * 4     shard 0 opens its pin: the instant      a = 1      b = 0      b
 * 5     both confirm, and the window ends       a = 1      b = 0      b
 * </pre>
 *
 * <p>The pins show a = 1 and b = 0, a state that never existed. Shard 1 finds b in its window and
 * reports the change, so {@link CutSearch} tries again with shard 1 as the pivot, and reads a = 1
 * and b = 1. Had step 2 written another key of shard 1, b would still have been 0 at step 4, and
 * the first result would have been valid. A pivot needs no window, so one busy shard never forces a
 * {@linkplain #takePaused pause}.
 *
 * <p>Thread-safe; every user must close it.
 */
final class Cut implements AutoCloseable {
  private static final SnapshotCommand CONFIRM =
      SnapshotCommand.newBuilder().setConfirm(true).build();

  /** The time for the leadership confirmations after a pause, which other readers wait for. */
  private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(2);

  private final PinCalls calls;
  private final Map<Integer, SnapshotReply> pins = new ConcurrentSkipListMap<>();
  private final Map<AttemptId, CommitRecord> commits = new ConcurrentHashMap<>();
  private final Set<AttemptId> decidedInWindow = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Long> fastestCallNanos = new ConcurrentHashMap<>();
  private final AtomicLong backoffNanos = new AtomicLong();
  private final AtomicInteger users;

  /** The node that took a pin, and the term in which it led. */
  record Leader(String node, long term) {}

  Cut(PinCalls calls, int users) {
    this.calls = calls;
    this.users = new AtomicInteger(users);
  }

  /**
   * Pins the shards without delaying any writer. The instant is that of the pivot's pin. The caller
   * must {@link #confirm} the pins before it reads them.
   */
  CompletionStage<?> pinAround(int pivot, Set<Integer> shards, long deadlineNanos) {
    List<Integer> others = shards.stream().filter(shard -> shard != pivot).toList();
    return PinCalls.each(
            others, shard -> open(shard, "", SnapshotCommand.Open.newBuilder(), deadlineNanos))
        .thenCompose(
            done ->
                open(pivot, "", SnapshotCommand.Open.newBuilder().setPivot(true), deadlineNanos));
  }

  /** Takes the cut while the leaders apply no entries, for one round trip or at most the limit. */
  CompletionStage<?> takePaused(Map<Integer, Leader> leaders, Duration limit) {
    long endNanos = calls.ticker().nanos() + limit.toNanos();
    return PinCalls.each(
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
        .thenAccept(
            pin -> {
              pins.put(shard, pin);
              pin.getCommitsList().forEach(commit -> commits.put(commit.getAttempt(), commit));
            });
  }

  /** Ends the windows, and fails unless each pin's node still leads in the same term. */
  CompletionStage<?> confirm(long deadlineNanos) {
    return PinCalls.each(
        pins.keySet(),
        shard ->
            calls
                .send(shard, toPin(shard, CONFIRM.toBuilder()), deadlineNanos)
                .thenAccept(
                    window -> {
                      decidedInWindow.addAll(window.getDecidedList());
                      backoffNanos.accumulateAndGet(window.getBackoffNanos(), Math::max);
                    }));
  }

  /** Sends a command to a shard's pin, with the status of the pin's intents. */
  CompletionStage<SnapshotReply> send(
      int shard, SnapshotCommand.Builder command, long deadlineNanos) {
    for (AttemptId attempt : pin(shard).getIntentsList()) {
      CommitRecord commit = commits.get(attempt);
      if (commit != null) {
        command.getDecisionsBuilder().addCommits(commit);
      } else if (!pins.containsKey(attempt.getPrimary()) || decidedInWindow.contains(attempt)) {
        command.getDecisionsBuilder().addUnknown(attempt);
      }
    }
    return timed(shard, toPin(shard, command), deadlineNanos);
  }

  private CompletionStage<SnapshotReply> timed(
      int shard, SnapshotCommand command, long deadlineNanos) {
    long startNanos = calls.ticker().nanos();
    return calls
        .send(shard, command, deadlineNanos)
        .whenComplete(
            (reply, failure) ->
                fastestCallNanos.merge(shard, calls.ticker().nanos() - startNanos, Math::min));
  }

  /** Returns the longest useful pause of these shards, which must outlast a round trip to each. */
  long pauseNanosMax() {
    long roundTrip = fastestCallNanos.values().stream().reduce(0L, Math::max);
    return Math.min(Pins.PAUSE_MAX.toNanos() + 2 * roundTrip, Pins.DISTANT_PAUSE_MAX.toNanos());
  }

  private SnapshotCommand toPin(int shard, SnapshotCommand.Builder command) {
    return command.setId(pin(shard).getId()).setNode(pin(shard).getNode()).build();
  }

  private SnapshotReply pin(int shard) {
    return Objects.requireNonNull(pins.get(shard));
  }

  /** Returns the commit records of the intents in a shard's pin. */
  List<CommitRecord> commitsOfIntents(int shard) {
    return pin(shard).getIntentsList().stream().map(commits::get).filter(Objects::nonNull).toList();
  }

  String node(int shard) {
    return pin(shard).getNode();
  }

  Map<Integer, Leader> leaders() {
    Map<Integer, Leader> leaders = new TreeMap<>();
    pins.forEach((shard, pin) -> leaders.put(shard, new Leader(pin.getNode(), pin.getTerm())));
    return leaders;
  }

  /** Returns the latest shard time of any pin, as wall-clock time. */
  long timeMillis() {
    return pins.values().stream().mapToLong(SnapshotReply::getTimeMillis).max().orElse(0);
  }

  /** Returns the time for which the shards must not be paused again. */
  Duration backoff() {
    return Duration.ofNanos(backoffNanos.get());
  }

  @Override
  public void close() {
    if (users.decrementAndGet() == 0) {
      pins.forEach((shard, pin) -> calls.release(shard, pin.getNode(), pin.getId()));
    }
  }
}

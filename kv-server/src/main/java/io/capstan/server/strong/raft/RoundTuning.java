package io.capstan.server.strong.raft;

import com.google.common.util.concurrent.ForwardingBlockingQueue;
import io.capstan.runtime.Ticker;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.DataBlockingQueue;
import org.jspecify.annotations.Nullable;

/** The hooks in Ratis 3.3.0 that remove thread hand-offs from a round (decision 029). */
public final class RoundTuning {
  /** The most entries that a follower without readers collects before it applies them. */
  private static final int APPLY_BATCH = 16;

  private RoundTuning() {}

  static LogLock logLock(RaftLog log) {
    return new LogLock(
        (ReentrantReadWriteLock) RatisInternals.get(log, "lock"),
        (DataBlockingQueue<?>)
            RatisInternals.get(RatisInternals.get(log, "fileLogWorker"), "queue"));
  }

  /** Installs a {@link ReplyExecutor} and an {@link ApplierSignal} in a newly opened replica. */
  public static void install(RaftGroup group) {
    RaftServer.Division division = group.division();
    var machine = (RatisStateMachine) division.getStateMachine();
    var pool = (ExecutorService) RatisInternals.get(division, "serverExecutor");
    RatisInternals.set(
        division, "serverExecutor", new ReplyExecutor(pool, group.logLock(), machine::onLogWriter));

    // A commit that arrives with entries is always followed by another, or by a commit notice.
    var signal =
        new ApplierSignal(Ticker.system(), () -> machine.onLogWriter() && mayApplyLater(group));
    AwaitForSignal replaced = applierSignal(division);
    RatisInternals.set(updater(division), "awaitForSignal", signal);
    replaced.signal();
  }

  private static boolean mayApplyLater(RaftGroup group) {
    RaftServer.Division division = group.division();
    return division.getInfo().isFollower()
        && !group.readers().arePresent()
        && division.getRaftLog().getLastCommittedIndex() - group.applied().index() < APPLY_BATCH;
  }

  /** Returns the signal for which the replica's apply thread waits. */
  public static AwaitForSignal applierSignal(RaftServer.Division division) {
    return (AwaitForSignal) RatisInternals.get(updater(division), "awaitForSignal");
  }

  private static Object updater(RaftServer.Division division) {
    Object state = RatisInternals.get(division, "state");
    return ((Supplier<?>) RatisInternals.get(state, "stateMachineUpdater")).get();
  }

  /**
   * Offers each update of a leader's commit index to a handler, on the thread that has received an
   * acknowledgment or synced the log. Ratis's event thread wakes only if the handler returns false.
   */
  static void interceptCommits(LeaderState leader, BooleanSupplier handler) {
    Object commitEvent = RatisInternals.get(leader, "updateCommitEvent");
    Object events = RatisInternals.get(leader, "eventQueue");
    @SuppressWarnings("unchecked") // the type of the events is not public
    var queue = (BlockingQueue<Object>) RatisInternals.get(events, "queue");
    RatisInternals.set(
        events,
        "queue",
        new ForwardingBlockingQueue<Object>() {
          @Override
          protected BlockingQueue<Object> delegate() {
            return queue;
          }

          @Override
          public boolean contains(@Nullable Object event) { // Ratis then drops it as a duplicate
            return (commitEvent.equals(event) && handler.getAsBoolean()) || queue.contains(event);
          }
        });
  }
}

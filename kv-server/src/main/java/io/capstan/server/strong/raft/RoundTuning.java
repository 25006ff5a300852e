package io.capstan.server.strong.raft;

import static io.capstan.server.strong.raft.RatisMember.COMMIT_EVENT;
import static io.capstan.server.strong.raft.RatisMember.EVENT_QUEUE;
import static io.capstan.server.strong.raft.RatisMember.LEADER_EVENTS;
import static io.capstan.server.strong.raft.RatisMember.LOG_LOCK;
import static io.capstan.server.strong.raft.RatisMember.LOG_WRITER;
import static io.capstan.server.strong.raft.RatisMember.SERVER_EXECUTOR;
import static io.capstan.server.strong.raft.RatisMember.STATE;
import static io.capstan.server.strong.raft.RatisMember.UPDATER_SIGNAL;
import static io.capstan.server.strong.raft.RatisMember.UPDATER_SUPPLIER;
import static io.capstan.server.strong.raft.RatisMember.WRITER_QUEUE;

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

  /** Returns the log's lock, or null if all hooks that use it are switched off. */
  static @Nullable LogLock logLock(RaftLog log) {
    if (LOG_LOCK.hooks().stream().noneMatch(RatisHook::isOn)) {
      return null;
    }
    return new LogLock(
        (ReentrantReadWriteLock) LOG_LOCK.get(log),
        (DataBlockingQueue<?>) WRITER_QUEUE.get(LOG_WRITER.get(log)));
  }

  /** Installs a {@link ReplyExecutor} and an {@link ApplierSignal} in a newly opened replica. */
  public static void install(RaftGroup group) {
    RaftServer.Division division = group.division();
    var machine = (RatisStateMachine) division.getStateMachine();
    if (RatisHook.INLINE_REPLY.isOn()) {
      var pool = (ExecutorService) SERVER_EXECUTOR.get(division);
      SERVER_EXECUTOR.set(division, new ReplyExecutor(pool, group.logLock(), machine::onLogWriter));
    }
    if (RatisHook.APPLIER_SIGNAL.isOn()) {
      // A commit that arrives with entries is always followed by another, or by a commit notice.
      var signal =
          new ApplierSignal(Ticker.system(), () -> machine.onLogWriter() && mayApplyLater(group));
      AwaitForSignal replaced = applierSignal(division);
      UPDATER_SIGNAL.set(updater(division), signal);
      replaced.signal();
    }
  }

  /** Makes a follower apply the entries that its {@link ApplierSignal} has deferred. */
  public static void applyDeferred(RaftServer.Division division) {
    if (RatisHook.APPLIER_SIGNAL.isOn()) {
      applierSignal(division).signal();
    }
  }

  private static boolean mayApplyLater(RaftGroup group) {
    RaftServer.Division division = group.division();
    return division.getInfo().isFollower()
        && !group.readers().arePresent()
        && division.getRaftLog().getLastCommittedIndex() - group.applied().index() < APPLY_BATCH;
  }

  /** Returns the signal for which the replica's apply thread waits. */
  static AwaitForSignal applierSignal(RaftServer.Division division) {
    return (AwaitForSignal) UPDATER_SIGNAL.get(updater(division));
  }

  private static Object updater(RaftServer.Division division) {
    return ((Supplier<?>) UPDATER_SUPPLIER.get(STATE.get(division))).get();
  }

  /**
   * Offers each update of a leader's commit index to a handler, on the thread that has received an
   * acknowledgment or synced the log. Ratis's event thread wakes only if the handler returns false.
   */
  static void interceptCommits(LeaderState leader, BooleanSupplier handler) {
    Object commitEvent = COMMIT_EVENT.get(leader);
    Object events = LEADER_EVENTS.get(leader);
    @SuppressWarnings("unchecked") // the type of the events is not public
    var queue = (BlockingQueue<Object>) EVENT_QUEUE.get(events);
    EVENT_QUEUE.set(
        events,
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

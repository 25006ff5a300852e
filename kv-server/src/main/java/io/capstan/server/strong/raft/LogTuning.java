package io.capstan.server.strong.raft;

import io.capstan.runtime.Ticker;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogIndex;

/** Adjustments to a newly opened log of Ratis 3.3.0, made before any peer can reach its group. */
public final class LogTuning {
  private LogTuning() {}

  /**
   * Lets unapplied entries leave the heap, so that a long replay or catch-up needs little of it.
   *
   * @param lastClosedIndex the end of the last closed segment on disk
   */
  public static void allowEviction(RaftServer.Division division, long lastClosedIndex) {
    // Until it next closes a segment, Ratis would evict none that follows the restored rows.
    ((RaftLogIndex) RatisInternals.get(worker(division), "safeCacheEvictIndex"))
        .updateToMax(lastClosedIndex, change -> {});
    // A follower would keep each entry's context, and with it the entry, until it is applied.
    // Ratis creates a missing context from the log, as it does after a restart.
    RatisInternals.set(
        RatisInternals.get(division, "transactionManager"), "contexts", new NonRetainingMap());
  }

  /** Reports the nanoseconds that each sync of the log takes. */
  public static void timeSyncs(RaftServer.Division division, LongConsumer listener) {
    Ticker ticker = Ticker.system();
    Timekeeper timer =
        () -> {
          long startNanos = ticker.nanos();
          return () -> {
            long nanos = ticker.nanos() - startNanos;
            listener.accept(nanos);
            return nanos;
          };
        };
    RatisInternals.set(RatisInternals.get(worker(division), "raftLogMetrics"), "syncTimer", timer);
  }

  private static Object worker(RaftServer.Division division) {
    return RatisInternals.get(division.getRaftLog(), "fileLogWorker");
  }

  private static final class NonRetainingMap extends ConcurrentHashMap<Object, Object> {
    @Override
    public Object computeIfAbsent(Object key, Function<? super Object, ?> create) {
      return create.apply(key);
    }
  }
}

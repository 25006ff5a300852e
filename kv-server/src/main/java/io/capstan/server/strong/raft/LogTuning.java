package io.capstan.server.strong.raft;

import io.capstan.runtime.Ticker;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogIndex;
import org.apache.ratis.thirdparty.com.google.common.cache.AbstractCache;
import org.apache.ratis.util.PureJavaCrc32C;
import org.jspecify.annotations.Nullable;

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

  /** Disables two caches that serve only Ratis's clients, but to which every entry is added. */
  public static void disableClientCaches(RaftServer.Division division) {
    RatisInternals.set(division.getRetryCache(), "cache", new NonRetainingCache());
    RatisInternals.set(
        RatisInternals.get(division, "writeIndexCache"), "cache", new NonRetainingCache());
  }

  /**
   * At a segment's first sync, syncs its name and installs a {@link SegmentChannel} and the JDK's
   * checksum.
   */
  public static void tuneSegments(RaftServer.Division division) {
    Supplier<Object> openSegment = RatisInternals.getter(worker(division), "out");
    var tuned = new AtomicReference<@Nullable Object>();
    var machine = (RatisStateMachine) division.getStateMachine();
    machine.beforeEachSync(
        () -> {
          Object segment = openSegment.get();
          if (!segment.equals(tuned.getAndSet(segment))) {
            machine.syncs().segmentOpened();
            Object buffered = RatisInternals.get(segment, "out");
            var file = (FileChannel) RatisInternals.get(buffered, "fileChannel");
            RatisInternals.set(
                buffered,
                "fileChannel",
                new SegmentChannel(file, machine.logDisk(), machine::afterSync));
            RatisInternals.set(segment, "checksum", new IntrinsicChecksum());
          }
        });
  }

  private static Object worker(RaftServer.Division division) {
    return RatisInternals.get(division.getRaftLog(), "fileLogWorker");
  }

  /** The same CRC-32C as Ratis's, computed by the CPU's instructions. */
  private static final class IntrinsicChecksum extends PureJavaCrc32C {
    private final CRC32C crc = new CRC32C();

    @Override
    public void reset() {
      if (crc != null) { // the superclass's constructor calls this method
        crc.reset();
      }
    }

    @Override
    public void update(ByteBuffer bytes) {
      crc.update(bytes);
    }

    @Override
    public long getValue() {
      return crc.getValue();
    }
  }

  private static final class NonRetainingCache extends AbstractCache<Object, Object> {
    @Override
    public @Nullable Object getIfPresent(Object key) {
      return null;
    }

    @Override
    public Object get(Object key, Callable<?> create) throws ExecutionException {
      try {
        return create.call();
      } catch (Exception e) {
        throw new ExecutionException(e);
      }
    }

    @Override
    public void invalidateAll() {}
  }

  private static final class NonRetainingMap extends ConcurrentHashMap<Object, Object> {
    @Override
    public Object computeIfAbsent(Object key, Function<? super Object, ?> create) {
      return create.apply(key);
    }
  }
}

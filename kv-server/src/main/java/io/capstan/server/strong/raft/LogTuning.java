package io.capstan.server.strong.raft;

import static io.capstan.server.strong.raft.RatisMember.BUFFER_FILE;
import static io.capstan.server.strong.raft.RatisMember.CONTEXTS;
import static io.capstan.server.strong.raft.RatisMember.EVICTABLE_INDEX;
import static io.capstan.server.strong.raft.RatisMember.LOG_WRITER;
import static io.capstan.server.strong.raft.RatisMember.STREAM_BUFFER;
import static io.capstan.server.strong.raft.RatisMember.STREAM_CHECKSUM;
import static io.capstan.server.strong.raft.RatisMember.TRANSACTIONS;
import static io.capstan.server.strong.raft.RatisMember.WRITER_STREAM;

import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.zip.CRC32C;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogIndex;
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
    ((RaftLogIndex) EVICTABLE_INDEX.get(worker(division)))
        .updateToMax(lastClosedIndex, change -> {});
    // A follower would keep each entry's context, and with it the entry, until it is applied.
    // Ratis creates a missing context from the log, as it does after a restart.
    CONTEXTS.set(TRANSACTIONS.get(division), new NonRetainingMap());
  }

  /**
   * At a segment's first sync, syncs its name and installs a {@link SegmentChannel} and the JDK's
   * checksum.
   */
  public static void tuneSegments(RaftServer.Division division) {
    Object worker = worker(division);
    boolean hasChecksum = RatisHook.CHECKSUM.isOn();
    var tuned = new AtomicReference<@Nullable Object>();
    var machine = (RatisStateMachine) division.getStateMachine();
    machine.beforeEachSync(() -> {
      Object segment = WRITER_STREAM.get(worker);
      if (!segment.equals(tuned.getAndSet(segment))) {
        machine.syncs().segmentOpened();
        Object buffered = STREAM_BUFFER.get(segment);
        var file = (FileChannel) BUFFER_FILE.get(buffered);
        BUFFER_FILE.set(buffered, new SegmentChannel(file, machine.logDisk(), machine::afterSync));
        if (hasChecksum) {
          STREAM_CHECKSUM.set(segment, new IntrinsicChecksum());
        }
      }
    });
  }

  private static Object worker(RaftServer.Division division) {
    return LOG_WRITER.get(division.getRaftLog());
  }

  /** The same CRC-32C as Ratis's, computed by the CPU's instructions. */
  private static final class IntrinsicChecksum extends PureJavaCrc32C {
    private final CRC32C crc = new CRC32C();
    private boolean on; // a benchmark switches the hook, which must not split an entry

    @Override
    public void reset() {
      super.reset();
      on = RatisHook.CHECKSUM.isOn();
      if (crc != null) { // the superclass's constructor calls this method
        crc.reset();
      }
    }

    @Override
    public void update(ByteBuffer bytes) {
      if (on) {
        crc.update(bytes);
      } else {
        super.update(bytes);
      }
    }

    @Override
    public long getValue() {
      return on ? crc.getValue() : super.getValue();
    }
  }

  private static final class NonRetainingMap extends ConcurrentHashMap<Object, Object> {
    @Override
    public Object computeIfAbsent(Object key, Function<? super Object, ?> create) {
      return create.apply(key);
    }
  }
}

package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.sim.ClientWrite.Fate;
import io.capstan.v1.Level;
import io.capstan.v1.Quorum;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Knows what clients wrote and were told, and what must follow from it. Keeps the first violation.
 *
 * <p>Of a key the latest stamp holds. So whoever may not miss a write has to find it, or one with a
 * later stamp.
 */
final class Judge {
  private final Map<Integer, List<ClientWrite>> writes = new HashMap<>();
  private final Map<Stamp, ClientWrite> byStamp = new HashMap<>();
  private final Map<Integer, Stamp> settled = new HashMap<>();
  private final Map<Level, Long> reads = new EnumMap<>(Level.class);
  private final Set<Stamp> lostOnADisk = new HashSet<>();
  private final LongSupplier purgedMillis;
  private long answers;
  private long purged;
  private @Nullable String violation;

  /**
   * What a read may not miss, by what there was when it began.
   *
   * @param least the least stamp that it has to find; null: any, or none
   * @param evicted the same of a row that a token no longer lists. It holds until a disk loses the
   *     row: the replicas together cannot tell that a row is missing on all of them
   * @param answers how many writes had been answered, each of which it has to find; 0: none of them
   */
  record Floor(@Nullable Stamp least, @Nullable Stamp evicted, long answers) {}

  /**
   * Knows nothing yet.
   *
   * @param purgedMillis up to when deleted rows may be gone
   */
  Judge(LongSupplier purgedMillis) {
    this.purgedMillis = purgedMillis;
  }

  /** A deleted row was removed from a disk. */
  void purged() {
    purged++;
  }

  /** How many were. */
  long purgedRows() {
    return purged;
  }

  /** Whether nothing can be there of a key, though a write was acknowledged. */
  private boolean mayBeGone(int key, Stamp least) {
    return ofKey(key).stream()
        .anyMatch(
            write ->
                write.stamp().compareTo(least) >= 0 && write.mayBeGone(purgedMillis.getAsLong()));
  }

  /** The first violation. */
  Optional<String> violation() {
    return Optional.ofNullable(violation);
  }

  void violated(String what) {
    if (violation == null) {
      violation = what;
    }
  }

  /** A write begins. */
  ClientWrite begun(ClientWrite write) {
    ofKey(write.key()).add(write);
    byStamp.put(write.stamp(), write);
    return write;
  }

  private List<ClientWrite> ofKey(int key) {
    return writes.computeIfAbsent(key, unused -> new ArrayList<>());
  }

  /**
   * A client was told what became of its write.
   *
   * @param replicas that have stored it, as it was told
   */
  void ended(ClientWrite write, Fate fate, Collection<String> replicas) {
    write.ended(fate, ++answers, replicas);
    if (fate == Fate.REFUSED && write.wasRead()) {
      violated("key %d: %s was refused, and somebody has read it".formatted(write.key(), write));
    }
  }

  /** A client was told that a majority of a key's replicas has a row, or a later one. */
  void settled(int key, Stamp stamp) {
    settled.merge(key, stamp, BinaryOperator.maxBy(Comparator.naturalOrder()));
  }

  /**
   * A node has lost the latest of its rows of a key, with its disk or with its power.
   *
   * @param left the one that it has still; null: none
   */
  void lost(String node, int key, @Nullable Stamp left, Stamp latest) {
    for (ClientWrite write : ofKey(key)) {
      if (write.stamp().compareTo(latest) <= 0
          && (left == null || write.stamp().compareTo(left) > 0)) {
        write.lostBy(node);
        lostOnADisk.add(write.stamp());
      }
    }
  }

  /** How many reads were answered, by level. */
  Map<Level, Long> reads() {
    return reads;
  }

  /**
   * What a read that begins may not miss.
   *
   * @param seen what its session has seen of the key; null: nothing
   * @param isEvicted whether the session's token no longer lists that
   */
  Floor floor(Step.Read read, @Nullable Stamp seen, boolean isEvicted) {
    Stamp ofSession = read.level() == Level.LEVEL_SESSION ? seen : null;
    Stamp least = isEvicted ? null : ofSession;
    if (read.quorum() != Quorum.QUORUM_ONE) {
      least = later(least, settled.get(read.key()));
    }
    return new Floor(
        least, isEvicted ? ofSession : null, read.level() == Level.LEVEL_BOUNDED ? answers : 0);
  }

  /**
   * A read was answered.
   *
   * @param clock what the node that answered may have gone by
   * @param version of the row that it has found, a deleted or expired one too; null: none
   * @param value empty: it has said that there is none
   */
  void read(
      String who,
      Step.Read read,
      Floor floor,
      ClockSpan clock,
      @Nullable Stamp version,
      Optional<ByteString> value) {
    reads.merge(read.level(), 1L, Long::sum);
    wrong(read, floor, clock, isUndone(version) ? null : version, value)
        .ifPresent(
            what ->
                violated(
                    "%s read key %d at %s, quorum %s: %s"
                        .formatted(who, read.key(), read.level(), read.quorum(), what)));
  }

  private Optional<String> wrong(
      Step.Read read,
      Floor floor,
      ClockSpan clock,
      @Nullable Stamp version,
      Optional<ByteString> value) {
    Stamp least = least(read.key(), floor);
    if (version == null) {
      return least == null || mayBeGone(read.key(), least)
          ? Optional.empty()
          : Optional.of("there was none, after " + least);
    }
    ClientWrite write = byStamp.get(version);
    if (write == null || write.key() != read.key()) {
      return Optional.of("nobody has written " + version);
    }
    write.read();
    if (write.isRefused()) {
      return Optional.of(write + " was refused, and is there");
    }
    if (least != null && version.compareTo(least) < 0) {
      return Optional.of(write + ", which is earlier than " + least);
    }
    return write.reads(value, clock)
        ? Optional.empty()
        : Optional.of(
            "%s was read as %s, while the node's clock showed %s"
                .formatted(write, value.map(ByteString::toStringUtf8).orElse("nothing"), clock));
  }

  private @Nullable Stamp least(int key, Floor floor) {
    Stamp least = later(floor.least(), latestKept(key, floor.answers()));
    return lostOnADisk.contains(floor.evicted()) ? least : later(least, floor.evicted());
  }

  /**
   * Whether a row only says that another one was removed from most replicas ({@link
   * LastWriteWins#deletionOf}).
   */
  private boolean isUndone(@Nullable Stamp stamp) {
    return stamp != null
        && stamp.sequence() > 0
        && !byStamp.containsKey(stamp)
        && byStamp.containsKey(
            new Stamp(stamp.time(), stamp.writerHigh(), stamp.writerLow(), stamp.sequence() - 1));
  }

  /** The latest write that nobody may miss who began to look after so many answers. */
  private @Nullable Stamp latestKept(int key, long answersBefore) {
    Stamp latest = null;
    for (ClientWrite write : ofKey(key)) {
      if (write.isKept(answersBefore)) {
        latest = later(latest, write.stamp());
      }
    }
    return latest;
  }

  /** The later of two stamps, either of which may be absent. */
  private static @Nullable Stamp later(@Nullable Stamp a, @Nullable Stamp b) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    return a.compareTo(b) >= 0 ? a : b;
  }

  /**
   * What replicas have in the end.
   *
   * @param rows of each replica of the key
   */
  void atEnd(int key, Map<String, Optional<Row>> rows) {
    if (rows.values().stream().distinct().count() > 1) {
      violated("key %d differs after everything was mended: %s".formatted(key, described(rows)));
      return;
    }
    Optional<Row> row = rows.values().iterator().next();
    Stamp found = row.map(LastWriteWins::stamp).orElse(null);
    Stamp stamp = isUndone(found) ? null : found;
    Stamp least = latestKept(key, answers);
    boolean gone = stamp == null && least != null && mayBeGone(key, least);
    if (least != null && !gone && (stamp == null || stamp.compareTo(least) < 0)) {
      violated("key %d has lost the write %s: it has %s".formatted(key, least, stamp));
    } else if (stamp != null) {
      ClientWrite write = byStamp.get(stamp);
      if (write == null || write.isRefused()) {
        violated("key %d has %s, which nobody has written".formatted(key, stamp));
      }
    }
  }

  private static String described(Map<String, Optional<Row>> rows) {
    StringBuilder text = new StringBuilder();
    rows.forEach(
        (node, row) ->
            text.append(node)
                .append(' ')
                .append(row.map(found -> LastWriteWins.stamp(found).toString()).orElse("nothing"))
                .append(' '));
    return text.toString().strip();
  }
}

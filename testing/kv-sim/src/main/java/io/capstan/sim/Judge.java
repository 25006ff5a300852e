package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.sim.ClientWrite.Fate;
import io.capstan.sim.environment.ClockSpan;
import io.capstan.v1.Level;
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
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The consistency checker of a run. It tracks the clients' writes and responses, and records the
 * first violation.
 *
 * <p>The last write to a key wins, so a read that must not miss a write has to return that write or
 * one with a later stamp.
 */
final class Judge {
  private final Map<Integer, List<ClientWrite>> writes = new HashMap<>();
  private final Map<Stamp, ClientWrite> byStamp = new HashMap<>();
  private final Map<Integer, Map<String, Stamp>> settled = new HashMap<>();
  private final Map<Level, Long> reads = new EnumMap<>(Level.class);
  private final Set<Stamp> lostOnADisk = new HashSet<>();
  private final IntToLongFunction purgedMillis;
  private final LongSupplier expiredMillis;
  private long answers;
  private long purged;
  private @Nullable String violation;

  /**
   * The writes that a read must observe, captured when the read starts.
   *
   * @param least the minimum stamp that the read must return, or null if there is no constraint
   * @param evicted the minimum stamp for a key that was evicted from the session token. It applies
   *     only until a disk loses the row, because the replicas cannot detect that a row is missing
   *     on all of them.
   * @param answers the number of completed writes, all of which the read must observe, or 0 for
   *     none
   */
  record Floor(@Nullable Stamp least, @Nullable Stamp evicted, long answers) {}

  /**
   * Creates a checker.
   *
   * @param purgedMillis maps a key to how far tombstone GC may have advanced
   * @param expiredMillis supplies the time before which expired values may have been discarded
   */
  Judge(IntToLongFunction purgedMillis, LongSupplier expiredMillis) {
    this.expiredMillis = expiredMillis;
    this.purgedMillis = purgedMillis;
  }

  /** Records that a tombstone was removed from a disk. */
  void purged() {
    purged++;
  }

  long purgedRows() {
    return purged;
  }

  /** Returns true if tombstone GC may have removed the key despite an acknowledged write. */
  private boolean mayBePurged(int key, Stamp least) {
    return ofKey(key).stream()
        .anyMatch(write ->
            write.stamp().compareTo(written(least)) >= 0
                && write.mayBeGone(purgedMillis.applyAsLong(key)));
  }

  /** Returns true if an expiry mark may have replaced the value with this stamp. */
  boolean mayBeDiscarded(Stamp stamp) {
    ClientWrite write = byStamp.get(stamp);
    return write != null && !write.isRefused() && write.expiresBefore(expiredMillis.getAsLong());
  }

  /**
   * Returns true if the stamp may be that of an expiry mark, and is not earlier than {@code least}.
   */
  private boolean isMark(@Nullable Stamp stamp, @Nullable Stamp least) {
    return stamp != null
        && isUndone(stamp)
        && mayBeDiscarded(written(stamp))
        && (least == null || stamp.compareTo(least) >= 0);
  }

  /** Returns the stamp of the client's write, given that stamp or its successor. */
  private Stamp written(Stamp stamp) {
    return isUndone(stamp) ? predecessor(stamp) : stamp;
  }

  private static Stamp predecessor(Stamp stamp) {
    return new Stamp(stamp.time(), stamp.writerHigh(), stamp.writerLow(), stamp.sequence() - 1);
  }

  /** Returns the first violation. */
  Optional<String> violation() {
    return Optional.ofNullable(violation);
  }

  void violated(String what) {
    if (violation == null) {
      violation = what;
    }
  }

  ClientWrite begun(ClientWrite write) {
    ofKey(write.key()).add(write);
    byStamp.put(write.stamp(), write);
    return write;
  }

  private List<ClientWrite> ofKey(int key) {
    return writes.computeIfAbsent(key, unused -> new ArrayList<>());
  }

  /**
   * Records the outcome of a write that was reported to a client.
   *
   * @param replicas the replicas that stored the write, according to the response
   */
  void ended(ClientWrite write, Fate fate, Collection<String> replicas) {
    write.ended(fate, ++answers, replicas);
    if (fate == Fate.REFUSED && write.wasRead()) {
      violated("key %d: %s was rejected, but a client has read it".formatted(write.key(), write));
    }
  }

  /** Records a response stating that a majority of a key's replicas has the row or a later one. */
  void settled(int key, String scope, Stamp stamp) {
    settled
        .computeIfAbsent(key, unused -> new HashMap<>())
        .merge(scope, stamp, BinaryOperator.maxBy(Comparator.naturalOrder()));
  }

  /**
   * Records that a node has lost its latest row for a key through a disk loss or a power failure.
   *
   * @param left the stamp of the row that remains on the node, or null if there is none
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

  /** Counts a successful read. */
  void counted(Level level) {
    reads.merge(level, 1L, Long::sum);
  }

  /** Returns the number of successful reads by level. */
  Map<Level, Long> reads() {
    return reads;
  }

  /**
   * Returns the floor of a read that is about to start.
   *
   * @param seen the latest stamp that the session has seen for the key, or null
   * @param isEvicted whether that stamp was evicted from the session token
   */
  Floor floor(Step.Read read, String region, @Nullable Stamp seen, boolean isEvicted) {
    Stamp ofSession = read.level() == Level.LEVEL_SESSION ? seen : null;
    Stamp least = isEvicted ? null : ofSession;
    for (Map.Entry<String, Stamp> row : settled.getOrDefault(read.key(), Map.of()).entrySet()) {
      if (Regions.finds(read.quorum(), region, row.getKey())) {
        least = later(least, row.getValue());
      }
    }
    return new Floor(
        least, isEvicted ? ofSession : null, read.level() == Level.LEVEL_BOUNDED ? answers : 0);
  }

  /**
   * Checks the result of a read.
   *
   * @param clock the range of the responding node's clock during the request
   * @param version the version of the row that was found, even if deleted or expired, or null if
   *     there was none
   * @param value the value, or empty if the key was reported as absent
   */
  void read(
      String who,
      Step.Read read,
      Floor floor,
      ClockSpan clock,
      @Nullable Stamp version,
      Optional<ByteString> value) {
    counted(read.level());
    if (value.isEmpty() && isMark(version, least(read.key(), floor))) {
      return;
    }
    wrong(read, floor, clock, isUndone(version) ? null : version, value)
        .ifPresent(what ->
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
      return least == null || mayBePurged(read.key(), least)
          ? Optional.empty()
          : Optional.of("found no row, but expected at least " + least);
    }
    ClientWrite write = byStamp.get(version);
    if (write == null || write.key() != read.key()) {
      return Optional.of("no client wrote " + version);
    }
    write.read();
    if (write.isRefused()) {
      return Optional.of(write + " was rejected, but is visible");
    }
    if (least != null && version.compareTo(least) < 0) {
      return Optional.of(write + ", which is earlier than " + least);
    }
    return write.reads(value, clock)
        ? Optional.empty()
        : Optional.of(
            "%s was read as %s, while the node's clock showed %s"
                .formatted(
                    write,
                    value.map(bytes -> bytes.toStringUtf8().strip()).orElse("nothing"),
                    clock));
  }

  private @Nullable Stamp least(int key, Floor floor) {
    Stamp seen = floor.least();
    // Once the GC cutoff has passed a floor, a read cannot tell that its only copy was lost.
    boolean lapsed =
        seen != null
            && lostOnADisk.contains(written(seen))
            && seen.time().millis() < purgedMillis.applyAsLong(key);
    Stamp least = later(lapsed ? null : seen, latestKept(key, floor.answers()));
    return floor.evicted() != null && lostOnADisk.contains(written(floor.evicted()))
        ? least
        : later(least, floor.evicted());
  }

  /**
   * Returns true if the stamp belongs to a tombstone that only records that a row was removed from
   * most replicas ({@link LastWriteWins#deletionOf}).
   */
  private boolean isUndone(@Nullable Stamp stamp) {
    return stamp != null
        && stamp.sequence() > 0
        && !byStamp.containsKey(stamp)
        && byStamp.containsKey(predecessor(stamp));
  }

  /**
   * Returns the latest stamp that a read must observe if it started after {@code answersBefore}
   * writes had completed.
   */
  private @Nullable Stamp latestKept(int key, long answersBefore) {
    Stamp latest = null;
    for (ClientWrite write : ofKey(key)) {
      if (write.isKept(answersBefore)) {
        latest = later(latest, write.stamp());
      }
    }
    return latest;
  }

  private static @Nullable Stamp later(@Nullable Stamp a, @Nullable Stamp b) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    return a.compareTo(b) >= 0 ? a : b;
  }

  /**
   * Checks the final state of a key.
   *
   * @param rows the row on each replica of the key
   */
  void atEnd(int key, Map<String, Optional<Row>> rows) {
    if (rows.values().stream().distinct().count() > 1) {
      violated(
          "key %d differs between replicas after all faults were healed: %s"
              .formatted(key, described(rows)));
      return;
    }
    Optional<Row> row = rows.values().iterator().next();
    Stamp found = row.map(LastWriteWins::stamp).orElse(null);
    Stamp stamp = isUndone(found) ? null : found;
    Stamp least = latestKept(key, answers);
    if (isMark(found, least)) {
      return;
    }
    boolean gone = stamp == null && least != null && mayBePurged(key, least);
    if (least != null && !gone && (stamp == null || stamp.compareTo(least) < 0)) {
      violated("key %d has lost the write %s: it has %s".formatted(key, least, stamp));
    } else if (stamp != null) {
      ClientWrite write = byStamp.get(stamp);
      if (write == null || write.isRefused()) {
        violated("key %d has %s, which no client wrote".formatted(key, stamp));
      }
    }
  }

  private static String described(Map<String, Optional<Row>> rows) {
    StringBuilder text = new StringBuilder();
    rows.forEach((node, row) ->
        text.append(node)
            .append(' ')
            .append(row.map(found -> LastWriteWins.stamp(found).toString()).orElse("nothing"))
            .append(' '));
    return text.toString().strip();
  }
}

package io.capstan.server.eventual.purge;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.antientropy.DifferingSubranges;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.storage.ScanOrder;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The tombstone GC check that all replicas of a slice have the same rows up to a time, once they
 * have stopped accepting rows that old (tombstones.md Q4). Equal Merkle trees prove this. Where the
 * trees differ, for example because of in-flight writes or expiry marks, the rows are compared
 * individually, however many there are. Confined to one thread, which it blocks.
 *
 * @param timeout the timeout of each request
 * @param random the source of unpredictable digest salts
 */
public record PurgeCheck(PeerTimeout timeout, RandomGenerator random, Pace pace) {
  /** The caller's control over a check that reads many rows. */
  public interface Pace {
    /**
     * Returns true if the check should read another batch. May block.
     *
     * @param bytes the size of the previous batch on one replica, without values
     */
    boolean mayContinue(long bytes) throws InterruptedException;
  }

  /**
   * One replica's version of a key.
   *
   * @param written the stamp that the other replicas must have reached. Each replica replaces an
   *     expired value with its mark at its own pace, so the value is as good as the mark
   */
  private record Found(
      Replica replica, Stamp stamp, Stamp written, long removableFromMillis, boolean isCrdt) {}

  /** The number of rows after which the trees are compared again. */
  private static final int BATCH_ROWS = 10_000;

  /** If more CRDTs than this differ, the replicas are out of date and the check fails for now. */
  private static final int MERGES_MAX = 10_000;

  /** The page size across regions, where more slices and replicas are checked at once. */
  private static final int DISTANT_PAGE_ROWS = 250;

  /** The approximate stored size of a row without its key and value. */
  private static final int VERSION_BYTES = 64;

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /**
   * Returns true if the replicas agree on all old rows, including those that recent ones have
   * replaced.
   *
   * @param replicas all replicas of the slice
   * @param throughMillis only stamps before this time are considered
   */
  public boolean areSame(
      int keyspaceIncarnation, int slice, List<Replica> replicas, long throughMillis)
      throws ReplicaLostException, InterruptedException {
    return new Walk(keyspaceIncarnation, slice, replicas, throughMillis).finish();
  }

  /** A pass over the keys of a slice in order, which reads only the leaves that differ. */
  private final class Walk {
    private final int keyspace;
    private final int slice;
    private final List<Replica> replicas;
    private final long throughMillis;
    private final RecentRows recent = new RecentRows(timeout);

    /** The first key that remains to be checked, or null after the last. */
    private @Nullable ByteString from = ByteString.EMPTY;

    private long batchBytes;
    private int merges;

    Walk(int keyspace, int slice, List<Replica> replicas, long throughMillis) {
      this.keyspace = keyspace;
      this.slice = slice;
      this.replicas = replicas;
      this.throughMillis = throughMillis;
    }

    /** Compares the trees before each batch, because expiry sweeps soon make them equal again. */
    boolean finish() throws ReplicaLostException, InterruptedException {
      while (!haveSameDigests(keyspace, slice, replicas)) {
        Subranges subranges =
            new DifferingSubranges(
                    replicas.get(0), replicas.subList(1, replicas.size()), timeout, true)
                .find(keyspace, slice, random.nextLong());
        if (!subranges.isEmpty() && !agreeOnBatch(subranges)) {
          return false;
        }
        if (subranges.isEmpty() || from == null) {
          return recent.copy();
        }
        if (!pace.mayContinue(batchBytes)) {
          return false;
        }
      }
      return true;
    }

    private boolean agreeOnBatch(Subranges subranges)
        throws ReplicaLostException, InterruptedException {
      int pageRows =
          replicas.stream().anyMatch(Replica::isDistant) ? DISTANT_PAGE_ROWS : Limits.SCAN_ROWS_MAX;
      batchBytes = 0;
      for (int rows = 0; from != null && rows < BATCH_ROWS; rows += pageRows) {
        NavigableMap<ByteString, List<Found>> found = new TreeMap<>(ORDER);
        from = read(page(keyspace, slice, from, pageRows).of(subranges), replicas, found);
        for (Map.Entry<ByteString, List<Found>> each : found.entrySet()) {
          batchBytes += each.getKey().size() + VERSION_BYTES;
          if (!agree(new ReplicaKey(keyspace, slice, each.getKey()), each.getValue())) {
            return false;
          }
        }
      }
      return true;
    }

    /** Returns true if the replicas agree on a key, or will once recent rows have been copied. */
    private boolean agree(ReplicaKey key, List<Found> versions)
        throws ReplicaLostException, InterruptedException {
      // Rows that would all be purged need not be copied to the replicas that lack them.
      if (versions.stream().allMatch(version -> version.removableFromMillis() < throughMillis)) {
        return true;
      }
      if (versions.stream().anyMatch(Found::isCrdt)) {
        return isEqual(versions, replicas.size())
            || (++merges <= MERGES_MAX && merge(key, replicas));
      }
      List<Replica> ahead =
          versions.stream()
              .filter(version -> version.written().time().millis() >= throughMillis)
              .map(Found::replica)
              .toList();
      List<Replica> behind = replicas.stream().filter(replica -> !ahead.contains(replica)).toList();
      return isSettled(versions, replicas.size(), throughMillis)
          && (ahead.isEmpty() || behind.isEmpty() || recent.add(key, ahead.get(0), behind));
    }
  }

  private static boolean isEqual(List<Found> versions, int replicas) {
    return versions.size() == replicas
        && versions.stream().map(Found::stamp).distinct().count() == 1;
  }

  /**
   * Gives every replica the merged state of a CRDT, and returns true if all accepted it. Stamps
   * cannot show that a state has the old updates of another, and a busy CRDT is never equal.
   */
  private boolean merge(ReplicaKey key, List<Replica> replicas)
      throws ReplicaLostException, InterruptedException {
    Row merged = null;
    for (CompletionStage<Optional<Row>> read :
        replicas.stream().map(replica -> replica.read(key)).toList()) {
      merged = LastWriteWins.later(merged, timeout.answer(read).orElse(null));
    }
    Row state = merged;
    boolean accepted = true;
    if (state != null) {
      for (CompletionStage<Stored> store :
          replicas.stream().map(replica -> replica.store(key, state)).toList()) {
        accepted &= !timeout.answer(store).superseded();
      }
    }
    return accepted;
  }

  private boolean haveSameDigests(int keyspaceIncarnation, int slice, List<Replica> replicas)
      throws ReplicaLostException, InterruptedException {
    List<CompletionStage<SliceSum>> digests =
        replicas.stream().map(replica -> replica.sum(keyspaceIncarnation, slice)).toList();
    SliceSum first = timeout.answer(digests.get(0));
    boolean same = true;
    for (CompletionStage<SliceSum> other : digests) {
      same &= first.equals(timeout.answer(other));
    }
    return same;
  }

  private static PageRequest page(int keyspaceIncarnation, int slice, ByteString from, int rows) {
    return new PageRequest(
        keyspaceIncarnation,
        List.of(slice),
        ByteString.EMPTY,
        from,
        ByteString.EMPTY,
        ScanOrder.FORWARD,
        rows,
        Limits.SCAN_BYTES_MAX,
        true);
  }

  /**
   * Reads a page from all replicas at once, and fills {@code found} with the keys that every page
   * covers. Returns the start of the next page, or null after the last.
   */
  private @Nullable ByteString read(
      PageRequest request, List<Replica> replicas, NavigableMap<ByteString, List<Found>> found)
      throws ReplicaLostException, InterruptedException {
    ByteString end = null;
    var responses = replicas.stream().map(replica -> replica.page(request)).toList();
    for (int i = 0; i < replicas.size(); i++) {
      RowPage page = timeout.answer(responses.get(i));
      for (RowPage.Entry entry : page.rows()) {
        Row row = entry.row();
        found
            .computeIfAbsent(entry.key(), unused -> new ArrayList<>())
            .add(
                new Found(
                    replicas.get(i),
                    LastWriteWins.stamp(row),
                    ExpiryMark.stampOfWrite(row),
                    LastWriteWins.removableFromMillis(row),
                    row.isCrdt()));
      }
      ByteString next = page.next();
      if (next != null && (end == null || ORDER.compare(next, end) < 0)) {
        end = next;
      }
    }
    if (end != null) {
      found.tailMap(end).clear();
    }
    return end;
  }

  /**
   * Returns true if every replica has the key's latest old row or a newer one.
   *
   * @param found the version from each replica that has the key
   */
  private static boolean isSettled(List<Found> found, int replicas, long throughMillis) {
    Stamp old =
        found.stream()
            .map(Found::written)
            .filter(stamp -> stamp.time().millis() < throughMillis)
            .max(Stamp::compareTo)
            .orElse(null);
    return old == null
        || (found.size() == replicas
            && found.stream().allMatch(each -> each.stamp().compareTo(old) >= 0));
  }
}

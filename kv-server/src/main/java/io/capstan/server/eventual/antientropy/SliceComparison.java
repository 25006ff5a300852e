package io.capstan.server.eventual.antientropy;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.CrdtKey;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.merkle.Subranges;
import io.capstan.server.eventual.quorum.KnownRows;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.ScanOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Anti-entropy for one slice between two nodes. Where their Merkle trees differ, it compares the
 * rows in key order and copies the newer row of each key to the other side. This repairs whatever
 * hinted handoff and read repair have missed.
 *
 * <p>Concurrent writes appear as differences and cost at most a redundant store. Confined to one
 * thread, which it blocks.
 */
public final class SliceComparison {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** The limit on concurrent row copies, each of which may carry a maximum-size value. */
  private static final int COPIES_AT_ONCE = 16;

  /** The lower limit on concurrent row copies, for parallel comparisons and for CRDT states. */
  private static final int COPIES_AT_ONCE_PARALLEL = 4;

  /** The maximum size of the rows in flight during a bulk copy. */
  private static final long PAGE_BYTES = 256 << 10;

  /** A final page with fewer rows than this is not followed by a pause. */
  private static final int FEW_ROWS = 32;

  private final Replica local;
  private final Replica remote;
  private final PeerTimeout timeout;
  private final Purpose purpose;
  private final Pace pace;
  private final RowCopies pushes;
  private final RowCopies pulls;

  private enum Purpose {
    REPAIR,
    MOVE,
    LEAVE,
    REBUILD
  }

  public interface Pace {
    /** Called after a page of rows has been copied. May block. */
    void afterPage() throws InterruptedException;
  }

  /** Creates an unthrottled comparison, with a timeout for each request. */
  public SliceComparison(Replica local, Replica remote, PeerTimeout timeout) {
    this(local, remote, timeout, Purpose.REPAIR, () -> {});
  }

  private SliceComparison(
      Replica local, Replica remote, PeerTimeout timeout, Purpose purpose, Pace pace) {
    this.local = local;
    this.remote = remote;
    this.timeout = timeout;
    this.purpose = purpose;
    this.pace = pace;
    this.pushes = new RowCopies(local, remote, purpose == Purpose.REBUILD, timeout);
    this.pulls = new RowCopies(remote, local, false, timeout);
  }

  /** Returns a comparison for routine anti-entropy. */
  static SliceComparison forRepair(Replica local, Replica remote, PeerTimeout timeout, Pace pace) {
    return new SliceComparison(local, remote, timeout, Purpose.REPAIR, pace);
  }

  /** Returns a comparison for a slice that is moving to this node. Several may run in parallel. */
  public static SliceComparison forMove(
      Replica local, Replica remote, PeerTimeout timeout, Pace pace) {
    return new SliceComparison(local, remote, timeout, Purpose.MOVE, pace);
  }

  /** Returns a comparison for a slice that has moved off this node. Never bulk-copies it back. */
  public static SliceComparison forLeaving(
      Replica local, Replica remote, PeerTimeout timeout, Pace pace) {
    return new SliceComparison(local, remote, timeout, Purpose.LEAVE, pace);
  }

  /**
   * Returns a comparison for a rebuild, which succeeds once this node has the peer's rows, even if
   * the peer's disk is full or failing. It fails, to be retried, if the peer cannot yet tell
   * whether an old row was purged.
   */
  static SliceComparison forRebuild(Replica local, Replica remote, PeerTimeout timeout, Pace pace) {
    return new SliceComparison(local, remote, timeout, Purpose.REBUILD, pace);
  }

  /**
   * Compares one slice of a keyspace and repairs the differences.
   *
   * @return the number of rows stored on either side
   * @throws ReplicaLostException if a request to either replica fails or times out
   */
  public int compare(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    Sums sums = sums(keyspaceIncarnation, slice);
    if (!needsAll(sums)) {
      return repairDifferences(keyspaceIncarnation, slice, sums);
    }
    if (purpose == Purpose.LEAVE) {
      return pushAll(keyspaceIncarnation, slice);
    }
    int taken = pullAll(keyspaceIncarnation, slice);
    return sums.mine().rows() == 0
        ? taken
        : taken + repairDifferences(keyspaceIncarnation, slice, sums(keyspaceIncarnation, slice));
  }

  /**
   * Returns true if the whole slice should be copied. A new replica is rarely empty, because
   * clients write to it before the copy. An established replica with few rows may simply have
   * purged first.
   */
  private boolean needsAll(Sums sums) {
    long rows = sums.mine().rows();
    return 2 * rows < sums.theirs().rows()
        && (purpose != Purpose.REPAIR || (rows == 0 && !remote.isDistant()));
  }

  /** Finds the differing rows with the Merkle trees and copies them individually. */
  private int repairDifferences(int keyspaceIncarnation, int slice, Sums sums)
      throws ReplicaLostException, InterruptedException {
    if (sums.mine().equals(sums.theirs())) {
      return 0;
    }
    // Only routine repair runs again, and can afford to miss a difference now and then.
    if (purpose == Purpose.REPAIR) {
      Subranges subranges =
          new DifferingSubranges(local, List.of(remote), timeout, false)
              .find(keyspaceIncarnation, slice, sums.salt());
      if (subranges.equals(Subranges.ALL)) {
        return walk(keyspaceIncarnation, slice, subranges);
      }
      int repaired = subranges.isEmpty() ? 0 : exchange(keyspaceIncarnation, slice, subranges);
      if (repaired > 0 || !sums.equals(sums(keyspaceIncarnation, slice))) {
        return repaired;
      }
      // Short hashes have collided, or one replica has purged rows that the other is about to.
    }
    Subranges subranges =
        new DifferingSubranges(local, List.of(remote), timeout, true)
            .find(keyspaceIncarnation, slice, sums.salt());
    if (subranges.isEmpty() && sums.equals(sums(keyspaceIncarnation, slice))) {
      subranges = Subranges.ALL; // the roots are unchanged, so the digests collided
    }
    return subranges.isEmpty() ? 0 : walk(keyspaceIncarnation, slice, subranges);
  }

  private Sums sums(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    CompletionStage<SliceSum> ours = local.sum(keyspaceIncarnation, slice);
    // Wait for the peer first, because a rejection arrives immediately.
    SliceSum theirs = timeout.answer(remote.sum(keyspaceIncarnation, slice));
    return new Sums(timeout.answer(ours), theirs);
  }

  private record Sums(SliceSum mine, SliceSum theirs) {

    long salt() {
      return mine.high() + Long.rotateLeft(theirs.low(), 1);
    }
  }

  /** Copies all of the peer's rows page by page, for a local replica that lacks most of them. */
  private int pullAll(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    int taken = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      RowPage page =
          timeout.answer(remote.page(page(keyspaceIncarnation, slice, from, PAGE_BYTES, false)));
      List<CompletionStage<Boolean>> copies = new ArrayList<>();
      for (RowPage.Entry row : page.rows()) {
        ReplicaKey key = new ReplicaKey(keyspaceIncarnation, slice, row.key());
        copies.add(pulls.store(key, row.row()));
      }
      taken += pulls.awaitAll(copies);
      from = page.next();
      if (from != null || page.rows().size() >= FEW_ROWS) {
        pace.afterPage();
      }
    }
    return taken;
  }

  /** Copies the few local rows to the peer without fetching any. */
  private int pushAll(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    int given = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      RowPage mine =
          timeout.answer(local.page(page(keyspaceIncarnation, slice, from, PAGE_BYTES, true)));
      given += repair(keyspaceIncarnation, slice, before(mine, null), new TreeMap<>(ORDER));
      from = mine.next();
    }
    return given;
  }

  /** Scans some parts of both replicas and copies the rows whose versions differ. */
  private int walk(int keyspaceIncarnation, int slice, Subranges subranges)
      throws ReplicaLostException, InterruptedException {
    int repaired = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      PageRequest page =
          page(keyspaceIncarnation, slice, from, Limits.SCAN_BYTES_MAX, true).of(subranges);
      CompletionStage<RowPage> remotePage = remote.page(page);
      RowPage mine = timeout.answer(local.page(page));
      RowPage other = timeout.answer(remotePage);
      ByteString end = earlier(mine.next(), other.next());
      NavigableMap<ByteString, Row> ours = before(mine, end);
      NavigableMap<ByteString, Row> theirs = before(other, end);
      removeEqual(ours, theirs);
      repaired += repair(keyspaceIncarnation, slice, ours, theirs);
      from = end;
    }
    return repaired;
  }

  /** Sends the peer a summary of the local rows in the subranges, and repairs what it reports. */
  private int exchange(int keyspaceIncarnation, int slice, Subranges subranges)
      throws ReplicaLostException, InterruptedException {
    int repaired = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      RowPage mine =
          timeout.answer(
              local.page(
                  KnownRows.page(keyspaceIncarnation, slice, subranges, from, ByteString.EMPTY)));
      KnownRows.Others others =
          timeout.answer(
              remote.others(KnownRows.of(keyspaceIncarnation, slice, subranges, from, mine)));
      List<RowPage.Entry> missing =
          mine.rows().stream()
              .filter(entry -> others.missing().contains(KnownRows.hash(entry)))
              .toList();
      ByteString end = earlier(mine.next(), others.next());
      repaired +=
          repair(
              keyspaceIncarnation,
              slice,
              before(new RowPage(missing, null), end),
              before(others.rows(), end));
      from = end;
    }
    return repaired;
  }

  private static PageRequest page(
      int incarnation, int slice, ByteString from, long bytes, boolean versionsOnly) {
    return new PageRequest(
        incarnation,
        List.of(slice),
        ByteString.EMPTY,
        from,
        ByteString.EMPTY,
        ScanOrder.FORWARD,
        Limits.SCAN_ROWS_MAX,
        bytes,
        versionsOnly);
  }

  private static NavigableMap<ByteString, Row> before(RowPage page, @Nullable ByteString end) {
    TreeMap<ByteString, Row> rows = new TreeMap<>(ORDER);
    for (RowPage.Entry entry : page.rows()) {
      if (end == null || ORDER.compare(entry.key(), end) < 0) {
        rows.put(entry.key(), entry.row());
      }
    }
    return rows;
  }

  private static void removeEqual(Map<ByteString, Row> mine, Map<ByteString, Row> other) {
    for (Map.Entry<ByteString, Row> ours : Map.copyOf(mine).entrySet()) {
      Row theirs = other.get(ours.getKey());
      if (theirs != null && theirs.version().equals(ours.getValue().version())) {
        mine.remove(ours.getKey());
        other.remove(ours.getKey());
      }
    }
  }

  /**
   * Copies the differing rows. The peer may have sent only the times of its stamps, so rows with
   * equal times are copied in both directions.
   */
  private int repair(
      int incarnation,
      int slice,
      NavigableMap<ByteString, Row> mine,
      NavigableMap<ByteString, Row> other)
      throws ReplicaLostException, InterruptedException {
    if (remote.isDistant()) {
      return pushes.copyInBatches(newer(incarnation, slice, mine, other), this::throttle)
          + pulls.copyInBatches(newer(incarnation, slice, other, mine), this::throttle);
    }
    int repaired = 0;
    TreeMap<ByteString, Row> all = new TreeMap<>(mine);
    all.putAll(other);
    List<CompletionStage<Boolean>> copies = new ArrayList<>();
    for (ByteString key : all.keySet()) {
      int order = order(key, mine.get(key), other.get(key));
      ReplicaKey at = new ReplicaKey(incarnation, slice, key);
      if (order >= 0) {
        copies.add(pushes.copy(at));
      }
      if (order <= 0) {
        copies.add(pulls.copy(at));
      }
      boolean many = purpose == Purpose.REPAIR && CrdtKey.parse(key).isEmpty();
      if (copies.size() >= (many ? COPIES_AT_ONCE : COPIES_AT_ONCE_PARALLEL)) {
        repaired += pulls.awaitAll(copies);
        throttle();
      }
    }
    repaired += pulls.awaitAll(copies);
    throttle();
    return repaired;
  }

  /**
   * Applies the throttle, except during a move, which has no byte budget and whose pauses are too
   * long for a few rows.
   */
  private void throttle() throws InterruptedException {
    if (purpose != Purpose.MOVE && purpose != Purpose.LEAVE) {
      pace.afterPage();
    }
  }

  /** Returns the keys of the rows that the other side may lack. */
  private static List<ReplicaKey> newer(
      int incarnation, int slice, Map<ByteString, Row> rows, Map<ByteString, Row> others) {
    return rows.keySet().stream()
        .filter(key -> order(key, rows.get(key), others.get(key)) >= 0)
        .map(key -> new ReplicaKey(incarnation, slice, key))
        .toList();
  }

  /** Returns 0 if each side may lack something, which is always so for two states of a CRDT. */
  private static int order(ByteString key, @Nullable Row a, @Nullable Row b) {
    if (a == null || b == null) {
      return a == null ? -1 : 1;
    }
    return CrdtKey.parse(key).isPresent()
        ? 0
        : LastWriteWins.stamp(a).time().compareTo(LastWriteWins.stamp(b).time());
  }

  private static @Nullable ByteString earlier(@Nullable ByteString a, @Nullable ByteString b) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    return ORDER.compare(a, b) <= 0 ? a : b;
  }
}

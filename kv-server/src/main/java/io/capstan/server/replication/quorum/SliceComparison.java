package io.capstan.server.replication.quorum;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.storage.ScanOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Brings two nodes' replicas of a slice together: where their hash trees differ it walks both in
 * key order, and stores the later row of each key on the other side. What no hint and no read has
 * repaired is found here.
 *
 * <p>Writes that go on meanwhile look like differences and cost a needless store at most.
 *
 * <p>Thread safety: confine it to one thread, which it blocks.
 */
public final class SliceComparison {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /** Each may be of the longest value. */
  private static final int COPIES_AT_ONCE = 16;

  /** Of one of several comparisons that go on side by side. */
  private static final int COPIES_OF_ONE = 4;

  /** Of rows that are under way at a time. */
  private static final long PAGE_BYTES = 256 << 10;

  /** A last page with fewer rows is not worth a pause. */
  private static final int FEW_ROWS = 32;

  private final Replica here;
  private final Replica there;
  private final Patience patience;
  private final Purpose purpose;
  private final Pace pace;

  private enum Purpose {
    REPAIR,
    MOVE,
    LEAVE,
    REBUILD
  }

  /** Slows a comparison down. */
  public interface Pace {
    /** Called when a page of rows has been copied; may block. */
    void afterPage() throws InterruptedException;
  }

  /**
   * Compares nothing yet.
   *
   * @param patience for each question
   */
  public SliceComparison(Replica here, Replica there, Patience patience) {
    this(here, there, patience, Purpose.REPAIR, () -> {});
  }

  private SliceComparison(
      Replica here, Replica there, Patience patience, Purpose purpose, Pace pace) {
    this.here = here;
    this.there = there;
    this.patience = patience;
    this.purpose = purpose;
    this.pace = pace;
  }

  /** One of the routine comparisons. */
  static SliceComparison forRepair(Replica here, Replica there, Patience patience, Pace pace) {
    return new SliceComparison(here, there, patience, Purpose.REPAIR, pace);
  }

  /** One for a slice that comes to this node; several go on side by side. */
  public static SliceComparison forMove(Replica here, Replica there, Patience patience, Pace pace) {
    return new SliceComparison(here, there, patience, Purpose.MOVE, pace);
  }

  /** One for a slice that has left this node: it does not copy the whole slice back. */
  public static SliceComparison forLeaving(
      Replica here, Replica there, Patience patience, Pace pace) {
    return new SliceComparison(here, there, patience, Purpose.LEAVE, pace);
  }

  /**
   * One that succeeds when this node has what the other has, whose disk may be full or failing. But
   * an other one that cannot say yet whether an old row was removed is asked again.
   */
  static SliceComparison forHere(Replica here, Replica there, Patience patience, Pace pace) {
    return new SliceComparison(here, there, patience, Purpose.REBUILD, pace);
  }

  /**
   * Compares one slice of a keyspace and repairs what differs.
   *
   * @return how many rows were stored, here or there
   * @throws ReplicaLostException when one of the two does not answer
   */
  public int compare(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    Sums sums = sums(keyspaceIncarnation, slice);
    if (!needsAll(sums)) {
      return repairDifferences(keyspaceIncarnation, slice, sums);
    }
    if (purpose == Purpose.LEAVE) {
      return giveAll(keyspaceIncarnation, slice);
    }
    int taken = takeAll(keyspaceIncarnation, slice);
    return sums.mine().rows() == 0
        ? taken
        : taken + repairDifferences(keyspaceIncarnation, slice, sums(keyspaceIncarnation, slice));
  }

  /**
   * Whether to copy the whole slice. A new replica is seldom empty: clients write to it before it
   * copies the rest. An old one with few rows may just be the first to have purged the others.
   */
  private boolean needsAll(Sums sums) {
    long rows = sums.mine().rows();
    return 2 * rows < sums.theirs().rows() && (rows == 0 || purpose != Purpose.REPAIR);
  }

  /** Finds the rows that differ by the hash trees, and copies them one by one. */
  private int repairDifferences(int keyspaceIncarnation, int slice, Sums sums)
      throws ReplicaLostException, InterruptedException {
    if (sums.mine().equals(sums.theirs())) {
      return 0;
    }
    SliceParts parts =
        new DifferingParts(here, there, patience, false)
            .find(keyspaceIncarnation, slice, sums.salt());
    if (parts.isEmpty() && sums.equals(sums(keyspaceIncarnation, slice))) {
      parts = SliceParts.ALL; // no write was under way, so that short sums were equal by chance
    }
    if (parts.isEmpty()) {
      return 0;
    }
    if (parts.equals(SliceParts.ALL)) {
      return walk(keyspaceIncarnation, slice);
    }
    int repaired = exchange(keyspaceIncarnation, slice, parts);
    // Two different rows may have the same short hash.
    return repaired > 0 || !sums.equals(sums(keyspaceIncarnation, slice))
        ? repaired
        : walk(keyspaceIncarnation, slice);
  }

  private Sums sums(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    CompletionStage<SliceSum> ours = here.sum(keyspaceIncarnation, slice);
    // The other's first: who refuses says so at once.
    SliceSum theirs = patience.answer(there.sum(keyspaceIncarnation, slice));
    return new Sums(patience.answer(ours), theirs);
  }

  private record Sums(SliceSum mine, SliceSum theirs) {

    long salt() {
      return mine.high() + Long.rotateLeft(theirs.low(), 1);
    }
  }

  /** Takes the rows page by page, for a replica that lacks most. */
  private int takeAll(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    int taken = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      RowPage page =
          patience.answer(there.page(page(keyspaceIncarnation, slice, from, PAGE_BYTES, false)));
      List<CompletionStage<Boolean>> copies = new ArrayList<>();
      for (RowPage.Entry row : page.rows()) {
        ReplicaKey key = new ReplicaKey(keyspaceIncarnation, slice, row.key());
        copies.add(stored(key, row.row(), there, here));
      }
      taken += awaitAll(copies);
      from = page.next();
      if (from != null || page.rows().size() >= FEW_ROWS) {
        pace.afterPage();
      }
    }
    return taken;
  }

  /** Copies the few rows that are here, and asks for none. */
  private int giveAll(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    int given = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      RowPage mine =
          patience.answer(here.page(page(keyspaceIncarnation, slice, from, PAGE_BYTES, true)));
      given += repair(keyspaceIncarnation, slice, before(mine, null), new TreeMap<>(ORDER));
      from = mine.next();
    }
    return given;
  }

  /** Compares versions, and copies the rows whose versions differ. */
  private int walk(int keyspaceIncarnation, int slice)
      throws ReplicaLostException, InterruptedException {
    int repaired = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      PageRequest page = page(keyspaceIncarnation, slice, from, Limits.SCAN_BYTES_MAX, true);
      CompletionStage<RowPage> remote = there.page(page);
      RowPage mine = patience.answer(here.page(page));
      RowPage other = patience.answer(remote);
      ByteString end = earlier(mine.next(), other.next());
      NavigableMap<ByteString, Row> ours = before(mine, end);
      NavigableMap<ByteString, Row> theirs = before(other, end);
      removeEqual(ours, theirs);
      repaired += repair(keyspaceIncarnation, slice, ours, theirs);
      from = end;
    }
    return repaired;
  }

  /**
   * Says what is here in some parts of the slice, hears what is otherwise there, and copies that.
   */
  private int exchange(int keyspaceIncarnation, int slice, SliceParts parts)
      throws ReplicaLostException, InterruptedException {
    int repaired = 0;
    ByteString from = ByteString.EMPTY;
    while (from != null) {
      RowPage mine =
          patience.answer(
              here.page(KnownRows.page(keyspaceIncarnation, slice, parts, from, ByteString.EMPTY)));
      KnownRows.Others others =
          patience.answer(
              there.others(KnownRows.of(keyspaceIncarnation, slice, parts, from, mine)));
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
   * Copies rows that differ. The other node may have sent only the times of its stamps, so rows of
   * the same time go both ways.
   */
  private int repair(
      int incarnation,
      int slice,
      NavigableMap<ByteString, Row> mine,
      NavigableMap<ByteString, Row> other)
      throws ReplicaLostException, InterruptedException {
    int repaired = 0;
    TreeMap<ByteString, Row> all = new TreeMap<>(mine);
    all.putAll(other);
    List<CompletionStage<Boolean>> copies = new ArrayList<>();
    for (ByteString key : all.keySet()) {
      int order = order(mine.get(key), other.get(key));
      ReplicaKey at = new ReplicaKey(incarnation, slice, key);
      if (order >= 0) {
        copies.add(copyThere(at));
      }
      if (order <= 0) {
        copies.add(copy(at, there, here));
      }
      if (copies.size() >= (purpose == Purpose.REPAIR ? COPIES_AT_ONCE : COPIES_OF_ONE)) {
        repaired += awaitAll(copies);
        keepToBudget();
      }
    }
    repaired += awaitAll(copies);
    keepToBudget();
    return repaired;
  }

  /** A move has no budget of bytes, and its pauses are too long for a few rows. */
  private void keepToBudget() throws InterruptedException {
    if (purpose != Purpose.MOVE && purpose != Purpose.LEAVE) {
      pace.afterPage();
    }
  }

  private static int order(@Nullable Row a, @Nullable Row b) {
    if (a == null || b == null) {
      return a == null ? -1 : 1;
    }
    return LastWriteWins.stamp(a).time().compareTo(LastWriteWins.stamp(b).time());
  }

  private CompletionStage<Boolean> copyThere(ReplicaKey key) {
    CompletionStage<Boolean> copy = copy(key, here, there);
    return purpose == Purpose.REBUILD
        ? copy.exceptionallyCompose(
            refusal ->
                CapstanException.from(refusal).failure() == Failure.UNAVAILABLE
                    ? CompletableFuture.failedFuture(refusal)
                    : CompletableFuture.completedFuture(false))
        : copy;
  }

  /**
   * Copies a row as it is by now, which may have gone with its keyspace. One that is too old for a
   * replica was removed from most, and goes here too (protocols.md Q4).
   *
   * @return whether anything has changed
   */
  private static CompletionStage<Boolean> copy(ReplicaKey key, Replica from, Replica to) {
    return from.read(key)
        .thenCompose(
            row ->
                row.isPresent()
                    ? stored(key, row.get(), from, to)
                    : CompletableFuture.completedFuture(false));
  }

  private static CompletionStage<Boolean> stored(
      ReplicaKey key, Row row, Replica from, Replica to) {
    return to.store(key, row)
        .thenApply(stored -> !stored.superseded())
        .exceptionallyCompose(refusal -> refused(key, row, from, refusal));
  }

  private static CompletionStage<Boolean> refused(
      ReplicaKey key, Row row, Replica from, Throwable refusal) {
    return CapstanException.from(refusal).failure() == Failure.STAMP_TOO_OLD
        ? from.store(key, LastWriteWins.deletionOf(row)).thenApply(stored -> true)
        : CompletableFuture.failedFuture(refusal);
  }

  /** How many of the copies were news. */
  private int awaitAll(List<CompletionStage<Boolean>> copies)
      throws ReplicaLostException, InterruptedException {
    int news = 0;
    for (CompletionStage<Boolean> copy : copies) {
      news += patience.answer(copy) ? 1 : 0;
    }
    copies.clear();
    return news;
  }

  private static @Nullable ByteString earlier(@Nullable ByteString a, @Nullable ByteString b) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    return ORDER.compare(a, b) <= 0 ? a : b;
  }
}

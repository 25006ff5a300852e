package io.capstan.server.eventual.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The per-slice tombstone GC watermarks, below which this node's replicas reject new rows
 * (tombstones.md Q4).
 *
 * <p>A slice is <em>closed</em> up to a time while a GC round verifies that all replicas have the
 * same rows up to that time, and <em>purged</em> up to it once the round succeeds. Tombstones from
 * before the purge time are removed permanently, so accepting an older row could resurrect deleted
 * data.
 *
 * <p>The watermarks are persisted in a file next to the rows, one per line. A line that applies to
 * only some slices ends with their numbers. Thread-safe.
 */
public final class ClosedStamps {
  private static final String FILE = "eventual.purges";
  private static final String PURGED = "purged";
  private static final String CLOSED = "closed";
  private static final String UNBOUND = "unbound";

  private final FileOps files;
  private final Path file;
  private final Ticker ticker;
  private final AtomicLong refused = new AtomicLong();
  // Not persisted, because every cluster state includes it.
  private final Map<Integer, Long> abandoned = new ConcurrentHashMap<>();
  private volatile Map<Integer, Marks> keyspaces;

  /**
   * The watermarks of one keyspace.
   *
   * @param unboundMillis purges up to this time are not enforced on this node
   * @param closings the pending closings, by GC round
   */
  private record Marks(PurgeHorizon purged, long unboundMillis, Map<Long, Closing> closings) {
    static final Marks NONE = new Marks(PurgeHorizon.NONE, 0, Map.of());

    /**
     * Returns the time before which rows are rejected because of a purge, or 0 if none is enforced.
     */
    long boundMillis(int slice) {
      long purgedMillis = purged.millis(slice);
      return purgedMillis > unboundMillis ? purgedMillis : 0;
    }

    long closedMillis(int slice) {
      long closed = boundMillis(slice);
      for (Closing closing : closings.values()) {
        closed = Math.max(closed, closing.through().millis(slice));
      }
      return closed;
    }

    /** Returns a copy that is exempt from every purge that may have been decided so far. */
    Marks unbound() {
      PurgeHorizon closed =
          closings.values().stream().map(Closing::through).reduce(purged, PurgeHorizon::max);
      return new Marks(purged, Math.max(unboundMillis, closed.latestMillis()), closings);
    }

    Marks with(Map<Long, Closing> others) {
      return new Marks(purged, unboundMillis, others);
    }
  }

  private record Closing(PurgeHorizon through, long sinceNanos) {
    long throughMillis() {
      return through.latestMillis();
    }
  }

  /** A closing of the stamps before {@code throughMillis} that has been undecided for too long. */
  public record Overdue(int keyspaceIncarnation, long throughMillis) {}

  private ClosedStamps(FileOps files, Path file, Ticker ticker, Map<Integer, Marks> keyspaces) {
    this.files = files;
    this.file = file;
    this.ticker = ticker;
    this.keyspaces = Map.copyOf(keyspaces);
  }

  /** Loads the persisted watermarks. */
  public static ClosedStamps of(FileOps files, Path nodeDirectory, Ticker ticker)
      throws IOException {
    Path file = nodeDirectory.resolve(FILE);
    Map<Integer, Marks> marks = new HashMap<>();
    String lines = files.read(file).map(bytes -> new String(bytes, UTF_8)).orElse("");
    for (String line : lines.lines().toList()) {
      String[] words = line.split(" ", -1);
      int keyspace = Integer.parseUnsignedInt(words[0]);
      Marks known = marks.getOrDefault(keyspace, Marks.NONE);
      long millis = Long.parseLong(words[2]);
      if (words[1].equals(UNBOUND)) {
        marks.put(keyspace, new Marks(known.purged(), millis, known.closings()));
      } else if (words[1].equals(PURGED)) {
        PurgeHorizon purged = known.purged().max(PurgeHorizon.of(millis, slices(words, 3)));
        marks.put(keyspace, new Marks(purged, known.unboundMillis(), known.closings()));
      } else {
        Closing closing = new Closing(PurgeHorizon.of(millis, slices(words, 4)), ticker.nanos());
        marks.put(keyspace, with(known, Long.parseUnsignedLong(words[3]), closing));
      }
    }
    return new ClosedStamps(files, file, ticker, marks);
  }

  private static List<Integer> slices(String[] words, int from) {
    return Arrays.stream(words).skip(from).map(Integer::valueOf).toList();
  }

  /** Returns an instance without watermarks, for replicas that do not run tombstone GC. */
  public static ClosedStamps none() {
    return new ClosedStamps(FileOps.system(), Path.of(FILE), Ticker.system(), Map.of());
  }

  private static Marks with(Marks marks, long round, Closing closing) {
    Map<Long, Closing> closings = new TreeMap<>(marks.closings());
    closings.put(round, closing);
    return marks.with(closings);
  }

  /** Returns the time before which new rows are rejected, due to a purge or a pending closing. */
  public long closedMillis(int keyspaceIncarnation, int slice) {
    return marks(keyspaceIncarnation).closedMillis(slice);
  }

  /** Returns the enforced purge time. Tombstones from before it may be gone from all replicas. */
  public long purgedMillis(int keyspaceIncarnation, int slice) {
    return marks(keyspaceIncarnation).boundMillis(slice);
  }

  /** Returns the time before which tombstones are removable, even if the purge is not enforced. */
  public long removableMillis(int keyspaceIncarnation, int slice) {
    return marks(keyspaceIncarnation).purged().millis(slice);
  }

  private Marks marks(int keyspaceIncarnation) {
    return keyspaces.getOrDefault(keyspaceIncarnation, Marks.NONE);
  }

  /**
   * Stops enforcing past purges, after an operator has accepted that this node lost rows. The node
   * then accepts old rows from any replica. Later purges are enforced, because their rounds verify
   * this node's rows too.
   */
  public synchronized void unbind() throws IOException {
    Map<Integer, Marks> all = new TreeMap<>(keyspaces);
    all.replaceAll((keyspace, marks) -> marks.unbound());
    persist(all);
  }

  /** Rejects rows stamped before the given cutoff until the GC round is decided. */
  public synchronized void close(int keyspaceIncarnation, long round, PurgeHorizon through)
      throws IOException {
    if (through.latestMillis() <= abandoned.getOrDefault(keyspaceIncarnation, 0L)) {
      throw CapstanException.of(Failure.EPOCH_STALE, "the purge round was already abandoned");
    }
    Closing closing = new Closing(through, ticker.nanos());
    persist(keyspaceIncarnation, with(marks(keyspaceIncarnation), round, closing));
  }

  /** Cancels the closing of a GC round that has definitely failed. */
  public synchronized void release(int keyspaceIncarnation, long round) throws IOException {
    Marks marks = marks(keyspaceIncarnation);
    if (marks.closings().containsKey(round)) {
      Map<Long, Closing> closings = new TreeMap<>(marks.closings());
      closings.remove(round);
      persist(keyspaceIncarnation, marks.with(closings));
    }
  }

  /**
   * Applies the cluster's GC decisions.
   *
   * @param horizon the keyspace's latest purge times
   * @param abandonedMillis closings up to this time can no longer lead to a purge
   */
  public synchronized void decided(
      int keyspaceIncarnation, PurgeHorizon horizon, long abandonedMillis) throws IOException {
    long known = abandoned.merge(keyspaceIncarnation, abandonedMillis, Math::max);
    Marks marks = marks(keyspaceIncarnation);
    PurgeHorizon purged = marks.purged().max(horizon);
    Map<Long, Closing> closings = new TreeMap<>(marks.closings());
    closings
        .values()
        .removeIf(closing -> closing.throughMillis() <= Math.max(purged.allMillis(), known));
    if (!purged.equals(marks.purged()) || closings.size() != marks.closings().size()) {
      persist(keyspaceIncarnation, new Marks(purged, marks.unboundMillis(), closings));
    }
  }

  /** Removes the watermarks of a dropped keyspace. */
  public synchronized void forget(int keyspaceIncarnation) throws IOException {
    abandoned.remove(keyspaceIncarnation);
    if (keyspaces.containsKey(keyspaceIncarnation)) {
      persist(keyspaceIncarnation, Marks.NONE);
    }
  }

  /** Counts a row that was rejected as too old, and returns the new count. */
  long refuse() {
    return refused.incrementAndGet();
  }

  /**
   * Returns the number of rows rejected as too old since this node started. Each one would have
   * resurrected deleted data, or indicates undetected data loss on some node.
   */
  public long refused() {
    return refused.get();
  }

  /** Returns the incarnations of the keyspaces that have watermarks. */
  public List<Integer> known() {
    return List.copyOf(keyspaces.keySet());
  }

  public List<Overdue> overdue(Duration within) {
    List<Overdue> overdue = new ArrayList<>();
    keyspaces.forEach((keyspace, marks) -> {
      for (Closing closing : marks.closings().values()) {
        if (ticker.nanos() - closing.sinceNanos() > within.toNanos()) {
          overdue.add(new Overdue(keyspace, closing.throughMillis()));
        }
      }
    });
    return overdue;
  }

  private void persist(int keyspaceIncarnation, Marks marks) throws IOException {
    Map<Integer, Marks> all = new TreeMap<>(keyspaces);
    if (marks.equals(Marks.NONE)) {
      all.remove(keyspaceIncarnation);
    } else {
      all.put(keyspaceIncarnation, marks);
    }
    persist(all);
  }

  /**
   * Persists the watermarks before publishing them, so that a crash cannot undo a visible change.
   */
  private void persist(Map<Integer, Marks> all) throws IOException {
    files.writeAtomically(file, toBytes(all));
    keyspaces = Map.copyOf(all);
  }

  private static byte[] toBytes(Map<Integer, Marks> all) {
    StringBuilder lines = new StringBuilder();
    all.forEach((keyspace, marks) -> {
      String name = Integer.toUnsignedString(keyspace) + " ";
      append(lines, name + PURGED, marks.purged(), "");
      append(lines, name + UNBOUND, PurgeHorizon.ofAll(marks.unboundMillis()), "");
      marks
          .closings()
          .forEach((round, closing) ->
              append(lines, name + CLOSED, closing.through(), " " + Long.toUnsignedString(round)));
    });
    return lines.toString().getBytes(UTF_8);
  }

  /** Appends one line for each distinct cutoff of a horizon. */
  private static void append(StringBuilder lines, String head, PurgeHorizon horizon, String round) {
    if (horizon.allMillis() > 0) {
      lines.append(head + " " + horizon.allMillis() + round + "\n");
    }
    horizon
        .aheadByMillis()
        .forEach((millis, slices) -> {
          lines.append(head + " " + millis + round);
          slices.forEach(slice -> lines.append(' ').append(slice));
          lines.append('\n');
        });
  }
}

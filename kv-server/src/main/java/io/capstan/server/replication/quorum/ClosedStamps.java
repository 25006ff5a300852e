package io.capstan.server.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.files.FileOps;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Up to which times this node's replicas take no new rows any more, by keyspace and by the stamps
 * of the rows (protocols.md Q4).
 *
 * <p>A keyspace is <em>closed</em> up to a time while somebody finds out whether all replicas have
 * the same rows up to it, and <em>purged</em> up to a time once they had: what was deleted before
 * is gone for good, and whoever still brings an earlier row would bring it back.
 *
 * <p>Both are kept in a file beside the rows, so that a restart changes nothing: one line each.
 *
 * <p>Thread safety: safe for use by several threads.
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
  // Not kept: every state of the cluster says it again.
  private final Map<Integer, Long> abandoned = new ConcurrentHashMap<>();
  private volatile Map<Integer, Marks> keyspaces;

  /**
   * What holds for one keyspace.
   *
   * @param unboundMillis purges up to this time do not bind the node
   * @param closings by the round that has asked for them
   */
  private record Marks(long purgedMillis, long unboundMillis, Map<Long, Closing> closings) {
    static final Marks NONE = new Marks(0, 0, Map.of());

    /** Up to when old rows are refused because they were purged. */
    long boundMillis() {
      return purgedMillis > unboundMillis ? purgedMillis : 0;
    }

    long closedMillis() {
      long closed = boundMillis();
      for (Closing closing : closings.values()) {
        closed = Math.max(closed, closing.throughMillis());
      }
      return closed;
    }

    /** No purge binds the node that was decided by now, or may have been. */
    Marks unbound() {
      return new Marks(purgedMillis, Math.max(purgedMillis, closedMillis()), closings);
    }

    Marks with(Map<Long, Closing> others) {
      return new Marks(purgedMillis, unboundMillis, others);
    }

    boolean isNone() {
      return purgedMillis == 0 && unboundMillis == 0 && closings.isEmpty();
    }
  }

  private record Closing(long throughMillis, long sinceNanos) {}

  /**
   * A closing about which nothing has been decided for long.
   *
   * @param throughMillis stamps before this time are closed
   */
  public record Overdue(int keyspaceIncarnation, long throughMillis) {}

  private ClosedStamps(FileOps files, Path file, Ticker ticker, Map<Integer, Marks> keyspaces) {
    this.files = files;
    this.file = file;
    this.ticker = ticker;
    this.keyspaces = Map.copyOf(keyspaces);
  }

  /** As an earlier run of the node has left them. */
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
        marks.put(keyspace, new Marks(known.purgedMillis(), millis, known.closings()));
      } else if (words[1].equals(PURGED)) {
        marks.put(keyspace, new Marks(millis, known.unboundMillis(), known.closings()));
      } else {
        marks.put(
            keyspace,
            with(known, Long.parseUnsignedLong(words[3]), new Closing(millis, ticker.nanos())));
      }
    }
    return new ClosedStamps(files, file, ticker, marks);
  }

  /** Of replicas whose rows are never closed. */
  static ClosedStamps none() {
    return new ClosedStamps(FileOps.system(), Path.of(FILE), Ticker.system(), Map.of());
  }

  private static Marks with(Marks marks, long round, Closing closing) {
    Map<Long, Closing> closings = new TreeMap<>(marks.closings());
    closings.put(round, closing);
    return marks.with(closings);
  }

  /** Rows with stamps before this time are not taken any more, whatever was decided. */
  long closedMillis(int keyspaceIncarnation) {
    return marks(keyspaceIncarnation).closedMillis();
  }

  /** What was deleted before this time is gone from all replicas for good, or may be. */
  public long purgedMillis(int keyspaceIncarnation) {
    return marks(keyspaceIncarnation).boundMillis();
  }

  /**
   * What was deleted before this time can be removed here, whether or not older rows are refused.
   */
  long removableMillis(int keyspaceIncarnation) {
    return marks(keyspaceIncarnation).purgedMillis();
  }

  private Marks marks(int keyspaceIncarnation) {
    return keyspaces.getOrDefault(keyspaceIncarnation, Marks.NONE);
  }

  /**
   * An operator has accepted that this node lacks rows: the purges until now say nothing about the
   * rows that it has, and it takes old ones from whoever has them. Later purges bind it, for their
   * rounds compare its rows, too.
   */
  public synchronized void unbind() throws IOException {
    Map<Integer, Marks> all = new TreeMap<>(keyspaces);
    all.replaceAll((keyspace, marks) -> marks.unbound());
    keep(all);
  }

  /**
   * From now on no row with a stamp before this time is taken, until it is decided what becomes of
   * the round.
   *
   * @param round tells this closing from others
   */
  public synchronized void close(int keyspaceIncarnation, long round, long throughMillis)
      throws IOException {
    if (throughMillis <= abandoned.getOrDefault(keyspaceIncarnation, 0L)) {
      throw CapstanException.of(Failure.EPOCH_STALE, "the round was given up already");
    }
    Closing closing = new Closing(throughMillis, ticker.nanos());
    keep(keyspaceIncarnation, with(marks(keyspaceIncarnation), round, closing));
  }

  /** A round has come to nothing, and nobody will decide otherwise. */
  public synchronized void release(int keyspaceIncarnation, long round) throws IOException {
    Marks marks = marks(keyspaceIncarnation);
    if (marks.closings().containsKey(round)) {
      Map<Long, Closing> closings = new TreeMap<>(marks.closings());
      closings.remove(round);
      keep(keyspaceIncarnation, marks.with(closings));
    }
  }

  /**
   * What the cluster has decided.
   *
   * @param purgedMillis the latest time up to which the keyspace is purged
   * @param abandonedMillis no closing up to this time leads to a purge any more
   */
  public synchronized void decided(int keyspaceIncarnation, long purgedMillis, long abandonedMillis)
      throws IOException {
    long known = abandoned.merge(keyspaceIncarnation, abandonedMillis, Math::max);
    Marks marks = marks(keyspaceIncarnation);
    long purged = Math.max(marks.purgedMillis(), purgedMillis);
    Map<Long, Closing> closings = new TreeMap<>(marks.closings());
    closings.values().removeIf(closing -> closing.throughMillis() <= Math.max(purged, known));
    if (purged != marks.purgedMillis() || closings.size() != marks.closings().size()) {
      keep(keyspaceIncarnation, new Marks(purged, marks.unboundMillis(), closings));
    }
  }

  /** A keyspace was dropped. */
  public synchronized void forget(int keyspaceIncarnation) throws IOException {
    abandoned.remove(keyspaceIncarnation);
    if (keyspaces.containsKey(keyspaceIncarnation)) {
      keep(keyspaceIncarnation, Marks.NONE);
    }
  }

  /** Counts a row that is too old; answers with how many have come. */
  long refuse() {
    return refused.incrementAndGet();
  }

  /**
   * Rows that came though they are too old, since this node started. Each would have brought
   * something back that was deleted, or some node has lost it without noticing.
   */
  public long refused() {
    return refused.get();
  }

  /** The keyspaces that something is known of. */
  public List<Integer> known() {
    return List.copyOf(keyspaces.keySet());
  }

  /** Closings about which nothing has been decided within a time. */
  public List<Overdue> overdue(Duration within) {
    List<Overdue> overdue = new ArrayList<>();
    keyspaces.forEach(
        (keyspace, marks) -> {
          for (Closing closing : marks.closings().values()) {
            if (ticker.nanos() - closing.sinceNanos() > within.toNanos()) {
              overdue.add(new Overdue(keyspace, closing.throughMillis()));
            }
          }
        });
    return overdue;
  }

  private void keep(int keyspaceIncarnation, Marks marks) throws IOException {
    Map<Integer, Marks> all = new TreeMap<>(keyspaces);
    if (marks.isNone()) {
      all.remove(keyspaceIncarnation);
    } else {
      all.put(keyspaceIncarnation, marks);
    }
    keep(all);
  }

  /** What is on the disk comes first: nobody may be told of what a crash can undo. */
  private void keep(Map<Integer, Marks> all) throws IOException {
    files.writeAtomically(file, toBytes(all));
    keyspaces = Map.copyOf(all);
  }

  private static byte[] toBytes(Map<Integer, Marks> all) {
    StringBuilder lines = new StringBuilder();
    all.forEach(
        (keyspace, marks) -> {
          String name = Integer.toUnsignedString(keyspace);
          if (marks.purgedMillis() > 0) {
            lines.append("%s %s %d\n".formatted(name, PURGED, marks.purgedMillis()));
          }
          if (marks.unboundMillis() > 0) {
            lines.append("%s %s %d\n".formatted(name, UNBOUND, marks.unboundMillis()));
          }
          marks
              .closings()
              .forEach(
                  (round, closing) ->
                      lines.append(
                          "%s %s %d %s\n"
                              .formatted(
                                  name,
                                  CLOSED,
                                  closing.throughMillis(),
                                  Long.toUnsignedString(round))));
        });
    return lines.toString().getBytes(UTF_8);
  }
}

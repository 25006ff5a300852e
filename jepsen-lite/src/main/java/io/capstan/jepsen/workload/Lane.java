package io.capstan.jepsen.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.ring.Token;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One configuration of the store under test, with its own keys and processes in a run. Each lane is
 * a row of the report card.
 *
 * @param name the name on the command line and in the level field of events, such as {@code
 *     strong}, {@code strong-session} or {@code eventual-one}
 * @param mode the display name of the replication mode, such as {@code STRONG keyspace}
 * @param reads the display name of the read level, such as {@code SESSION}
 * @param promised the guarantees that the store promises; only these affect the verdict on a run
 * @param stalenessMax the promised staleness bound, if any
 * @param conditional whether compare-and-set, increment and atomic batches are supported
 * @param sessionsPerKey whether session guarantees apply to each key separately
 * @param localReads whether a read returns the state of one replica rather than of a quorum
 * @param levels the {@link #LEVELS} with which a read can override the lane's default; empty if it
 *     cannot
 * @param merges whether keys hold CRDT sets or counters rather than single values
 * @param coordinates whether watches, leases and locks are supported
 * @param shardStarts the slices at which a shard began at any time; empty if the run had no split
 *     or merge
 */
public record Lane(
    String name,
    String mode,
    String reads,
    Set<Guarantee> promised,
    Optional<Duration> stalenessMax,
    boolean conditional,
    boolean sessionsPerKey,
    boolean localReads,
    Set<String> levels,
    boolean merges,
    boolean coordinates,
    Set<Integer> shardStarts) {
  /** The level of linearizable reads. */
  public static final String STRONG = "strong";

  /** The level of reads with session guarantees. */
  public static final String SESSION = "session";

  /** The level of reads that any replica may serve. */
  public static final String EVENTUAL = "eventual";

  /** The levels that a read may request, from strongest to weakest. */
  public static final List<String> LEVELS = List.of(STRONG, SESSION, EVENTUAL);

  public Lane {
    promised = Set.copyOf(promised);
    levels = Set.copyOf(levels);
    shardStarts = Set.copyOf(shardStarts);
  }

  /** Creates a lane whose keys no split has separated. */
  public Lane(
      String name,
      String mode,
      String reads,
      Set<Guarantee> promised,
      Optional<Duration> stalenessMax,
      boolean conditional,
      boolean sessionsPerKey,
      boolean localReads,
      Set<String> levels,
      boolean merges,
      boolean coordinates) {
    this(
        name,
        mode,
        reads,
        promised,
        stalenessMax,
        conditional,
        sessionsPerKey,
        localReads,
        levels,
        merges,
        coordinates,
        Set.of());
  }

  /** Creates a lane whose keys hold single values. */
  public Lane(
      String name,
      String mode,
      String reads,
      Set<Guarantee> promised,
      Optional<Duration> stalenessMax,
      boolean conditional,
      boolean sessionsPerKey,
      boolean localReads,
      Set<String> levels) {
    this(
        name,
        mode,
        reads,
        promised,
        stalenessMax,
        conditional,
        sessionsPerKey,
        localReads,
        levels,
        false,
        false);
  }

  /** Creates a lane whose reads cannot override the level. */
  public Lane(
      String name,
      String mode,
      String reads,
      Set<Guarantee> promised,
      Optional<Duration> stalenessMax,
      boolean conditional,
      boolean sessionsPerKey,
      boolean localReads) {
    this(
        name,
        mode,
        reads,
        promised,
        stalenessMax,
        conditional,
        sessionsPerKey,
        localReads,
        Set.of());
  }

  /** Returns this lane with the shard boundaries of a run. */
  public Lane withShardStarts(Set<Integer> slices) {
    return new Lane(
        name,
        mode,
        reads,
        promised,
        stalenessMax,
        conditional,
        sessionsPerKey,
        localReads,
        levels,
        merges,
        coordinates,
        slices);
  }

  /** Returns the key under which the store holds a key of this lane's history. */
  String storedKey(String key) {
    return name + ":" + key;
  }

  /**
   * Names the group of keys among which sessions are ordered: those that never were in different
   * shards.
   */
  String sessionScope(String key) {
    if (sessionsPerKey) {
      return key;
    }
    int slice = Token.sliceOf(storedKey(key).getBytes(UTF_8));
    return Long.toString(shardStarts.stream().filter(start -> start <= slice).count());
  }

  /**
   * Returns true if a read reflects the state of the node that it targeted. A single-replica read
   * does so only if that node served it.
   *
   * @param level the level that the read requested, or null for the default
   * @param servedBy the id of the responding node, or empty if unknown
   */
  public boolean reflectsNode(String node, @Nullable String level, String servedBy) {
    boolean local = localReads || EVENTUAL.equals(level);
    return !local || servedBy.equals(node);
  }

  /**
   * Returns true if the lane's guarantees also hold for multi-row reads. On a lane with only
   * single-row writes, each row may be linearizable while a scan is not.
   */
  public boolean coversScans() {
    return conditional || !promised.contains(Guarantee.LINEARIZABLE);
  }

  /**
   * Returns true if session guarantees can apply to sets. Without CRDTs, a set is a scan of one row
   * per element, which guarantees for single keys do not cover.
   */
  boolean sessionsCoverSets() {
    return merges || !sessionsPerKey;
  }

  /** Returns true if keys hold single values that are overwritten as a whole. */
  boolean hasValues() {
    return !merges;
  }

  boolean supportsTransactions() {
    return name.equals(STRONG) && levels.containsAll(LEVELS);
  }

  /** Returns true if the clients run in a subprocess, which knows only the libraries' workloads. */
  public boolean drivesLibrary() {
    return name.matches("(python|typescript|java)(-.*)?");
  }

  boolean supportsCounters() {
    return conditional || merges;
  }

  /** Returns a lane with the same guarantees and capabilities under other names. */
  public Lane renamed(String otherName, String otherReads) {
    return new Lane(
        otherName,
        mode,
        otherReads,
        promised,
        stalenessMax,
        conditional,
        sessionsPerKey,
        localReads,
        levels,
        merges,
        coordinates,
        shardStarts);
  }

  public Lane withPromised(Set<Guarantee> others) {
    return new Lane(
        name,
        mode,
        reads,
        others,
        stalenessMax,
        conditional,
        sessionsPerKey,
        localReads,
        levels,
        merges,
        coordinates,
        shardStarts);
  }

  public Lane without(Guarantee guarantee) {
    return withPromised(
        promised.stream().filter(one -> one != guarantee).collect(Collectors.toSet()));
  }
}

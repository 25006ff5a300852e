package io.capstan.session;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.version.Stamp;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A record of what one session has seen of a cluster, as the floors (minimum versions) that a
 * SESSION read must reflect (Terry et al., <em>Session Guarantees for Weakly Consistent Replicated
 * Data</em>, 1994). Immutable.
 *
 * <p>For STRONG keyspaces, the token holds the highest log index seen in each of at most {@value
 * #GROUPS_MAX} Raft groups, which are identified by lineage. Beyond that limit the lowest indexes
 * are dropped, and any unlisted group must then be read at level STRONG ({@link #READ_STRONG}).
 *
 * <p>For EVENTUAL keyspaces, the token distinguishes two kinds of rows. Settled rows were stored by
 * a majority of their replicas when they were seen. Any majority read finds them, so the token
 * holds only their latest stamp per keyspace ({@link #hasSettled}). For other rows it holds the
 * exact stamp of at most {@value #KEYS_MAX} keys. Beyond that limit the lowest stamps are evicted.
 * The highest of them, {@link #evicted}, is an upper bound for every unlisted key; a more precise
 * answer requires all replicas. An exported token also records which keyspaces the evicted stamps
 * came from ({@link #evictedIn}). Tokens derived from it omit that record, which is safe.
 *
 * <p>Rows can also be settled in one region only, or in every region. The token then holds a
 * <em>mark</em>: their latest stamp per keyspace and {@link SettledScope}.
 *
 * <p>The token identifies the cluster by the fingerprint of its name and, if known, by its
 * {@linkplain ClusterIncarnation incarnation}, because the floors are meaningless in the logs of a
 * new cluster with the same name. The incarnation is encoded as a group with an unreachable log
 * index, so that readers that are unaware of incarnations preserve it as an ordinary group.
 *
 * <p>A floor is never lost: it is either listed or replaced by a stricter requirement. A token has
 * at most {@value TokenCodec#BYTES_MAX} bytes besides its marks. {@link TokenCodec} defines the
 * format.
 */
public final class SessionToken {
  /** The floor of a group whose index may have been dropped. Only a STRONG read satisfies it. */
  public static final long READ_STRONG = Long.MAX_VALUE;

  /** The log index that marks a group entry as the cluster incarnation. */
  static final long IS_INCARNATION = READ_STRONG - 1;

  /** An index above those of all logs, and below those that encode incarnations and scopes. */
  private static final long UNKNOWN_INDEX = EvictionScope.INDEX_TAG - 1;

  /** The pseudo-key for {@link #withTime}. Real keyspace incarnations start at 1. */
  private static final KeyId TIME = new KeyId(0, 0);

  /** The maximum number of listed Raft groups. */
  public static final int GROUPS_MAX = 64;

  /** The maximum number of listed keys of EVENTUAL keyspaces. */
  public static final int KEYS_MAX = 128;

  /** The stand-in for a keyspace incarnation that denotes every keyspace. */
  public static final int ALL_KEYSPACES = 0;

  static final BoundedFloors<KeyId, Stamp> NO_KEYS = BoundedFloors.none(KEYS_MAX);
  private static final BoundedFloors<Long, Long> NO_GROUPS = BoundedFloors.none(GROUPS_MAX);

  private final long clusterFingerprint;
  private final BoundedFloors<Long, Long> groups;
  private final BoundedFloors<KeyId, Stamp> keys;
  private final Marks marks;
  private final EvictionScope scope;

  /** The incarnation that {@link #groups} encodes. Cached because every request checks it. */
  private final long clusterIncarnation;

  SessionToken(
      long clusterFingerprint, BoundedFloors<Long, Long> groups, BoundedFloors<KeyId, Stamp> keys) {
    this(clusterFingerprint, groups, keys, Marks.NONE, EvictionScope.NONE);
  }

  private SessionToken(
      long clusterFingerprint,
      BoundedFloors<Long, Long> groups,
      BoundedFloors<KeyId, Stamp> keys,
      Marks marks,
      EvictionScope scope) {
    this.clusterFingerprint = clusterFingerprint;
    this.groups = groups;
    this.keys = keys;
    this.marks = marks;
    this.scope = scope;
    this.clusterIncarnation = incarnationIn(groups);
  }

  /** Returns an empty token that is valid in any incarnation of the cluster. */
  public static SessionToken empty(long clusterFingerprint) {
    return empty(clusterFingerprint, ClusterIncarnation.UNKNOWN);
  }

  /** Returns an empty token for one incarnation of the cluster. */
  public static SessionToken empty(long clusterFingerprint, long clusterIncarnation) {
    return new SessionToken(clusterFingerprint, incarnation(clusterIncarnation), NO_KEYS);
  }

  private static BoundedFloors<Long, Long> incarnation(long incarnation) {
    return incarnation == ClusterIncarnation.UNKNOWN
        ? NO_GROUPS
        : NO_GROUPS.raise(incarnation, IS_INCARNATION);
  }

  /** Returns the hash that identifies a cluster name in tokens. */
  public static long fingerprint(String clusterId) {
    return Token.of(clusterId.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Parses the output of {@link #toBytes}.
   *
   * @throws CapstanException with {@link Failure#TOKEN_MALFORMED} if the bytes are not exactly one
   *     token
   */
  public static SessionToken parse(byte[] bytes) {
    return TokenCodec.decode(bytes);
  }

  /** Serializes this token. Equal tokens have the same bytes on every machine. */
  public byte[] toBytes() {
    return TokenCodec.encode(this);
  }

  public long clusterFingerprint() {
    return clusterFingerprint;
  }

  /**
   * Returns the cluster incarnation, if known. If code that is unaware of incarnations has merged
   * tokens of several clusters, the result matches none of them.
   */
  private static long incarnationIn(BoundedFloors<Long, Long> groups) {
    long incarnation = ClusterIncarnation.UNKNOWN;
    for (Map.Entry<Long, Long> group : groups.listed()) {
      if (group.getValue() == IS_INCARNATION) {
        incarnation ^= group.getKey();
      }
    }
    return incarnation;
  }

  /** Returns true if the other token definitely belongs to a different cluster. */
  public boolean isForeign(SessionToken other) {
    return other.clusterFingerprint != clusterFingerprint
        || ClusterIncarnation.differ(clusterIncarnation, other.clusterIncarnation);
  }

  /** Returns true if the session has seen nothing. */
  public boolean isEmpty() {
    return !hasStamps()
        && groups.forgotten().isEmpty()
        && groups.size() == (clusterIncarnation == ClusterIncarnation.UNKNOWN ? 0 : 1);
  }

  /** Returns the latest stamp seen. The session's next write must have a later stamp. */
  public Optional<Stamp> latestStamp() {
    return marks.isEmpty()
        ? keys.highest()
        : Stream.concat(keys.highest().stream(), marks.latest().stream())
            .reduce(BoundedFloors::higher);
  }

  /** Returns the part of this token that is needed to read one key of an EVENTUAL keyspace. */
  public SessionToken projectKey(int keyspaceIncarnation, long keyHash) {
    BoundedFloors<KeyId, Stamp> key = keys.only(new KeyId(keyspaceIncarnation, keyHash));
    return with(
        incarnation(clusterIncarnation),
        key.merge(keys.only(settled(keyspaceIncarnation))),
        marks.in(keyspaceIncarnation));
  }

  /** Returns the part of this token that is needed to read multiple keys of EVENTUAL keyspaces. */
  public SessionToken projectKeys() {
    return withGroups(incarnation(clusterIncarnation));
  }

  /**
   * Returns the token to send with a read of one EVENTUAL keyspace.
   *
   * @param floors the keyspace's unsettled rows, which replace those that this token lists
   */
  public SessionToken projectKeyspace(int keyspaceIncarnation, UnsettledFloors floors) {
    BoundedFloors<KeyId, Stamp> base = keys.only(settled(keyspaceIncarnation));
    Map<KeyId, Stamp> exact = new HashMap<>();
    floors.exact().forEach((hash, stamp) -> exact.put(new KeyId(keyspaceIncarnation, hash), stamp));
    return with(
        incarnation(clusterIncarnation),
        floors.evicted().map(base::forgetThrough).orElse(base).raiseAll(exact),
        marks.in(keyspaceIncarnation));
  }

  /** Returns true if the session has seen any stamp of an EVENTUAL keyspace. */
  public boolean hasStamps() {
    return !keys.isEmpty() || !marks.isEmpty();
  }

  /**
   * Returns the log index that a replica of the group must have applied to serve a read: 0 if any
   * replica qualifies, or {@link #READ_STRONG} if a STRONG read is required.
   */
  public long strongFloor(long lineage) {
    Long index = groups.get(lineage);
    if (index != null) {
      return index;
    }
    return groups.forgotten().isPresent() ? READ_STRONG : 0;
  }

  /** Returns the exact stamp seen for a key, if the key is listed. */
  public Optional<Stamp> exact(int keyspaceIncarnation, long keyHash) {
    return Optional.ofNullable(keys.get(new KeyId(keyspaceIncarnation, keyHash)));
  }

  /** Returns the highest evicted stamp, which is an upper bound for every unlisted key. */
  public Optional<Stamp> evicted() {
    return keys.forgotten();
  }

  /**
   * Returns the floor of a keyspace's unlisted keys, which is at most {@link #evicted}. For {@link
   * #ALL_KEYSPACES}, returns the floor that applies to every keyspace.
   */
  public Optional<Stamp> evictedIn(int keyspaceIncarnation) {
    Stamp evicted = keys.forgotten().orElse(null);
    if (evicted == null || scope.times().isEmpty()) {
      return keys.forgotten();
    }
    return Stream.of(keyspaceIncarnation, ALL_KEYSPACES)
        .flatMap(keyspace -> scope.bound(keyspace, evicted).stream())
        .max(Comparator.naturalOrder());
  }

  /** Returns a token whose {@link #evicted} stamp is at least the given one, in every keyspace. */
  public SessionToken withEvicted(Stamp stamp) {
    return withKeys(keys.forgetThrough(stamp));
  }

  /**
   * Returns the floors of unsettled rows, for a caller that stores them elsewhere. {@link
   * #withoutUnsettled} returns the rest of the token.
   */
  public Map<Integer, UnsettledFloors> unsettled() {
    return UnsettledSplit.of(this);
  }

  /** Returns this token without the floors that {@link #unsettled} returns. */
  public SessionToken withoutUnsettled() {
    return hasKeys() ? UnsettledSplit.remove(this) : this;
  }

  /**
   * Returns a token that also records unsettled rows, and the keyspace of each stamp that does not
   * fit. This is the inverse of {@link #unsettled} and {@link #withoutUnsettled}.
   */
  public SessionToken withUnsettled(Map<Integer, UnsettledFloors> floors) {
    return floors.isEmpty() ? this : UnsettledSplit.add(this, floors);
  }

  /** Returns this token with a scope for its evicted stamp, if it has one and the scope fits. */
  SessionToken within(EvictionScope narrowed) {
    return evicted().isPresent() && narrowed.fitsBeside(groups)
        ? new SessionToken(clusterFingerprint, groups, keys, marks, narrowed)
        : this;
  }

  /**
   * Returns a token that also records an index of a group's log.
   *
   * @param index the log index, or 0 if nothing was seen
   */
  public SessionToken withStrong(long lineage, long index) {
    if (index < 0 || index >= IS_INCARNATION) {
      throw new IllegalArgumentException("log index " + index + " cannot be a floor");
    }
    return index == 0 ? this : withGroups(groups.raise(lineage, index));
  }

  /**
   * Returns a token whose floor is permanently {@link #READ_STRONG} in every group, for a session
   * that cannot know the indexes of one of its writes.
   */
  public SessionToken withUnknownFloors() {
    return withGroups(groups.forgetThrough(UNKNOWN_INDEX));
  }

  /** Returns true if this token derives from {@link #withUnknownFloors}. */
  public boolean hasUnknownFloors() {
    return groups.forgotten().orElse(0L) >= UNKNOWN_INDEX;
  }

  /** Returns a token that also records a stamp that was read or written for a key. */
  public SessionToken withStamp(int keyspaceIncarnation, long keyHash, Stamp stamp) {
    return withKeys(keys.raise(new KeyId(keyspaceIncarnation, keyHash), stamp));
  }

  /** Returns a token that also records the stamps of several keys. */
  public SessionToken withStamps(Map<KeyId, Stamp> stamps) {
    return stamps.isEmpty() ? this : withKeys(keys.raiseAll(stamps));
  }

  /** Returns a copy of the exact stamps. */
  public Map<KeyId, Stamp> stamps() {
    Map<KeyId, Stamp> stamps = new HashMap<>();
    keys.listed().forEach(each -> stamps.put(each.getKey(), each.getValue()));
    return stamps;
  }

  /** Returns this token without its {@link #stamps}, for a caller that stores them elsewhere. */
  public SessionToken withoutStamps() {
    return withKeys(keys.without(keys));
  }

  /**
   * Returns a token that covers both sessions. Merging is commutative, associative and idempotent.
   * If either token has the cluster incarnation, so does the result.
   *
   * @throws CapstanException with {@link Failure#TOKEN_FOREIGN} if the other token belongs to a
   *     different cluster
   */
  public SessionToken merge(SessionToken other) {
    checkNotForeign(other);
    return !scope.times().isEmpty() && equals(other)
        ? this
        : with(groups.merge(other.groups), keys.merge(other.keys), marks.merge(other.marks));
  }

  /**
   * Merges like {@link #merge}, but keeps track of which keyspaces the evicted stamps came from.
   *
   * @throws CapstanException with {@link Failure#TOKEN_FOREIGN} if the other token belongs to a
   *     different cluster
   */
  public SessionToken mergeByKeyspace(SessionToken other) {
    Map<Integer, UnsettledFloors> floors = unsettled();
    other
        .unsettled()
        .forEach((keyspace, rows) -> floors.merge(keyspace, rows, UnsettledFloors::merge));
    return withoutUnsettled().merge(other.withoutUnsettled()).withUnsettled(floors);
  }

  /**
   * Checks that the other token does not belong to a different cluster.
   *
   * @throws CapstanException with {@link Failure#TOKEN_FOREIGN} if it does
   */
  public void checkNotForeign(SessionToken other) {
    if (isForeign(other)) {
      throw CapstanException.of(
          Failure.TOKEN_FOREIGN,
          other.clusterFingerprint == clusterFingerprint
              ? "the session token belongs to another cluster with the same name; start a new"
                  + " session"
              : "the session token belongs to another cluster; start a new session");
    }
  }

  /**
   * Returns the part of this token that is needed to read one Raft group: the group's floor, and
   * whether any groups were dropped.
   */
  public SessionToken projectStrong(long lineage) {
    return with(groups.only(lineage).merge(incarnation(clusterIncarnation)), NO_KEYS, Marks.NONE);
  }

  /**
   * Returns a token that orders the session's later writes after the stamp, without requiring later
   * reads to reflect the stamp's row. The stamp is stored under a pseudo-key of no keyspace, which
   * readers that are unaware of it treat as a key that is never read.
   */
  public SessionToken withTime(Stamp stamp) {
    return withKeys(keys.raise(TIME, stamp));
  }

  /** Returns the latest stamp that {@link #withTime} has recorded, unless it was evicted. */
  public Optional<Stamp> time() {
    return Optional.ofNullable(keys.get(TIME));
  }

  /** Returns the latest stamp of a keyspace's settled rows, unless it was evicted. */
  public Optional<Stamp> latestSettled(int keyspaceIncarnation) {
    return Optional.ofNullable(keys.get(settled(keyspaceIncarnation)));
  }

  /** Returns true if the session has seen unsettled rows of EVENTUAL keyspaces. */
  public boolean hasKeys() {
    for (Map.Entry<KeyId, Stamp> each : keys.listed()) {
      if (each.getKey().incarnation() != 0) {
        return true;
      }
    }
    return keys.forgotten().isPresent();
  }

  /**
   * Returns true if the session has seen unsettled rows in a slice of a keyspace, or if eviction
   * has made that unknown.
   */
  public boolean hasKeyIn(int keyspaceIncarnation, int slice) {
    return latestUnsettledIn(keyspaceIncarnation, slice).isPresent();
  }

  /** Returns an upper bound on the unsettled stamps in a slice, or empty if there are none. */
  public Optional<Stamp> latestUnsettledIn(int keyspaceIncarnation, int slice) {
    Stamp latest = evictedIn(keyspaceIncarnation).orElse(null);
    for (Map.Entry<KeyId, Stamp> each : keys.listed()) {
      KeyId key = each.getKey();
      if (key.incarnation() == keyspaceIncarnation
          && Token.sliceOf(key.keyHash()) == slice
          && (latest == null || each.getValue().compareTo(latest) > 0)) {
        latest = each.getValue();
      }
    }
    return Optional.ofNullable(latest);
  }

  /**
   * Returns true if the session has seen settled rows of an EVENTUAL keyspace. A SESSION read of
   * that keyspace must then query at least a majority of the replicas.
   */
  public boolean hasSettled(int keyspaceIncarnation) {
    return keys.get(settled(keyspaceIncarnation)) != null
        || scope.times().containsKey(keyspaceIncarnation);
  }

  /**
   * Merges the token of a response whose rows are all settled. Their latest stamp per keyspace is
   * stored under a pseudo-key of no keyspace, which readers that are unaware of it treat as a key
   * that is never read. If the response has a mark for the keyspace, the mark stands for them
   * instead.
   *
   * @param answer the response's token, in the form for clients that are unaware of settled rows
   */
  public SessionToken mergeSettled(SessionToken answer) {
    checkNotForeign(answer);
    BoundedFloors<KeyId, Stamp> merged = keys.without(answer.keys);
    for (Map.Entry<KeyId, Stamp> each : answer.keys.listed()) {
      int keyspace = each.getKey().incarnation();
      if (keyspace == 0) {
        merged = merged.raise(each.getKey(), each.getValue());
      } else if (answer.marks.in(keyspace).isEmpty()) {
        merged = merged.raise(settled(keyspace), each.getValue());
      }
    }
    return with(groups.merge(answer.groups), merged, marks.merge(answer.marks));
  }

  /** Returns a token that also records rows up to a stamp that are settled in the given scope. */
  public SessionToken withSettled(int keyspaceIncarnation, SettledScope where, Stamp stamp) {
    return where.equals(SettledScope.GLOBAL)
        ? withKeys(keys.raise(settled(keyspaceIncarnation), stamp))
        : with(groups, keys, marks.raise(keyspaceIncarnation, where, stamp));
  }

  /** Returns the latest stamp of a keyspace's rows in each scope other than the global one. */
  public Map<SettledScope, Stamp> settledInRegions(int keyspaceIncarnation) {
    return marks.byScope(keyspaceIncarnation);
  }

  /** Returns the latest stamp of a keyspace's marks, including any that were evicted. */
  public Optional<Stamp> latestMark(int keyspaceIncarnation) {
    return marks.in(keyspaceIncarnation).latest();
  }

  /** Returns the latest stamp of the evicted marks, whose keyspaces and regions are unknown. */
  public Optional<Stamp> evictedMarks() {
    return marks.floors().forgotten();
  }

  /** Returns the pseudo-key for a keyspace's settled rows, or {@link #TIME} for incarnation 0. */
  static KeyId settled(int keyspaceIncarnation) {
    return new KeyId(0, keyspaceIncarnation);
  }

  Marks marks() {
    return marks;
  }

  SessionToken withMarks(Marks newMarks) {
    return new SessionToken(clusterFingerprint, groups, keys, newMarks, scope);
  }

  EvictionScope scope() {
    return scope;
  }

  BoundedFloors<Long, Long> groups() {
    return groups;
  }

  BoundedFloors<KeyId, Stamp> keys() {
    return keys;
  }

  SessionToken withKeys(BoundedFloors<KeyId, Stamp> newKeys) {
    return with(groups, newKeys, marks);
  }

  private SessionToken withGroups(BoundedFloors<Long, Long> newGroups) {
    return with(newGroups, keys, marks);
  }

  /** Returns this instance if nothing changes, which keeps its cached projections valid. */
  @SuppressWarnings("ReferenceEquality") // a false mismatch only creates an equal token
  private SessionToken with(
      BoundedFloors<Long, Long> newGroups, BoundedFloors<KeyId, Stamp> newKeys, Marks newMarks) {
    return newGroups == groups && newKeys == keys && newMarks == marks && scope.times().isEmpty()
        ? this
        : new SessionToken(clusterFingerprint, newGroups, newKeys, newMarks, EvictionScope.NONE);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SessionToken that
        && clusterFingerprint == that.clusterFingerprint
        && groups.equals(that.groups)
        && keys.equals(that.keys)
        && marks.equals(that.marks)
        && scope.equals(that.scope);
  }

  @Override
  public int hashCode() {
    return 31 * (31 * Long.hashCode(clusterFingerprint) + groups.hashCode()) + keys.hashCode();
  }

  @Override
  public String toString() {
    return String.format("session of %016x: groups %s, keys %s", clusterFingerprint, groups, keys)
        + (marks.isEmpty() ? "" : ", marks " + marks.floors());
  }
}

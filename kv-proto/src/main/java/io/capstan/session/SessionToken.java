package io.capstan.session;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.version.Stamp;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What one session has seen of a cluster: the floors that a SESSION read must reach (Terry et al.,
 * <em>Session Guarantees for Weakly Consistent Replicated Data</em>, 1994).
 *
 * <p>The STRONG part holds, per Raft group (named by its lineage, the group's history), the highest
 * log index seen, for at most {@value #GROUPS_MAX} groups. When there are more, the lowest indexes
 * are dropped, and a group that is not listed must then be read at level STRONG ({@link
 * #READ_STRONG}).
 *
 * <p>The EVENTUAL part tells two kinds of rows apart. Of those that were settled, stored by a
 * majority of their replicas when they were seen, it holds the latest stamp of each keyspace alone
 * ({@link #hasSettled}): a read of any majority finds each of them. Of others it holds the exact
 * stamp for at most {@value #KEYS_MAX} keys. When there are more, the lowest stamps are dropped,
 * and {@link #evicted} is the highest of those: a key that is not listed was seen no further than
 * that, and only all replicas together can say more.
 *
 * <p>The cluster is known by the fingerprint of its name and, where it is known, by its {@linkplain
 * ClusterIncarnation incarnation}: one that was formed anew under the same name has other logs, in
 * which the floors mean nothing. The incarnation stands among the groups, as one with a log index
 * that no log reaches. Whoever does not know of incarnations takes it for a group like any other,
 * and keeps it.
 *
 * <p>A floor is never lost: it is listed, or what replaces it asks for more. A token is at most
 * {@value TokenCodec#BYTES_MAX} bytes; {@link TokenCodec} has the format.
 *
 * <p>Thread safety: immutable.
 */
public final class SessionToken {
  /** The floor of a group about which the token only knows that it saw something. */
  public static final long READ_STRONG = Long.MAX_VALUE;

  /** The log index of what is no group, but the cluster's incarnation. */
  private static final long IS_INCARNATION = READ_STRONG - 1;

  /** Incarnations of keyspaces begin at 1. */
  private static final KeyId TIME = new KeyId(0, 0);

  /** The most Raft groups listed. */
  public static final int GROUPS_MAX = 64;

  /** The most keys of EVENTUAL keyspaces listed. */
  public static final int KEYS_MAX = 128;

  private final long clusterFingerprint;
  private final BoundedFloors<Long, Long> groups;
  private final BoundedFloors<KeyId, Stamp> keys;

  SessionToken(
      long clusterFingerprint, BoundedFloors<Long, Long> groups, BoundedFloors<KeyId, Stamp> keys) {
    this.clusterFingerprint = clusterFingerprint;
    this.groups = groups;
    this.keys = keys;
  }

  /** A session that has seen nothing, of any cluster of that name. */
  public static SessionToken empty(long clusterFingerprint) {
    return empty(clusterFingerprint, ClusterIncarnation.UNKNOWN);
  }

  /** A session that has seen nothing. */
  public static SessionToken empty(long clusterFingerprint, long clusterIncarnation) {
    return new SessionToken(
        clusterFingerprint, incarnation(clusterIncarnation), BoundedFloors.none(KEYS_MAX));
  }

  private static BoundedFloors<Long, Long> incarnation(long incarnation) {
    BoundedFloors<Long, Long> none = BoundedFloors.none(GROUPS_MAX);
    return incarnation == ClusterIncarnation.UNKNOWN
        ? none
        : none.raise(incarnation, IS_INCARNATION);
  }

  /** What tells the tokens of one cluster from those of another with another name. */
  public static long fingerprint(String clusterId) {
    return Token.of(clusterId.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Reads what {@link #toBytes} wrote.
   *
   * @throws CapstanException {@link Failure#TOKEN_MALFORMED} when the bytes are not one whole token
   */
  public static SessionToken parse(byte[] bytes) {
    return TokenCodec.decode(bytes);
  }

  /** The same token has the same bytes on every machine. */
  public byte[] toBytes() {
    return TokenCodec.encode(this);
  }

  public long clusterFingerprint() {
    return clusterFingerprint;
  }

  /**
   * The incarnation of the cluster, if it is known. Of a token that was merged from those of
   * several clusters, by somebody who did not know of incarnations, it is that of none.
   */
  private long clusterIncarnation() {
    long incarnation = ClusterIncarnation.UNKNOWN;
    for (Map.Entry<Long, Long> group : groups.listed()) {
      if (group.getValue() == IS_INCARNATION) {
        incarnation ^= group.getKey();
      }
    }
    return incarnation;
  }

  /** Whether the other token is certainly of another cluster. */
  public boolean isForeign(SessionToken other) {
    return other.clusterFingerprint != clusterFingerprint
        || ClusterIncarnation.differ(clusterIncarnation(), other.clusterIncarnation());
  }

  /** Whether the session has seen nothing. */
  public boolean isEmpty() {
    return keys.isEmpty()
        && groups.forgotten().isEmpty()
        && groups.size() == (clusterIncarnation() == ClusterIncarnation.UNKNOWN ? 0 : 1);
  }

  /** The latest stamp seen: what the session writes next must be later. */
  public Optional<Stamp> latestStamp() {
    return keys.highest();
  }

  /** What a read of one key of an EVENTUAL keyspace needs of this token. */
  public SessionToken projectKey(int keyspaceIncarnation, long keyHash) {
    BoundedFloors<KeyId, Stamp> key = keys.only(new KeyId(keyspaceIncarnation, keyHash));
    return with(
        incarnation(clusterIncarnation()), key.merge(keys.only(settled(keyspaceIncarnation))));
  }

  /** What a read of many keys of EVENTUAL keyspaces needs of this token. */
  public SessionToken projectKeys() {
    return with(incarnation(clusterIncarnation()), keys);
  }

  /** Whether the session has seen anything of an EVENTUAL keyspace. */
  public boolean hasStamps() {
    return !keys.isEmpty();
  }

  /**
   * The log index that a replica of the group must have applied before it answers: 0 for any,
   * {@link #READ_STRONG} when only a STRONG read will do.
   */
  public long strongFloor(long lineage) {
    Long index = groups.get(lineage);
    if (index != null) {
      return index;
    }
    return groups.forgotten().isPresent() ? READ_STRONG : 0;
  }

  /** The exact stamp seen of a key, when it is listed. */
  public Optional<Stamp> exact(int keyspaceIncarnation, long keyHash) {
    return Optional.ofNullable(keys.get(new KeyId(keyspaceIncarnation, keyHash)));
  }

  /** The highest stamp that is no longer listed: a floor for every key without an exact one. */
  public Optional<Stamp> evicted() {
    return keys.forgotten();
  }

  /**
   * This token, after something at an index of a group's log was seen.
   *
   * @param index 0 (nothing was seen) or more
   */
  public SessionToken withStrong(long lineage, long index) {
    if (index < 0 || index >= IS_INCARNATION) {
      throw new IllegalArgumentException("log index " + index + " cannot be a floor");
    }
    return index == 0 ? this : with(groups.raise(lineage, index), keys);
  }

  /** This token, after a stamp of a key was seen or written. */
  public SessionToken withStamp(int keyspaceIncarnation, long keyHash, Stamp stamp) {
    return with(groups, keys.raise(new KeyId(keyspaceIncarnation, keyHash), stamp));
  }

  /** This token, after the stamps of several keys were seen. */
  public SessionToken withStamps(Map<KeyId, Stamp> stamps) {
    return stamps.isEmpty() ? this : with(groups, keys.raiseAll(stamps));
  }

  /** A copy of the exact stamps. */
  public Map<KeyId, Stamp> stamps() {
    Map<KeyId, Stamp> stamps = new HashMap<>();
    keys.listed().forEach(each -> stamps.put(each.getKey(), each.getValue()));
    return stamps;
  }

  /** This token without its {@link #stamps}, for a caller that keeps them elsewhere. */
  public SessionToken withoutStamps() {
    return with(groups, keys.without(keys));
  }

  /**
   * What either session has seen. Commutative, associative and idempotent. When one of them knows
   * the cluster's incarnation, so does the result.
   *
   * @throws CapstanException {@link Failure#TOKEN_FOREIGN} when the other token is of another
   *     cluster
   */
  public SessionToken merge(SessionToken other) {
    checkNotForeign(other);
    return with(groups.merge(other.groups), keys.merge(other.keys));
  }

  /**
   * Refuses a token of another cluster.
   *
   * @throws CapstanException {@link Failure#TOKEN_FOREIGN}
   */
  public void checkNotForeign(SessionToken other) {
    if (isForeign(other)) {
      throw CapstanException.of(
          Failure.TOKEN_FOREIGN,
          other.clusterFingerprint == clusterFingerprint
              ? "the session token is of another cluster of the same name; start a new session"
              : "the session token is of another cluster; start a new session");
    }
  }

  /**
   * What a read of one Raft group needs of this token: its floor, and whether groups were dropped.
   */
  public SessionToken projectStrong(long lineage) {
    BoundedFloors<Long, Long> incarnation = incarnation(clusterIncarnation());
    return with(groups.only(lineage).merge(incarnation), BoundedFloors.none(KEYS_MAX));
  }

  /**
   * This token, after a stamp was seen of a row that later reads need not show: what the session
   * writes next is later, and nothing else follows. It stands among the keys, under one that is of
   * no keyspace; whoever does not know of it takes it for a key that nobody reads.
   */
  public SessionToken withTime(Stamp stamp) {
    return with(groups, keys.raise(TIME, stamp));
  }

  /** Whether the session has seen rows of EVENTUAL keyspaces that were not settled. */
  public boolean hasKeys() {
    for (Map.Entry<KeyId, Stamp> each : keys.listed()) {
      if (each.getKey().incarnation() != 0) {
        return true;
      }
    }
    return keys.forgotten().isPresent();
  }

  /** The same of one slice of a keyspace; true as well when that is not known any more. */
  public boolean hasKeyIn(int keyspaceIncarnation, int slice) {
    for (Map.Entry<KeyId, Stamp> each : keys.listed()) {
      KeyId key = each.getKey();
      if (key.incarnation() == keyspaceIncarnation && Token.sliceOf(key.keyHash()) == slice) {
        return true;
      }
    }
    return keys.forgotten().isPresent();
  }

  /**
   * Whether the session has seen settled rows of an EVENTUAL keyspace: a read of it at level
   * SESSION then asks a majority of the replicas at least.
   */
  public boolean hasSettled(int keyspaceIncarnation) {
    return keys.get(settled(keyspaceIncarnation)) != null;
  }

  /**
   * This token, after an answer of which all rows are settled. For each keyspace their latest stamp
   * stands among the keys, under one that is of no keyspace; whoever does not know of it takes it
   * for a key that nobody reads.
   *
   * @param answer what the answer added to the token of a client that knows of no settled rows
   */
  public SessionToken mergeSettled(SessionToken answer) {
    checkNotForeign(answer);
    BoundedFloors<KeyId, Stamp> merged = keys.without(answer.keys);
    for (Map.Entry<KeyId, Stamp> each : answer.keys.listed()) {
      int keyspace = each.getKey().incarnation();
      merged = merged.raise(keyspace == 0 ? each.getKey() : settled(keyspace), each.getValue());
    }
    return with(groups.merge(answer.groups), merged);
  }

  /** {@link #TIME} for no keyspace. */
  private static KeyId settled(int keyspaceIncarnation) {
    return new KeyId(0, keyspaceIncarnation);
  }

  BoundedFloors<Long, Long> groups() {
    return groups;
  }

  BoundedFloors<KeyId, Stamp> keys() {
    return keys;
  }

  private SessionToken with(
      BoundedFloors<Long, Long> newGroups, BoundedFloors<KeyId, Stamp> newKeys) {
    return new SessionToken(clusterFingerprint, newGroups, newKeys);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof SessionToken that
        && clusterFingerprint == that.clusterFingerprint
        && groups.equals(that.groups)
        && keys.equals(that.keys);
  }

  @Override
  public int hashCode() {
    return 31 * (31 * Long.hashCode(clusterFingerprint) + groups.hashCode()) + keys.hashCode();
  }

  @Override
  public String toString() {
    return String.format("session of %016x: groups %s, keys %s", clusterFingerprint, groups, keys);
  }
}

package io.capstan.client.session;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.session.KeyId;
import io.capstan.session.SessionToken;
import io.capstan.session.UnsettledFloors;
import io.capstan.version.Stamp;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The stamps of rows that a session has seen and that may not be on a majority of their replicas
 * (quorums.md Q7). They stay in this process, so there can be many more than fit in a token. A full
 * table evicts from the keyspace with the most rows, and the evicted stamps bind only that
 * keyspace. Callers must synchronize on the instance, except for {@link #latestStamp}.
 */
final class UnsettledRows {
  static final int ROWS_MAX = 8_192;

  /** One more than a token lists: the token evicts it, and its stamp then covers all older ones. */
  private static final int EXPORTED_MAX = SessionToken.KEYS_MAX + 1;

  private static final UnsettledFloors NONE = new UnsettledFloors(Map.of(), Optional.empty());

  private static final Comparator<KeyspaceFloors> BY_SIZE =
      Comparator.comparingInt(KeyspaceFloors::size);

  private final Map<Integer, KeyspaceFloors> keyspaces = new HashMap<>();
  private volatile @Nullable Stamp latestStamp;

  /** Raises floors to the given ones. */
  void add(int keyspaceIncarnation, UnsettledFloors floors) {
    add(keyspaceIncarnation, floors, false);
  }

  /**
   * Raises floors to the given ones.
   *
   * @param crdt whether each exact floor must exceed every earlier floor, so that a read that was
   *     sent with an earlier floor cannot clear it
   */
  void add(int keyspaceIncarnation, UnsettledFloors floors, boolean crdt) {
    KeyspaceFloors rows = rowsOf(keyspaceIncarnation);
    floors.evicted().ifPresent(stamp -> rows.raiseEvicted(noted(stamp)));
    floors
        .exact()
        .forEach((key, stamp) -> rows.add(key, noted(crdt ? rows.aboveAll(stamp) : stamp)));
    evictExcess();
  }

  /** Raises the floor of one key. */
  void add(KeyId key, Stamp stamp) {
    rowsOf(key.incarnation()).add(key.keyHash(), noted(stamp));
    evictExcess();
  }

  /**
   * Returns true if adding a row with this stamp would change nothing, whatever its key: it raises
   * no floor, and the full table would evict it at once.
   */
  boolean isRedundant(int keyspaceIncarnation, Stamp stamp) {
    KeyspaceFloors rows = keyspaces.get(keyspaceIncarnation);
    return rows != null && rows.size() >= ROWS_MAX && rows.covers(stamp);
  }

  private KeyspaceFloors rowsOf(int keyspaceIncarnation) {
    return keyspaces.computeIfAbsent(keyspaceIncarnation, unused -> new KeyspaceFloors());
  }

  private void evictExcess() {
    int size = 0;
    for (KeyspaceFloors rows : keyspaces.values()) {
      size += rows.size();
    }
    for (; size > ROWS_MAX; size--) {
      Collections.max(keyspaces.values(), BY_SIZE).evictOldest();
    }
  }

  private Stamp noted(Stamp stamp) {
    latestStamp = KeyspaceFloors.later(latestStamp, stamp);
    return stamp;
  }

  /** Returns the highest floor ever held, or null. */
  @Nullable Stamp latestStamp() {
    return latestStamp;
  }

  Optional<Stamp> get(KeyId key) {
    KeyspaceFloors rows = keyspaces.get(key.incarnation());
    return rows == null ? Optional.empty() : rows.get(key.keyHash());
  }

  /** Forgets a key, unless it was seen with a later stamp. */
  void removeThrough(KeyId key, Stamp stamp) {
    KeyspaceFloors rows = keyspaces.get(key.incarnation());
    if (rows != null) {
      rows.removeThrough(key.keyHash(), stamp);
    }
  }

  /** Forgets a key if it has exactly this floor. */
  void removeExact(KeyId key, Stamp stamp) {
    if (get(key).filter(stamp::equals).isPresent()) {
      removeThrough(key, stamp);
    }
  }

  UnsettledFloors ofKey(int keyspaceIncarnation, ByteString key) {
    KeyspaceFloors rows = keyspaces.get(keyspaceIncarnation);
    return rows == null ? NONE : rows.of(List.of(KeySlices.sessionHash(keyspaceIncarnation, key)));
  }

  /** Returns the floors of the given key hashes. */
  UnsettledFloors of(int keyspaceIncarnation, List<Long> keys) {
    KeyspaceFloors rows = keyspaces.get(keyspaceIncarnation);
    return rows == null ? NONE : rows.of(keys);
  }

  /** Returns enough floors for a token to cover all rows of a keyspace. */
  UnsettledFloors of(int keyspaceIncarnation) {
    KeyspaceFloors rows = keyspaces.get(keyspaceIncarnation);
    return rows == null ? NONE : rows.latest(EXPORTED_MAX);
  }

  /** Returns enough floors for a token to cover all rows. */
  Map<Integer, UnsettledFloors> all() {
    Map<Integer, UnsettledFloors> all = new HashMap<>();
    keyspaces.keySet().forEach(keyspace -> all.put(keyspace, of(keyspace)));
    return all;
  }
}

package io.capstan.session;

import io.capstan.version.Stamp;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The latest stamps of a session's rows that are settled by region, per keyspace and {@link
 * SettledScope} (regions.md Q18). Immutable.
 *
 * @param floors the marks, with the id of their scope in place of a key's hash
 */
record Marks(BoundedFloors<KeyId, Stamp> floors) {
  static final Marks NONE = new Marks(BoundedFloors.none(SessionToken.KEYS_MAX));

  boolean isEmpty() {
    return floors.isEmpty();
  }

  Marks raise(int keyspaceIncarnation, SettledScope where, Stamp stamp) {
    return new Marks(floors.raise(new KeyId(keyspaceIncarnation, where.id()), stamp));
  }

  Marks merge(Marks other) {
    return other.isEmpty() ? this : new Marks(floors.merge(other.floors));
  }

  /** Returns the marks of one keyspace, and the latest evicted mark of any. */
  Marks in(int keyspaceIncarnation) {
    return isEmpty()
        ? this
        : new Marks(floors.filter(mark -> mark.incarnation() == keyspaceIncarnation));
  }

  Map<SettledScope, Stamp> byScope(int keyspaceIncarnation) {
    if (isEmpty()) {
      return Map.of();
    }
    Map<SettledScope, Stamp> stamps = new LinkedHashMap<>();
    for (Map.Entry<KeyId, Stamp> mark : in(keyspaceIncarnation).floors.listed()) {
      stamps.put(new SettledScope(mark.getKey().keyHash()), mark.getValue());
    }
    return Collections.unmodifiableMap(stamps);
  }

  /** Returns the latest listed or evicted mark. */
  Optional<Stamp> latest() {
    return floors.highest();
  }
}

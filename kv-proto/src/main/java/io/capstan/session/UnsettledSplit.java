package io.capstan.session;

import static io.capstan.session.SessionToken.ALL_KEYSPACES;

import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.HashMap;
import java.util.Map;

/** The separation of a token's unsettled rows from its other floors, and the inverse. */
final class UnsettledSplit {
  private UnsettledSplit() {}

  static Map<Integer, UnsettledFloors> of(SessionToken token) {
    Map<Integer, Map<Long, Stamp>> exact = new HashMap<>();
    token.scope().times().keySet().forEach(keyspace -> exact.put(keyspace, new HashMap<>()));
    for (Map.Entry<KeyId, Stamp> each : token.keys().listed()) {
      exact
          .computeIfAbsent(each.getKey().incarnation(), unused -> new HashMap<>())
          .put(each.getKey().keyHash(), each.getValue());
    }
    exact.remove(ALL_KEYSPACES);
    Map<Integer, UnsettledFloors> floors = new HashMap<>();
    exact.forEach((keyspace, stamps) ->
        floors.put(
            keyspace,
            new UnsettledFloors(
                stamps, token.evicted().flatMap(all -> token.scope().bound(keyspace, all)))));
    return floors;
  }

  static SessionToken remove(SessionToken token) {
    Map<KeyId, Stamp> pseudoKeys = new HashMap<>();
    for (Map.Entry<KeyId, Stamp> each : token.keys().listed()) {
      if (each.getKey().incarnation() == 0) {
        pseudoKeys.put(each.getKey(), each.getValue());
      }
    }
    for (int keyspace : token.scope().times().keySet()) {
      pseudoKeys.putIfAbsent(SessionToken.settled(keyspace), token.evicted().orElseThrow());
    }
    SessionToken rest = token.withKeys(SessionToken.NO_KEYS.raiseAll(pseudoKeys));
    return token.evictedIn(ALL_KEYSPACES).map(rest::withEvicted).orElse(rest);
  }

  static SessionToken add(SessionToken token, Map<Integer, UnsettledFloors> floors) {
    Map<KeyId, Stamp> all = token.stamps();
    Map<Integer, HybridTime> times = new HashMap<>();
    token.evicted().ifPresent(stamp -> times.put(ALL_KEYSPACES, stamp.time()));
    BoundedFloors<KeyId, Stamp> merged = token.keys();
    for (Map.Entry<Integer, UnsettledFloors> each : floors.entrySet()) {
      int keyspace = each.getKey();
      each.getValue()
          .exact()
          .forEach(
              (hash, stamp) -> all.merge(new KeyId(keyspace, hash), stamp, BoundedFloors::higher));
      Stamp evicted = each.getValue().evicted().orElse(null);
      if (evicted != null) {
        merged = merged.forgetThrough(evicted);
        times.put(keyspace, evicted.time());
      }
    }
    merged = merged.raiseAll(all);
    merged.forgotten().ifPresent(evicted -> addEvictedTimes(all, evicted, times));
    return token.withKeys(merged).within(new EvictionScope(times));
  }

  private static void addEvictedTimes(
      Map<KeyId, Stamp> all, Stamp evicted, Map<Integer, HybridTime> times) {
    for (Map.Entry<KeyId, Stamp> each : all.entrySet()) {
      KeyId key = each.getKey();
      if (each.getValue().compareTo(evicted) > 0) {
        continue;
      }
      if (key.incarnation() == 0) {
        times.putIfAbsent((int) key.keyHash(), HybridTime.ZERO);
      } else {
        times.merge(key.incarnation(), each.getValue().time(), BoundedFloors::higher);
      }
    }
  }
}

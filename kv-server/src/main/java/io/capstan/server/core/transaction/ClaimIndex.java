package io.capstan.server.core.transaction;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** A set of holders that can be searched for conflicting claims. Not thread-safe. */
public final class ClaimIndex<T> {
  private final Map<Claim.Key, Map<T, Boolean>> byKey = new HashMap<>();
  private final Map<T, Claim.Range> ranges = new HashMap<>();

  public void add(T holder, Claim claim) {
    if (claim instanceof Claim.Keys keys) {
      keys.exclusive()
          .forEach(
              (key, mode) ->
                  byKey.computeIfAbsent(key, unused -> new HashMap<>(2)).put(holder, mode));
    } else {
      ranges.put(holder, (Claim.Range) claim);
    }
  }

  /** Removes a holder, if it was added with this claim. */
  public void remove(T holder, Claim claim) {
    if (claim instanceof Claim.Keys keys) {
      for (Claim.Key key : keys.exclusive().keySet()) {
        Map<T, Boolean> holders = byKey.get(key);
        if (holders != null && holders.remove(holder) != null && holders.isEmpty()) {
          byKey.remove(key);
        }
      }
    } else {
      ranges.remove(holder);
    }
  }

  /** Returns the holders whose claims conflict with the given one. */
  public Set<T> conflicts(Claim claim) {
    Set<T> found = new HashSet<>();
    if (claim instanceof Claim.Keys keys) {
      keys.exclusive()
          .forEach(
              (key, mode) -> {
                addHolders(key, mode, found);
                addRanges(key, mode, found);
              });
    } else if (claim instanceof Claim.Range range) {
      byKey.keySet().stream()
          .filter(range.contains())
          .forEach(key -> addHolders(key, range.exclusive(), found));
    }
    return found;
  }

  private void addHolders(Claim.Key key, boolean exclusive, Set<T> found) {
    for (var held : byKey.getOrDefault(key, Map.of()).entrySet()) {
      if (exclusive || held.getValue()) {
        found.add(held.getKey());
      }
    }
  }

  private void addRanges(Claim.Key key, boolean exclusive, Set<T> found) {
    ranges.forEach(
        (holder, range) -> {
          if ((exclusive || range.exclusive()) && range.contains().test(key)) {
            found.add(holder);
          }
        });
  }
}

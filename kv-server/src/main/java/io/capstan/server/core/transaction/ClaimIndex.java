package io.capstan.server.core.transaction;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** A set of holders, each with one claim, that can be searched for conflicts. Not thread-safe. */
public final class ClaimIndex<T> {
  private final Map<Claim.Key, Map<T, Claim.Mode>> byKey = new HashMap<>();
  private final Map<T, Claim> withRanges = new LinkedHashMap<>();

  public void add(T holder, Claim claim) {
    claim
        .keys()
        .forEach((key, mode) ->
            byKey.computeIfAbsent(key, unused -> new LinkedHashMap<>(2)).put(holder, mode));
    if (!claim.ranges().isEmpty()) {
      withRanges.put(holder, claim);
    }
  }

  /** Removes a holder, if it was added with this claim. */
  public void remove(T holder, Claim claim) {
    for (Claim.Key key : claim.keys().keySet()) {
      Map<T, Claim.Mode> holders = byKey.get(key);
      if (holders != null && holders.remove(holder) != null && holders.isEmpty()) {
        byKey.remove(key);
      }
    }
    withRanges.remove(holder);
  }

  /** Returns the holders whose claims conflict with the given one, in a reproducible order. */
  public Set<T> conflicts(Claim claim) {
    Set<T> found = new LinkedHashSet<>();
    claim.keys().forEach((key, mode) -> addHolders(key, mode, found));
    for (Claim.Range range : claim.ranges()) {
      byKey.keySet().stream()
          .filter(range::contains)
          .forEach(key -> addHolders(key, range.mode(), found));
    }
    for (var held : withRanges.entrySet()) {
      if (held.getValue().rangesConflictWith(claim)) {
        found.add(held.getKey());
      }
    }
    return found;
  }

  private void addHolders(Claim.Key key, Claim.Mode mode, Set<T> found) {
    for (var held : byKey.getOrDefault(key, Map.of()).entrySet()) {
      if (mode.conflictsWith(held.getValue())) {
        found.add(held.getKey());
      }
    }
  }
}

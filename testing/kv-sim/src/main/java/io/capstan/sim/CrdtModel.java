package io.capstan.sim;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The consistency checker of one CRDT. Every type is modeled as a set of items that are added once
 * and then possibly removed: siblings, elements, or additions to a counter.
 */
final class CrdtModel {
  private final Map<Long, Item> items = new HashMap<>();
  private final Map<String, Known> settled = new HashMap<>();
  private final Known acknowledged = new Known();
  private int unacknowledged;
  private boolean mayBeEmpty;

  /** The items that are known to have been added, and those known to have been removed. */
  static final class Known {
    private final Set<Long> added = new TreeSet<>();
    private final Set<Long> removed = new TreeSet<>();

    Known add(Collection<Long> moreAdded, Collection<Long> moreRemoved) {
      added.addAll(moreAdded);
      removed.addAll(moreRemoved);
      return this;
    }

    Known add(Known other) {
      return add(other.added, other.removed);
    }
  }

  /** The writes of one item that were not refused. */
  private static final class Item {
    int additions;
    int removals;
    long expiryMillis = Long.MAX_VALUE;
  }

  /**
   * An atomic update.
   *
   * @param expiryMillis the expiry of the added items, or {@link Long#MAX_VALUE}
   */
  record Update(List<Long> adds, List<Long> removes, long expiryMillis) {}

  void begun(Update update) {
    mayBeEmpty |= update.adds().isEmpty() || update.expiryMillis() != Long.MAX_VALUE;
    unacknowledged++;
    update.adds().forEach(id -> item(id).expiryMillis = update.expiryMillis());
    count(update, 1);
  }

  void refused(Update update) {
    count(update, -1);
  }

  void acknowledged(Update update) {
    unacknowledged--;
    acknowledged.add(update.adds(), update.removes());
  }

  private void count(Update update, int sign) {
    update.adds().forEach(id -> item(id).additions += sign);
    update.removes().forEach(id -> item(id).removals += sign);
  }

  private Item item(long id) {
    return items.computeIfAbsent(id, unused -> new Item());
  }

  /** Records that a majority in a {@link Regions#scope} has some updates. */
  void settle(String scope, Known updates) {
    settled.computeIfAbsent(scope, unused -> new Known()).add(updates);
  }

  /** Returns the updates that are settled in some scopes. */
  Known settledIn(Predicate<String> scopes) {
    Known all = new Known();
    settled.entrySet().stream()
        .filter(each -> scopes.test(each.getKey()))
        .forEach(each -> all.add(each.getValue()));
    return all;
  }

  Known acknowledged() {
    return acknowledged;
  }

  /** Returns the number of updates that failed, or whose outcome is unknown. */
  int unacknowledged() {
    return unacknowledged;
  }

  /**
   * Returns true if some update has removed items without adding one, or added one that expires.
   */
  boolean mayBeEmpty() {
    return mayBeEmpty;
  }

  /**
   * Returns what is wrong with the result of a read, if anything.
   *
   * @param floor what the read must reflect
   * @param latestMillis the latest time that any node's clock has shown
   */
  Optional<String> wrong(Known floor, Set<Long> found, long latestMillis) {
    for (long id : found) {
      if (item(id).additions == 0) {
        return Optional.of("item %d was refused or never added".formatted(id));
      } else if (floor.removed.contains(id)) {
        return Optional.of("item %d is back after its removal".formatted(id));
      }
    }
    return missing(floor, found, latestMillis).stream()
        .filter(id -> item(id).removals == 0)
        .findFirst()
        .map("item %d is missing, although nobody removed it"::formatted);
  }

  /** Returns the items that a read proves to be removed. */
  List<Long> missing(Known floor, Set<Long> found, long latestMillis) {
    return floor.added.stream()
        .filter(id -> !found.contains(id) && item(id).expiryMillis > latestMillis)
        .toList();
  }
}

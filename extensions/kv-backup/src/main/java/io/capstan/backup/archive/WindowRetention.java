package io.capstan.backup.archive;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** The choice of the backups that restorable windows need. */
public final class WindowRetention {
  private WindowRetention() {}

  /**
   * Returns a window of each backup that must stay, so that all times from a horizon on remain
   * restorable. Of the backups before the horizon, the latest is kept. So is one after the horizon,
   * which will take its place: otherwise the first backup and all changes since would stay forever.
   *
   * @param unwanted the IDs of the backups that would otherwise be removed
   * @param bases the IDs of a follower's backups, which are not kept to take another one's place
   */
  public static List<Window> needed(
      List<Window> windows,
      Collection<String> unwanted,
      Set<String> bases,
      ToLongFunction<Window> horizonMillis) {
    List<Window> kept = windows;
    List<Window> needed = new ArrayList<>();
    for (String id : new TreeSet<>(unwanted)) {
      List<Window> others =
          kept.stream().filter(each -> !each.backup().getId().equals(id)).toList();
      Optional<Window> lost =
          kept.stream()
              .filter(each -> each.backup().getId().equals(id))
              .filter(each ->
                  isNeeded(each, bases.contains(id), horizonMillis.applyAsLong(each), others))
              .findFirst();
      lost.ifPresent(needed::add);
      kept = lost.isPresent() ? kept : others;
    }
    return needed;
  }

  private static boolean isNeeded(
      Window window, boolean base, long horizonMillis, List<Window> others) {
    long from = Math.max(window.fromMillis(), horizonMillis);
    List<Window> sameFeed =
        others.stream().filter(other -> other.feed().equals(window.feed())).toList();
    if (!window.contains(from)) {
      // The follower may be about to store the first changes after its base.
      return base
          && window.unbroken()
          && window.fromMillis() > horizonMillis
          && sameFeed.stream()
              .noneMatch(other ->
                  other.chain().name().equals(window.chain().name())
                      && other.unbroken()
                      && other.fromMillis() <= from);
    }
    return sameFeed.stream()
        .noneMatch(other ->
            (base || other.fromMillis() > horizonMillis || from == horizonMillis)
                && other.contains(from)
                && other.contains(window.untilMillis()));
  }

  /**
   * Returns the windows whose backups need no archived changes of their feed, because a later
   * backup from before the horizon reaches at least as far. A feed's last window is never among
   * them, so the final state of a dropped keyspace lasts as long as its last backup.
   */
  public static List<Window> superseded(
      List<Window> windows, ToLongFunction<Window> horizonMillis) {
    List<Window> superseded = new ArrayList<>();
    for (List<Window> ofFeed :
        windows.stream().collect(Collectors.groupingBy(Window::feed)).values()) {
      for (List<Window> ofBackup :
          ofFeed.stream().collect(Collectors.groupingBy(each -> each.backup().getId())).values()) {
        if (ofBackup.stream()
            .allMatch(each -> isSuperseded(each, horizonMillis.applyAsLong(each), ofFeed))) {
          superseded.addAll(ofBackup);
        }
      }
    }
    return superseded;
  }

  private static boolean isSuperseded(Window window, long horizonMillis, List<Window> sameFeed) {
    return sameFeed.stream()
        .anyMatch(later ->
            !later.isEmpty()
                && later.fromMillis() > window.fromMillis()
                && later.fromMillis() <= horizonMillis
                && later.untilMillis() >= window.untilMillis());
  }
}

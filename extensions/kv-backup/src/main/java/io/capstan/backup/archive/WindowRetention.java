package io.capstan.backup.archive;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.ToLongFunction;

/** The choice of the backups that restorable windows need. */
public final class WindowRetention {
  private WindowRetention() {}

  /**
   * Returns a window of each backup that must stay, so that all times from a horizon on remain
   * restorable. Of the backups before the horizon, the latest is kept. So is one after the horizon,
   * which will take its place: otherwise the first backup and all changes since would stay forever.
   *
   * @param unwanted the IDs of the backups that would otherwise be removed
   */
  public static List<Window> needed(
      List<Window> windows, Collection<String> unwanted, ToLongFunction<Window> horizonMillis) {
    List<Window> kept = windows;
    List<Window> needed = new ArrayList<>();
    for (String id : new TreeSet<>(unwanted)) {
      List<Window> others =
          kept.stream().filter(each -> !each.backup().getId().equals(id)).toList();
      Optional<Window> lost =
          kept.stream()
              .filter(each -> each.backup().getId().equals(id))
              .filter(each -> !isCovered(each, horizonMillis.applyAsLong(each), others))
              .findFirst();
      lost.ifPresent(needed::add);
      kept = lost.isPresent() ? kept : others;
    }
    return needed;
  }

  private static boolean isCovered(Window window, long horizonMillis, List<Window> others) {
    long from = Math.max(window.fromMillis(), horizonMillis);
    return !window.contains(from)
        || others.stream()
            .anyMatch(
                other ->
                    other.feed().equals(window.feed())
                        && (other.fromMillis() > horizonMillis || from == horizonMillis)
                        && other.contains(from)
                        && other.contains(window.untilMillis()));
  }
}

package io.capstan.diagnosis;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** The lists and amounts in sentences for operators. */
public final class Words {
  /** The name of the metadata's Raft group. */
  public static final String METADATA = "the metadata group";

  /** Sorts n2 before n10. */
  static final Comparator<String> NATURAL =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  private static final String SHARD = "shard ";
  private static final int LISTED_MAX = 8;

  private Words() {}

  public static String shard(int id) {
    return SHARD + id;
  }

  /** Returns distinct names in order, such as "n1 and n2" or "shards 0, 1 and 2". */
  public static String list(Collection<String> names) {
    List<String> sorted = names.stream().distinct().sorted(NATURAL).toList();
    List<String> shards =
        sorted.stream()
            .filter(name -> name.startsWith(SHARD))
            .map(name -> name.substring(SHARD.length()))
            .toList();
    if (shards.size() < 2) {
      return join(sorted);
    }
    List<String> parts = new ArrayList<>();
    sorted.stream().filter(name -> !name.startsWith(SHARD)).forEach(parts::add);
    parts.add("shards " + join(shards));
    return join(parts);
  }

  private static String join(List<String> names) {
    if (names.size() < 2) {
      return String.join("", names);
    }
    boolean isCut = names.size() > LISTED_MAX + 1;
    int shown = isCut ? LISTED_MAX : names.size() - 1;
    return String.join(", ", names.subList(0, shown))
        + " and "
        + (isCut ? (names.size() - shown) + " more" : names.get(shown));
  }

  /** Returns a number with its noun, such as "1 slice" or "1,200 slices". */
  public static String count(long number, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
  }

  /** Returns a duration in its largest unit that keeps it at 2 or more, rounded down. */
  public static String millis(long millis) {
    if (millis < 2_000) {
      return millis + " ms";
    }
    long seconds = millis / 1_000;
    if (seconds < 120) {
      return seconds + " s";
    }
    if (seconds < 7_200) {
      return count(seconds / 60, "minute");
    }
    return seconds < 172_800 ? count(seconds / 3_600, "hour") : count(seconds / 86_400, "day");
  }

  static String micros(long micros) {
    return micros < 10_000
        ? String.format(Locale.ROOT, "%.1f ms", micros / 1e3)
        : millis(micros / 1_000);
  }

  static String bytes(long bytes) {
    if (bytes < 1000) {
      return count(bytes, "byte");
    }
    int power = (int) Math.log10((double) bytes) / 3;
    return String.format(
        Locale.ROOT, "%.1f %sB", bytes / Math.pow(1000, power), "kMGTPE".charAt(power - 1));
  }

  static String percent(double share) {
    return Math.round(100 * share) + "%";
  }

  static String capitalize(String text) {
    return Character.toUpperCase(text.charAt(0)) + text.substring(1);
  }
}

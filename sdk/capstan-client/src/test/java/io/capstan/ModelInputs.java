package io.capstan;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The random arguments of a {@link ModelRun}. Few keys and values make calls meet often. */
record ModelInputs(Random random) {
  static final List<String> KEYS =
      List.of("a", "a/1", "a/2", "b", "b/1", "c" + "x".repeat(300), "d", "{t}1", "{t}2", "{u}1");

  private static final List<String> BOUNDS =
      Stream.concat(KEYS.stream(), Stream.of("0", "a/", "b/2", "c", "e", "{t}", "{v}", "~"))
          .toList();

  /** The keys with a prefix if {@code end} is null, and otherwise those between two bounds. */
  record Range(String start, @Nullable String end, boolean reverse) implements Predicate<String> {
    @Override
    public boolean test(String key) {
      return end == null
          ? key.startsWith(start)
          : key.compareTo(start) >= 0 && (end.isEmpty() || key.compareTo(end) < 0);
    }

    RowRange<String, Long> in(Keyspace<String, Long> keyspace) {
      Keyspace<String, Long> ordered = reverse ? keyspace.reversed() : keyspace;
      return end == null ? ordered.range(start) : ordered.range(start, end);
    }
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  String key() {
    return oneOf(KEYS);
  }

  List<String> keys() {
    return Stream.generate(this::key).limit(random.nextInt(6)).distinct().toList();
  }

  long value() {
    return random.nextInt(4);
  }

  Duration ttl() {
    return Duration.ofDays(random.nextInt(3));
  }

  int limit() {
    return oneOf(List.of(1, 2, 100));
  }

  /** Returns the whole keyspace, a prefix, or bounds that may be open, equal or inverted. */
  Range range() {
    boolean reverse = random.nextBoolean();
    return switch (random.nextInt(6)) {
      case 0 -> new Range("", "", reverse);
      case 1, 2 -> new Range(oneOf(BOUNDS), null, reverse);
      case 3 ->
          random.nextBoolean()
              ? new Range("", oneOf(BOUNDS), reverse)
              : new Range(oneOf(BOUNDS), "", reverse);
      default -> new Range(oneOf(BOUNDS), oneOf(BOUNDS), reverse);
    };
  }
}

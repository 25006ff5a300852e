package io.capstan.jepsen.checker;

import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Checks that all nodes return the same values once the system is quiescent. */
public final class Convergence {
  private Convergence() {}

  /** Returns the acknowledged reads that start at or after the given event index. */
  public static List<Operation> reads(List<Operation> operations, int from) {
    return operations.stream()
        .filter(one -> one.acknowledged() && one.start() >= from)
        .filter(one -> one.invoke().operation().startsWith("read"))
        .toList();
  }

  /**
   * Checks the final reads of all keys.
   *
   * @param form normalizes a value so that equivalent values are equal
   */
  public static Verdict of(List<Operation> reads, Function<@Nullable String, ?> form) {
    Map<String, Map<String, @Nullable String>> valuesByKey = new TreeMap<>();
    for (Operation read : reads) {
      valuesByKey
          .computeIfAbsent(read.invoke().key(), added -> new TreeMap<>())
          .put(read.invoke().node(), read.end().value());
    }
    Tally keys = new Tally("keys read from several nodes");
    valuesByKey.forEach((key, byNode) -> {
      if (byNode.size() > 1) {
        boolean differ = byNode.values().stream().map(form).distinct().count() > 1;
        keys.record(differ, "key " + key + " is " + byNode);
      }
    });
    return keys.verdict();
  }
}

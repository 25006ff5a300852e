package io.capstan.client.routing;

import java.util.List;

/**
 * The destination of a request: one STRONG shard, or EVENTUAL slices that have the same replicas.
 *
 * @param eventual whether {@code numbers} are slices
 * @param numbers the single shard id, or the slice numbers
 */
public record Target(boolean eventual, List<Integer> numbers) {
  public Target {
    numbers = List.copyOf(numbers);
  }

  public static Target shard(int shard) {
    return new Target(false, List.of(shard));
  }

  public static Target slices(List<Integer> slices) {
    return new Target(true, slices);
  }

  /** Returns the shard id, or the first slice number. */
  public int number() {
    return numbers.get(0);
  }
}

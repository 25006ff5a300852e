package io.capstan.client.routing;

import io.capstan.v1.OperationHeader;
import io.capstan.v1.SliceRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The destination of a request: one STRONG shard, or EVENTUAL slices that have the same replicas.
 *
 * @param eventual whether {@code numbers} are slices
 * @param numbers the single shard id, or the slice numbers
 * @param range the slices that the sender expects in the shard, which are none for a pinned
 *     keyspace. Null if {@code eventual}, or if no shard has ever been split or merged. A node
 *     relays the request if the slices have migrated since
 */
public record Target(boolean eventual, List<Integer> numbers, @Nullable SliceRange range) {
  public Target {
    numbers = List.copyOf(numbers);
  }

  public Target(boolean eventual, List<Integer> numbers) {
    this(eventual, numbers, null);
  }

  public static Target shard(int shard) {
    return new Target(false, List.of(shard));
  }

  public static Target shard(int shard, @Nullable SliceRange range) {
    return new Target(false, List.of(shard), range);
  }

  public static Target slices(List<Integer> slices) {
    return new Target(true, slices);
  }

  /** Names the shard and its slices in a header. Has no effect for an EVENTUAL target. */
  public void writeTo(OperationHeader.Builder header) {
    if (!eventual) {
      header.setShard(number());
    }
    if (range != null) {
      header.setSlices(range);
    }
  }

  /** Returns the shard id, or the first slice number. */
  public int number() {
    return numbers.get(0);
  }
}

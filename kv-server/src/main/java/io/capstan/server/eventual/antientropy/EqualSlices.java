package io.capstan.server.eventual.antientropy;

import io.capstan.runtime.Flushes;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A comparison of the root digests of many slices in one round trip. */
public final class EqualSlices {
  /** The number of slices that a caller should pass at a time. */
  static final int AT_ONCE = 256;

  private EqualSlices() {}

  /**
   * Returns the slices whose replicas are known to be equal. Blocks until the first failure at
   * most, which the caller's comparison of the other slices will meet again.
   */
  public static Set<KeyspaceSlice> among(
      List<KeyspaceSlice> slices,
      Function<KeyspaceSlice, List<Replica>> replicas,
      PeerTimeout timeout)
      throws InterruptedException {
    Map<KeyspaceSlice, List<CompletionStage<SliceSum>>> requested = new LinkedHashMap<>();
    Flushes.after(
        () -> slices.forEach(slice -> requested.put(slice, request(slice, replicas.apply(slice)))));
    Set<KeyspaceSlice> equal = new HashSet<>();
    for (var slice : requested.entrySet()) {
      Set<SliceSum> sums = new HashSet<>();
      try {
        for (CompletionStage<SliceSum> sum : slice.getValue()) {
          sums.add(timeout.answer(sum));
        }
      } catch (ReplicaLostException e) {
        break;
      }
      if (sums.size() == 1) {
        equal.add(slice.getKey());
      }
    }
    return equal;
  }

  private static List<CompletionStage<SliceSum>> request(
      KeyspaceSlice slice, List<Replica> replicas) {
    return replicas.stream()
        .map(replica -> replica.sum(slice.keyspaceIncarnation(), slice.slice()))
        .toList();
  }
}

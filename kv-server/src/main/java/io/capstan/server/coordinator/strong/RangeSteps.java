package io.capstan.server.coordinator.strong;

import io.capstan.log.v1.TransactionStep;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.transaction.RangeDigest;
import io.capstan.server.core.transaction.Steps;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.RangeCheck;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The division of a range check among all shards that may hold its keys, with or without rows. */
final class RangeSteps {
  private RangeSteps() {}

  /** Returns the steps for the check at a position of its request, by shard. */
  static Map<Integer, TransactionStep> of(
      ShardLayout layout, Keyspace keyspace, int position, RangeCheck check) {
    KeyRange keys = KeyRanges.of(check.getPrefix(), check.getStart(), check.getEnd());
    List<Part> parts =
        new ArrayList<>(layout.parts(keyspace, ShardLayout.slicesOf(keyspace, keys)));
    Map<Integer, RangeDigest> digests = digests(layout, keyspace, parts, check);
    // The request id follows the slice of the first step's prefix, even if no key can be there.
    int routed = ShardLayout.sliceOf(keyspace.getHashTags(), check.getPrefix().toByteArray());
    Part primary = new Part(layout.shardOf(keyspace, routed), SliceRanges.NONE);
    if (position == 0 && parts.stream().noneMatch(part -> id(part) == id(primary))) {
      parts.add(primary);
    }
    Map<Integer, TransactionStep> steps = new HashMap<>();
    for (Part part : parts) {
      int slice = position == 0 && id(part) == id(primary) ? routed : part.slices().getFirst();
      RangeDigest digest = digests.computeIfAbsent(id(part), shard -> new RangeDigest());
      var step =
          TransactionStep.newBuilder()
              .setPosition(position)
              .setKeyspaceIncarnation(keyspace.getIncarnation())
              .setSlice(keyspace.getPinned() ? Steps.PINNED_SLICE : slice);
      step.getRangeBuilder()
          .setKeys(keys)
          .setSlices(part.slices())
          .setHashTags(keyspace.getHashTags())
          .setRows(digest.rows())
          .setDigest(digest.finish());
      steps.put(id(part), step.build());
    }
    return steps;
  }

  /** Assigns every expected row to one part. Several parts always cover all slices. */
  private static Map<Integer, RangeDigest> digests(
      ShardLayout layout, Keyspace keyspace, List<Part> parts, RangeCheck check) {
    Map<Integer, RangeDigest> digests = new HashMap<>();
    for (RangeCheck.Row row : check.getRowsList()) {
      int shard =
          parts.size() == 1
              ? id(parts.get(0))
              : layout.shardOf(keyspace, row.getKey().toByteArray()).getId();
      digests
          .computeIfAbsent(shard, unused -> new RangeDigest())
          .add(row.getKey(), row.getVersion());
    }
    return digests;
  }

  private static int id(Part part) {
    return part.shard().getId();
  }
}

package io.capstan.server.coordinator.snapshot;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.SnapshotHandle;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Functions on the handles of held snapshots. */
final class SnapshotHandles {
  private SnapshotHandles() {}

  /** Returns the shards that serve rows, and their slices. */
  static List<SnapshotHandle.Part> parts(ShardLayout layout) {
    return parts(
        layout.hasChanged()
            ? layout.shards().stream().filter(layout::isServing).toList()
            : layout.initialShards());
  }

  static List<SnapshotHandle.Part> parts(List<Shard> shards) {
    return shards.stream()
        .map(shard ->
            SnapshotHandle.Part.newBuilder()
                .setShard(shard.getId())
                .setSlices(SliceRanges.of(shard))
                .build())
        .toList();
  }

  /** Parses a client's handle, or throws INVALID_ARGUMENT. */
  static SnapshotHandle parse(ByteString bytes) {
    try {
      SnapshotHandle handle = SnapshotHandle.parseFrom(bytes);
      if (handle.getPartsCount() > ShardLayout.SHARDS_MAX || !coversEachSliceOnce(handle)) {
        throw malformed();
      }
      return handle;
    } catch (InvalidProtocolBufferException e) {
      throw malformed();
    }
  }

  private static boolean coversEachSliceOnce(SnapshotHandle handle) {
    BitSet covered = new BitSet();
    Set<Integer> shards = new HashSet<>();
    int count = 0;
    for (SnapshotHandle.Part part : handle.getPartsList()) {
      SliceRange slices = part.getSlices();
      if (!SliceRanges.isValid(slices) || !shards.add(part.getShard())) {
        return false;
      }
      covered.set(slices.getFirst(), SliceRanges.end(slices));
      count += slices.getCount();
    }
    return count == Token.SLICES && covered.cardinality() == count;
  }

  static String node(SnapshotHandle handle, int shard) {
    return handle.getPartsList().stream()
        .filter(part -> part.getShard() == shard && !part.getNode().isEmpty())
        .findAny()
        .orElseThrow(() ->
            CapstanException.of(
                Failure.INVALID_ARGUMENT,
                "the rows are outside the shards of which the snapshot was taken"))
        .getNode();
  }

  static void requireCovered(SnapshotHandle handle, Keyspace keyspace) {
    if (!handle.getKeyspaceIncarnationsList().contains(keyspace.getIncarnation())) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the snapshot was not taken of keyspace '%s', or the keyspace has since been replaced; take a new snapshot"
              .formatted(keyspace.getName()));
    }
  }

  private static CapstanException malformed() {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT, "the snapshot is malformed; send it exactly as it was returned");
  }
}

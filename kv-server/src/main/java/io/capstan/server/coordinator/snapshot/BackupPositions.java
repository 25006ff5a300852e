package io.capstan.server.coordinator.snapshot;

import io.capstan.log.v1.LogFloor;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.ring.ShardLayout;
import io.capstan.v1.CutPosition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The read of a snapshot point that a backup needs: each shard's log index and committed intents.
 */
final class BackupPositions {
  /** The parts of each shard's position that the layout determines. */
  private final Map<Integer, CutPosition> expected = new TreeMap<>();

  BackupPositions(ShardLayout layout) {
    for (var part : SnapshotHandles.parts(layout)) {
      long lineage = Objects.requireNonNull(layout.find(part.getShard())).getLineage();
      expected.put(
          part.getShard(),
          CutPosition.newBuilder()
              .setShard(part.getShard())
              .setServed(part.getSlices())
              .setLineage(lineage)
              .build());
    }
  }

  Set<Integer> shards() {
    return expected.keySet();
  }

  /** Fails unless every view serves its slices and has an empty window. */
  CompletionStage<List<CutPosition>> read(SnapshotPoint point, ViewReader readViews) {
    Map<Integer, CutPosition> positions = new ConcurrentSkipListMap<>();
    return ViewCalls.each(
            shards(),
            shard ->
                read(shard, point, readViews)
                    .thenAccept(position -> positions.put(shard, position)))
        .thenApply(done -> List.copyOf(positions.values()));
  }

  private CompletionStage<CutPosition> read(int shard, SnapshotPoint point, ViewReader readViews) {
    CutPosition.Builder position = Objects.requireNonNull(expected.get(shard)).toBuilder();
    point.commitsOfIntents(shard).forEach(commit -> position.addCommits(commit.toByteString()));
    var validation = SnapshotCommand.Hold.newBuilder().setSlices(position.getServed());
    return readViews
        .send(shard, SnapshotCommand.newBuilder().setHold(validation))
        .thenApply(reply -> position.setIndex(index(reply, position.getLineage())).build());
  }

  /** Returns 0 if the shard has applied no command. Slices that have returned add a lower floor. */
  private static long index(SnapshotReply reply, long lineage) {
    return reply.getFloorsList().stream()
        .filter(floor -> floor.getLineage() == lineage)
        .mapToLong(LogFloor::getIndex)
        .max()
        .orElse(0);
  }
}

package io.capstan.server.cluster.backup;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.ShardEntry;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.SideloadedFiles;
import io.capstan.server.strong.raft.LogReplay;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.v1.CutPosition;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The part of a replica's log that follows a checkpoint.
 *
 * @param start an index that the replica had applied before the checkpoint was taken
 */
record LogTail(RaftGroup replica, long start) {
  /** Blocks until the replica has applied its log up to the snapshot point. */
  void await(CutPosition point, long deadlineNanos) {
    if (point.getLineage() != replica.lineage() || !replica.running()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the replica of shard %d has been stopped, moved or recovered since the checkpoint; start a new backup"
              .formatted(point.getShard()));
    }
    var unused = replica.awaitApplied(point.getIndex(), deadlineNanos).toCompletableFuture().join();
  }

  /**
   * Brings the shard in an open checkpoint to its state at the snapshot point. Must follow {@link
   * #await}.
   */
  void replay(RowStore checkpoint, CutPosition point, SideloadedFiles files) throws IOException {
    ShardKeys keys = new ShardKeys(point.getShard());
    // Consistency checks compare only the replicas, so no digest is computed.
    var applier =
        new ShardApplier(checkpoint, keys, new DigestMarks(checkpoint, keys, digest -> {}), files);
    long recorded = applier.restore().index();
    if (recorded > point.getIndex()) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the cut of shard %d precedes the checkpoint; take it after the checkpoint"
              .formatted(point.getShard()));
    }
    LogReplay.run(
        replica,
        Math.max(recorded, start) + 1,
        point.getIndex(),
        (at, entry) -> applier.apply(at, requireFiles(entry, files)));
    for (ByteString commit : point.getCommitsList()) {
      resolve(applier, point.getShard(), CommitRecord.parseFrom(commit));
    }
    if (point.getCommitsCount() > 0) {
      recordIndex(checkpoint, keys, point.getIndex());
    }
  }

  private static ByteBuffer requireFiles(ByteBuffer entry, SideloadedFiles files) {
    if (!EntryCodec.files(entry).stream().allMatch(files::has)) {
      throw CapstanException.of(Failure.UNAVAILABLE, "a restore has ended since the checkpoint");
    }
    return entry;
  }

  /** Applies a committed intent with an entry of its own. A restore ignores all other intents. */
  private static void resolve(ShardApplier applier, int shard, CommitRecord commit) {
    ShardEntry.Builder entry = ShardEntry.newBuilder().setRepeatsExpiry(true);
    commit.getIntentsList().stream()
        .filter(intent -> intent.getShard() == shard)
        .forEach(intent ->
            entry
                .addCommandsBuilder()
                .getTransactionBuilder()
                .setAttempt(commit.getAttempt())
                .setResolve(intent.getIndex())
                .setVersion(commit.getVersion())
                .setTimeMillis(commit.getTimeMillis()));
    LogPosition last = applier.position();
    var unused =
        applier.apply(
            new LogPosition(last.term(), last.index() + 1),
            ByteBuffer.wrap(EntryCodec.encode(entry.build())));
  }

  /**
   * Makes the applied record name the snapshot point rather than an added entry, and keeps its
   * version.
   */
  private static void recordIndex(RowStore checkpoint, ShardKeys keys, long index) {
    AppliedRecord applied;
    try (RowStore.View view = checkpoint.snapshot()) {
      applied = AppliedRecords.read(view, keys).orElseThrow();
    }
    long offset = applied.getVersionOffset() + applied.getIndex() - index;
    byte[] key = keys.applied().toBytes();
    AppliedRecord atPoint = applied.toBuilder().setIndex(index).setVersionOffset(offset).build();
    checkpoint.write(new RowStore.Batch().put(key, RecordCodec.encode(key, atPoint)));
  }
}

package io.capstan.server.node;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.server.cluster.conversion.ConversionSource;
import io.capstan.server.cluster.conversion.ConversionTarget;
import io.capstan.server.coordinator.eventual.WriteStamps;
import io.capstan.server.eventual.antientropy.Rebuild;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.StampTable;
import io.capstan.server.eventual.merkle.TreeFile;
import io.capstan.server.eventual.quorum.HintKeeper;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.eventual.remote.ReplicaRequests;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.cache.RowCache;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.migration.ShardWriter;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;

/**
 * Hooks for overriding the components on which a node's guarantees depend. The node calls each hook
 * while it is wired, and the defaults return the component unchanged. Overrides exist only for
 * Capstan's own tests; see {@link FaultProvider}.
 */
public interface Substitutes {
  Substitutes NONE = new Substitutes() {};

  /** Overrides the STRONG shard replica (log and rows) that client operations use. */
  default ShardReplica strongReplica(ShardReplica own) {
    return own;
  }

  /** Overrides the writer of a migration's steps. Called for every run. */
  default ShardWriter migrationSteps(ShardWriter own) {
    return own;
  }

  /** Overrides the calls that the coordinator of a transaction makes before its decision. */
  default ShardCalls transactionCalls(ShardCalls own) {
    return own;
  }

  /** Overrides the duplicate check on frame numbers in a client's pipeline. */
  default LongPredicate newFrames(LongPredicate own) {
    return own;
  }

  /** Overrides the coordinator of reads and writes in EVENTUAL keyspaces. */
  default SliceQuorums sliceQuorums(SliceQuorums own) {
    return own;
  }

  /** Overrides the source of write stamps in EVENTUAL keyspaces, given the node's wall clock. */
  default WriteStamps writeStamps(WriteStamps own, InstantSource clock) {
    return own;
  }

  /** Overrides the function that opens the row store of EVENTUAL keyspaces. */
  default BiFunction<Path, RocksOptions, RowStore> eventualRows(
      BiFunction<Path, RocksOptions, RowStore> own) {
    return own;
  }

  /** Overrides the row store of STRONG keyspaces. */
  default RowStore strongRows(RowStore own) {
    return own;
  }

  /** Overrides the cache in front of both row stores. */
  default RowCache rowCache(RowCache own) {
    return own;
  }

  /** Overrides the table of the stamps and hashes of EVENTUAL values. */
  default StampTable stampTable(StampTable own) {
    return own;
  }

  /** Overrides the disk layer under the Raft logs. */
  default LogDisk logDisk(LogDisk own) {
    return own;
  }

  /** Overrides the key prefixes included in a snapshot of a STRONG shard. */
  default List<RowKey> copiedPrefixes(List<RowKey> own) {
    return own;
  }

  /** Overrides the flush of STRONG rows that precedes log truncation. */
  default Runnable flushBeforePurge(Runnable own) {
    return own;
  }

  /** Overrides the longest process pause that Ratis tolerates before closing the Raft server. */
  default Duration pauseMax(Duration own) {
    return own;
  }

  /** Overrides the store for hinted handoff. */
  default HintKeeper hintKeeper(HintKeeper own) {
    return own;
  }

  /** Overrides the slices to compare with a peer. Called for every anti-entropy run. */
  default List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
    return own;
  }

  /** Overrides the slices to rebuild after data loss, and the replicas that each one requires. */
  default List<Rebuild.Held> rebuiltSlices(List<Rebuild.Held> own) {
    return own;
  }

  /** Overrides the merge of an incoming slice, which reports if this node counts as a replica. */
  default IntPredicate arrivingSlices(IntPredicate own) {
    return own;
  }

  /** Overrides the local replica that responds to other coordinators. */
  default Replica answeringReplica(Replica own) {
    return own;
  }

  /** Overrides the fingerprint that binds saved Merkle trees to their store. */
  default TreeFile.Fingerprint storeFingerprint(TreeFile.Fingerprint own) {
    return own;
  }

  /** Overrides the fence that rejects requests routed by a stale placement. */
  default ReplicaRequests.Fence fence(ReplicaRequests.Fence own) {
    return own;
  }

  /** Overrides the reader of a conversion's rows. Called for every run. */
  default ConversionSource conversionSource(ConversionSource own) {
    return own;
  }

  /** Overrides the writer of a conversion's rows. Called for every run. */
  default ConversionTarget conversionTarget(ConversionTarget own) {
    return own;
  }

  /** Overrides the calls that the driver of a conversion or a fence makes to the members. */
  default MemberCalls memberCalls(MemberCalls own) {
    return own;
  }

  /** Overrides the step that makes stored metadata known to the node's components. */
  default Consumer<ClusterMetadata> stateUpdates(Consumer<ClusterMetadata> own) {
    return own;
  }

  /** Returns substitutes that apply these overrides first, and then {@code others}. */
  default Substitutes andThen(Substitutes others) {
    Substitutes first = this;
    return new Substitutes() {
      @Override
      public ShardReplica strongReplica(ShardReplica own) {
        return others.strongReplica(first.strongReplica(own));
      }

      @Override
      public ShardWriter migrationSteps(ShardWriter own) {
        return others.migrationSteps(first.migrationSteps(own));
      }

      @Override
      public ShardCalls transactionCalls(ShardCalls own) {
        return others.transactionCalls(first.transactionCalls(own));
      }

      @Override
      public LongPredicate newFrames(LongPredicate own) {
        return others.newFrames(first.newFrames(own));
      }

      @Override
      public SliceQuorums sliceQuorums(SliceQuorums own) {
        return others.sliceQuorums(first.sliceQuorums(own));
      }

      @Override
      public WriteStamps writeStamps(WriteStamps own, InstantSource clock) {
        return others.writeStamps(first.writeStamps(own, clock), clock);
      }

      @Override
      public BiFunction<Path, RocksOptions, RowStore> eventualRows(
          BiFunction<Path, RocksOptions, RowStore> own) {
        return others.eventualRows(first.eventualRows(own));
      }

      @Override
      public RowStore strongRows(RowStore own) {
        return others.strongRows(first.strongRows(own));
      }

      @Override
      public RowCache rowCache(RowCache own) {
        return others.rowCache(first.rowCache(own));
      }

      @Override
      public StampTable stampTable(StampTable own) {
        return others.stampTable(first.stampTable(own));
      }

      @Override
      public LogDisk logDisk(LogDisk own) {
        return others.logDisk(first.logDisk(own));
      }

      @Override
      public List<RowKey> copiedPrefixes(List<RowKey> own) {
        return others.copiedPrefixes(first.copiedPrefixes(own));
      }

      @Override
      public Runnable flushBeforePurge(Runnable own) {
        return others.flushBeforePurge(first.flushBeforePurge(own));
      }

      @Override
      public Duration pauseMax(Duration own) {
        return others.pauseMax(first.pauseMax(own));
      }

      @Override
      public HintKeeper hintKeeper(HintKeeper own) {
        return others.hintKeeper(first.hintKeeper(own));
      }

      @Override
      public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
        return others.comparedSlices(first.comparedSlices(own));
      }

      @Override
      public List<Rebuild.Held> rebuiltSlices(List<Rebuild.Held> own) {
        return others.rebuiltSlices(first.rebuiltSlices(own));
      }

      @Override
      public IntPredicate arrivingSlices(IntPredicate own) {
        return others.arrivingSlices(first.arrivingSlices(own));
      }

      @Override
      public Replica answeringReplica(Replica own) {
        return others.answeringReplica(first.answeringReplica(own));
      }

      @Override
      public TreeFile.Fingerprint storeFingerprint(TreeFile.Fingerprint own) {
        return others.storeFingerprint(first.storeFingerprint(own));
      }

      @Override
      public ReplicaRequests.Fence fence(ReplicaRequests.Fence own) {
        return others.fence(first.fence(own));
      }

      @Override
      public ConversionSource conversionSource(ConversionSource own) {
        return others.conversionSource(first.conversionSource(own));
      }

      @Override
      public ConversionTarget conversionTarget(ConversionTarget own) {
        return others.conversionTarget(first.conversionTarget(own));
      }

      @Override
      public MemberCalls memberCalls(MemberCalls own) {
        return others.memberCalls(first.memberCalls(own));
      }

      @Override
      public Consumer<ClusterMetadata> stateUpdates(Consumer<ClusterMetadata> own) {
        return others.stateUpdates(first.stateUpdates(own));
      }
    };
  }
}

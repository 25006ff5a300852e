package io.capstan.server;

import io.capstan.server.coordinator.ShardReplica;
import io.capstan.server.coordinator.WriteStamps;
import io.capstan.server.replication.LogDisk;
import io.capstan.server.replication.quorum.Convergence;
import io.capstan.server.replication.quorum.HintKeeper;
import io.capstan.server.replication.quorum.Rebuild;
import io.capstan.server.replication.quorum.ReplicaRequests;
import io.capstan.server.replication.quorum.SliceQuorums;
import io.capstan.server.storage.RocksOptions;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.IntPredicate;
import java.util.function.LongPredicate;

/**
 * Stand-ins for the parts that a node's guarantees rest on. The node asks for each as it is wired;
 * here every part stays as it is. Others are for tests of Capstan itself: see {@link
 * FaultProvider}.
 */
public interface Substitutes {
  /** Every part stays as it is. */
  Substitutes NONE = new Substitutes() {};

  /** For a STRONG shard's replica as clients' operations use it: its log and its rows. */
  default ShardReplica strongReplica(ShardReplica own) {
    return own;
  }

  /** For what tells from its number whether a frame is new in a client's pipeline. */
  default LongPredicate newFrames(LongPredicate own) {
    return own;
  }

  /** For the coordinator of reads and writes in EVENTUAL keyspaces. */
  default SliceQuorums sliceQuorums(SliceQuorums own) {
    return own;
  }

  /**
   * For what stamps writes in EVENTUAL keyspaces.
   *
   * @param clock the node's wall clock
   */
  default WriteStamps writeStamps(WriteStamps own, InstantSource clock) {
    return own;
  }

  /** For what opens the rows of EVENTUAL keyspaces in their directory. */
  default BiFunction<Path, RocksOptions, RowStore> eventualRows(
      BiFunction<Path, RocksOptions, RowStore> own) {
    return own;
  }

  /** For what the Raft logs pass on their way to the disk. */
  default LogDisk logDisk(LogDisk own) {
    return own;
  }

  /** For the prefixes of what other nodes copy of a STRONG shard. */
  default List<RowKey> copiedPrefixes(List<RowKey> own) {
    return own;
  }

  /** For what brings STRONG rows to the disk before the logs that they came from are purged. */
  default Runnable flushBeforePurge(Runnable own) {
    return own;
  }

  /** For how long the process may stand still before Ratis closes the node's Raft server. */
  default Duration pauseMax(Duration own) {
    return own;
  }

  /** For what keeps hints. */
  default HintKeeper hintKeeper(HintKeeper own) {
    return own;
  }

  /** For the slices that are compared with another node's, whenever they are. */
  default List<Convergence.Shared> comparedSlices(List<Convergence.Shared> own) {
    return own;
  }

  /** For the slices that a node merges after it has lost rows, each with so many others. */
  default List<Rebuild.Held> rebuiltSlices(List<Rebuild.Held> own) {
    return own;
  }

  /**
   * For what merges a slice with others that this node is about to get, and says whether it has
   * enough of it to count.
   */
  default IntPredicate arrivingSlices(IntPredicate own) {
    return own;
  }

  /** For what refuses the requests of nodes that act by an earlier placement. */
  default ReplicaRequests.Fence fence(ReplicaRequests.Fence own) {
    return own;
  }

  /** These, and others in the place of what these have put. */
  default Substitutes andThen(Substitutes others) {
    Substitutes these = this;
    return new Substitutes() {
      @Override
      public ShardReplica strongReplica(ShardReplica own) {
        return others.strongReplica(these.strongReplica(own));
      }

      @Override
      public LongPredicate newFrames(LongPredicate own) {
        return others.newFrames(these.newFrames(own));
      }

      @Override
      public SliceQuorums sliceQuorums(SliceQuorums own) {
        return others.sliceQuorums(these.sliceQuorums(own));
      }

      @Override
      public WriteStamps writeStamps(WriteStamps own, InstantSource clock) {
        return others.writeStamps(these.writeStamps(own, clock), clock);
      }

      @Override
      public BiFunction<Path, RocksOptions, RowStore> eventualRows(
          BiFunction<Path, RocksOptions, RowStore> own) {
        return others.eventualRows(these.eventualRows(own));
      }

      @Override
      public LogDisk logDisk(LogDisk own) {
        return others.logDisk(these.logDisk(own));
      }

      @Override
      public List<RowKey> copiedPrefixes(List<RowKey> own) {
        return others.copiedPrefixes(these.copiedPrefixes(own));
      }

      @Override
      public Runnable flushBeforePurge(Runnable own) {
        return others.flushBeforePurge(these.flushBeforePurge(own));
      }

      @Override
      public Duration pauseMax(Duration own) {
        return others.pauseMax(these.pauseMax(own));
      }

      @Override
      public HintKeeper hintKeeper(HintKeeper own) {
        return others.hintKeeper(these.hintKeeper(own));
      }

      @Override
      public List<Convergence.Shared> comparedSlices(List<Convergence.Shared> own) {
        return others.comparedSlices(these.comparedSlices(own));
      }

      @Override
      public List<Rebuild.Held> rebuiltSlices(List<Rebuild.Held> own) {
        return others.rebuiltSlices(these.rebuiltSlices(own));
      }

      @Override
      public IntPredicate arrivingSlices(IntPredicate own) {
        return others.arrivingSlices(these.arrivingSlices(own));
      }

      @Override
      public ReplicaRequests.Fence fence(ReplicaRequests.Fence own) {
        return others.fence(these.fence(own));
      }
    };
  }
}

package io.capstan.server.cluster.usage;

import io.capstan.log.v1.OwnershipRecord;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.migration.Ownership;
import io.capstan.server.eventual.slice.EventualStatus;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.shard.LocalShard;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.strong.shard.ShardRestore;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The rows of this node's replicas, without the replicas that have failed, have lost rows, are far
 * behind, or are still being filled.
 */
public record ReplicaRows(
    String self,
    Supplier<RowStore> strongRows,
    LocalShards shards,
    ShardRestore restore,
    RowStore eventualRows,
    EventualStatus eventual)
    implements LocalRows {
  private static final long UNAPPLIED_MAX = 1000;

  @Override
  public RowStore store(Keyspace keyspace) {
    return keyspace.getMode() == Mode.MODE_EVENTUAL ? eventualRows : strongRows.get();
  }

  @Override
  public Function<Keyspace, List<Holding>> holdings(ClusterState state) {
    List<Holding> pinned = new ArrayList<>();
    List<Holding> movable = new ArrayList<>();
    for (Shard shard : state.shards()) {
      int id = shard.getId();
      LocalShard local = shards.find(id).orElse(null);
      if (local != null && shard.getReplicasList().contains(self) && isComplete(id, local)) {
        SliceRange initial = state.layout().initialSlices(id);
        OwnershipRecord owned = local.applier().ownership();
        add(pinned, id, Ownership.initial(initial));
        add(movable, id, owned == null ? Ownership.initial(initial) : owned);
      }
    }
    List<Holding> slices = eventual.incomplete().isPresent() ? List.of() : slices(state);
    return keyspace -> {
      if (keyspace.hasLoad()) {
        return List.of();
      }
      if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
        return slices;
      }
      return ShardLayout.isPinned(keyspace) ? pinned : movable;
    };
  }

  private boolean isComplete(int id, LocalShard local) {
    return !restore.isCopying(id)
        && local.log().group().catchUpError() == null
        && local.log().group().keepsUp(UNAPPLIED_MAX);
  }

  private static void add(List<Holding> holdings, int shard, OwnershipRecord owned) {
    SliceRange slices = Ownership.completeSlices(owned);
    if (slices.getCount() > 0) {
      boolean isMixed = owned.getPhase() != OwnershipRecord.Phase.PHASE_IDLE;
      holdings.add(new Holding(slices, shard, shard, isMixed));
    }
  }

  /** Returns runs of slices with the same replicas, so that all of those report the same ranges. */
  private List<Holding> slices(ClusterState state) {
    List<Set<String>> replicas = new ArrayList<>();
    for (int slice = 0; slice < state.metadata().getSlicesCount(); slice++) {
      replicas.add(Set.copyOf(state.holdersOfSlice(slice).read()));
    }
    List<Holding> runs = new ArrayList<>();
    int first = 0;
    for (int next = 1; next <= replicas.size(); next++) {
      if (next == replicas.size() || !replicas.get(next).equals(replicas.get(first))) {
        if (replicas.get(first).contains(self)) {
          runs.add(Holding.ofEventual(SliceRanges.between(first, next)));
        }
        first = next;
      }
    }
    return runs;
  }
}

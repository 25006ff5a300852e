package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.Routing;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.PackedGets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The division of packed gets in a STRONG keyspace (quorums.md Q13). The gets of a shard share one
 * subpack, except that each session floor that the replica has not reached gets its own. Confined
 * to one thread.
 */
final class PackedStrongGets {
  private final ClusterState state;
  private final Keyspace keyspace;
  private final OperationRequest first;
  private final PackedGets gets;
  private final boolean hasFloors;
  private final Map<Integer, ShardGets> shards = new LinkedHashMap<>();
  private final PackPositions deferred = new PackPositions();

  PackedStrongGets(ClusterState state, Keyspace keyspace, OperationRequest first, PackedGets gets) {
    this.state = state;
    this.keyspace = keyspace;
    this.first = first;
    this.gets = gets;
    this.hasFloors = Routing.level(first.header(), keyspace) == Level.LEVEL_SESSION;
  }

  /**
   * Returns the subpacks. Gets with a wrong shard or token are deferred, for errors of their own.
   */
  List<Subpack<PackedGetsResponse>> divide(
      IntFunction<@Nullable ShardReplica> replicas, StrongReads reads) {
    for (int position = 0; position < gets.getKeysCount(); position++) {
      ShardGets shard = shardOf(position, replicas);
      (shard == null ? deferred : shard.subpackFor(token(position))).add(position);
    }
    List<Subpack<PackedGetsResponse>> subpacks = new ArrayList<>();
    shards.values().forEach(shard -> shard.addSubpacks(subpacks, reads));
    if (deferred.size() > 0) {
      subpacks.add(Subpack.of(deferred, PackedGetsResponse.ALL_DEFERRED));
    }
    return subpacks;
  }

  /** Returns null unless the get names its key's shard, and that shard is open on this node. */
  private @Nullable ShardGets shardOf(int position, IntFunction<@Nullable ShardReplica> replicas) {
    int id = gets.getShardsCount() > 0 ? gets.getShards(position) : first.header().getShard();
    if (!first.header().hasShard()
        || !Routing.isInShard(state, keyspace, id, gets.getKeys(position))) {
      return null;
    }
    ShardGets shard = shards.get(id);
    ShardReplica replica = shard == null ? replicas.apply(id) : null;
    if (replica != null) {
      shard = new ShardGets(replica);
      shards.put(id, shard);
    }
    return shard;
  }

  private ByteString token(int position) {
    if (!hasFloors) {
      return ByteString.EMPTY;
    }
    return gets.getSessionsCount() > 0 ? gets.getSessions(position) : first.header().getSession();
  }

  private final class ShardGets {
    private final ShardReplica replica;
    private final long reached;
    private final Map<Long, PackPositions> byFloor = new TreeMap<>();

    // The gets of one session repeat its token, which is then parsed once.
    private @Nullable ByteString lastToken;
    private PackPositions lastSubpack = deferred;

    ShardGets(ShardReplica replica) {
      this.replica = replica;
      this.reached = hasFloors ? replica.log().appliedIndex() : 0;
    }

    PackPositions subpackFor(ByteString token) {
      if (!token.equals(lastToken)) {
        lastToken = token;
        try {
          long floor = state.session(token).strongFloor(replica.shard().getLineage());
          lastSubpack =
              byFloor.computeIfAbsent(Math.max(floor, reached), unused -> new PackPositions());
        } catch (CapstanException invalid) {
          lastSubpack = deferred;
        }
      }
      return lastSubpack;
    }

    void addSubpacks(List<Subpack<PackedGetsResponse>> subpacks, StrongReads reads) {
      byFloor.forEach((floor, positions) -> {
        List<ByteString> keys = positions.select(gets.getKeysList());
        subpacks.add(
            new Subpack<>(
                positions,
                stages -> reads.getAll(state, replica, keyspace, first.with(stages), floor, keys)));
      });
    }
  }
}

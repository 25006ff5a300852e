package io.capstan.etcd.store;

import com.google.protobuf.ByteString;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.grpc.Status;

/**
 * The keyspace and shard that hold the etcd keys in one state of the cluster.
 *
 * @param strong the header for writes, and for reads at the leader
 * @param linearizable the header for linearizable reads, from this node's replica if it has one
 * @param local the header for reads from this node's replica, if it has one
 */
record Binding(
    ClusterState cluster,
    int shard,
    Keys keys,
    OperationHeader strong,
    OperationHeader linearizable,
    OperationHeader local) {
  /** The hash tag that keeps all keys in one shard, in a keyspace with hash tags. */
  private static final ByteString TAG = ByteString.copyFromUtf8("{etcd}");

  /** Binds to an existing keyspace, or throws if it is unsuitable. */
  static Binding of(ClusterState cluster, String name, String self) {
    Keyspace keyspace = cluster.keyspace(name, 0);
    if (!keyspace.hasHistory()
        || (cluster.layout().initialCount() > 1 && !keyspace.getHashTags())) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              "capstan: keyspace '%s' needs history, and hash tags if the cluster was formed with several shards; set etcd-keyspace to another one"
                  .formatted(name))
          .asRuntimeException();
    }
    int shard = shardIn(cluster);
    var header =
        OperationHeader.newBuilder()
            .setKeyspace(name)
            .setKeyspaceIncarnation(keyspace.getIncarnation());
    return new Binding(
        cluster,
        shard,
        new Keys(keyspace.getHashTags() ? TAG : ByteString.EMPTY),
        header.setLevel(Level.LEVEL_STRONG).build(),
        header
            .clone()
            .setFollowerRead(cluster.shard(shard).getReplicasList().contains(self))
            .build(),
        header.setLevel(Level.LEVEL_EVENTUAL).build());
  }

  /** Returns the shard of the etcd keys, even if the keyspace does not exist yet. */
  static int shardIn(ClusterState cluster) {
    return cluster
        .shardOf(Keyspace.newBuilder().setHashTags(true).setPinned(true).build(), TAG.toByteArray())
        .getId();
  }
}

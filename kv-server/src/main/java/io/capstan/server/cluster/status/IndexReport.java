package io.capstan.server.cluster.status;

import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.IndexState;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ShardIndexes;
import java.util.Map;

/** The part of a leader's status that describes the indexes of its shard. Pure. */
final class IndexReport {
  private IndexReport() {}

  /**
   * Returns the indexes that both the shard and this node's metadata know, since a query needs
   * both.
   *
   * @param heads the shard's indexes, by the incarnation of their keyspace
   * @param name a keyspace's name, or empty for all
   */
  static ShardIndexes of(Map<Integer, IndexHead> heads, ClusterState cluster, String name) {
    ShardIndexes.Builder report = ShardIndexes.newBuilder();
    for (Keyspace keyspace : cluster.metadata().getKeyspacesList()) {
      if (name.isEmpty() || name.equals(keyspace.getName())) {
        for (IndexDefinition index : keyspace.getIndexes().getIndexesList()) {
          IndexState state = IndexHeads.state(heads.get(keyspace.getIncarnation()), index);
          if (state != null) {
            report.addIndexes(describe(state).setKeyspaceIncarnation(keyspace.getIncarnation()));
          }
        }
      }
    }
    return report.build();
  }

  private static ShardIndexes.Index.Builder describe(IndexState state) {
    return ShardIndexes.Index.newBuilder()
        .setId(state.getId())
        .setReady(IndexHeads.isReady(state))
        .setIndexedRows(state.getIndexedRows())
        .setSkippedRows(state.getSkippedRows())
        .setOversizedRows(state.getOversizedRows())
        .setEntryBytes(state.getEntryBytes());
  }
}

package io.capstan.server.cluster.usage;

import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.RowStore;
import io.capstan.v1.Keyspace;
import java.util.List;
import java.util.function.Function;

/** The rows that this node holds completely. Implementations are thread-safe. */
public interface LocalRows {
  RowStore store(Keyspace keyspace);

  /** Returns each keyspace's holdings, as they are at the time of this call. */
  Function<Keyspace, List<Holding>> holdings(ClusterState state);
}

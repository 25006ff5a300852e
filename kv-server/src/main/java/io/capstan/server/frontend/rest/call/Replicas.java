package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.util.List;

/** The placement of a key, as reported to clients. */
public final class Replicas {
  private Replicas() {}

  /** Returns the ids of the nodes that hold a key. */
  public static List<String> of(ClusterState state, Keyspace keyspace, ByteString key) {
    return keyspace.getMode() == Mode.MODE_EVENTUAL
        ? state.holdersOfSlice(KeySlices.ofUserKey(keyspace, key)).all()
        : state.shardOf(keyspace, key.toByteArray()).getReplicasList();
  }
}

package io.capstan.server.node;

import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.server.testing.FormedClusters;
import io.capstan.v1.Node;
import java.util.List;

/** A cluster of three nodes, {@code n1} to {@code n3}, that all hold its one slice. */
public final class ThreeHolders {
  public static final List<String> IDS = List.of("n1", "n2", "n3");

  /** The incarnation of its EVENTUAL keyspace. */
  public static final int KEYSPACE = 2;

  private ThreeHolders() {}

  public static ClusterMetadata metadata() {
    Bootstrap.Builder bootstrap =
        Bootstrap.newBuilder().setClusterId("test").setStrongShards(1).setReplication(3);
    for (String id : IDS) {
      bootstrap.addNodes(Node.newBuilder().setId(id).setAddress(id).setZone(id).setWeight(100));
    }
    ClusterMetadata formed = FormedClusters.of(bootstrap.build());
    return formed.toBuilder().clearSlices().addSlices(formed.getSlices(0)).build();
  }
}

package io.capstan.client.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RouterTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  private record OpenFrameAt(String open) implements Router.Load {
    @Override
    public int inFlight(String address) {
      return 0;
    }

    @Override
    public boolean hasOpenFrame(String address) {
      return address.equals(open);
    }
  }

  /** Returns the nodes that many requests go to, in a shard that n1 leads. */
  private static Set<String> chosen(String open, Optional<String> preferred, Affinity affinity) {
    return chosen(1, NODES, open, preferred, affinity);
  }

  private static Set<String> chosen(
      int shards,
      List<String> replicas,
      String open,
      Optional<String> preferred,
      Affinity affinity) {
    var cluster = GetClusterResponse.newBuilder();
    NODES.forEach(id -> cluster.addNodes(Node.newBuilder().setId(id).setAddress(id)));
    for (int id = 0; id < shards; id++) {
      cluster
          .addShardsBuilder()
          .setId(id)
          .addAllReplicas(replicas)
          .addAllNextReplicas(NODES)
          .setLeader(NODES.get(id));
    }
    ClusterView view = new ClusterView(cluster.build());
    Router router =
        new Router(
            new Leaders(),
            new NodeHealths(() -> 0, (address, responding) -> {}),
            new OpenFrameAt(open),
            new Router.Preference(preferred, Optional.empty()),
            new Locality(""));
    return IntStream.range(0, 50)
        .mapToObj(i -> router.route(view, Target.shard(0), affinity, List.of()))
        .map(node -> node.orElseThrow().getId())
        .collect(Collectors.toSet());
  }

  @Test
  void aLeaderThatIsNotYetAListedReplicaIsUsed() {
    assertEquals(
        Set.of("n1"), chosen(1, List.of("n2", "n3"), "", Optional.empty(), Affinity.LEADER));
  }

  @Test
  void aRequestJoinsAnOpenFrameAndIsSpreadOtherwise() {
    assertEquals(Set.of("n3"), chosen("n3", Optional.empty(), Affinity.ANY));
    assertEquals(Set.copyOf(NODES), chosen("", Optional.empty(), Affinity.ANY));
  }

  @Test
  void withAShardPerNodeASessionReadJoinsItsLeadersOpenFrame() {
    assertEquals(Set.of("n1"), chosen(3, NODES, "n1", Optional.empty(), Affinity.ANY_LEADER_LAST));
    assertEquals(
        Set.of("n2", "n3"), chosen(3, NODES, "", Optional.empty(), Affinity.ANY_LEADER_LAST));
  }

  @Test
  void anOpenFrameOverridesNeitherThePreferenceNorTheAffinity() {
    assertEquals(Set.of("n2"), chosen("n3", Optional.of("n2"), Affinity.ANY_LEADER_FIRST));
    assertEquals(Set.of("n1"), chosen("n3", Optional.empty(), Affinity.ANY_LEADER_FIRST));
    assertEquals(Set.of("n2", "n3"), chosen("n1", Optional.empty(), Affinity.ANY_LEADER_LAST));
  }
}

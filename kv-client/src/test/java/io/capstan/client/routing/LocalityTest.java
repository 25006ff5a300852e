package io.capstan.client.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.capstan.runtime.Randoms;
import io.capstan.runtime.Timers;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Tests the choice of nodes by distance. Each region has one node of the same name. */
class LocalityTest {
  private static final List<String> NODES = List.of("ap", "us", "eu");

  private final Map<String, Integer> millis = new HashMap<>(Map.of("eu", 1, "us", 70, "ap", 180));
  private final List<Runnable> due = new ArrayList<>();
  private long nanos;

  private static ClusterView view(List<String> regions) {
    var cluster = GetClusterResponse.newBuilder();
    regions.forEach(name -> cluster.addNodesBuilder().setId(name).setAddress(name).setRegion(name));
    cluster.addShardsBuilder().addAllReplicas(regions);
    return new ClusterView(cluster.build());
  }

  private RegionProbes probes(Locality locality) {
    Timers timers =
        (delay, task) -> {
          due.add(task);
          return () -> due.remove(task);
        };
    return new RegionProbes(locality, this::ping, () -> nanos, timers, Randoms.seeded(1));
  }

  private CompletionStage<?> ping(String address) {
    Integer delay = millis.get(address);
    if (delay == null) {
      return CompletableFuture.failedFuture(new IllegalStateException("cut off"));
    }
    nanos += delay * 1_000_000L;
    return CompletableFuture.allOf();
  }

  private List<String> orderAfterProbes(Locality locality) {
    for (int i = 0; i < 2 * NODES.size() && !due.isEmpty(); i++) {
      due.remove(0).run();
    }
    return locality.byDistance(view(NODES).nodes()).stream().map(Node::getId).toList();
  }

  @Test
  void regionsAreOrderedByRoundTripAndASilentOneComesLastUntilItResponds() {
    Locality locality = new Locality("");
    probes(locality).viewArrived(view(NODES));
    assertEquals(List.of("eu", "us", "ap"), orderAfterProbes(locality));
    assertEquals(180_000_000, locality.longestNanos());

    millis.remove("eu");
    assertEquals(List.of("us", "ap", "eu"), orderAfterProbes(locality));
    millis.put("eu", 1);
    assertEquals(List.of("eu", "us", "ap"), orderAfterProbes(locality));
  }

  @Test
  void theOwnRegionComesFirstAndProbesEndWithTheOtherRegions() {
    Locality locality = new Locality("ap");
    RegionProbes probes = probes(locality);
    probes.viewArrived(view(NODES));
    assertEquals(List.of("ap", "eu", "us"), orderAfterProbes(locality));

    probes.viewArrived(view(List.of("ap")));
    assertEquals(NODES, orderAfterProbes(locality));
    assertEquals(List.of(), due);
    assertEquals(0, locality.longestNanos());
  }

  @Test
  void silentSeedsDelayNeitherTheFirstViewNorALaterOne() {
    Set<String> responding = new HashSet<>(Set.of("us"));
    var views =
        new ClusterViews(
            NODES,
            new Locality("eu"),
            address ->
                responding.contains(address)
                    ? CompletableFuture.completedFuture(view(NODES).toProto())
                    : new CompletableFuture<>(),
            view -> {});
    assertNotNull(views.refresh().getNow(null));

    responding.clear();
    responding.add("eu");
    assertNotNull(views.refresh().getNow(null));
  }
}

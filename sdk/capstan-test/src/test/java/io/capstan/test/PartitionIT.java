package io.capstan.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.Capstan;
import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import io.capstan.Quorum;
import io.capstan.UnavailableException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Tests the annotation, and a client that is confined to one side of a partition. */
@Tag("slow")
@Tag("tools")
@CapstanCluster(shards = 2)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PartitionIT {
  private static final KeyspaceSpec CARTS =
      KeyspaceSpec.eventual("carts")
          .siblings()
          .readQuorum(Quorum.ONE)
          .writeQuorum(Quorum.ONE)
          .defaultLevel(Level.EVENTUAL);

  @Test
  @Order(1)
  void anInstanceStartsOnTheIsolatedSideAndUsesOnlyEventualKeyspaces(TestCluster cluster) {
    cluster.keyspaces().ensure(CARTS);
    cluster.cutOff("n3");
    cluster.keyspaces().ensure(KeyspaceSpec.strong("orders"));
    cluster.client().keyspace("orders").put("1", "tea");

    try (Capstan isolated = confinedTo(cluster, "n3")) {
      isolated.keyspaces().ensure(CARTS);
      isolated.keyspace("carts").sets().add("ann", "tea");
      assertEquals(Set.of("tea"), isolated.keyspace("carts").sets().get("ann"));

      var stock = isolated.keyspace("strong").at(Level.STRONG).within(Duration.ofSeconds(2));
      assertThrows(UnavailableException.class, () -> stock.get("tea"));
    }
    cluster.kill("n2");
  }

  @Test
  @Order(2)
  void theNextTestHasTheSameDataWithoutTheFaults(TestCluster cluster) {
    for (String node : cluster.nodes()) {
      try (Capstan client = confinedTo(cluster, node)) {
        client.keyspaces().ensure(KeyspaceSpec.strong("orders"));
        assertEquals(Optional.of("tea"), client.keyspace("orders").at(Level.STRONG).get("1"));
      }
    }
  }

  private static Capstan confinedTo(TestCluster cluster, String node) {
    return Capstan.builder()
        .seeds(cluster.address(node))
        .seedsOnly()
        .deadline(Duration.ofMinutes(1))
        .build();
  }
}

package io.capstan.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.Capstan;
import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the packaged jar, with none of the nodes' libraries on the class path. */
class NestedJarsIT {
  @RegisterExtension static final TestCluster CLUSTER = TestCluster.start(1);

  @AfterAll
  static void stop() {
    CLUSTER.close();
    assertThrows(IllegalStateException.class, CLUSTER::seeds);
  }

  @Test
  void aNodeRunsFromTheNestedJars() {
    assertThrows(ClassNotFoundException.class, () -> Class.forName("io.capstan.server.Main"));
    assertNull(getClass().getResource("/logback.xml"));

    CLUSTER.keyspaces().ensure(KeyspaceSpec.eventual("carts").siblings());
    var carts = CLUSTER.client().keyspace("carts").sets();
    carts.add("ann", "tea");

    assertEquals(Set.of("tea"), carts.get("ann"));
    assertEquals(List.of(CLUSTER.address("n1")), CLUSTER.seeds());
  }

  /** Caffeine loads classes by name, which shading could remove. */
  @Test
  @Timeout(120)
  void theNearCacheWorksInTheShadedClient() {
    CLUSTER.keyspaces().ensure(KeyspaceSpec.strong("prices").feed(Duration.ofHours(1)));
    var builder = Capstan.builder().seeds(CLUSTER.seeds()).deadline(Duration.ofMinutes(1));
    try (Capstan client = builder.nearCache("prices", 1 << 20).build()) {
      while (client.nearCaches().get(0).hits() == 0) {
        assertEquals(Optional.empty(), client.keyspace("prices").at(Level.EVENTUAL).get("tea"));
      }
    }
  }

  @Test
  void invalidArgumentsAreRefused() {
    assertThrows(IllegalArgumentException.class, () -> CLUSTER.kill("n2"));
    assertThrows(IllegalArgumentException.class, () -> TestCluster.start(0));
    assertThrows(IllegalArgumentException.class, () -> TestCluster.start(1, "replication"));
  }
}

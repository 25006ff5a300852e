package io.capstan.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.KeyspaceSpec;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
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

  @Test
  void invalidArgumentsAreRefused() {
    assertThrows(IllegalArgumentException.class, () -> CLUSTER.kill("n2"));
    assertThrows(IllegalArgumentException.class, () -> TestCluster.start(0));
    assertThrows(IllegalArgumentException.class, () -> TestCluster.start(1, "replication"));
  }
}

package io.capstan.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.node.Substitutes;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NoWriteBackTest {
  /** Returns the value on n1 after a read that found a newer row on n2. */
  private static String leftOnFirst(Substitutes mode) {
    try (ThreeReplicas replicas = new ThreeReplicas(mode)) {
      replicas.write("k", ThreeReplicas.row(1, "old"), 3).toCompletableFuture().join();
      replicas.away.addAll(Set.of("n1", "n3"));
      replicas.write("k", ThreeReplicas.row(2, "new"), 1).toCompletableFuture().join();
      replicas.away.clear();
      String read = value(replicas.read("k", 2, SessionFloor.NONE).row());
      assertEquals("new", read);
      return value(replicas.held("n1", "k"));
    }
  }

  private static String value(Optional<io.capstan.server.core.Row> row) {
    return row.orElseThrow().payload().toStringUtf8();
  }

  @Test
  void onlyTheBrokenCoordinatorSkipsReadRepair() {
    assertEquals("old", leftOnFirst(new NoWriteBack()));
    assertEquals("new", leftOnFirst(Substitutes.NONE));
  }
}

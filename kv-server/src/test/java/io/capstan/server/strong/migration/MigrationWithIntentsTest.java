package io.capstan.server.strong.migration;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.capstan.log.v1.Command;
import io.capstan.server.core.Commands;
import io.capstan.v1.SliceRange;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class MigrationWithIntentsTest {
  @Test
  void aMigrationWaitsForAnIntentAndCarriesItsWrite() {
    MemoryCluster cluster = new MemoryCluster(2);
    int source = cluster.ownerOf("k");
    SliceRange slices = cluster.latest().layout().initialSlices(source);
    var command = Command.newBuilder();
    command
        .getTransactionBuilder()
        .setPrepare(true)
        .addStepsBuilder()
        .setKeyspaceIncarnation(MemoryCluster.KEYSPACE)
        .setSlice(slices.getFirst())
        .setWrite(Commands.put("k", "v"));
    long index = cluster.apply(source, command.build()).getNumber();
    command
        .getTransactionBuilder()
        .clearSteps()
        .setResolve(index)
        .setVersion(Commands.version(index, 0));
    AtomicInteger steps = new AtomicInteger();
    cluster.betweenSteps =
        () -> {
          if (steps.incrementAndGet() == 200) {
            cluster.apply(source, command.build());
          }
        };

    cluster.migrate(source, 1 - source, slices);

    assertNotNull(cluster.stored(1 - source, MemoryCluster.KEYSPACE, "k"));
    assertNull(cluster.stored(source, MemoryCluster.KEYSPACE, "k"));
  }
}

package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.server.node.Seams;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The requests of release 2's backup tool, in a cluster where no node holds all shards. */
@Tag("slow")
@Timeout(300)
class Release2BackupTest {
  @TempDir private Path root;
  private Bank bank;

  @BeforeEach
  void start() throws IOException {
    bank = new Bank(root, 3, Seams.system(), "--strong-shards=3", "--replication=2");
    IntStream.range(0, 3).forEach(shard -> bank.balance("strong", bank.accountIn(shard)));
  }

  @AfterEach
  void stop() {
    bank.close();
  }

  @Test
  void overlappingBackupsEachGetTheStateAtTheirStartEvenIfANodeFails() throws IOException {
    try (var first = new Release2Tool(bank, root.resolve("first"))) {
      bank.run(0, "keyspace", "create", "other"); // ends the epoch, as tombstone GC does
      String node = first.copy(0, "");
      transfer(); // the cluster's first write across shards
      try (var second = new Release2Tool(bank, root.resolve("second"))) {
        second.copy(0, "");
        transfer();
        bank.stop(node);
        for (int shard : List.of(1, 2)) {
          first.copy(shard, node);
          second.copy(shard, node);
        }
      }
      bank.restart(node);
    }

    assertEquals(List.of(0L, 0L, 0L), restored("first"));
    assertEquals(List.of(-3L, 1L, 2L), restored("second"));
  }

  @Test
  void aNodeThatLostItsCheckpointDoesNotProvideALaterOne() throws IOException {
    try (var tool = new Release2Tool(bank, root.resolve("copy"))) {
      transfer();
      tool.copy(0, "");
      String node = bank.cluster().shards().get(1).getReplicas(0);
      transfer();
      bank.stop(node);
      bank.restart(node);
      transfer();

      var refusal = assertThrows(CapstanException.class, () -> tool.copy(1, ""));

      assertTrue(
          refusal.error().getMessage().contains("no consistent checkpoint"), refusal::toString);
      tool.copy(1, node);
      tool.copy(2, node);
    }
    assertEquals(List.of(-3L, 1L, 2L), restored("copy"));
  }

  @Test
  void aRestartOfAllNodesFailsTheRunningBackupButNotTheNext() throws IOException {
    List<String> nodes = List.of("n0", "n1", "n2");
    try (var tool = new Release2Tool(bank, root.resolve("first"))) {
      tool.copy(0, "");
      nodes.forEach(bank::stop);
      for (String node : nodes) {
        bank.restart(node);
      }
      transfer();

      assertThrows(CapstanException.class, () -> tool.copy(1, ""));
    }
    try (var tool = new Release2Tool(bank, root.resolve("second"))) {
      tool.copy(1, "");
    }
  }

  private void transfer() {
    bank.transfer(bank.accountIn(0), bank.accountIn(1), 1);
    bank.transfer(bank.accountIn(0), bank.accountIn(2), 2);
  }

  private List<Long> restored(String name) {
    bank.restore(name);
    return Stream.of(0, 1, 2).map(shard -> bank.balance(name, bank.accountIn(shard))).toList();
  }
}

package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.node.Seams;
import io.capstan.v1.ShardPolicyState.Activation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores to a new cluster, of a backup with a pin, a history and the shard policy off. */
@Tag("slow")
@Timeout(300)
class SettingsRestoreTest {
  @TempDir private static Path source;
  @TempDir private Path root;

  @BeforeAll
  static void backUp() throws IOException {
    try (Bank bank = new Bank(source, 1, Seams.system())) {
      bank.run(0, "keyspace", "alter", "strong", "--pin");
      bank.run(0, "keyspace", "create", "events", "--history", "1h");
      bank.run(0, "admin", "shard", "policy", "off");
      bank.transfer(0, 1, 5);
      bank.backUp("copy");
    }
  }

  @Test
  void aNewClusterGetsThePinAndThePolicy() throws IOException {
    try (Bank bank = new Bank(root, 1, Seams.system())) {
      String partial = restore(bank, 0, "-k", "strong", "--as", "old");
      assertEquals(Activation.ACTIVATION_ON, activation(bank));

      String whole = restore(bank, 0);

      assertTrue(isPinned(bank));
      assertEquals(Activation.ACTIVATION_OFF, activation(bank));
      assertTrue(partial.contains(bank.suggested("admin shard policy", "off")), partial);
      assertFalse(whole.contains("warning"), whole);
    }
  }

  @Test
  void settingsThatCannotBeAppliedAreNeverDroppedSilently() throws IOException {
    try (Bank bank = new Bank(root, 1, Seams.system(), "--strong-shards=2", "--replication=2")) {
      bank.run(0, "keyspace", "create", "events", "--history", "1m");
      bank.split(0);
      bank.awaitShards(3);

      String output = restore(bank, 0, "--overwrite");
      for (String part :
          List.of(
              "without its pin", "history retention", "span, is 2", "count is 3", "factor is 2")) {
        assertTrue(output.contains(part), () -> part + " is not in " + output);
      }
      restore(bank, 0, "--replace");
      assertTrue(isPinned(bank));
    }
  }

  @Test
  void anEmptyKeyspaceIsRecreatedWithThePinAfterASplit() throws IOException {
    try (Bank bank = new Bank(root, 1, Seams.system())) {
      bank.split(0);
      bank.awaitShards(2);

      String output = restore(bank, 0);

      assertTrue(isPinned(bank), output);
      assertEquals(5, bank.balance("strong", 1));
      assertFalse(bank.run(0, "keyspace", "list").contains("restoring"));
    }
  }

  private static String restore(Bank bank, int exit, String... options) {
    var command = Stream.of("backup", "restore", source.resolve("copy").toString());
    return bank.run(exit, Stream.concat(command, Stream.of(options)).toArray(String[]::new));
  }

  private static boolean isPinned(Bank bank) {
    return bank.cluster().keyspace("strong").orElseThrow().getPinned();
  }

  private static Activation activation(Bank bank) {
    return bank.cluster().toProto().getShardPolicy().getActivation();
  }
}

package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.server.testing.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a lock whose keyspace is replaced by a backup in which the lock was held. */
@Tag("slow")
@Timeout(300)
class RestoredLockTest {
  private static final Duration HOUR = Duration.ofHours(1);

  @Test
  void aHoldFromBeforeARestoreGuardsNothing(@TempDir Path root) throws IOException {
    String backups = root.resolve("backups").toString();
    try (TestNode node = new TestNode(root.resolve("node"))) {
      node.start();
      try (Capstan client =
          Capstan.builder().seeds(node.address).deadline(Duration.ofMinutes(1)).build()) {
        client.keyspaces().ensure(KeyspaceSpec.strong("locks").hashTags());
        FencedLock lock = client.keyspace("locks").lock("billing", HOUR);
        Hold old = lock.acquire();
        guardedPut(client, old, "before");

        kv(node, "backup", "create", backups);
        kv(node, "backup", "restore", backups, "-k", "locks", "--replace");

        assertThrows(LockLostException.class, () -> guardedPut(client, old, "after"));
        assertEquals(
            Optional.of("before"), client.keyspace("strong").at(Level.STRONG).get("invoice"));

        assertTrue(lock.tryAcquire(Duration.ZERO).isEmpty(), "the restored lock is still taken");
        client.keyspace("locks").delete("{billing}lock/capstan.alive"); // as its expiry would
        try (Hold next = lock.acquire()) {
          assertTrue(next.token() > old.token());
          guardedPut(client, next, "next");
          assertThrows(LockLostException.class, () -> guardedPut(client, old, "after"));
        }
      }
    }
  }

  private static void guardedPut(Capstan client, Hold hold, String value) {
    client.transact(tx -> {
      tx.require(hold);
      tx.put(client.keyspace("strong"), "invoice", value);
    });
  }

  private static void kv(TestNode node, String... words) {
    var output = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(output),
            new PrintStream(output, true, UTF_8),
            Terminal.Interactive.NONE,
            Map.of());
    var connection = Stream.of("--server", node.address, "--timeout", "1m");
    String[] command = Stream.concat(Stream.of(words), connection).toArray(String[]::new);
    assertEquals(0, Kv.run(terminal, command), () -> output.toString(UTF_8));
  }
}

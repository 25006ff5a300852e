package io.capstan.jepsen.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Keyspace;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.lab.load.Ledger;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Clients that write each row of a keyspace once and then read it back. Not thread-safe. */
final class RowTraffic {
  private static final int CLIENTS = 2;
  private static final Duration PAUSE = Duration.ofMillis(50);

  /** Makes a value as long as its key. */
  private static final int PADDING_BYTES = 14;

  private final Keyspace rows;
  private final Ledger ledger;
  private final LoadDriver driver;
  private final Queue<String> faults = new ConcurrentLinkedQueue<>();

  RowTraffic(Keyspace rows) {
    this.rows = rows;
    this.ledger = new Ledger(rows.async()::put, PADDING_BYTES);
    this.driver = new LoadDriver("upgrade-" + rows.name());
    for (int i = 0; i < CLIENTS; i++) {
      String client = "client-" + i;
      driver.startClosedLoop(PAUSE, number -> writeAndRead("%s-%06d".formatted(client, number)));
    }
  }

  private void writeAndRead(String key) {
    try {
      var unused = ledger.write(key, 1).toCompletableFuture().join();
      if (rows.get(key.getBytes(UTF_8)).value().isEmpty()) {
        faults.add("%s %s: not found after an acknowledged write".formatted(rows.name(), key));
      }
    } catch (CompletionException | CapstanException failure) {
      faults.add(
          "%s %s: %s".formatted(rows.name(), key, CapstanException.from(failure).getMessage()));
    }
  }

  String keyspace() {
    return rows.name();
  }

  Ledger ledger() {
    return ledger;
  }

  /** Stops the clients, and describes failed requests and rows missing right after their write. */
  List<String> stop() {
    driver.stop();
    return List.copyOf(faults);
  }
}

package io.capstan.jepsen.lab.load;

import io.capstan.client.Keyspace;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.lab.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;

/** Clients that each overwrite one row with rising numbers to detect loss. Not thread-safe. */
public final class RowWriters implements AutoCloseable {
  private static final int PADDING_BYTES = 1_000;

  private final LoadDriver driver = new LoadDriver("lab-writer");
  private final Map<Keyspace, Ledger> ledgers = new LinkedHashMap<>();

  /** Starts the clients for a keyspace. Call once per keyspace. */
  public void start(Keyspace rows, int clients) {
    Ledger ledger = new Ledger(rows.async()::put, PADDING_BYTES);
    ledgers.put(rows, ledger);
    for (int i = 0; i < clients; i++) {
      String key = "client-" + i;
      driver.startClosedLoop(Duration.ZERO, number -> write(ledger, key, number + 1));
    }
  }

  private static void write(Ledger ledger, String key, long version) {
    try {
      var unused = ledger.write(key, version).toCompletableFuture().join();
    } catch (CompletionException e) {
      // The ledger allows for a failed write that takes effect. Any other exception is a bug.
      if (!(e.getCause() instanceof CapstanException)) {
        throw e;
      }
    }
  }

  public void stop() {
    driver.stop();
  }

  @Override
  public void close() {
    stop();
  }

  /** Reads every row and returns the verdict. */
  public Outcome outcome() {
    List<String> faults = new ArrayList<>();
    ledgers.forEach((rows, ledger) -> faults.addAll(ledger.lost(rows)));
    return new Outcome(
        ledgers.values().stream().mapToLong(Ledger::acknowledged).sum(),
        faults.isEmpty() ? "whole" : "lost",
        faults.isEmpty(),
        Map.of("missing", String.join("; ", faults)));
  }
}

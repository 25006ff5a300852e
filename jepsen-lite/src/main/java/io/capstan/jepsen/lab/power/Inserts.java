package io.capstan.jepsen.lab.power;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.lab.load.Ledger;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;

/**
 * Clients that insert rows into a STRONG and an EVENTUAL keyspace. No row is written twice, so a
 * later write cannot hide a lost one. One thread at a time may call the methods.
 */
final class Inserts implements AutoCloseable {
  /** The STRONG keyspace, which has a change feed. */
  static final String STRONG = "orders";

  static final String EVENTUAL = "eventual";

  /** A record of this size spans several sectors, so it can lose its middle. */
  private static final int VALUE_BYTES = 2_000;

  private static final int CLIENTS = 4;
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int WRITES_BETWEEN_FAILURES = 100;
  private static final Duration RESUME_MAX = Duration.ofMinutes(1);

  private final CapstanClient client;
  private final LoadDriver driver = new LoadDriver("power-writer");
  private final Map<String, Ledger> ledgers = new TreeMap<>();

  /** Creates the STRONG keyspace, and starts the clients. */
  Inserts(CapstanClient client) {
    this.client = client;
    CreateKeyspaceRequest request =
        CreateKeyspaceRequest.newBuilder()
            .setName(STRONG)
            .setMode(Mode.MODE_STRONG)
            .setFeedRetentionMillis(Duration.ofHours(1).toMillis())
            .build();
    Keyspaces.ensure(client, STRONG, () -> client.admin().createKeyspace(request));
    for (String keyspace : List.of(STRONG, EVENTUAL)) {
      Ledger ledger = new Ledger(client.keyspaceAsync(keyspace)::put, VALUE_BYTES);
      ledgers.put(keyspace, ledger);
      for (int i = 0; i < CLIENTS; i++) {
        String prefix = "client-" + i + "-";
        driver.startClosedLoop(PAUSE, number -> insert(ledger, prefix + number));
      }
    }
  }

  private static void insert(Ledger ledger, String key) {
    try {
      var unused = ledger.write(key, 1).toCompletableFuture().join();
    } catch (CompletionException e) {
      // The ledger allows for a failed write that takes effect. Any other exception is a bug.
      if (!(e.getCause() instanceof CapstanException)) {
        throw e;
      }
    }
  }

  /** Blocks until both keyspaces have acknowledged further writes. */
  void awaitProgress() {
    Map<String, Long> goals = new TreeMap<>();
    ledgers.forEach((name, each) -> goals.put(name, each.acknowledged() + WRITES_BETWEEN_FAILURES));
    goals.forEach((name, goal) ->
        Await.system()
            .until(
                () -> name + " accepts writes",
                RESUME_MAX,
                () -> ledger(name).acknowledged() >= goal));
  }

  Ledger ledger(String keyspace) {
    return Objects.requireNonNull(ledgers.get(keyspace));
  }

  long acknowledged() {
    return ledgers.values().stream().mapToLong(Ledger::acknowledged).sum();
  }

  /** Describes each acknowledged write that a keyspace lacks. Call {@link #stop} first. */
  List<String> lost(String keyspace) {
    Keyspace rows = client.keyspace(keyspace);
    if (keyspace.equals(STRONG)) {
      // In the writers' session, a read would wait for the log entries that were lost.
      rows = rows.in(client.newSession()).with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
    }
    return ledger(keyspace).lost(rows);
  }

  void stop() {
    driver.stop();
  }

  @Override
  public void close() {
    stop();
  }
}

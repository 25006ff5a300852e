package io.capstan.jepsen.lab.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Clients that put, delete and get keys of an EVENTUAL keyspace at quorum MAJORITY. Each client
 * owns its keys, so it knows which values a read may return. Not thread-safe.
 */
public final class DeletingClients {
  private static final int CLIENTS = 6;
  private static final int KEYS_EACH = 50;

  /** The pause between requests. Many tombstones become eligible for GC before being rewritten. */
  private static final Duration REQUEST_PAUSE = Duration.ofMillis(150);

  private static final int FAULTS_MAX = 1_000;
  private static final String FIRST = "first value";
  private static final Duration FILLED_WITHIN = Duration.ofMinutes(2);

  private static final RequestOptions MAJORITY =
      RequestOptions.DEFAULT
          .withLevel(Level.EVENTUAL)
          .withQuorum(Quorum.MAJORITY)
          .withDeadline(Duration.ofSeconds(2));

  private final Keyspace rows;
  private final long begun = Ticker.system().nanos();
  private final List<Client> clients = new ArrayList<>();
  private final LoadDriver driver = new LoadDriver("lab-client");
  private final Queue<String> faults = new ConcurrentLinkedQueue<>();
  private final AtomicLong acknowledged = new AtomicLong();

  public DeletingClients(CapstanClient client, long seed) {
    rows = client.keyspace("eventual").with(MAJORITY);
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(new Client(i, Randoms.seeded(seed * CLIENTS + i)));
    }
  }

  /** Writes an initial value for every key to all replicas. Call before {@link #start}. */
  public void fill() throws InterruptedException {
    List<KnownKey> keys = keys().toList();
    AsyncKeyspace all = rows.with(MAJORITY.withQuorum(Quorum.ALL)).async();
    new BulkLoader(CLIENTS, FILLED_WITHIN)
        .writeUntilAcknowledged(
            keys.size(), i -> all.put(keys.get(i).name().getBytes(UTF_8), FIRST.getBytes(UTF_8)));
    keys.forEach(key -> key.recordAcknowledged(FIRST));
  }

  public void start() {
    clients.forEach(client -> driver.startClosedLoop(REQUEST_PAUSE, number -> client.request()));
  }

  private Stream<KnownKey> keys() {
    return clients.stream().flatMap(client -> client.keys.stream());
  }

  private final class Client {
    private final RandomGenerator random;
    private final List<KnownKey> keys = new ArrayList<>();
    private long writes;

    Client(int number, RandomGenerator random) {
      this.random = random;
      for (int i = 0; i < KEYS_EACH; i++) {
        keys.add(new KnownKey("client-%d-key-%d".formatted(number, i)));
      }
    }

    void request() {
      KnownKey key = keys.get(random.nextInt(keys.size()));
      switch (random.nextInt(5)) {
        case 0, 1 -> write(key, "value-" + ++writes);
        case 2, 3 -> write(key, KnownKey.NONE);
        default -> read(key);
      }
    }
  }

  private void write(KnownKey key, String value) {
    byte[] name = key.name().getBytes(UTF_8);
    double at = elapsedSeconds();
    try {
      boolean superseded =
          value.equals(KnownKey.NONE)
              ? rows.delete(name).value().superseded()
              : rows.put(name, value.getBytes(UTF_8)).value().superseded();
      key.recordAcknowledged(value);
      acknowledged.incrementAndGet();
      logEvent(key, at, value, "acknowledged");
      if (superseded) {
        recordAnomaly(
            "%s: write of '%s' was superseded, although the key has only one writer"
                .formatted(key.name(), value));
      }
    } catch (CapstanException e) {
      if (!e.failure().definite()) {
        key.recordUnknown(value);
      }
      logEvent(key, at, value, e.failure().name());
    }
  }

  private void read(KnownKey key) {
    double at = elapsedSeconds();
    try {
      check(key, at, readValue(key));
    } catch (CapstanException e) {
      logEvent(key, at, "read", e.failure().name());
    }
  }

  private void check(KnownKey key, double at, String read) {
    logEvent(key, at, read, "read");
    key.anomaly(read).ifPresent(this::recordAnomaly);
  }

  private String readValue(KnownKey key) {
    return rows.get(key.name().getBytes(UTF_8))
        .value()
        .map(value -> new String(value.bytes(), UTF_8))
        .orElse(KnownKey.NONE);
  }

  private void recordAnomaly(String fault) {
    if (faults.size() < FAULTS_MAX) {
      faults.add(String.format(Locale.ROOT, "%.3f s: %s", elapsedSeconds(), fault));
    }
  }

  private void logEvent(KnownKey key, double at, String value, String outcome) {
    key.logEvent(
        String.format(Locale.ROOT, "%.3f to %.3f s: %s %s", at, elapsedSeconds(), value, outcome));
  }

  /** Returns the seconds elapsed since this object was created. */
  public double elapsedSeconds() {
    return (Ticker.system().nanos() - begun) / 1e9;
  }

  public long acknowledged() {
    return acknowledged.get();
  }

  public void stop() {
    driver.stop();
  }

  /**
   * Reads and checks every key. Call after {@link #stop}.
   *
   * @throws IllegalStateException if a key cannot be read
   */
  public void readAll() {
    keys()
        .forEach(key ->
            check(
                key, elapsedSeconds(), Retried.get(key.name() + " is read", () -> readValue(key))));
  }

  /** Returns the number of keys that are definitely deleted. Call after {@link #stop}. */
  public long deletedKeys() {
    return keys().filter(KnownKey::isDeleted).count();
  }

  /** Returns a timestamped description of each anomaly. */
  public Collection<String> anomalies() {
    return List.copyOf(faults);
  }

  /** Returns the recent history of each key that has an anomaly. */
  public String keyHistories() {
    StringBuilder histories = new StringBuilder();
    for (Client client : clients) {
      client.keys.stream()
          .filter(key -> faults.stream().anyMatch(fault -> fault.contains(key.name() + ":")))
          .forEach(key -> histories.append(key.history()));
    }
    return histories.toString();
  }
}

package io.capstan.jepsen.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Clients that write each row of a keyspace once and then read it back.
 *
 * <p>Thread safety: not thread-safe.
 */
final class RowTraffic {
  private static final int CLIENTS = 2;
  private static final Duration PAUSE = Duration.ofMillis(50);

  private final Keyspace rows;
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final Queue<String> faults = new ConcurrentLinkedQueue<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean stopped;

  private RowTraffic(Keyspace rows) {
    this.rows = rows;
  }

  /**
   * Starts the clients.
   *
   * @param reads the request options, which set the consistency level of reads
   */
  static RowTraffic start(CapstanClient client, String keyspace, RequestOptions reads) {
    RowTraffic traffic = new RowTraffic(client.keyspace(keyspace).with(reads));
    for (int i = 0; i < CLIENTS; i++) {
      String name = "client-" + i;
      traffic.threads.add(
          Threads.start("upgrade-%s-%d".formatted(keyspace, i), () -> traffic.run(name)));
    }
    return traffic;
  }

  private void run(String client) {
    Poll poll = new Poll(Ticker.system(), PAUSE);
    for (int number = 0; !stopped && poll.pause(); number++) {
      String key = "%s-%06d".formatted(client, number);
      try {
        var unused = rows.put(key.getBytes(UTF_8), key.getBytes(UTF_8));
        acknowledged.add(key);
        if (rows.get(key.getBytes(UTF_8)).value().isEmpty()) {
          faults.add("%s %s: not found after an acknowledged write".formatted(rows.name(), key));
        }
      } catch (CapstanException failure) {
        faults.add("%s %s: %s".formatted(rows.name(), key, failure.getMessage()));
      }
    }
  }

  String keyspace() {
    return rows.name();
  }

  /** Returns the number of acknowledged writes so far. */
  int size() {
    return acknowledged.size();
  }

  /**
   * Returns descriptions of failed requests and of rows that were missing right after being
   * written.
   */
  List<String> faults() {
    return List.copyOf(faults);
  }

  /** Stops the clients and waits for them to exit. */
  void stop() throws InterruptedException {
    stopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }

  /** Returns the acknowledged keys that are not in {@code found}. */
  List<String> missing(Set<String> found) {
    return acknowledged.stream().filter(key -> !found.contains(key)).sorted().toList();
  }
}

package io.capstan.jepsen.lab;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import java.util.stream.IntStream;

/**
 * Clients on one side of a partition that write unique values to a few keys, at a steady rate. Each
 * write has a session of its own, so no writer has seen the row that it replaces (protocols.md
 * Q11).
 *
 * <p>Thread safety: for one thread.
 */
final class BlindWriters implements AutoCloseable {
  static final List<String> KEYS = IntStream.range(0, 7).mapToObj(i -> "key-" + i).toList();

  private static final double PER_SECOND = 15;
  private static final Duration ANSWERED_WITHIN = Duration.ofSeconds(10);

  private final SideClients clients;
  private final SteadyLoad load;
  private SteadyLoad.Stretch counted;

  /**
   * Starts them.
   *
   * @param name begins each value; other writers have other names
   * @param clients are closed with this
   * @param acknowledged gets the writes that were, from any thread
   */
  BlindWriters(String name, SideClients clients, Set<Losers.Write> acknowledged) {
    this.clients = clients;
    load = new SteadyLoad(writes(name, clients.each(), acknowledged), PER_SECOND, Ticker.system());
    counted = load.begin();
  }

  private static LongFunction<CompletionStage<?>> writes(
      String name, List<CapstanClient> clients, Set<Losers.Write> acknowledged) {
    return number -> {
      CapstanClient client = clients.get((int) (number % clients.size()));
      var write = new Losers.Write(KEYS.get((int) (number % KEYS.size())), name + "-" + number);
      return SideClients.atOne(client)
          .in(client.newSession())
          .put(write.key().getBytes(UTF_8), write.value().getBytes(UTF_8))
          .thenRun(() -> acknowledged.add(write));
    };
  }

  /** Counts anew, from now on. */
  void begin() {
    counted = load.begin();
  }

  /** How many of the counted writes were acknowledged. */
  long served() {
    return counted.served();
  }

  /** Sends no more, and waits for the answers. */
  @Override
  public void close() throws InterruptedException {
    load.close();
    counted.awaitAnswers(ANSWERED_WITHIN);
    clients.close();
  }
}

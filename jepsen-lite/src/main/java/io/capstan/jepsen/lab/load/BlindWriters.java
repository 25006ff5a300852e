package io.capstan.jepsen.lab.load;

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
 * Clients on one side of a partition that write unique values to a few keys at a fixed rate. Each
 * write uses a new session, so no writer has seen the row that it replaces (conflicts.md Q11). Not
 * thread-safe.
 */
public final class BlindWriters implements AutoCloseable {
  public static final List<String> KEYS = IntStream.range(0, 7).mapToObj(i -> "key-" + i).toList();

  private static final double PER_SECOND = 15;
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

  private final SideClients clients;
  private final SteadyLoad load;

  /**
   * Starts the writers.
   *
   * @param name the prefix of each value; must be unique among writers
   * @param clients the clients to use, closed by {@link #close}
   * @param acknowledged receives the acknowledged writes; must be thread-safe
   */
  public BlindWriters(String name, SideClients clients, Set<LosingWrites.Write> acknowledged) {
    this.clients = clients;
    load = new SteadyLoad(writes(name, clients.all(), acknowledged), PER_SECOND, Ticker.system());
  }

  private static LongFunction<CompletionStage<?>> writes(
      String name, List<CapstanClient> clients, Set<LosingWrites.Write> acknowledged) {
    return number -> {
      CapstanClient client = clients.get((int) (number % clients.size()));
      var write =
          new LosingWrites.Write(KEYS.get((int) (number % KEYS.size())), name + "-" + number);
      return SideClients.atQuorumOne(client)
          .in(client.newSession())
          .put(write.key().getBytes(UTF_8), write.value().getBytes(UTF_8))
          .thenRun(() -> acknowledged.add(write));
    };
  }

  /** Starts a new measurement window. */
  public void startWindow() {
    var unused = load.startWindow();
  }

  /** Returns the number of acknowledged writes in the current measurement window. */
  public long served() {
    return load.currentWindow().served();
  }

  /** Stops sending and waits for the outstanding responses. */
  @Override
  public void close() {
    try (clients) {
      load.close();
      load.currentWindow().awaitResponses(RESPONSE_TIMEOUT);
    }
  }
}

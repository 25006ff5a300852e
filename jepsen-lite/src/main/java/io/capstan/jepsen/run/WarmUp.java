package io.capstan.jepsen.run;

import io.capstan.client.shell.CommandFailed;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.store.Target;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Request;
import io.capstan.jepsen.workload.Workload;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * The unrecorded load before a run, on keys that no lane reads. It lets the nodes JIT-compile their
 * hot code, and measures the rate that the store sustains on this machine. {@link Throughput}
 * decides when a client is added and when the warm-up ends. Not thread-safe.
 */
final class WarmUp {
  private final Target target;
  private final Workload workload;
  private final Planner planner;
  private final Ticker ticker;
  private final Consumer<String> progress;
  private final LongAdder served = new LongAdder();
  private final LoadDriver driver = new LoadDriver("jepsen-warm-up");

  WarmUp(
      Target target, Workload workload, Planner planner, Ticker ticker, Consumer<String> progress) {
    this.target = target;
    this.workload = workload;
    this.planner = planner;
    this.ticker = ticker;
    this.progress = progress;
  }

  /**
   * Sends requests until the store is warm.
   *
   * @param needsVerdict whether to abort if the store is too slow for a VALID verdict
   * @return the plan, at a lower rate and stretched if the store cannot sustain the planned rate
   * @throws CommandFailed if the run is aborted
   */
  Plan run(List<Lane> lanes, List<String> nodes, boolean needsVerdict) {
    Throughput measured;
    try {
      measured = measure(lanes, nodes);
    } finally {
      driver.stop();
    }
    if (measured.isWarm()) {
      return planner.plan();
    }
    int rate = measured.sustainableRate();
    Optional<Plan> fitted = planner.atRate(rate);
    if (fitted.isEmpty() && needsVerdict) {
      throw tooSlow(rate);
    }
    Plan plan = planner.plan();
    Plan slower = fitted.orElseGet(() -> plan.stretched(Math.max(1, rate), plan.length(), 1));
    progress.accept(
        "this machine is slow: each lane sends %d requests per second, for %d s"
            .formatted(slower.ratePerLane(), slower.length().toSeconds()));
    return slower;
  }

  private CommandFailed tooSlow(int rate) {
    return CommandFailed.unavailable(
        "the store sustains %d requests per second on each lane, too few for a verdict within %d s"
            .formatted(rate, planner.limit(Math.max(1, rate)).toSeconds()),
        "use fewer --lanes or --nodes, or stop other programs on this machine");
  }

  private Throughput measure(List<Lane> lanes, List<String> nodes) {
    Throughput measured = new Throughput(planner, List.of());
    int clients = 0;
    while (!measured.isOver() && !driver.hasFailed()) {
      if (measured.hasRoom(clients)) {
        int client = clients++;
        lanes.forEach(lane -> driver.start(() -> runClient(lane, client, nodes)));
      }
      long now = servedInASecond();
      progress.accept("warming up: %d requests per second".formatted(now));
      measured = measured.with(now);
    }
    return measured;
  }

  private long servedInASecond() {
    long before = served.sum();
    long startNanos = ticker.nanos();
    Await.sleep(Duration.ofSeconds(1));
    return (served.sum() - before) * TimeUnit.SECONDS.toNanos(1) / (ticker.nanos() - startNanos);
  }

  private void runClient(Lane lane, int client, List<String> nodes) {
    Workload.Requests requests = workload.on(lane).requests(client, nodes, Randoms.seeded(client));
    try (StoreClient store = target.client(lane)) {
      while (driver.isRunning()) {
        Request next = requests.next();
        Request warmUpRequest =
            new Request(next.operation(), "warm-up:" + next.key(), next.value(), next.node());
        if (store.call(warmUpRequest.prefixedWith(lane)).type() == Event.Type.OK) {
          served.increment();
        }
      }
    }
  }
}

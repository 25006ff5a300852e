package io.capstan.client.routing;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The background requests that measure a {@link Locality}, with one node of each region. Ordinary
 * responses cannot, because they include waits for other nodes. Nothing runs unless the cluster has
 * several regions. Thread-safe.
 */
public final class RegionProbes {
  private static final Duration INTERVAL = Duration.ofSeconds(3);
  private static final Duration FOLLOW_UP = Duration.ofMillis(50);

  /** The consecutive failures, each at the next node, after which a region counts as silent. */
  private static final int FAILURES_TO_SILENCE = 2;

  /** The responses of a node that are followed up at once, because the first few are slow. */
  private static final int WARM_UP = 3;

  private final Locality locality;
  private final Function<String, CompletionStage<?>> ping;
  private final Ticker ticker;
  private final Timers timers;
  private final RandomGenerator random;

  // Guarded by this.
  private final Set<String> probed = new HashSet<>();
  private @Nullable ClusterView latest;

  /** Creates idle probes. {@code ping} sends a request to an address, with its own timeout. */
  public RegionProbes(
      Locality locality,
      Function<String, CompletionStage<?>> ping,
      Ticker ticker,
      Timers timers,
      RandomGenerator random) {
    this.locality = locality;
    this.ping = ping;
    this.ticker = ticker;
    this.timers = timers;
    this.random = random;
  }

  public synchronized void viewArrived(ClusterView view) {
    if (latest != null && view.epoch() < latest.epoch()) {
      return;
    }
    latest = view;
    for (String region : regions(view)) {
      if (probed.add(region)) {
        new Probe(region).sendAfter(FOLLOW_UP);
      }
    }
  }

  private static List<String> regions(ClusterView view) {
    return view.regions().size() > 1 ? view.regions() : List.of();
  }

  /** Returns a region's nodes, or none if its probe must end. */
  private synchronized List<Node> nodesToProbe(String region) {
    if (latest != null && regions(latest).contains(region)) {
      return latest.nodes().stream().filter(node -> node.getRegion().equals(region)).toList();
    }
    probed.remove(region);
    locality.retain(List.copyOf(probed));
    return List.of();
  }

  /** The requests to one region, of which one runs at a time. */
  private final class Probe {
    private final String region;
    private int cursor = random.nextInt();
    private long responses;
    private long failures;

    Probe(String region) {
      this.region = region;
    }

    void sendAfter(Duration delay) {
      try {
        timers.schedule(delay, this::send);
      } catch (RejectedExecutionException closed) {
        // The probe ends with its client.
      }
    }

    private void send() {
      List<Node> nodes = nodesToProbe(region);
      if (nodes.isEmpty()) {
        return;
      }
      long sentNanos = ticker.nanos();
      Futures.onCompletion(
          ping.apply(nodes.get(Math.floorMod(cursor, nodes.size())).getAddress()),
          (response, failure) ->
              sendAfter(failure == null ? answered(ticker.nanos() - sentNanos) : failed()));
    }

    private Duration answered(long nanos) {
      failures = 0;
      if (responses++ > 0) { // the first includes the time to connect
        locality.measured(region, nanos);
      }
      return responses <= WARM_UP ? FOLLOW_UP : INTERVAL;
    }

    private Duration failed() {
      cursor++;
      responses = 0;
      if (++failures < FAILURES_TO_SILENCE) {
        return FOLLOW_UP;
      }
      locality.unanswered(region);
      return INTERVAL;
    }
  }
}

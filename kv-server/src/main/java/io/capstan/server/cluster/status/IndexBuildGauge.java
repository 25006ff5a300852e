package io.capstan.server.cluster.status;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.IndexState;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.v1.Keyspace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The metric of stalled index builds. It compares the cursors of this node's replicas from one
 * scrape to the next, so it does not depend on the task that drives the builds. Thread-safe.
 */
public final class IndexBuildGauge {
  private final Supplier<ClusterState> cluster;
  private final IntFunction<Optional<Map<Integer, IndexHead>>> heads;
  private final Ticker ticker;

  /** The time of the first scrape that found each of the current positions. */
  private Map<Position, Long> sinceNanos = Map.of();

  private record Position(int keyspace, int shard, List<ByteString> cursors) {}

  /**
   * Creates the gauge.
   *
   * @param heads returns a shard's indexes by keyspace, or empty if this node has no replica of it
   */
  public IndexBuildGauge(
      Supplier<ClusterState> cluster,
      IntFunction<Optional<Map<Integer, IndexHead>>> heads,
      Ticker ticker) {
    this.cluster = cluster;
    this.heads = heads;
    this.ticker = ticker;
  }

  public void watch(Metrics metrics) {
    metrics.watchByKeyspace(Metric.INDEX_BUILD_IDLE, this::idleSeconds, Math::max);
  }

  /** Returns the longest idle time of each keyspace with indexes, which is 0 once all are ready. */
  synchronized Map<String, Long> idleSeconds() {
    ClusterState state = cluster.get();
    long now = ticker.nanos();
    Map<Position, Long> current = new HashMap<>();
    Map<String, Long> idle = new HashMap<>();
    for (Keyspace keyspace : state.visibleKeyspaces()) {
      if (keyspace.getIndexes().getIndexesCount() > 0) {
        long earliest = now;
        for (Position position : unfinished(state, keyspace)) {
          long since = sinceNanos.getOrDefault(position, now);
          current.put(position, since);
          earliest = Math.min(earliest, since);
        }
        idle.put(keyspace.getName(), TimeUnit.NANOSECONDS.toSeconds(now - earliest));
      }
    }
    sinceNanos = current;
    return idle;
  }

  private List<Position> unfinished(ClusterState state, Keyspace keyspace) {
    int incarnation = keyspace.getIncarnation();
    return state.layout().parts(keyspace).stream()
        .map(Part::shard)
        .flatMap(shard ->
            heads.apply(shard.getId()).stream()
                .map(local -> cursors(keyspace, local.get(incarnation)))
                .filter(cursors -> !cursors.isEmpty())
                .map(cursors -> new Position(incarnation, shard.getId(), cursors)))
        .toList();
  }

  /** Returns the cursors of the unfinished builds, including those that have not started. */
  private static List<ByteString> cursors(Keyspace keyspace, @Nullable IndexHead head) {
    return keyspace.getIndexes().getIndexesList().stream()
        .map(index -> Optional.ofNullable(IndexHeads.state(head, index)))
        .filter(state -> !IndexHeads.isReady(state.orElse(null)))
        .map(state -> state.map(IndexState::getCursor).orElse(ByteString.EMPTY))
        .toList();
  }
}

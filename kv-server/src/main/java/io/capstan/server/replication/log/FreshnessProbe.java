package io.capstan.server.replication.log;

import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.FreshnessResponse.GroupIndex;
import io.capstan.runtime.Flushes;
import io.capstan.server.replication.ReplicaRuntime;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A periodic probe that maintains the staleness bounds of this node's replicas (protocols.md R10).
 *
 * <p>At a fixed interval, regardless of read traffic, it sends each leader one request covering all
 * shards that the leader leads. For shards led by this node, it confirms leadership directly.
 * Thread-safe.
 */
public final class FreshnessProbe implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FreshnessProbe.class);
  private static final long TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();

  private final String nodeId;
  private final String clusterId;
  private final Supplier<? extends Collection<StrongShard>> shards;
  private final PeerFreshness peers;
  private final ReplicaRuntime runtime;
  private final Set<String> probesInFlight = ConcurrentHashMap.newKeySet();
  private @Nullable Future<?> timer;

  public FreshnessProbe(
      String nodeId,
      String clusterId,
      Supplier<? extends Collection<StrongShard>> shards,
      PeerFreshness peers,
      ReplicaRuntime runtime) {
    this.nodeId = nodeId;
    this.clusterId = clusterId;
    this.shards = shards;
    this.peers = peers;
    this.runtime = runtime;
  }

  public synchronized void start(Duration interval) {
    if (timer != null) {
      throw new IllegalStateException("already started");
    }
    timer =
        runtime
            .timers()
            .scheduleWithFixedDelay(this::probeSafely, 0, interval.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public synchronized void close() {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  /** Probes and logs any exception, which would otherwise cancel the periodic task. */
  private void probeSafely() {
    try {
      Flushes.after(this::probe);
    } catch (RuntimeException e) {
      LOG.error("A freshness probe failed", e);
    }
  }

  void probe() {
    Map<String, List<StrongShard>> byLeader =
        shards.get().stream().collect(Collectors.groupingBy(shard -> shard.group().leaderNodeId()));
    byLeader.forEach(
        (leader, led) -> {
          if (leader.equals(nodeId)) {
            led.forEach(this::confirmSelf);
          } else if (!leader.isEmpty()) {
            sendProbe(leader, led);
          }
        });
  }

  private void confirmSelf(StrongShard shard) {
    Staleness.Mark mark = shard.staleness().mark();
    shard
        .reads()
        .confirmByTerm(runtime.ticker().nanos() + TIMEOUT_NANOS)
        .thenAccept(point -> shard.staleness().proved(mark));
  }

  private void sendProbe(String leader, List<StrongShard> led) {
    if (!probesInFlight.add(leader)) {
      return; // The previous probe is still in flight.
    }
    FreshnessRequest request =
        FreshnessRequest.newBuilder()
            .setClusterId(clusterId)
            .setFrom(nodeId)
            .setNonce(runtime.random().nextLong())
            .addAllGroups(led.stream().map(shard -> shard.group().lineage()).toList())
            .build();
    // Mark before sending, so that the leader's commit index is at least as recent as the marks.
    Map<Long, Probed> marks = new HashMap<>();
    led.forEach(
        shard -> marks.put(shard.group().lineage(), new Probed(shard, shard.staleness().mark())));
    peers
        .freshness(leader, request)
        .whenComplete(
            (response, failure) -> {
              probesInFlight.remove(leader);
              if (response != null && response.getNonce() == request.getNonce()) {
                onResponse(response, marks::get);
              }
            });
  }

  private void onResponse(FreshnessResponse response, Function<Long, @Nullable Probed> marks) {
    for (GroupIndex index : response.getIndicesList()) {
      Probed probed = marks.apply(index.getGroup());
      if (probed != null && index.getConfirmed()) {
        probed
            .shard()
            .group()
            .awaitApplied(index.getIndex(), runtime.ticker().nanos() + TIMEOUT_NANOS)
            .thenAccept(applied -> probed.shard().staleness().proved(probed.mark()));
      }
    }
  }

  private record Probed(StrongShard shard, Staleness.Mark mark) {}
}

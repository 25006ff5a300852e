package io.capstan.server.strong.request;

import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.FreshnessResponse.GroupIndex;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Sweeper;
import io.capstan.server.strong.log.ReplicaRuntime;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The probe that maintains the staleness bounds of this node's replicas (reads.md R10).
 *
 * <p>A replica is probed as soon as its bound is in demand ({@link FreshnessDemand}), and then at a
 * fixed interval until the demand ends. Each round sends each leader one request for all of its
 * shards. For shards led by this node, it confirms leadership directly. Thread-safe.
 */
public final class FreshnessProbe implements AutoCloseable {

  private static final long TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();

  private final String nodeId;
  private final String clusterId;
  private final Supplier<? extends Collection<StrongShard>> shards;
  private final PeerFreshness peers;
  private final ReplicaRuntime runtime;
  private final Set<Target> probesInFlight = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Sweeper rounds;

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

  /** Starts probing: all replicas if {@code continuous}, and otherwise those in demand. */
  public synchronized void start(Duration interval, boolean continuous) {
    if (rounds != null) {
      throw new IllegalStateException("already started");
    }
    Sweeper sweeper =
        new Sweeper(
            runtime.timers(),
            interval.toMillis(),
            () -> rounds != null && (continuous || !inDemand().isEmpty()),
            () -> round(continuous));
    rounds = sweeper;
    sweeper.soon();
  }

  /** Probes a replica whose bound has just come into demand, and resumes the rounds. */
  public void wake(StrongShard shard) {
    Sweeper sweeper = rounds;
    if (sweeper != null) {
      // The probe must not inherit the gRPC context, and thus the deadline, of the read.
      runtime.replies().execute(() -> probe(List.of(shard)));
      sweeper.soon();
    }
  }

  @Override
  public synchronized void close() {
    rounds = null;
  }

  private void round(boolean continuous) {
    if (rounds == null) {
      return;
    }
    if (continuous) {
      shards
          .get()
          .forEach(StrongShard::requestFreshness); // so that no read waits for a first proof
      Flushes.after(this::probe);
    } else {
      shards.get().forEach(shard -> shard.demand().expire());
      Flushes.after(() -> probe(inDemand()));
    }
  }

  private List<StrongShard> inDemand() {
    return shards.get().stream().filter(shard -> shard.demand().isActive()).toList();
  }

  /** Probes all replicas once, regardless of demand. */
  void probe() {
    probe(shards.get());
  }

  private void probe(Collection<StrongShard> replicas) {
    Map<String, List<StrongShard>> byLeader =
        replicas.stream().collect(Collectors.groupingBy(shard -> shard.group().leaderNodeId()));
    byLeader.forEach((leader, led) -> {
      if (leader.equals(nodeId)) {
        led.forEach(this::confirmSelf);
      } else if (!leader.isEmpty()) {
        // Probes of a distant leader overlap, or the bound would include a second round trip.
        boolean overlaps = PipelinePolicy.isDistant(runtime.roundTrips().nanos(leader));
        sendProbe(
            leader,
            led.stream()
                .filter(shard -> overlaps || probesInFlight.add(new Target(leader, shard)))
                .toList());
      }
    });
  }

  private long deadlineNanos() {
    return runtime.ticker().nanos() + TIMEOUT_NANOS + 2 * runtime.roundTrips().longestNanos();
  }

  private void confirmSelf(StrongShard shard) {
    Staleness.Mark mark = shard.staleness().mark();
    shard.reads().confirmByTerm(deadlineNanos()).thenAccept(point -> shard.proved(mark));
  }

  private void sendProbe(String leader, List<StrongShard> led) {
    if (led.isEmpty()) {
      return; // The previous probe is still in flight.
    }
    // Mark first, so that the terms and the leader's commit index are at least as recent.
    Map<Long, Probed> marks = new HashMap<>();
    led.forEach(
        shard -> marks.put(shard.group().lineage(), new Probed(shard, shard.staleness().mark())));
    FreshnessRequest request =
        FreshnessRequest.newBuilder()
            .setClusterId(clusterId)
            .setFrom(nodeId)
            .setNonce(runtime.random().nextLong())
            .addAllGroups(led.stream().map(shard -> shard.group().lineage()).toList())
            .addAllTerms(led.stream().map(shard -> TermCheckHandler.term(shard.group())).toList())
            .build();
    peers
        .freshness(leader, request)
        .whenComplete((response, failure) -> {
          led.forEach(shard -> probesInFlight.remove(new Target(leader, shard)));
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
            .awaitApplied(index.getIndex(), deadlineNanos())
            .thenAccept(applied -> probed.shard().proved(probed.mark()));
      }
    }
  }

  private record Target(String leader, StrongShard shard) {}

  private record Probed(StrongShard shard, Staleness.Mark mark) {}
}

package io.capstan.server.eventual.slice;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.protocol.Feature;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.crdt.LargeStates;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.remote.AntiEntropyTraffic;
import io.capstan.server.eventual.remote.RemoteReplica;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.Placements;
import io.capstan.server.transport.ReplicaPeers;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The other nodes' replicas of EVENTUAL keyspaces. Each request carries this node's epoch, and a
 * rejection of that epoch is reported to {@link Placements}. Thread-safe.
 */
public final class RemoteReplicas {
  private final String self;
  private final RoundTrips roundTrips;
  private final ReplicaPeers links;
  private final MembershipView view;
  private final Placements placements;
  private final Ticker ticker;
  private final Executor workers;
  private final Map<String, RemoteReplica> clients = new ConcurrentHashMap<>();
  private final Map<String, Replica> plain = new ConcurrentHashMap<>();
  private final Map<String, Replica> compared = new ConcurrentHashMap<>();
  private final AntiEntropyTraffic comparedBytes = new AntiEntropyTraffic();

  public RemoteReplicas(
      String self,
      RoundTrips roundTrips,
      ReplicaPeers links,
      MembershipView view,
      Placements placements,
      Ticker ticker,
      Executor workers) {
    this.self = self;
    this.roundTrips = roundTrips;
    this.workers = workers;
    this.links = links;
    this.view = view;
    this.placements = placements;
    this.ticker = ticker;
  }

  public Replica of(String node) {
    return plain.computeIfAbsent(node, each -> new LargeStates(client(each), workers));
  }

  RemoteReplica client(String node) {
    return clients.computeIfAbsent(node, each -> remote(each, request -> send(each, request)));
  }

  /**
   * Returns a node's region if both nodes have one and they differ, and otherwise an empty string.
   */
  public String distantRegion(String node) {
    ClusterState state = view.get();
    String own = state.regionOf(self);
    String region = state.regionOf(node);
    return own.isEmpty() || own.equals(region) || !state.supports(Feature.REGIONS) ? "" : region;
  }

  /** Returns a node's {@link Replica#distanceNanos}. */
  public long distanceNanos(String node) {
    return distantRegion(node).isEmpty() ? 0 : Math.max(1, roundTrips.nanos(node));
  }

  /** Returns a node's replica for anti-entropy, with its traffic counted. Never empty. */
  public Optional<Replica> forComparison(String node) {
    return Optional.of(
        compared.computeIfAbsent(
            node, each -> remote(each, comparedBytes.counting(request -> send(each, request)))));
  }

  /** Returns the bytes that anti-entropy has sent and received since the node started. */
  public long comparedBytes() {
    return comparedBytes.total();
  }

  /** Adds rows that were received in bulk or sent through a relay to {@link #comparedBytes}. */
  public void countCopied(long bytes) {
    comparedBytes.add(bytes);
  }

  private RemoteReplica remote(
      String node, Function<ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peer) {
    return new RemoteReplica(
        () -> links.isReachable(node), () -> distanceNanos(node), peer, ticker);
  }

  private CompletionStage<ReplicaAnswer> send(String node, ReplicaRequest.Builder request) {
    return sendUnchanged(node, request.setEpoch(view.get().epoch()));
  }

  CompletionStage<ReplicaAnswer> sendUnchanged(String node, ReplicaRequest.Builder request) {
    return links
        .replicate(node, request)
        .whenComplete((answer, failure) -> reportStaleEpoch(failure));
  }

  private void reportStaleEpoch(@Nullable Throwable failure) {
    if (failure != null && CapstanException.from(failure).failure() == Failure.EPOCH_STALE) {
      placements.refused();
    }
  }
}

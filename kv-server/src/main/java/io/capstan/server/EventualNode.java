package io.capstan.server;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.coordinator.Request;
import io.capstan.server.coordinator.Response;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.quorum.ClosedStamps;
import io.capstan.server.replication.quorum.Completeness;
import io.capstan.server.replication.quorum.Patience;
import io.capstan.server.replication.quorum.PeerClocks;
import io.capstan.server.replication.quorum.ReplicaRequests;
import io.capstan.server.storage.RowStore;
import io.capstan.server.tracing.Tracing;
import io.capstan.server.transport.ReplicaPeers;
import io.capstan.v1.Keyspace;
import io.capstan.v1.OperationHeader;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.LongFunction;

/**
 * The part of a node that serves EVENTUAL keyspaces, wired as {@link Node} wires it, on a machine
 * that somebody else makes up: for simulations.
 *
 * <p>Thread safety: as the machine's threads allow.
 */
public final class EventualNode {
  private final MembershipView view = new MembershipView();
  private final EventualShards shards;
  private final ReplicaRequests requests;
  private final SliceMoves moves;
  private final SliceTransfers transfers;

  /**
   * What the node runs on.
   *
   * @param rows on its disk
   * @param clockOf asks another node for its clock
   * @param closed up to when old rows are not taken any more
   * @param decisions what the cluster decides
   * @param epochs asks the other nodes how much they know of the cluster
   * @param fetch asks for an epoch that somebody knows, which {@link #know} then brings
   * @param threads runs everything that the node does by itself
   * @param waiting how one of these threads waits for another node
   */
  public record Machine(
      RowStore rows,
      Completeness completeness,
      ClosedStamps closed,
      Decisions decisions,
      KnownEpochs epochs,
      LongFunction<CompletionStage<?>> fetch,
      ReplicaPeers peers,
      Function<String, CompletionStage<Long>> clockOf,
      ReplicaRuntime runtime,
      ScheduledExecutorService threads,
      Patience.Waiting waiting) {}

  /** Starts a node that knows its cluster already. */
  public EventualNode(
      ServerConfig config, Machine machine, ClusterMetadata cluster, Substitutes substitutes) {
    view.advance(cluster);
    view.fetchBy(machine.fetch());
    ScheduledExecutorService threads = machine.threads();
    shards =
        new EventualShards(
            config,
            machine.rows(),
            machine.completeness(),
            machine.closed(),
            machine.decisions(),
            Optional::empty,
            Optional::empty,
            () -> Long.MAX_VALUE,
            view,
            machine.peers(),
            new PeerClocks(
                () -> view.others(config.node().id()),
                machine.clockOf(),
                machine.runtime().clock(),
                machine.runtime().ticker(),
                machine.runtime().timers()),
            machine.runtime(),
            Tracing.OFF,
            new EventualThreads(
                threads,
                threads,
                threads,
                threads,
                threads,
                threads,
                threads,
                threads,
                threads,
                machine.waiting()),
            substitutes);
    requests = shards.requests();
    Ticker ticker = machine.runtime().ticker();
    Strain strain = new Strain(threads, ticker); // no request ever waits for a thread
    moves = new SliceMoves(view, machine.decisions(), machine.epochs(), strain, ticker);
    transfers =
        shards.transfers(
            machine.decisions(),
            machine.epochs(),
            new Patience(config.timeouts().requestDeadlineMax(), machine.waiting()),
            strain,
            substitutes);
    view.listen(state -> threads.execute(this::moveSlices));
  }

  /**
   * Has slices take the steps of their moves that are due. The node does so by itself when it hears
   * of a state; for what fails, or has to wait, this is called at intervals.
   */
  public void moveSlices() {
    moves.run();
    transfers.run();
  }

  /** The node hears of a state of its cluster. */
  public void know(ClusterMetadata state) {
    view.advance(state);
  }

  /** Carries out a client's request. The stage never fails: a refusal is an outcome. */
  public CompletionStage<Response> execute(Request request) {
    CompletionStage<Response> response;
    try {
      ClusterState state = view.get();
      OperationHeader header = request.header();
      Keyspace keyspace = state.keyspace(header.getKeyspace(), header.getKeyspaceIncarnation());
      response = shards.operations().execute(state, keyspace, request);
    } catch (RuntimeException refusal) {
      response = CompletableFuture.failedFuture(refusal);
    }
    return response.exceptionally(
        failure -> Response.refused(CapstanException.from(failure).error()));
  }

  /** Answers another node. */
  public CompletionStage<ReplicaAnswer> answer(ReplicaRequest request) {
    return requests.answer(request);
  }

  /** Rows kept for other nodes, by node. */
  public Map<String, Long> hints() {
    return shards.hints();
  }

  /** Why the node should get no requests now; empty: it should. */
  public Optional<String> notReady() {
    return shards.failure().or(shards::incomplete).or(shards::notReady);
  }
}

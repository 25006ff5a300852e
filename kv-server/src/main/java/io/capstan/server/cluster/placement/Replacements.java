package io.capstan.server.cluster.placement;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Hellos;
import io.capstan.server.metadata.MemberChanges;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.Topology;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Automatic replacement of an unresponsive member by a spare, if the operator has enabled it. Only
 * the leader of the metadata group decides, which prevents conflicting replacements.
 *
 * <p>The replaced node remains a member without data, so it can return and be added again.
 *
 * <p>Thread safety: {@link #run} is called by one thread at a time.
 */
public final class Replacements {
  private static final Logger LOG = LoggerFactory.getLogger(Replacements.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** A longer gap between probes means that this node itself may have been paused. */
  private static final Duration GAP_MAX = Duration.ofSeconds(8);

  private final Duration after;
  private final RaftHost host;
  private final MembershipView view;
  private final PeerClient peers;
  private final MemberChanges changes;
  private final Ticker ticker;
  private final AtomicBoolean busy = new AtomicBoolean();
  private UnresponsiveNodes unresponsive;
  private volatile long lastProbeNanos;

  /** Creates the task. It replaces members unresponsive for {@code after}; zero disables it. */
  public Replacements(
      Duration after,
      RaftHost host,
      MembershipView view,
      PeerClient peers,
      MemberChanges changes,
      Ticker ticker) {
    this.after = after;
    this.host = host;
    this.view = view;
    this.peers = peers;
    this.changes = changes;
    this.ticker = ticker;
    this.unresponsive = new UnresponsiveNodes(after, ticker);
    this.lastProbeNanos = ticker.nanos();
  }

  /** Probes the members and starts a replacement if due. Called periodically; never blocks. */
  void run() {
    ClusterState state = view.get();
    long since = ticker.nanos() - lastProbeNanos;
    if (after.isZero()
        || !leads(state)
        || since < INTERVAL.toNanos()
        || !busy.compareAndSet(false, true)) {
      return;
    }
    if (since > GAP_MAX.toNanos()) {
      unresponsive = new UnresponsiveNodes(after, ticker);
    }
    lastProbeNanos = ticker.nanos();
    UnresponsiveNodes detector = unresponsive;
    Futures.onCompletion(
        Hellos.of(peers, state.nodes())
            .thenCompose(hellos -> replace(state, hellos.keySet(), detector)),
        (done, failure) -> {
          busy.set(false);
          if (failure != null) {
            LOG.info("No node can be replaced now: {}", failure.getMessage());
          }
        });
  }

  private boolean leads(ClusterState state) {
    return state.formed()
        && host.group(state.metadataGroup().getLineage()).filter(RaftGroup::leads).isPresent();
  }

  private CompletionStage<?> replace(
      ClusterState state, Set<String> responsive, UnresponsiveNodes detector) {
    detector.note(state.nodes(), responsive);
    Optional<Node> lost =
        state.nodes().stream()
            .filter(state::holdsShare)
            .filter(node -> detector.isLost(node.getId()))
            .filter(node -> spare(state, responsive, node).isPresent())
            .findFirst();
    Optional<Node> spare = lost.flatMap(node -> spare(state, responsive, node));
    boolean late = ticker.nanos() - lastProbeNanos > GAP_MAX.toNanos();
    if (spare.isEmpty() || late || !leads(state)) {
      return CompletableFuture.completedFuture(null);
    }
    String from = lost.get().getId();
    String to = spare.get().getId();
    ChangeNodesRequest request =
        ChangeNodesRequest.newBuilder()
            .addChanges(Change.newBuilder().setId(from).setDuty(Duty.DUTY_LEAVES))
            .addChanges(Change.newBuilder().setId(to).setDuty(Duty.DUTY_HOLDS))
            .build();
    return changes
        .change(request)
        .thenAccept(planned ->
            LOG.warn(
                "Node {} has been unresponsive for {} s; replacing it with {}",
                from,
                after.toSeconds(),
                to));
  }

  /**
   * Returns a responsive spare in the lost node's region, preferably in its zone. Drained nodes are
   * excluded, because an operator wants them empty.
   */
  static Optional<Node> spare(ClusterState state, Set<String> responsive, Node lost) {
    boolean anyRegion = !Topology.isLabeled(state);
    return state.nodes().stream()
        .filter(node -> responsive.contains(node.getId()))
        .filter(node -> node.getDuty() == Duty.DUTY_UNSPECIFIED && !state.holdsShare(node))
        .filter(node -> anyRegion || node.getRegion().equals(lost.getRegion()))
        .min(Comparator.comparing(node -> !node.getZone().equals(lost.getZone())));
  }
}

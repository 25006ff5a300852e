package io.capstan.server.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.peer.v1.ProposeRequest;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Timers;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Node;
import io.capstan.v1.Quorum;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client through which any node proposes metadata changes. It submits a change to the local
 * replica if that leads the metadata group, and forwards it to the leader otherwise. Thread-safe.
 *
 * <p>A change whose leader fails during the proposal has an unknown outcome and is not retried. The
 * caller must inspect the cluster state.
 */
public final class MetadataGroup {
  /** The local replica of the metadata group. */
  public interface Log {
    /** Submits an entry to the local replica. Fails with NOT_LEADER if it is not the leader. */
    CompletionStage<Object> submit(byte[] entry);

    /** Returns the leader's node ID as known to the local replica, or an empty string. */
    String leader();
  }

  private static final int REPLICAS_MAX = 5;
  private static final int TRANSFER_ROUND_TRIPS = 8;
  private static final Duration RETRY_DELAY = Duration.ofMillis(100);

  private final MembershipView view;
  private final PeerClient peers;
  private final Duration timeout;
  private final Timers timers;
  private volatile @Nullable Log local;
  private volatile Consumer<ClusterMetadata> stateListener = metadata -> {};
  private volatile Predicate<Feature> downgradeGuard = feature -> true;

  /** Creates the client, which waits up to {@code timeout} for a committed change to arrive. */
  public MetadataGroup(MembershipView view, PeerClient peers, Duration timeout, Timers timers) {
    this.view = view;
    this.peers = peers;
    this.timeout = timeout;
    this.timers = timers;
  }

  /** Sets the listener for the state in each response from the leader. */
  public void setListener(Consumer<ClusterMetadata> listener) {
    stateListener = listener;
  }

  /** Sets the test of whether this node may log a command that release 1 cannot apply. */
  public void setDowngradeGuard(Predicate<Feature> allows) {
    downgradeGuard = allows;
  }

  /**
   * Returns the size of the metadata group for a cluster of the given size. It is odd, because an
   * even number of replicas would tolerate no additional failure.
   */
  public static int replicas(int nodes) {
    int most = Math.min(nodes, REPLICAS_MAX);
    return most % 2 == 0 ? Math.max(0, most - 1) : most;
  }

  /** Sets the local replica. The log must fail with NOT_A_REPLICA while no replica is running. */
  public void open(Log log) {
    local = log;
  }

  /**
   * Proposes a change. The stage completes once this node knows the resulting state.
   *
   * @return the result; fails with the command's rejection, with UNAVAILABLE if no leader is known,
   *     or with OUTCOME_UNKNOWN
   */
  public CompletionStage<MetadataResult> propose(MetadataCommand command) {
    CompletionStage<MetadataResult> submitted =
        view.get().hasRegions()
            ? submitUntil(
                timers
                    .delay(view.plusRoundTrips(Duration.ZERO, TRANSFER_ROUND_TRIPS))
                    .toCompletableFuture(),
                command)
            : submit(command);
    return submitted.thenCompose(MetadataGroup::refuse).thenCompose(this::awaitEpoch);
  }

  /** Repeats a change that was not logged, to outlast a leadership transfer between regions. */
  private CompletionStage<MetadataResult> submitUntil(
      CompletableFuture<?> end, MetadataCommand command) {
    return submit(command)
        .exceptionallyCompose(failure ->
            end.isDone()
                ? CompletableFuture.failedFuture(failure)
                : orElse(
                    CapstanException.from(failure),
                    () -> timers.delay(RETRY_DELAY).thenCompose(due -> submitUntil(end, command))));
  }

  /**
   * Proposes a change that the given members must support. Fails with VERSION_UNSUPPORTED if any of
   * them does not respond or runs a release that lacks the change.
   */
  public CompletionStage<MetadataResult> proposeTo(List<Node> members, MetadataCommand command) {
    return requireSupport(members, command).thenCompose(supported -> propose(command));
  }

  private CompletionStage<Void> requireSupport(List<Node> members, MetadataCommand command) {
    return Hellos.of(peers, members)
        .thenAccept(hellos ->
            Hellos.requireSupport(members.stream().map(Node::getId).toList(), hellos, command));
  }

  /** Returns true if every member must support the change as soon as it is committed. */
  private static boolean needsAllMembers(MetadataCommand command) {
    return command.getCreateKeyspace().getLinearizableRegister()
        || command.getCreateKeyspace().getSiblings()
        || command.getCreateKeyspace().hasHistory()
        || command.getAlterKeyspace().hasConflictJournal();
  }

  /** Reads the latest state through the log, bypassing the local view. */
  public CompletionStage<ClusterState> latest() {
    // Altering an unnamed keyspace is a no-op: every release can apply the command and rejects it.
    MetadataCommand noOp =
        MetadataCommand.newBuilder()
            .setAlterKeyspace(AlterKeyspaceRequest.getDefaultInstance())
            .build();
    return submit(noOp).thenApply(answer -> new ClusterState(answer.getMetadata()));
  }

  /** Reads the latest state, and fails if the cluster does not have the feature yet. */
  public CompletionStage<ClusterState> latestWith(Feature feature) {
    return latest()
        .thenApply(state -> {
          state.require(feature);
          return state;
        });
  }

  private CompletionStage<MetadataResult> awaitEpoch(MetadataResult done) {
    long epoch = done.getMetadata().getEpoch();
    return timers
        .failAfter(timeout, view.reached(epoch).toCompletableFuture())
        .thenApply(state -> done)
        .exceptionallyCompose(late -> CompletableFuture.failedFuture(notReceived(epoch)));
  }

  private CapstanException notReceived(long epoch) {
    return CapstanException.of(
        Failure.OUTCOME_UNKNOWN,
        "the change was committed in epoch "
            + epoch
            + ", but has not reached this node within "
            + timeout.toMillis()
            + " ms; check the cluster through another node before you repeat the change");
  }

  /**
   * Proposes a change to the local replica only. Fails with NOT_LEADER if this node does not lead
   * the group. Fails with VERSION_UNSUPPORTED if this node can still be downgraded to a release
   * that lacks the change, or if all members must support the change and one does not.
   */
  public CompletionStage<MetadataResult> proposeHere(MetadataCommand command) {
    if (QuorumOptions.in(command).contains(Quorum.UNRECOGNIZED)) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.INVALID_ARGUMENT,
              "the keyspace's quorum is unknown to this release; choose one, majority, all, local-majority or each-majority"));
    }
    Feature feature = MetadataFormats.clusterWide(command);
    if (feature != null && !view.get().supports(feature)) {
      return CompletableFuture.failedFuture(feature.refusal());
    }
    // Every node that handles the change checks, because the originating node may predate the
    // check. A cluster-wide format proves the support of all members, even of those that are down.
    return needsAllMembers(command) && !view.get().supports(Feature.CLUSTER_FORMAT)
        ? requireSupport(view.members(), command).thenCompose(supported -> append(command))
        : append(command);
  }

  private CompletionStage<MetadataResult> append(MetadataCommand command) {
    Log log = local;
    if (log == null) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.NOT_A_REPLICA, "this node holds no replica of the metadata group"));
    }
    Feature feature = MetadataFormats.featureOf(command);
    return feature != null && !command.hasRaiseFormat() && !downgradeGuard.test(feature)
        ? CompletableFuture.failedFuture(feature.refusal())
        : log.submit(MetadataApplier.entry(command)).thenApply(MetadataResult.class::cast);
  }

  private CompletionStage<MetadataResult> submit(MetadataCommand command) {
    return proposeHere(command)
        .handle((done, failure) ->
            failure == null ? CompletableFuture.completedFuture(done) : forward(command, failure))
        .thenCompose(Function.identity())
        .thenApply(done -> {
          stateListener.accept(done.getMetadata());
          return done;
        });
  }

  /** Forwards a locally rejected change to the leader or, if it is unknown, to each member. */
  private CompletionStage<MetadataResult> forward(MetadataCommand command, Throwable failure) {
    CapstanException refusal = CapstanException.from(failure);
    if (refusal.failure() != Failure.NOT_LEADER && refusal.failure() != Failure.NOT_A_REPLICA) {
      return CompletableFuture.failedFuture(refusal);
    }
    Log log = local;
    String leader = log == null ? "" : log.leader();
    // A replica that knows no leader may have been replaced while this node was down.
    return leader.isEmpty() || refusal.failure() == Failure.NOT_A_REPLICA
        ? tryMembers(command, nearestFirst())
        : remote(leader, command);
  }

  /**
   * Returns the members. With regions, the nearest voters come first, since they know the leader.
   */
  private List<String> nearestFirst() {
    ClusterState state = view.get();
    List<String> members = state.nodes().stream().map(Node::getId).toList();
    if (!state.hasRegions()) {
      return members;
    }
    List<String> voters = state.metadataGroup().getReplicasList();
    return members.stream()
        .sorted(
            Comparator.comparing((String node) -> !voters.contains(node))
                .thenComparing(node -> view.roundTrips().nanos(node) == 0)
                .thenComparingLong(view.roundTrips()::nanos))
        .toList();
  }

  private CompletionStage<MetadataResult> tryMembers(
      MetadataCommand command, List<String> members) {
    if (members.isEmpty()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.UNAVAILABLE, "no node that leads the metadata group could be reached"));
    }
    return remote(members.get(0), command)
        .exceptionallyCompose(failure -> {
          CapstanException refusal = CapstanException.from(failure);
          var leaderFirst =
              Comparator.comparing((String node) -> !node.equals(refusal.error().getTryNode()));
          return orElse(
              refusal,
              () -> tryMembers(command, members.stream().skip(1).sorted(leaderFirst).toList()));
        });
  }

  /** Tries another node only after a definite, retryable failure. */
  private static CompletionStage<MetadataResult> orElse(
      CapstanException refusal, Supplier<CompletionStage<MetadataResult>> nextAttempt) {
    return refusal.failure().definite() && refusal.failure().retryable()
        ? nextAttempt.get()
        : CompletableFuture.failedFuture(refusal);
  }

  private CompletionStage<MetadataResult> remote(String node, MetadataCommand command) {
    ProposeRequest request =
        ProposeRequest.newBuilder()
            .setClusterId(view.get().clusterId())
            .setCommand(command.toByteString())
            .build();
    return peers
        .propose(node, request)
        .thenApply(response -> {
          try {
            return MetadataResult.parseFrom(response.getResult());
          } catch (InvalidProtocolBufferException e) {
            throw CapstanException.of(
                Failure.INTERNAL, "node " + node + " returned a corrupt metadata result");
          }
        });
  }

  private static CompletionStage<MetadataResult> refuse(MetadataResult result) {
    return result.hasError()
        ? CompletableFuture.failedFuture(CapstanException.from(result.getError()))
        : CompletableFuture.completedFuture(result);
  }
}

package io.capstan.server.membership;

import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.peer.v1.ProposeRequest;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Changes of the metadata, proposed from any node: at the metadata group's leader, here or there.
 *
 * <p>A change whose leader went away while it was proposed has an unknown outcome and is not
 * proposed again; looking at the cluster tells.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class MetadataGroup {
  /** The local replica of the metadata group. */
  public interface Log {
    /** Submits an entry at the local replica; fails with NOT_LEADER when it does not lead. */
    CompletionStage<Object> submit(byte[] entry);

    /** The id of the leading node as the local replica knows it. Empty: not known. */
    String leader();
  }

  private static final int REPLICAS_MAX = 5;

  private final MembershipView view;
  private final PeerClient peers;
  private final Duration patience;
  private volatile @Nullable Log local;
  private volatile Consumer<ClusterMetadata> told = metadata -> {};
  private volatile Supplier<Optional<CapstanException>> newRefused = Optional::empty;

  /**
   * Makes the proposals of one node.
   *
   * @param patience how long this node may take to hear of a change that was made
   */
  public MetadataGroup(MembershipView view, PeerClient peers, Duration patience) {
    this.view = view;
    this.peers = peers;
    this.patience = patience;
  }

  /** Has this called with every state that the leader answers with. */
  public void tellTo(Consumer<ClusterMetadata> listener) {
    told = listener;
  }

  /** Names who says whether commands are refused that the first release cannot apply. */
  public void refuseNew(Supplier<Optional<CapstanException>> refusal) {
    newRefused = refusal;
  }

  /** How many replicas it has: an odd number, so that one more means one more failure survived. */
  public static int replicas(int nodes) {
    int most = Math.min(nodes, REPLICAS_MAX);
    return most % 2 == 0 ? Math.max(0, most - 1) : most;
  }

  /** Names this node's replica. Without a running one it refuses with NOT_A_REPLICA. */
  public void open(Log log) {
    local = log;
  }

  /**
   * Proposes a change and waits until this node knows of it.
   *
   * @return the result; fails with the refusal, UNAVAILABLE when no leader is known, or
   *     OUTCOME_UNKNOWN
   */
  public CompletionStage<MetadataResult> propose(MetadataCommand command) {
    return submit(command).thenCompose(MetadataGroup::refuse).thenCompose(this::known);
  }

  /**
   * The same for a change that some members have to act by. Fails with VERSION_UNSUPPORTED when one
   * of them does not answer, or runs a release that does not know the change.
   */
  public CompletionStage<MetadataResult> proposeTo(List<Node> members, MetadataCommand command) {
    return knownTo(members, command).thenCompose(known -> propose(command));
  }

  private CompletionStage<Void> knownTo(List<Node> members, MetadataCommand command) {
    return Hellos.of(peers, members)
        .thenAccept(
            hellos ->
                Hellos.requireMetadataFormat(
                    members.stream().map(Node::getId).toList(),
                    hellos,
                    MetadataApplier.entry(command)[0]));
  }

  /** Whether every member has to act by a change, from the moment that it is made. */
  private static boolean concernsAll(MetadataCommand command) {
    return command.getCreateKeyspace().getLinearizableRegister()
        || command.getCreateKeyspace().getSiblings()
        || command.getCreateKeyspace().hasHistory()
        || command.getAlterKeyspace().hasConflictJournal();
  }

  /** The state as the log has it after this call, whatever this node has heard of. */
  public CompletionStage<ClusterState> latest() {
    // A change of no keyspace is refused. Every release can apply it.
    MetadataCommand nothing =
        MetadataCommand.newBuilder()
            .setAlterKeyspace(AlterKeyspaceRequest.getDefaultInstance())
            .build();
    return submit(nothing).thenApply(answer -> new ClusterState(answer.getMetadata()));
  }

  private CompletionStage<MetadataResult> known(MetadataResult done) {
    long epoch = done.getMetadata().getEpoch();
    return view.reached(epoch)
        .toCompletableFuture()
        .orTimeout(patience.toNanos(), TimeUnit.NANOSECONDS)
        .thenApply(state -> done)
        .exceptionallyCompose(late -> CompletableFuture.failedFuture(unheard(epoch)));
  }

  private CapstanException unheard(long epoch) {
    return CapstanException.of(
        Failure.OUTCOME_UNKNOWN,
        "the change was made, with epoch "
            + epoch
            + ", but this node has not heard of it within "
            + patience.toMillis()
            + " ms; look at the cluster through another node before you make it again");
  }

  /**
   * Carries out a change here; fails with NOT_LEADER when this node does not lead the group, and
   * with VERSION_UNSUPPORTED while it can go back to a release that does not know the change, or
   * when every member has to act by the change and one does not know it.
   */
  public CompletionStage<MetadataResult> proposeHere(MetadataCommand command) {
    // Each node that passes a change on asks: the one that the user asked may not know of this.
    return concernsAll(command)
        ? knownTo(view.members(), command).thenCompose(known -> append(command))
        : append(command);
  }

  private CompletionStage<MetadataResult> append(MetadataCommand command) {
    Log log = local;
    if (log == null) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.NOT_A_REPLICA, "this node holds no replica of the metadata group"));
    }
    byte[] entry = MetadataApplier.entry(command);
    Optional<CapstanException> refusal =
        entry[0] == MetadataApplier.FORMAT || command.hasRaiseFormat()
            ? Optional.empty()
            : newRefused.get();
    return refusal.isPresent()
        ? CompletableFuture.failedFuture(refusal.get())
        : log.submit(entry).thenApply(MetadataResult.class::cast);
  }

  private CompletionStage<MetadataResult> submit(MetadataCommand command) {
    return proposeHere(command)
        .handle(
            (done, failure) ->
                failure == null
                    ? CompletableFuture.completedFuture(done)
                    : elsewhere(command, failure))
        .thenCompose(Function.identity())
        .thenApply(
            done -> {
              told.accept(done.getMetadata());
              return done;
            });
  }

  /** Not the leader: one attempt at the node that is, or at one that may know. */
  private CompletionStage<MetadataResult> elsewhere(MetadataCommand command, Throwable failure) {
    CapstanException refusal = CapstanException.from(failure);
    if (refusal.failure() != Failure.NOT_LEADER && refusal.failure() != Failure.NOT_A_REPLICA) {
      return CompletableFuture.failedFuture(refusal);
    }
    Log log = local;
    String leader = log == null ? "" : log.leader();
    // A replica that knows of no leader may have been replaced while it was away.
    return leader.isEmpty() || refusal.failure() == Failure.NOT_A_REPLICA
        ? anyOf(command, 0)
        : remote(leader, command);
  }

  private CompletionStage<MetadataResult> anyOf(MetadataCommand command, int at) {
    if (at >= view.get().nodes().size()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.UNAVAILABLE, "no node that leads the metadata group could be reached"));
    }
    return remote(view.get().nodes().get(at).getId(), command)
        .handle(
            (done, failure) ->
                failure == null
                    ? CompletableFuture.completedFuture(done)
                    : orElse(CapstanException.from(failure), () -> anyOf(command, at + 1)))
        .thenCompose(Function.identity());
  }

  /** Tries elsewhere only what has certainly not happened yet. */
  private static CompletionStage<MetadataResult> orElse(
      CapstanException refusal, Supplier<CompletionStage<MetadataResult>> elsewhere) {
    return refusal.failure().definite() && refusal.failure().retryable()
        ? elsewhere.get()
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
        .thenApply(
            response -> {
              try {
                return MetadataResult.parseFrom(response.getResult());
              } catch (InvalidProtocolBufferException e) {
                throw CapstanException.of(
                    Failure.INTERNAL, "node " + node + " answered a damaged metadata result");
              }
            });
  }

  private static CompletionStage<MetadataResult> refuse(MetadataResult result) {
    return result.hasError()
        ? CompletableFuture.failedFuture(CapstanException.from(result.getError()))
        : CompletableFuture.completedFuture(result);
  }
}

package io.capstan.server.cluster.recovery.online;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.KnownEntriesRequest;
import io.capstan.peer.v1.RecoveryFence;
import io.capstan.runtime.Futures;
import io.capstan.server.bulk.RecordFile;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.RecoveryTransition;
import io.capstan.server.storage.files.IdentityException;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's durable record of the disks that were declared lost, and of the latest recovery's
 * ballot. A node that learns that it is itself among them records that too, and stops. Thread-safe.
 */
public final class Fence {
  private static final Logger LOG = LoggerFactory.getLogger(Fence.class);

  /** Far more runs than a node can have missed. A higher ballot could block all later runs. */
  private static final int BALLOT_STEP_MAX = 1 << 16;

  private final RecordFile file;
  private final Node self;
  private final MembershipView view;
  private final PeerClient peers;
  private final Executor blocking;
  private final Consumer<CapstanException> fatal;
  private RecoveryFence stored; // Guarded by this.

  /** Reads the file, and fences its disks in the view. {@code fatal} stops the node. */
  public Fence(
      RecordFile file,
      Node self,
      MembershipView view,
      PeerClient peers,
      Executor blocking,
      Consumer<CapstanException> fatal)
      throws IOException {
    this.file = file;
    this.self = self;
    this.view = view;
    this.peers = peers;
    this.blocking = blocking;
    this.fatal = fatal;
    stored = file.read(RecoveryFence.parser()).orElse(RecoveryFence.getDefaultInstance());
    view.fence(stored.getLostDisksList());
  }

  synchronized RecoveryFence promises() {
    return stored;
  }

  String peerId() {
    return ClusterState.peerId(self);
  }

  /** Grants a ballot. Each is granted once, so two runs cannot both get it from all survivors. */
  synchronized void raise(long ballot, List<String> disks) throws IOException {
    if (ballot <= stored.getBallot()) {
      throw superseded();
    }
    if (disks.isEmpty() && view.fencedDisks().isEmpty()) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "the step names no lost disk");
    }
    if (ballot - stored.getBallot() > BALLOT_STEP_MAX || !disks.stream().allMatch(this::canFence)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "the ballot is too high, or a lost disk is not that of another known member");
    }
    store(ballot, disks);
  }

  private boolean canFence(String disk) {
    return view.isFenced(disk) || (view.get().isMember(disk) && !disk.equals(peerId()));
  }

  synchronized void requireBallot(long ballot) {
    if (ballot == 0 || ballot != stored.getBallot()) {
      throw superseded();
    }
  }

  private static CapstanException superseded() {
    return CapstanException.of(Failure.UNAVAILABLE, "another recovery has started");
  }

  private synchronized void store(long ballot, List<String> disks) throws IOException {
    Set<String> all = new TreeSet<>(stored.getLostDisksList());
    all.addAll(disks);
    RecoveryFence next = RecoveryFence.newBuilder().setBallot(ballot).addAllLostDisks(all).build();
    file.write(next);
    stored = next;
    view.fence(all);
  }

  /** Returns true if this node knows that it was declared lost. */
  public boolean isLost() {
    return view.isFenced(peerId());
  }

  /** Records in memory that this node was declared lost. Never blocks. */
  public void noteOwnLoss() {
    view.fence(List.of(peerId()));
  }

  /** Throws {@link IdentityException} if this node must not start. */
  public void requireNotLost() {
    if (isLost()) {
      storeOwnLoss();
      throw new IdentityException(
          "The " + RecoveryTransition.declaredLost(self.getId()).error().getMessage() + ".");
    }
  }

  /** Stops this node permanently. Never blocks. */
  public void stopNode() {
    blocking.execute(() -> {
      storeOwnLoss();
      fatal.accept(RecoveryTransition.declaredLost(self.getId()));
    });
  }

  private void storeOwnLoss() {
    try {
      store(promises().getBallot(), List.of(peerId()));
    } catch (IOException e) {
      LOG.warn("Cannot record that this node was declared lost", e);
    }
  }

  /** Returns a periodic call to a member, and stops this node if the member has fenced it. */
  public <T> CompletionStage<T> watch(String member, CompletionStage<T> call) {
    Futures.onCompletion(
        call,
        (result, failure) -> {
          if (failure != null
              && CapstanException.from(failure).failure() == Failure.WRONG_CLUSTER) {
            Futures.ignoreFailure(stopIfFencedBy(member));
          }
        });
    return call;
  }

  private CompletionStage<Void> stopIfFencedBy(String member) {
    var request =
        KnownEntriesRequest.newBuilder().setClusterId(view.get().clusterId()).setPeerId(peerId());
    return peers
        .knownEntries(member, request.build())
        .thenAccept(answer -> {
          if (answer.getDeclaredLost()) {
            stopNode();
          }
        });
  }
}

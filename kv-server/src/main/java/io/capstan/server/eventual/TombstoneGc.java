package io.capstan.server.eventual;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.PurgeDeleted;
import io.capstan.peer.v1.CloseStamps;
import io.capstan.peer.v1.Removable;
import io.capstan.peer.v1.RemovableAnswer;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Ticker;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.MembershipView;
import io.capstan.server.replication.quorum.PeerTimeout;
import io.capstan.server.replication.quorum.Replica;
import io.capstan.server.replication.quorum.ReplicaLostException;
import io.capstan.server.replication.quorum.purge.Purge;
import io.capstan.server.replication.quorum.purge.PurgeCheck;
import io.capstan.server.replication.quorum.replica.ClosedStamps;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The coordinator of tombstone GC for EVENTUAL keyspaces (protocols.md Q4). A round first closes
 * stamps: every node stops accepting rows older than a cutoff. If all replicas then have the same
 * rows up to the cutoff, the cluster decides that those tombstones can be removed everywhere.
 * Otherwise the round has no effect. Confined to one thread, which it blocks.
 */
public final class TombstoneGc {
  private static final Logger LOG = LoggerFactory.getLogger(TombstoneGc.class);

  /**
   * Time after which a node asks to abandon an undecided round. Until then the node cannot receive
   * a slice that contains old rows.
   */
  private static final Duration DECIDED_WITHIN = Duration.ofMinutes(2);

  /** Interval at which closed stamps are renewed during the comparison, which can take long. */
  private static final long RENEWED_NANOS = Duration.ofSeconds(20).toNanos();

  /**
   * Maximum time that eligible tombstones wait to be batched with later ones. Every decision is a
   * metadata change that reaches all nodes and clients.
   */
  private static final Duration WAIT_MAX = Duration.ofMinutes(1);

  /** A round is delayed by at most the retention time divided by this value. */
  private static final int WAIT_DIVISOR = 2;

  /** Time limit for collecting keyspaces into one decision. */
  private static final long BATCH_NANOS = Duration.ofSeconds(30).toNanos();

  private final MembershipView view;
  private final Decisions decisions;
  private final ClosedStamps closings;
  private final LongSupplier youngestMillis;
  private final long waitMillis;
  private final BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> nodes;
  private final Function<String, Replica> replicas;
  private final PeerTimeout timeout;
  private final Ticker ticker;
  private final RandomGenerator random;
  private long restsUntilNanos;
  private String obstacle = "";

  /**
   * Creates the coordinator.
   *
   * @param youngestMillis supplies the time up to which rows are eligible for GC; throws if this
   *     node's clock is skewed
   * @param after minimum retention of tombstones
   * @param nodes sends a request to any node, including this one
   * @param replicas returns the replica on any node, including this one, as coordinators see it
   */
  public TombstoneGc(
      MembershipView view,
      Decisions decisions,
      ClosedStamps closed,
      LongSupplier youngestMillis,
      Duration after,
      BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> nodes,
      Function<String, Replica> replicas,
      PeerTimeout timeout,
      Ticker ticker,
      RandomGenerator random) {
    this.view = view;
    this.decisions = decisions;
    this.closings = closed;
    this.youngestMillis = youngestMillis;
    this.waitMillis = Math.min(WAIT_MAX.toMillis(), after.toMillis() / WAIT_DIVISOR);
    this.nodes = nodes;
    this.replicas = replicas;
    this.timeout = timeout;
    this.ticker = ticker;
    this.random = random;
    this.restsUntilNanos = ticker.nanos();
  }

  /** Proposes to abandon rounds not decided in time. Failures are retried on the next call. */
  void abandonOverdue() throws InterruptedException {
    ClusterState state = view.get();
    if (!state.formed()) {
      return;
    }
    try {
      for (ClosedStamps.Overdue overdue : closings.overdue(DECIDED_WITHIN)) {
        var unused =
            timeout.answer(
                decisions.propose(
                    command(
                        state,
                        List.of(overdue.keyspaceIncarnation()),
                        overdue.throughMillis(),
                        true)));
      }
    } catch (ReplicaLostException | CapstanException e) {
      LOG.warn(
          "Cannot abandon an interrupted tombstone GC round; old rows are rejected until a retry"
              + " succeeds",
          e);
    }
  }

  /** Runs a round if one is due. Failures are retried on the next call. */
  void run() throws InterruptedException {
    ClusterState state = view.get();
    if (!state.formed()) {
      return;
    }
    long startNanos = ticker.nanos();
    obstacle = "";
    if (!decisions.isInitiator() || state.slicesAreMoving() || startNanos - restsUntilNanos < 0) {
      return;
    }
    try {
      long throughMillis = youngestMillis.getAsLong();
      Deque<Integer> keyspaces = new ArrayDeque<>(removable(state, throughMillis));
      while (!keyspaces.isEmpty()) {
        new Round(state, throughMillis).decide(keyspaces);
      }
    } catch (ReplicaLostException e) {
      failed(e.reason());
    } catch (CapstanException e) {
      failed(e.getMessage());
    }
    restsUntilNanos = ticker.nanos() + Purge.restNanos(ticker.nanos() - startNanos);
  }

  private void failed(@Nullable String why) {
    LOG.debug("Tombstone GC cannot proceed: {}", why);
    obstacle = "" + why;
  }

  /** Returns why the latest round left eligible tombstones behind, or an empty string. */
  String obstacle() {
    return obstacle;
  }

  /** Returns the keyspaces with eligible tombstones on any node. Throws if one does not respond. */
  private Set<Integer> removable(ClusterState state, long throughMillis)
      throws ReplicaLostException, InterruptedException {
    Set<Integer> keyspaces = new TreeSet<>();
    ReplicaRequest message =
        ReplicaRequest.newBuilder().setRemovable(Removable.getDefaultInstance()).build();
    for (ReplicaAnswer answer : sendToAll(holders(state), message)) {
      for (RemovableAnswer.Keyspace each : answer.getRemovable().getKeyspacesList()) {
        long decidedMillis = state.purge(each.getIncarnation()).getThroughMillis();
        if (Math.max(each.getFromMillis(), decidedMillis) < throughMillis - waitMillis
            && exists(state, each.getIncarnation())) {
          keyspaces.add(each.getIncarnation());
        }
      }
    }
    return keyspaces;
  }

  private static boolean exists(ClusterState state, int keyspace) {
    return state.metadata().getKeyspacesList().stream()
        .anyMatch(each -> each.getIncarnation() == keyspace);
  }

  private static List<String> holders(ClusterState state) {
    return state.nodes().stream().map(Node::getId).filter(state::holdsAnything).toList();
  }

  private List<ReplicaAnswer> sendToAll(List<String> targets, ReplicaRequest message)
      throws ReplicaLostException, InterruptedException {
    List<CompletionStage<ReplicaAnswer>> stages =
        targets.stream().map(node -> nodes.apply(node, message.toBuilder())).toList();
    List<ReplicaAnswer> answers = new ArrayList<>();
    for (CompletionStage<ReplicaAnswer> stage : stages) {
      answers.add(timeout.answer(stage));
    }
    return answers;
  }

  private static ReplicaRequest request(int keyspace, CloseStamps close) {
    return ReplicaRequest.newBuilder()
        .setKeyspaceIncarnation(keyspace)
        .setCloseStamps(close)
        .build();
  }

  /** One GC attempt for a batch of keyspaces. */
  private final class Round {
    private final ClusterState state;
    private final long throughMillis;
    private final CloseStamps close;
    private final Set<Integer> closed = new TreeSet<>();
    private long closedNanos;

    Round(ClusterState state, long throughMillis) {
      this.state = state;
      this.throughMillis = throughMillis;
      this.close =
          CloseStamps.newBuilder()
              .setRound(random.nextLong())
              .setThroughMillis(throughMillis)
              .build();
    }

    /** Takes a batch of keyspaces from the queue and proposes GC for those whose replicas match. */
    void decide(Deque<Integer> keyspaces) throws ReplicaLostException, InterruptedException {
      long startNanos = ticker.nanos();
      try {
        List<Integer> same = new ArrayList<>();
        while (!keyspaces.isEmpty() && ticker.nanos() - startNanos < BATCH_NANOS) {
          int keyspace = keyspaces.remove();
          if (isPurgeable(keyspace)) {
            same.add(keyspace);
          }
        }
        if (!same.isEmpty()) {
          decideOn(same);
        }
      } finally {
        CloseStamps release = close.toBuilder().setRelease(true).build();
        for (int keyspace : closed) {
          for (String node : holders(state)) {
            // A node that misses the release abandons the round after a timeout.
            var unused = nodes.apply(node, request(keyspace, release).toBuilder());
          }
        }
      }
    }

    private boolean isPurgeable(int keyspace) throws InterruptedException {
      try {
        // Compare before closing stamps: hints may be in flight, and slices may be unscanned.
        if (areSame(keyspace)) {
          closed.add(keyspace);
          close(keyspace);
          if (areSame(keyspace)) {
            return true;
          }
        }
        failed("the replicas do not have the same rows yet");
      } catch (ReplicaLostException e) {
        failed(e.reason());
      } catch (CapstanException e) {
        failed(e.getMessage());
      }
      return false;
    }

    private void close(int keyspace) throws ReplicaLostException, InterruptedException {
      closedNanos = ticker.nanos();
      var unused = sendToAll(holders(state), request(keyspace, close));
    }

    private boolean areSame(int keyspace) throws ReplicaLostException, InterruptedException {
      PurgeCheck rows = new PurgeCheck(timeout, random);
      for (int slice = 0; slice < state.metadata().getSlicesCount(); slice++) {
        List<Replica> holders = state.replicasOfSlice(slice).stream().map(replicas).toList();
        if (!rows.areSame(keyspace, slice, holders, throughMillis)) {
          return false;
        }
        if (ticker.nanos() - closedNanos > RENEWED_NANOS) {
          for (int each : closed) {
            close(each);
          }
        }
      }
      return true;
    }

    private void decideOn(List<Integer> same) throws ReplicaLostException, InterruptedException {
      closed.removeAll(same); // Keep the stamps closed unless the proposal definitely failed.
      if (!isDecided(command(state, same, throughMillis, false))) {
        closed.addAll(same);
      } else if (same.stream()
          .anyMatch(each -> view.get().purge(each).getThroughMillis() < throughMillis)) {
        failed("the round timed out and was abandoned");
      }
    }
  }

  /**
   * Proposes a command. Returns false if it definitely failed; throws if the outcome is unknown.
   */
  private boolean isDecided(MetadataCommand command)
      throws ReplicaLostException, InterruptedException {
    try {
      var unused = timeout.answer(decisions.propose(command));
      return true;
    } catch (ReplicaLostException e) {
      if (e.refusal().filter(refusal -> refusal.failure().definite()).isPresent()) {
        return false;
      }
      throw e;
    }
  }

  private static MetadataCommand command(
      ClusterState state, List<Integer> keyspaces, long throughMillis, boolean abandon) {
    return MetadataCommand.newBuilder()
        .setPurgeDeleted(
            PurgeDeleted.newBuilder()
                .addAllKeyspaceIncarnations(keyspaces)
                .setThroughMillis(throughMillis)
                .setSlicesChanged(state.slicesChanged())
                .setAbandon(abandon))
        .build();
  }
}

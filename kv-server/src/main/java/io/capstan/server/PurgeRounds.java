package io.capstan.server;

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
import io.capstan.server.replication.quorum.ClosedStamps;
import io.capstan.server.replication.quorum.OldRows;
import io.capstan.server.replication.quorum.Patience;
import io.capstan.server.replication.quorum.Purge;
import io.capstan.server.replication.quorum.Replica;
import io.capstan.server.replication.quorum.ReplicaLostException;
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
 * Has what was deleted in EVENTUAL keyspaces removed for good, on all replicas (protocols.md Q4). A
 * round begins with every node taking no more rows from before a time. Where all replicas then have
 * the same old rows, the cluster decides that nobody needs to know any more of what was deleted by
 * then; otherwise the round comes to nothing.
 *
 * <p>Thread safety: confine it to one thread, which it blocks.
 */
final class PurgeRounds {
  private static final Logger LOG = LoggerFactory.getLogger(PurgeRounds.class);

  /**
   * Nodes whose round has no outcome by then have it given up. No slice with old rows comes to them
   * before that.
   */
  private static final Duration DECIDED_WITHIN = Duration.ofMinutes(2);

  /** Closings are renewed this often while rows are compared, which may take long. */
  private static final long RENEWED_NANOS = Duration.ofSeconds(20).toNanos();

  /** Each decision is news to all nodes and clients: rows that are due wait for more, so long. */
  private static final Duration WAIT_MAX = Duration.ofMinutes(1);

  /** Of the time for which rows are kept anyway, so small a part. */
  private static final int WAIT_PART = 2;

  /** Keyspaces are decided on together, but none waits for longer. */
  private static final long TOGETHER_NANOS = Duration.ofSeconds(30).toNanos();

  private final MembershipView view;
  private final Decisions decisions;
  private final ClosedStamps closings;
  private final LongSupplier youngestMillis;
  private final long waitMillis;
  private final BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> nodes;
  private final Function<String, Replica> replicas;
  private final Patience patience;
  private final Ticker ticker;
  private final RandomGenerator random;
  private long restsUntilNanos;
  private String obstacle = "";

  /**
   * Begins no round yet.
   *
   * @param youngestMillis up to when rows are due by now; fails when this node's clock is off
   * @param after how long rows are kept at least
   * @param nodes asks a node, this one too
   * @param replicas of a node, this one too, as coordinators see them
   */
  PurgeRounds(
      MembershipView view,
      Decisions decisions,
      ClosedStamps closed,
      LongSupplier youngestMillis,
      Duration after,
      BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> nodes,
      Function<String, Replica> replicas,
      Patience patience,
      Ticker ticker,
      RandomGenerator random) {
    this.view = view;
    this.decisions = decisions;
    this.closings = closed;
    this.youngestMillis = youngestMillis;
    this.waitMillis = Math.min(WAIT_MAX.toMillis(), after.toMillis() / WAIT_PART);
    this.nodes = nodes;
    this.replicas = replicas;
    this.patience = patience;
    this.ticker = ticker;
    this.random = random;
    this.restsUntilNanos = ticker.nanos();
  }

  /** Has rounds given up that nobody has decided. What fails is tried again at the next call. */
  void giveUpOverdue() throws InterruptedException {
    ClusterState state = view.get();
    if (!state.formed()) {
      return;
    }
    try {
      for (ClosedStamps.Overdue overdue : closings.overdue(DECIDED_WITHIN)) {
        var unused =
            patience.answer(
                decisions.propose(
                    command(
                        state,
                        List.of(overdue.keyspaceIncarnation()),
                        overdue.throughMillis(),
                        true)));
      }
    } catch (ReplicaLostException | CapstanException e) {
      LOG.warn(
          "Old rows are refused until a purge is given up that was interrupted; again soon", e);
    }
  }

  /** Runs a round if one is due. What fails is tried again at the next call. */
  void run() throws InterruptedException {
    ClusterState state = view.get();
    if (!state.formed()) {
      return;
    }
    long begun = ticker.nanos();
    obstacle = "";
    if (!decisions.areMine() || state.slicesAreMoving() || begun - restsUntilNanos < 0) {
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
    restsUntilNanos = ticker.nanos() + Purge.restNanos(ticker.nanos() - begun);
  }

  private void failed(@Nullable String why) {
    LOG.debug("deleted rows cannot be removed for good now: {}", why);
    obstacle = "" + why;
  }

  /** Why the latest round of this node removed not all that it could; empty: it did. */
  String obstacle() {
    return obstacle;
  }

  /** Keyspaces in which some node has something to remove. Fails when one does not answer. */
  private Set<Integer> removable(ClusterState state, long throughMillis)
      throws ReplicaLostException, InterruptedException {
    Set<Integer> keyspaces = new TreeSet<>();
    ReplicaRequest question =
        ReplicaRequest.newBuilder().setRemovable(Removable.getDefaultInstance()).build();
    for (ReplicaAnswer answer : askAll(holders(state), question)) {
      for (RemovableAnswer.Keyspace each : answer.getRemovable().getKeyspacesList()) {
        long decidedMillis = state.purge(each.getIncarnation()).getThroughMillis();
        if (Math.max(each.getFromMillis(), decidedMillis) < throughMillis - waitMillis
            && isThere(state, each.getIncarnation())) {
          keyspaces.add(each.getIncarnation());
        }
      }
    }
    return keyspaces;
  }

  private static boolean isThere(ClusterState state, int keyspace) {
    return state.metadata().getKeyspacesList().stream()
        .anyMatch(each -> each.getIncarnation() == keyspace);
  }

  private static List<String> holders(ClusterState state) {
    return state.nodes().stream().map(Node::getId).filter(state::holdsAnything).toList();
  }

  private List<ReplicaAnswer> askAll(List<String> asked, ReplicaRequest question)
      throws ReplicaLostException, InterruptedException {
    List<CompletionStage<ReplicaAnswer>> stages =
        asked.stream().map(node -> nodes.apply(node, question.toBuilder())).toList();
    List<ReplicaAnswer> answers = new ArrayList<>();
    for (CompletionStage<ReplicaAnswer> stage : stages) {
      answers.add(patience.answer(stage));
    }
    return answers;
  }

  private static ReplicaRequest request(int keyspace, CloseStamps close) {
    return ReplicaRequest.newBuilder()
        .setKeyspaceIncarnation(keyspace)
        .setCloseStamps(close)
        .build();
  }

  /** One try, for some keyspaces. */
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

    /** Decides on some of the keyspaces, and takes them out. */
    void decide(Deque<Integer> keyspaces) throws ReplicaLostException, InterruptedException {
      long begun = ticker.nanos();
      try {
        List<Integer> same = new ArrayList<>();
        while (!keyspaces.isEmpty() && ticker.nanos() - begun < TOGETHER_NANOS) {
          int keyspace = keyspaces.remove();
          if (mayBePurged(keyspace)) {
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
            // Who does not hear of it gives the round up after a while.
            var unused = nodes.apply(node, request(keyspace, release).toBuilder());
          }
        }
      }
    }

    private boolean mayBePurged(int keyspace) throws InterruptedException {
      try {
        // First without closing anything: hints may be on their way, and slices have yet to be
        // read.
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
      var unused = askAll(holders(state), request(keyspace, close));
    }

    private boolean areSame(int keyspace) throws ReplicaLostException, InterruptedException {
      OldRows rows = new OldRows(patience, random);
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
      closed.removeAll(same); // unless it certainly is not decided
      if (!isDecided(command(state, same, throughMillis, false))) {
        closed.addAll(same);
      } else if (same.stream()
          .anyMatch(each -> view.get().purge(each).getThroughMillis() < throughMillis)) {
        failed("the round was given up, because it took too long");
      }
    }
  }

  /** False: it certainly is not, and will not be. */
  private boolean isDecided(MetadataCommand command)
      throws ReplicaLostException, InterruptedException {
    try {
      var unused = patience.answer(decisions.propose(command));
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

package io.capstan.server.eventual.slice;

import io.capstan.error.CapstanException;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.PurgeDeleted;
import io.capstan.peer.v1.CloseStamps;
import io.capstan.peer.v1.Removable;
import io.capstan.peer.v1.RemovableAnswer;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.antientropy.EqualSlices;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.purge.Purge;
import io.capstan.server.eventual.purge.PurgeCheck;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.KeyspaceHolds;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.storage.IoBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The coordinator of tombstone GC for EVENTUAL keyspaces (tombstones.md Q4). A round first closes
 * stamps: the replicas stop accepting rows older than a cutoff. For each slice whose replicas then
 * have the same rows up to the cutoff, the cluster decides that those tombstones can be removed
 * everywhere. The round has no effect on the other slices. Blocks; one {@link #run} may be active
 * at a time.
 */
public final class TombstoneGc {
  private static final Logger LOG = LoggerFactory.getLogger(TombstoneGc.class);

  /**
   * Time after which a node asks to abandon an undecided round. Until then the closed slices accept
   * no old rows.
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

  /** The number of slices that are compared concurrently across regions. */
  private static final int DISTANT_AT_ONCE = 16;

  private final CutoffTargets targets;
  private final MembershipView view;
  private final Decisions decisions;
  private final ClosedStamps closings;
  private final LongSupplier youngestMillis;
  private final long waitMillis;
  private final BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> nodes;
  private final Function<String, Replica> replicas;
  private final IoBudget budget;
  private final PeerTimeout timeout;
  private final Ticker ticker;
  private final RandomGenerator random;
  private long restsUntilNanos;
  private volatile String obstacle = "";

  /**
   * Creates the coordinator.
   *
   * @param youngestMillis supplies the time up to which rows are eligible for GC; throws if this
   *     node's clock is skewed
   * @param after minimum retention of tombstones
   * @param nodes sends a request to any node, including this one
   * @param replicas returns the replica on any node, including this one, as coordinators see it
   * @param budget limits the comparisons that read many rows
   */
  public TombstoneGc(
      MembershipView view,
      Decisions decisions,
      ClosedStamps closed,
      LongSupplier youngestMillis,
      Duration after,
      BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> nodes,
      Function<String, Replica> replicas,
      IoBudget budget,
      PeerTimeout timeout,
      Ticker ticker,
      RandomGenerator random) {
    this.targets = new CutoffTargets(after);
    this.view = view;
    this.decisions = decisions;
    this.closings = closed;
    this.youngestMillis = youngestMillis;
    this.waitMillis = Math.min(WAIT_MAX.toMillis(), after.toMillis() / WAIT_DIVISOR);
    this.nodes = nodes;
    this.replicas = replicas;
    this.budget = budget;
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
    List<ClosedStamps.Overdue> late = closings.overdue(DECIDED_WITHIN);
    try {
      for (ClosedStamps.Overdue overdue : closings.overdue(Duration.ZERO)) {
        // No round can commit during a restore, and its closed slices may refuse the rows.
        if (!late.contains(overdue) && !state.isLoading(overdue.keyspaceIncarnation())) {
          continue;
        }
        var unused =
            timeout.answer(
                decisions.propose(
                    command(
                        PurgeDeleted.newBuilder()
                            .addKeyspaceIncarnations(overdue.keyspaceIncarnation())
                            .setThroughMillis(overdue.throughMillis())
                            .setAbandon(true),
                        state)));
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
    if (!decisions.isInitiator() || startNanos - restsUntilNanos < 0) {
      return;
    }
    try {
      long throughMillis = youngestMillis.getAsLong();
      GcScope scope = new GcScope(state);
      NavigableMap<Integer, Set<Integer>> due = due(state, scope, throughMillis);
      while (!due.isEmpty()) {
        new Round(state, scope, throughMillis).decide(due);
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

  /** Returns, by keyspace, the slices whose garbage or whose cutoff has waited long enough. */
  private NavigableMap<Integer, Set<Integer>> due(
      ClusterState state, GcScope scope, long throughMillis) throws InterruptedException {
    long beforeMillis = throughMillis - waitMillis;
    NavigableMap<Integer, Set<Integer>> due = new TreeMap<>();
    ReplicaRequest message =
        ReplicaRequest.newBuilder().setRemovable(Removable.getDefaultInstance()).build();
    List<ReplicaAnswer> answers = sendToAll(scope, scope.nodes(scope.slices()), message);
    List<Integer> slices = scope.slices();
    for (ReplicaAnswer answer : answers) {
      for (RemovableAnswer.Keyspace each : answer.getRemovable().getKeyspacesList()) {
        int keyspace = each.getIncarnation();
        for (int slice : isOpen(state, keyspace) ? slices : List.<Integer>of()) {
          if (Math.max(fromMillis(each, slice), state.purgedMillis(keyspace, slice))
              < beforeMillis) {
            due.computeIfAbsent(keyspace, unused -> new TreeSet<>()).add(slice);
          }
        }
      }
    }
    targets.observe(state, answers, throughMillis);
    for (int keyspace : targets.keyspaces()) {
      for (int slice : isOpen(state, keyspace) ? slices : List.<Integer>of()) {
        if (targets.isDue(keyspace, state.purgedMillis(keyspace, slice), throughMillis)) {
          due.computeIfAbsent(keyspace, unused -> new TreeSet<>()).add(slice);
        }
      }
    }
    return due;
  }

  private static long fromMillis(RemovableAnswer.Keyspace removable, int slice) {
    return removable.getSliceFromMillisCount() == 0 // a release 2 node
        ? removable.getFromMillis()
        : removable.getSliceFromMillisOrDefault(slice, Long.MAX_VALUE);
  }

  private static boolean isOpen(ClusterState state, int keyspace) {
    return state.metadata().getKeyspacesList().stream()
        .anyMatch(
            each -> each.getIncarnation() == keyspace && !KeyspaceHolds.holdsTombstones(each));
  }

  private List<ReplicaAnswer> sendToAll(GcScope scope, List<String> targets, ReplicaRequest message)
      throws InterruptedException {
    return askAll(scope, targets, node -> nodes.apply(node, message.toBuilder()));
  }

  /** Returns the nodes' responses. A node that fails or times out is excluded from the scope. */
  private <T> List<T> askAll(
      GcScope scope, List<String> targets, Function<String, CompletionStage<T>> ask)
      throws InterruptedException {
    List<CompletionStage<T>> stages = targets.stream().map(ask).toList();
    List<T> answers = new ArrayList<>();
    for (int i = 0; i < stages.size(); i++) {
      try {
        answers.add(timeout.answer(stages.get(i)));
      } catch (ReplicaLostException e) {
        failed(e.reason());
        scope.exclude(targets.get(i));
      }
    }
    return answers;
  }

  /** One GC attempt for a batch of keyspaces. */
  private final class Round {
    private final ClusterState state;
    private final GcScope scope;
    private final long throughMillis;
    private final long id = random.nextLong();
    // The slices that this round has closed, by keyspace.
    private final Map<Integer, List<Integer>> closed = new TreeMap<>();
    private final Set<String> closedNodes = new TreeSet<>();
    private final AtomicBoolean isRenewing = new AtomicBoolean();
    private volatile long closedNanos;

    Round(ClusterState state, GcScope scope, long throughMillis) {
      this.state = state;
      this.scope = scope;
      this.throughMillis = throughMillis;
    }

    /** Takes a batch of keyspaces from {@code due} and proposes GC for the slices that match. */
    void decide(NavigableMap<Integer, Set<Integer>> due)
        throws ReplicaLostException, InterruptedException {
      long startNanos = ticker.nanos();
      try {
        Map<Integer, List<Integer>> same = new TreeMap<>();
        while (!due.isEmpty() && ticker.nanos() - startNanos < BATCH_NANOS) {
          Map.Entry<Integer, Set<Integer>> keyspace = due.pollFirstEntry();
          List<Integer> slices = purgeable(keyspace.getKey(), keyspace.getValue());
          if (!slices.isEmpty()) {
            same.put(keyspace.getKey(), slices);
          }
        }
        if (!same.isEmpty()) {
          decideOn(same);
        }
      } finally {
        for (int keyspace : closed.keySet()) {
          ReplicaRequest release = request(keyspace, CloseStamps.newBuilder().setRelease(true));
          for (String node : closedNodes) {
            // A node that misses the release abandons the round after a timeout.
            Futures.onCompletion(
                nodes.apply(node, release.toBuilder()),
                (done, failure) -> {
                  if (failure != null) {
                    LOG.debug("Cannot release {} from a GC round", node, failure);
                  }
                });
          }
        }
      }
    }

    /**
     * Returns the slices that can be purged, or none unless one of them is due. Slices that are not
     * due are included, so that the keyspace normally keeps a single cutoff.
     */
    private List<Integer> purgeable(int keyspace, Set<Integer> due) throws InterruptedException {
      // Compare before closing stamps: hints may be in flight, and slices may be unscanned.
      List<Integer> slices = same(keyspace, scope.slices());
      if (Collections.disjoint(due, slices)) {
        return List.of();
      }
      closed.put(keyspace, slices);
      close(keyspace, slices);
      slices = same(keyspace, scope.covered(slices));
      return Collections.disjoint(due, slices) ? List.of() : slices;
    }

    private void close(int keyspace, List<Integer> slices) throws InterruptedException {
      closedNanos = ticker.nanos();
      CloseStamps.Builder close = CloseStamps.newBuilder();
      if (!scope.isAll(slices)) {
        close.addAllSlices(slices);
      }
      List<String> targets = scope.nodes(slices);
      closedNodes.addAll(targets);
      var unused = sendToAll(scope, targets, request(keyspace, close));
    }

    private ReplicaRequest request(int keyspace, CloseStamps.Builder close) {
      return ReplicaRequest.newBuilder()
          .setKeyspaceIncarnation(keyspace)
          .setCloseStamps(close.setRound(id).setThroughMillis(throughMillis))
          .build();
    }

    /** Returns those of the slices whose replicas have the same old rows. */
    private List<Integer> same(int keyspace, List<Integer> slices) throws InterruptedException {
      boolean isWide = scope.spansRegions();
      Set<Integer> same = new TreeSet<>(isWide ? equal(keyspace, slices) : List.of());
      List<Integer> others = slices.stream().filter(slice -> !same.contains(slice)).toList();
      int width = isWide ? DISTANT_AT_ONCE : 1;
      for (int from = 0; from < others.size(); from += width) {
        List<Integer> some = others.subList(from, Math.min(others.size(), from + width));
        same.addAll(
            timeout.inParallel(
                some, width, slice -> scope.includes(slice) && isSame(keyspace, slice)));
        if (!same.containsAll(some) && !state.supports(Feature.PARTIAL_TOMBSTONE_GC)) {
          break;
        }
        renewIfDue();
      }
      return scope.covered(List.copyOf(same));
    }

    /** Renews the closed stamps. Of several concurrent comparisons, only one does so. */
    private void renewIfDue() throws InterruptedException {
      if (ticker.nanos() - closedNanos > RENEWED_NANOS && isRenewing.compareAndSet(false, true)) {
        try {
          for (Map.Entry<Integer, List<Integer>> each : closed.entrySet()) {
            close(each.getKey(), each.getValue());
          }
        } finally {
          isRenewing.set(false);
        }
      }
    }

    /** Paces a long comparison, and ends it if slices have begun to move, which it would delay. */
    private boolean mayContinue(long bytes) throws InterruptedException {
      budget.acquire(bytes);
      renewIfDue();
      return view.get().slicesChanged() == state.slicesChanged();
    }

    /** Returns the slices with equal digests, which takes one round trip. */
    private List<Integer> equal(int keyspace, List<Integer> slices) throws InterruptedException {
      return EqualSlices.among(
              slices.stream().map(slice -> new KeyspaceSlice(keyspace, slice)).toList(),
              each -> state.replicasOfSlice(each.slice()).stream().map(replicas).toList(),
              timeout)
          .stream()
          .map(KeyspaceSlice::slice)
          .toList();
    }

    private boolean isSame(int keyspace, int slice) throws InterruptedException {
      List<String> holders = state.replicasOfSlice(slice);
      try {
        List<Replica> compared = holders.stream().map(replicas).toList();
        PurgeCheck check = new PurgeCheck(timeout, random, this::mayContinue);
        if (check.areSame(keyspace, slice, compared, throughMillis)) {
          return true;
        }
        failed("the replicas do not have the same rows yet");
      } catch (ReplicaLostException e) {
        failed(e.reason());
        // Find the node that failed, so that its other slices do not each wait for a timeout.
        var unused = askAll(scope, holders, node -> replicas.apply(node).sum(keyspace, slice));
      } catch (CapstanException e) {
        failed(e.getMessage());
      }
      return false;
    }

    private void decideOn(Map<Integer, List<Integer>> same)
        throws ReplicaLostException, InterruptedException {
      PurgeDeleted.Builder decision = PurgeDeleted.newBuilder().setThroughMillis(throughMillis);
      same.forEach((keyspace, slices) -> {
        if (scope.isAll(slices)) {
          decision.addKeyspaceIncarnations(keyspace);
        } else {
          decision.addPartialBuilder().setKeyspaceIncarnation(keyspace).addAllSlices(slices);
        }
      });
      // Keep the stamps closed unless the proposal definitely failed.
      closed.keySet().removeAll(same.keySet());
      if (!isDecided(command(decision, state))) {
        closed.putAll(same);
      } else if (same.keySet().stream()
          .anyMatch(each -> view.get().purgeHorizon(each).latestMillis() < throughMillis)) {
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

  private static MetadataCommand command(PurgeDeleted.Builder purge, ClusterState state) {
    return MetadataCommand.newBuilder()
        .setPurgeDeleted(purge.setSlicesChanged(state.slicesChanged()))
        .build();
  }
}

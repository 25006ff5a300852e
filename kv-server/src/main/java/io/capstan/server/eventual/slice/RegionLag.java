package io.capstan.server.eventual.slice;

import io.capstan.peer.v1.RepairRequest;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.eventual.hints.DistantHints;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.quorum.QuorumOperations;
import io.capstan.server.metadata.MembershipView;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The writes of this coordinator that other regions lack: in flight, hinted, or left to
 * anti-entropy. For the last kind, it requests a repair from all members once the target is
 * reachable, and polls them until they have finished (repair.md Q19). A restart resets the ages.
 * Thread-safe.
 */
public final class RegionLag implements DistantHints {
  private static final long POLL_MILLIS = 2_000;

  private final MembershipView view;
  private final RemoteReplicas remotes;
  private final HintStore hints;
  private final QuorumOperations writes;
  private final Ticker ticker;
  private final Sweeper polls;
  private final String self;
  private final Predicate<RepairRequest> localRepair;

  // The ticker time of the oldest such write, by hint target.
  private final Map<String, Long> hinted = new ConcurrentHashMap<>();
  private final Map<String, Long> dropped = new ConcurrentHashMap<>();

  // Guarded by this. The times of dropped hints, by node.
  private final Map<String, Long> waiting = new TreeMap<>();
  private final Map<String, Long> repairing = new TreeMap<>();
  private long repairStartNanos;
  private boolean isPolling;

  /** Creates an instance. {@code localRepair} handles a request on this node. */
  public RegionLag(
      String self,
      MembershipView view,
      RemoteReplicas remotes,
      HintStore hints,
      QuorumOperations writes,
      Predicate<RepairRequest> localRepair,
      Ticker ticker,
      Timers timers) {
    this.self = self;
    this.view = view;
    this.remotes = remotes;
    this.hints = hints;
    this.writes = writes;
    this.localRepair = localRepair;
    this.ticker = ticker;
    this.polls = new Sweeper(timers, POLL_MILLIS, this::hasWork, this::poll);
  }

  @Override
  public boolean isDistant(String target) {
    return RegionHints.isRegion(target) || !remotes.distantRegion(target).isEmpty();
  }

  @Override
  public void missed(String target) {
    if (!hinted.containsKey(target)) {
      // A node's hint may stem from a hint for its region.
      hinted.putIfAbsent(
          target,
          hinted.getOrDefault(RegionHints.target(remotes.distantRegion(target)), ticker.nanos()));
      polls.soon();
    }
  }

  @Override
  public void dropped(String target) {
    if (!dropped.containsKey(target)) {
      dropped.putIfAbsent(target, hinted.getOrDefault(target, ticker.nanos()));
      polls.soon();
    }
  }

  /** Returns, for each other region, the age of the oldest write that one of its replicas lacks. */
  public Map<String, Duration> byRegion() {
    long now = ticker.nanos();
    Map<String, Duration> lag = new TreeMap<>();
    ObjLongConsumer<String> note =
        (node, since) ->
            lag.merge(
                remotes.distantRegion(node),
                Duration.ofNanos(now - since),
                (a, b) -> a.compareTo(b) >= 0 ? a : b);
    view.others(self).forEach(node -> note.accept(node, now));
    writes.forEachUnacknowledged(note);
    synchronized (this) {
      refresh();
      for (Map<String, Long> times : List.of(hinted, waiting, repairing)) {
        times.forEach((target, since) ->
            RegionHints.nodes(view, target).stream()
                .filter(view.get()::holdsSlices)
                .forEach(node -> note.accept(node, since)));
      }
    }
    lag.remove("");
    return lag;
  }

  private synchronized boolean hasWork() {
    return !(hinted.isEmpty() && dropped.isEmpty() && waiting.isEmpty() && repairing.isEmpty());
  }

  private synchronized void refresh() {
    Set<String> pending = hints.pending().keySet();
    hinted.keySet().retainAll(pending);
    pending.stream().filter(this::isDistant).forEach(this::missed);
    dropped.forEach((target, since) -> {
      dropped.remove(target);
      RegionHints.nodes(view, target)
          .forEach(node -> waiting.merge(node, since, RegionLag::earlier));
    });
    move(repairing, waiting, node -> !isReachable(node));
    waiting.keySet().retainAll(view.others(self));
    waiting.keySet().removeIf(node -> !view.get().holdsSlices(node));
  }

  private void poll() {
    RepairRequest request = nextRequest();
    if (request == null) {
      return;
    }
    CompletionStage<Boolean> done =
        CompletableFuture.completedFuture(request).thenApply(localRepair::test);
    for (String node : view.others(self)) {
      if (isReachable(node)) {
        done =
            done.thenCombine(
                remotes.sendUnchanged(node, ReplicaRequest.newBuilder().setRepair(request)),
                (others, answer) -> others && answer.getRepaired());
      }
    }
    Futures.onCompletion(done, (repaired, failure) -> endPoll(failure == null && repaired));
  }

  /**
   * Returns the next repair request, or null if no poll is due. Hints that are dropped during a
   * repair wait for the next repair.
   */
  private synchronized @Nullable RepairRequest nextRequest() {
    refresh();
    if (isPolling) {
      return null;
    }
    if (repairing.isEmpty()) {
      move(waiting, repairing, this::isReachable);
      repairStartNanos = ticker.nanos();
    }
    isPolling = !repairing.isEmpty();
    long ageMillis = Duration.ofNanos(ticker.nanos() - repairStartNanos).toMillis();
    return isPolling
        ? RepairRequest.newBuilder().addAllNodes(repairing.keySet()).setAgeMillis(ageMillis).build()
        : null;
  }

  private synchronized void endPoll(boolean isRepaired) {
    isPolling = false;
    if (isRepaired) {
      repairing.keySet().removeIf(this::isReachable);
    }
  }

  private boolean isReachable(String node) {
    return remotes.of(node).isReachable();
  }

  private static void move(
      Map<String, Long> from, Map<String, Long> to, Predicate<String> selected) {
    new TreeMap<>(from)
        .forEach((node, since) -> {
          if (selected.test(node)) {
            from.remove(node);
            to.merge(node, since, RegionLag::earlier);
          }
        });
  }

  private static long earlier(long a, long b) {
    return a - b <= 0 ? a : b;
  }
}

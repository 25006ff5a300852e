package io.capstan.server.replication.log;

import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.server.replication.ReplicaRuntime;
import io.capstan.server.replication.ratis.Leadership;
import io.capstan.server.replication.ratis.transport.RaftPeerSpec;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One in-flight round of leadership confirmation. Thread-safe. */
final class TermRound {
  private static final Logger LOG = LoggerFactory.getLogger(TermRound.class);

  /** The time to wait for the preferred voters before also contacting the others. */
  private static final long PREFERRED_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Leadership leadership;
  private final TermVotes votes;
  private final CompletableFuture<Boolean> confirmed = new CompletableFuture<>();

  private final Object lock = new Object();
  // Guarded by lock.
  private final Set<String> counted = new HashSet<>();
  private final Set<String> uncontacted = new HashSet<>();
  private Set<String> majority = Set.of();
  private int outstanding;

  TermRound(long group, Leadership leadership, long nonce) {
    this.leadership = leadership;
    this.votes =
        new TermVotes(group, leadership.term(), nonce, leadership.current(), leadership.previous());
  }

  Leadership leadership() {
    return leadership;
  }

  /**
   * Returns a stage that completes with true once a majority confirms the term, or with false on
   * timeout or once all voters have responded without forming a majority.
   */
  CompletionStage<Boolean> confirmed() {
    return confirmed;
  }

  /** Returns the ids of the nodes that have confirmed the term so far. */
  List<String> replicas() {
    synchronized (lock) {
      return counted.stream().map(RaftPeerSpec::nodeIdOf).sorted().toList();
    }
  }

  /** Returns the peers that formed the confirming majority. */
  Set<String> majority() {
    synchronized (lock) {
      return majority;
    }
  }

  /**
   * Sends the term check to the other voters. This replica's term is already in the {@link
   * Leadership}.
   *
   * @param preferred the preferred voters; if they form a majority, the others are contacted only
   *     if one of them fails or is slow
   */
  void ask(
      String selfPeerId,
      String clusterId,
      Set<String> preferred,
      PeerTerms peers,
      ReplicaRuntime runtime,
      long timeoutNanos) {
    Set<String> others = votes.voters();
    boolean voting = others.remove(selfPeerId);
    synchronized (lock) {
      outstanding = others.size() + 1;
      uncontacted.addAll(others);
    }
    scheduleUnlessDone(runtime, timeoutNanos, () -> confirmed.complete(false));
    TermCheckRequest request =
        TermCheckRequest.newBuilder()
            .setClusterId(clusterId)
            .setFrom(RaftPeerSpec.nodeIdOf(selfPeerId))
            .setNonce(votes.nonce())
            .addGroups(votes.group())
            .build();
    Runnable contactOthers =
        () -> takeUncontacted(others).forEach(peerId -> ask(peers, peerId, request, () -> {}));
    if (votes.confirmedBy(preferred)) {
      scheduleUnlessDone(runtime, Math.min(PREFERRED_WAIT_NANOS, timeoutNanos / 2), contactOthers);
      takeUncontacted(preferred).forEach(peerId -> ask(peers, peerId, request, contactOthers));
    } else {
      contactOthers.run();
    }
    settle(voting ? selfPeerId : null);
  }

  private void scheduleUnlessDone(ReplicaRuntime runtime, long nanos, Runnable task) {
    Future<?> timer = runtime.timers().schedule(task, nanos, TimeUnit.NANOSECONDS);
    confirmed().whenComplete((result, failure) -> timer.cancel(false));
  }

  private List<String> takeUncontacted(Set<String> wanted) {
    synchronized (lock) {
      List<String> taken = wanted.stream().filter(uncontacted::contains).toList();
      taken.forEach(uncontacted::remove);
      return taken;
    }
  }

  /** Sends the request to one peer, and runs {@code onNoVote} if it fails or does not confirm. */
  private void ask(PeerTerms peers, String peerId, TermCheckRequest request, Runnable onNoVote) {
    try {
      peers
          .termCheck(RaftPeerSpec.nodeIdOf(peerId), request)
          .whenComplete((answer, failure) -> onResponse(peerId, answer, onNoVote));
    } catch (RuntimeException e) {
      LOG.warn("Cannot ask {} for its term", peerId, e);
      onResponse(peerId, null, onNoVote);
    }
  }

  private void onResponse(String peerId, @Nullable TermCheckResponse answer, Runnable onNoVote) {
    boolean agrees = answer != null && votes.counts(peerId, answer);
    settle(agrees ? peerId : null);
    if (!agrees) {
      onNoVote.run();
    }
  }

  private void settle(@Nullable String agreeing) {
    boolean won;
    boolean exhausted;
    synchronized (lock) {
      outstanding--;
      if (agreeing != null) {
        counted.add(agreeing);
      }
      won = votes.confirmedBy(counted);
      if (won && majority.isEmpty()) {
        majority = Set.copyOf(counted);
      }
      exhausted = outstanding == 0;
    }
    if (won) {
      confirmed.complete(true);
    } else if (exhausted) {
      confirmed.complete(false);
    }
  }
}

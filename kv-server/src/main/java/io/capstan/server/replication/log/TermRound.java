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
  private static final long FIRST_ALONE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Leadership leadership;
  private final TermVotes votes;
  private final CompletableFuture<Boolean> confirmed = new CompletableFuture<>();

  private final Object lock = new Object();
  // Guarded by lock.
  private final Set<String> counted = new HashSet<>();
  private final Set<String> unasked = new HashSet<>();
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
   * @param first the preferred voters; if they form a majority, the others are contacted only if
   *     one of them fails or is slow
   */
  void ask(
      String selfPeerId,
      String clusterId,
      Set<String> first,
      PeerTerms peers,
      ReplicaRuntime runtime,
      long timeoutNanos) {
    Set<String> others = votes.voters();
    boolean voting = others.remove(selfPeerId);
    synchronized (lock) {
      outstanding = others.size() + 1;
      unasked.addAll(others);
    }
    unlessOver(runtime, timeoutNanos, () -> confirmed.complete(false));
    TermCheckRequest request =
        TermCheckRequest.newBuilder()
            .setClusterId(clusterId)
            .setFrom(RaftPeerSpec.nodeIdOf(selfPeerId))
            .setNonce(votes.nonce())
            .addGroups(votes.group())
            .build();
    Runnable askTheRest =
        () -> takeUnasked(others).forEach(peerId -> ask(peers, peerId, request, () -> {}));
    if (votes.confirmedBy(first)) {
      unlessOver(runtime, Math.min(FIRST_ALONE_NANOS, timeoutNanos / 2), askTheRest);
      takeUnasked(first).forEach(peerId -> ask(peers, peerId, request, askTheRest));
    } else {
      askTheRest.run();
    }
    settle(voting ? selfPeerId : null);
  }

  private void unlessOver(ReplicaRuntime runtime, long nanos, Runnable task) {
    Future<?> timer = runtime.timers().schedule(task, nanos, TimeUnit.NANOSECONDS);
    confirmed().whenComplete((result, failure) -> timer.cancel(false));
  }

  private List<String> takeUnasked(Set<String> wanted) {
    synchronized (lock) {
      List<String> taken = wanted.stream().filter(unasked::contains).toList();
      taken.forEach(unasked::remove);
      return taken;
    }
  }

  /** Sends the request to one peer, and runs {@code otherwise} if it fails or does not confirm. */
  private void ask(PeerTerms peers, String peerId, TermCheckRequest request, Runnable otherwise) {
    try {
      peers
          .termCheck(RaftPeerSpec.nodeIdOf(peerId), request)
          .whenComplete((answer, failure) -> answered(peerId, answer, otherwise));
    } catch (RuntimeException e) {
      LOG.warn("Cannot ask {} for its term", peerId, e);
      answered(peerId, null, otherwise);
    }
  }

  private void answered(String peerId, @Nullable TermCheckResponse answer, Runnable otherwise) {
    boolean agrees = answer != null && votes.counts(peerId, answer);
    settle(agrees ? peerId : null);
    if (!agrees) {
      otherwise.run();
    }
  }

  private void settle(@Nullable String agreeing) {
    boolean won;
    boolean over;
    synchronized (lock) {
      outstanding--;
      if (agreeing != null) {
        counted.add(agreeing);
      }
      won = votes.confirmedBy(counted);
      if (won && majority.isEmpty()) {
        majority = Set.copyOf(counted);
      }
      over = outstanding == 0;
    }
    if (won) {
      confirmed.complete(true);
    } else if (over) {
      confirmed.complete(false);
    }
  }
}

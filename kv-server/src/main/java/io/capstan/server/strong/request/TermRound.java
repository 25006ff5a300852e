package io.capstan.server.strong.request;

import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.server.strong.raft.Leadership;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.scheduling.SharedTimeouts;
import io.capstan.server.strong.scheduling.SharedTimeouts.Alarm;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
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
  private final TermCheckRequest request;
  private final PeerTerms peers;
  private final Alarm slow;
  private final Alarm timeout;
  private final CompletableFuture<Boolean> confirmed = new CompletableFuture<>();

  private final Object lock = new Object();
  // Guarded by lock. Votes are no longer counted once the round is decided.
  private final Set<String> counted = new HashSet<>();
  private final List<String> awaited = new ArrayList<>();
  private List<String> uncontacted = List.of();
  private int outstanding;
  private boolean decided;

  /** Creates a round for a request that has one group and a fresh nonce. */
  TermRound(
      Leadership leadership, TermCheckRequest request, PeerTerms peers, SharedTimeouts alarms) {
    this.leadership = leadership;
    this.votes =
        new TermVotes(
            request.getGroups(0),
            leadership.term(),
            request.getNonce(),
            leadership.current(),
            leadership.previous());
    this.request = request;
    this.peers = peers;
    this.slow = alarms.create(this::contactOthers);
    this.timeout = alarms.create(this::decide);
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

  /** Returns the sorted node ids of {@link #agreeing}. */
  List<String> replicas() {
    List<String> nodes = new ArrayList<>();
    agreeing().forEach(peerId -> nodes.add(RaftPeerSpec.nodeIdOf(peerId)));
    Collections.sort(nodes);
    return List.copyOf(nodes);
  }

  /** Names the nodes whose responses were outstanding until the round was decided. */
  String awaited() {
    List<String> nodes = new ArrayList<>();
    synchronized (lock) {
      awaited.forEach(peerId -> nodes.add(RaftPeerSpec.nodeIdOf(peerId)));
    }
    Collections.sort(nodes);
    return String.join(", ", nodes);
  }

  /** Returns the peers that confirmed the term. Call this only after the round has completed. */
  Set<String> agreeing() {
    return Collections.unmodifiableSet(counted);
  }

  /**
   * Sends the term check to the other voters. This replica's term is already in the {@link
   * Leadership}.
   *
   * @param preferred the preferred voters; if they form a majority, the others are contacted only
   *     if one of them fails or is slow
   */
  void ask(String selfPeerId, Set<String> preferred, long nowNanos, long timeoutNanos) {
    boolean askAll = !votes.confirmedBy(preferred);
    List<String> first = new ArrayList<>();
    List<String> later = new ArrayList<>();
    for (String voter : votes.voters()) {
      if (!voter.equals(selfPeerId)) {
        (askAll || preferred.contains(voter) ? first : later).add(voter);
      }
    }
    // The order of the voters differs between JVMs, and a simulation must be repeatable.
    Collections.sort(first);
    Collections.sort(later);
    synchronized (lock) {
      outstanding = first.size() + later.size() + 1;
      uncontacted = later;
      awaited.addAll(first);
    }
    if (!later.isEmpty()) {
      slow.setNoLaterThan(nowNanos + Math.min(PREFERRED_WAIT_NANOS, timeoutNanos / 2));
    }
    timeout.setNoLaterThan(nowNanos + timeoutNanos);
    count(selfPeerId, votes.voters().contains(selfPeerId));
    first.forEach(this::contact);
  }

  private void contactOthers() {
    List<String> others;
    synchronized (lock) {
      others = decided ? List.of() : uncontacted;
      awaited.addAll(others);
      uncontacted = List.of();
    }
    others.forEach(this::contact);
  }

  private void contact(String peerId) {
    try {
      peers
          .termCheck(RaftPeerSpec.nodeIdOf(peerId), request)
          .whenComplete((answer, failure) -> onResponse(peerId, answer));
    } catch (RuntimeException e) {
      LOG.warn("Cannot ask {} for its term", peerId, e);
      onResponse(peerId, null);
    }
  }

  private void onResponse(String peerId, @Nullable TermCheckResponse answer) {
    boolean agrees = answer != null && votes.counts(peerId, answer);
    count(peerId, agrees);
    if (!agrees) {
      contactOthers();
    }
  }

  private void count(String peerId, boolean agrees) {
    synchronized (lock) {
      if (decided) {
        return;
      }
      outstanding--;
      if (agrees) {
        counted.add(peerId);
      }
      if (outstanding > 0 && !votes.confirmedBy(counted)) {
        if (agrees) {
          awaited.remove(peerId);
        }
        return;
      }
      decided = true;
    }
    decide();
  }

  /** Ends the round with the votes counted so far. */
  private void decide() {
    synchronized (lock) {
      decided = true;
    }
    slow.cancel();
    timeout.cancel();
    confirmed.complete(votes.confirmedBy(counted));
  }
}

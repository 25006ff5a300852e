package io.capstan.server.strong.raft;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.strong.raft.appender.GroupAppenders;
import io.capstan.server.strong.raft.transport.Priority;
import io.capstan.server.strong.raft.transport.RaftMethod;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.VoterConnections;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leadership transfer (Ongaro's dissertation, section 3.10). Ratis rejects writes during a
 * transfer, and clients retry.
 */
public final class Handover {
  private static final Logger LOG = LoggerFactory.getLogger(Handover.class);

  /**
   * The transfer timeout on a LAN. A healthy, up-to-date follower takes over within milliseconds.
   */
  private static final Duration TRANSFER_MAX = Duration.ofSeconds(1);

  /**
   * The round trips of a transfer: the last entries, the request to campaign, the votes and the
   * successor's first append.
   */
  private static final int TRANSFER_ROUND_TRIPS = 4;

  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  private Handover() {}

  /**
   * Transfers leadership of the given groups in parallel. Blocks until the new leaders are ready,
   * or the transfers fail or time out.
   *
   * @param eligible tests whether a node may become the leader
   * @param rank orders the eligible nodes; the lowest is preferred
   */
  public static void of(
      Collection<RaftServer.Division> replicas,
      Predicate<String> eligible,
      ToIntFunction<String> rank) {
    List<RaftServer.Division> led =
        replicas.stream()
            .filter(replica -> replica.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING)
            .filter(replica -> replica.getInfo().isLeader() && Candidacy.hasStableRole(replica))
            .toList();
    Duration timeout = led.stream().map(Handover::timeout).findAny().orElse(TRANSFER_MAX);
    CompletableFuture<?>[] transfers =
        led.stream()
            .map(replica -> transfer(replica, eligible, rank))
            .toArray(CompletableFuture<?>[]::new);
    try {
      CompletableFuture.allOf(transfers).get(2 * timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.info(
          "Leadership transfer is incomplete; the remaining groups will elect leaders after this"
              + " node stops");
      LOG.debug("Leadership transfer failed", e);
    }
    // A new leader is ready once its first entry commits, which may need this replica's ack.
    var unused =
        new Poll(Ticker.system(), POLL_INTERVAL)
            .until(timeout, () -> led.stream().allMatch(Handover::hasCommittedInItsTerm));
  }

  /**
   * Ends a leadership, by a transfer if possible. Neither way writes to this node's disk before the
   * replica has become a follower. May wait for the division's lock.
   */
  public static CompletableFuture<Void> resign(
      RaftServer.Division leader, Predicate<String> eligible) {
    return transfer(leader, eligible, node -> 0)
        .whenComplete((done, failure) -> {
          if (leader.getInfo().isLeader()) {
            stepDown(leader);
          }
        });
  }

  /** Asks a node's replica whether a majority answers it. The result is false after any failure. */
  public static CompletableFuture<Boolean> reachesMajority(RaftGroup leader, String node) {
    Optional<RaftPeerId> voter =
        leader.voters().current().stream()
            .filter(peer -> RaftPeerSpec.nodeIdOf(peer).equals(node))
            .map(RaftPeerId::valueOf)
            .findAny();
    if (voter.isEmpty()) {
      return CompletableFuture.completedFuture(false);
    }
    var request = VoterConnections.header(leader.division().getMemberId(), voter.get());
    return leader
        .appenders()
        .orElseThrow()
        .links()
        .call(voter.get(), RaftMethod.MAJORITY_CHECK, request, Priority.NORMAL)
        .handle((reply, failure) -> failure == null);
  }

  /**
   * Starts a transfer, and completes with true if the node has become the leader. May wait for the
   * division's lock.
   */
  public static CompletableFuture<Boolean> to(RaftGroup leader, String node) {
    return transfer(leader.division(), node::equals, any -> 0)
        .handle((done, failure) -> leader.leaderNodeId().equals(node));
  }

  /**
   * Blocks for up to two round trips until the leader has applied its log. A nearby successor would
   * otherwise depose it while its last entries await a distant majority, and leave their outcome
   * unknown.
   */
  public static void drain(RaftGroup leader) {
    Duration limit = Duration.ofNanos(2 * leader.roundTripNanos());
    if (limit.compareTo(POLL_INTERVAL) > 0) {
      long last = leader.lastEntry().index();
      var unused =
          new Poll(Ticker.system(), POLL_INTERVAL)
              .until(limit, () -> leader.applied().index() >= last);
    }
  }

  /** Makes a leader step down without naming a successor. Returns at once. */
  public static void stepDown(RaftServer.Division leader) {
    RaftGroupId group = leader.getMemberId().getGroupId();
    try {
      Futures.onCompletion(
          leader
              .getRaftServer()
              .transferLeadershipAsync(
                  new TransferLeadershipRequest(
                      ClientId.randomId(),
                      leader.getId(),
                      group,
                      0,
                      null,
                      TRANSFER_MAX.toMillis())),
          (reply, failure) -> {
            if (failure != null) {
              LOG.debug("The leader of {} did not step down", group, failure);
            }
          });
    } catch (IOException e) {
      LOG.info("The replica of {} is closing, and need not step down", group, e);
    }
  }

  private static boolean hasCommittedInItsTerm(RaftServer.Division replica) {
    RaftLog log = replica.getRaftLog();
    TermIndex committed = log.getTermIndex(log.getLastCommittedIndex());
    return committed != null && committed.getTerm() == replica.getInfo().getCurrentTerm();
  }

  private static CompletableFuture<Void> transfer(
      RaftServer.Division replica, Predicate<String> eligible, ToIntFunction<String> rank) {
    try {
      Optional<RaftPeerId> to = successor(replica, eligible, rank);
      return to.isEmpty() ? CompletableFuture.completedFuture(null) : transfer(replica, to.get());
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Returns the eligible follower with the longest log among those that can take over promptly. */
  static Optional<RaftPeerId> successor(RaftServer.Division replica, Predicate<String> eligible) {
    return successor(replica, eligible, node -> 0);
  }

  private static Optional<RaftPeerId> successor(
      RaftServer.Division replica, Predicate<String> eligible, ToIntFunction<String> rank) {
    return machine(replica).appenders().stream()
        .flatMap(GroupAppenders::successors)
        .filter(follower -> eligible.test(nodeOf(follower)))
        .min(
            Comparator.<FollowerInfo>comparingInt(follower -> rank.applyAsInt(nodeOf(follower)))
                .thenComparingLong(follower -> -follower.getMatchIndex()))
        .map(FollowerInfo::getId);
  }

  private static String nodeOf(FollowerInfo follower) {
    return RaftPeerSpec.nodeIdOf(follower.getId().toString());
  }

  private static Duration timeout(RaftServer.Division replica) {
    return TRANSFER_MAX.plusNanos(
        TRANSFER_ROUND_TRIPS * machine(replica).roundTrips().longestNanos());
  }

  private static RatisStateMachine machine(RaftServer.Division replica) {
    return (RatisStateMachine) replica.getStateMachine();
  }

  private static CompletableFuture<Void> transfer(RaftServer.Division replica, RaftPeerId to)
      throws IOException {
    RaftGroupId group = replica.getMemberId().getGroupId();
    machine(replica).appenders().ifPresent(all -> all.catchUpNow(to));
    TransferLeadershipRequest request =
        new TransferLeadershipRequest(
            ClientId.randomId(), replica.getId(), group, 0, to, timeout(replica).toMillis());
    return replica
        .getRaftServer()
        .transferLeadershipAsync(request)
        .thenAccept(reply -> {
          if (reply.isSuccess()) {
            LOG.info("{} is now the leader of {}", to, group);
          } else {
            // Often the successor is shutting down too.
            LOG.info(
                "{} did not take over leadership of {}: {}",
                to,
                group,
                String.valueOf(reply.getException()));
          }
        });
  }
}

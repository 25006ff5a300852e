package io.capstan.server.strong.raft.election;

import io.capstan.runtime.Poll;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.strong.raft.Candidacy;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.transport.Endpoint;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fast leader failover: followers start an election as soon as the leader's process has died,
 * instead of waiting for the election timeout.
 *
 * <p>The process is considered dead if its streams have closed and its Raft port refuses
 * connections, which means that no Raft server is running. An unresponsive machine proves nothing
 * and is left to the {@link ElectionTimer}, which also continues after a split vote.
 *
 * <p>A follower rejects pre-votes while it still trusts the old leader, which it does until it has
 * started an election itself. Followers therefore campaign in turn, each after rejecting a
 * candidate, until one with a long enough log wins. A majority must have detected the failure, so a
 * mistaken follower cannot depose a live leader. Thread-safe.
 */
public final class EarlyElections {
  private static final Logger LOG = LoggerFactory.getLogger(EarlyElections.class);

  /** The time to wait for the port to close, which follows a dying process's connections. */
  private static final Duration CLOSING_MAX = Duration.ofMillis(500);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration CONNECT_MAX = Duration.ofMillis(100);

  /** The delay before the next follower campaigns unprompted; much longer than an election. */
  private static final Duration SLOT = Duration.ofMillis(500);

  /** The delay between the campaigns of voters that rejected the same candidate. */
  private static final Duration STAGGER = Duration.ofMillis(50);

  private static final int SLOTS = 3;

  private final Supplier<Collection<RaftGroup>> groups;
  private final Function<String, Optional<String>> addresses;
  private final RoundTrips roundTrips;
  private final Set<RaftPeerId> suspects = ConcurrentHashMap.newKeySet();
  private final Map<RaftGroupId, Refusal> refusals = new ConcurrentHashMap<>();
  private final Ticker ticker = Ticker.system();

  /** A rejected pre-vote, which may have arrived before this node noticed the leader's failure. */
  private record Refusal(RaftPeerId candidate, long nanos) {}

  /**
   * Creates the instance for one server.
   *
   * @param groups supplies the server's open groups
   * @param addresses looks up the current address of a voter that has moved, by peer id
   */
  public EarlyElections(
      Supplier<Collection<RaftGroup>> groups,
      Function<String, Optional<String>> addresses,
      RoundTrips roundTrips) {
    this.roundTrips = roundTrips;
    this.groups = groups;
    this.addresses = addresses;
  }

  /** Checks in the background whether a leader whose stream has closed is dead. */
  public void leaderHungUp(RaftPeerId leader) {
    if (suspects.add(leader)) {
      var unused = Threads.start("lost-" + leader, () -> investigate(leader));
    }
  }

  /**
   * Reacts to this replica's rejection of a pre-vote. If the leader has been silent for the minimum
   * election timeout, the candidate's log is too short, so this replica campaigns in its place.
   * Blocks while voters ahead in line have their chance.
   */
  public void preVoteRefused(RaftServer.Division replica, RaftPeerId candidate) {
    refusals.put(replica.getMemberId().getGroupId(), new Refusal(candidate, ticker.nanos()));
    RaftPeerId leader = replica.getInfo().getLeaderId();
    if (leader != null
        && mayReplace(leader, replica)
        && Candidacy.hasStableRole(replica)
        && isLeaderSilent(replica)) {
      LeaderlessReplica orphan = LeaderlessReplica.of(replica, leader);
      boolean resolved =
          new Poll(ticker, POLL_INTERVAL)
              .until(
                  stagger().multipliedBy(orphan.placesAfter(candidate)),
                  () -> !orphan.waits() || !isLeaderSilent(replica));
      if (!resolved) {
        var unused = campaign(orphan);
      }
    }
  }

  private Duration stagger() {
    return plusRoundTrips(STAGGER, 2); // a pre-vote and a vote
  }

  private Duration slotLength() {
    return plusRoundTrips(SLOT, 6);
  }

  private Duration plusRoundTrips(Duration lan, int count) {
    return lan.plusNanos(count * roundTrips.longestNanos());
  }

  private static boolean isLeaderSilent(RaftServer.Division replica) {
    return Candidacy.silence(replica).toMillis() >= replica.properties().minRpcTimeoutMs();
  }

  private void investigate(RaftPeerId leader) {
    try {
      List<LeaderlessReplica> leaderless =
          groups.get().stream()
              .map(RaftGroup::division)
              .filter(replica -> mayReplace(leader, replica))
              .map(replica -> LeaderlessReplica.of(replica, leader))
              .toList();
      if (!leaderless.isEmpty() && isGone(leaderless.get(0).leaderAddress(addresses))) {
        replace(leaderless.stream().filter(LeaderlessReplica::waits).toList());
      }
    } finally {
      suspects.remove(leader);
    }
  }

  private static boolean mayReplace(RaftPeerId leader, RaftServer.Division replica) {
    return leader.equals(replica.getInfo().getLeaderId())
        && replica.getInfo().isFollower()
        && votes(replica, leader)
        && votes(replica, replica.getId());
  }

  /**
   * Returns true if the peer is a voter in the replica's configuration, which a joining replica may
   * not have received yet.
   */
  private static boolean votes(RaftServer.Division replica, RaftPeerId voter) {
    return replica.getRaftConf().getCurrentPeers().stream()
        .anyMatch(peer -> peer.getId().equals(voter));
  }

  private boolean isGone(Endpoint address) {
    return new Poll(ticker, POLL_INTERVAL)
        .until(plusRoundTrips(CLOSING_MAX, 2), () -> refuses(address));
  }

  private boolean refuses(Endpoint address) {
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(address.host(), address.port()),
          (int) plusRoundTrips(CONNECT_MAX, 2).toMillis());
      return false;
    } catch (ConnectException refusal) {
      return true;
    } catch (IOException noAnswer) {
      return false;
    }
  }

  private void replace(List<LeaderlessReplica> leaderless) {
    if (leaderless.isEmpty()) {
      return; // the leader transferred leadership before exiting
    }
    LOG.info(
        "{} is down; starting early elections in {} Raft groups",
        leaderless.get(0).leader(),
        leaderless.size());
    Poll poll = new Poll(ticker, POLL_INTERVAL);
    Set<LeaderlessReplica> due = new HashSet<>();
    Set<LeaderlessReplica> unstable = new HashSet<>(leaderless);
    for (int slot = 0; slot < SLOTS; slot++) {
      for (LeaderlessReplica orphan : leaderless) {
        if (orphan.ownsSlot(slot)) {
          due.add(orphan);
        }
      }
      var unused = poll.until(slotLength(), () -> campaignWhereDue(leaderless, due, unstable));
    }
  }

  /**
   * Starts the campaigns that are due, and returns true if no replica needs one any more. A
   * campaign stays due while the replica is busy with the dead leader's last append, or its own
   * last campaign, and until its role is {@linkplain Candidacy#hasStableRole stable}.
   */
  private boolean campaignWhereDue(
      List<LeaderlessReplica> leaderless,
      Set<LeaderlessReplica> due,
      Set<LeaderlessReplica> unstable) {
    leaderless.stream().filter(this::takeRejection).forEach(due::add);
    unstable.removeIf(orphan -> Candidacy.hasStableRole(orphan.replica()));
    due.removeIf(orphan -> !unstable.contains(orphan) && campaign(orphan));
    return leaderless.stream().noneMatch(LeaderlessReplica::waits);
  }

  /** Consumes a recent rejection once the voters ahead in line have had their chance. */
  private boolean takeRejection(LeaderlessReplica orphan) {
    Refusal last = refusals.get(orphan.group());
    if (last == null) {
      return false;
    }
    long age = ticker.nanos() - last.nanos();
    return age >= stagger().toNanos() * orphan.placesAfter(last.candidate())
        && age < slotLength().toNanos()
        && refusals.remove(orphan.group(), last);
  }

  /** Starts an election unless one has succeeded. Returns false if the replica is busy. */
  private static boolean campaign(LeaderlessReplica orphan) {
    try {
      return !orphan.waits() || Candidacy.startElection(orphan.replica(), orphan.term());
    } catch (IllegalStateException e) {
      LOG.warn(
          "Cannot start an early election to replace {}; waiting for the election timeout",
          orphan.leader(),
          e);
      return true;
    }
  }
}

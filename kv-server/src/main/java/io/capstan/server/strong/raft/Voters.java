package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.server.strong.raft.appender.GroupAppenders;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.server.RaftServer;

/**
 * The leader's operations for inspecting and changing a Raft group's voters
 * (protocols/membership.md R16). Peers are identified by {@link RaftPeerSpec#peerId}.
 *
 * <p>Each change adds or removes exactly one voter (Ongaro's dissertation, section 4.1). Ratis
 * offers joint consensus for larger changes, but a new Ratis leader drops the old set of voters
 * even if the joint entry has not committed, after which two disjoint majorities can elect leaders.
 * Ratis accepts a change only after the leader has committed an entry of its own term and the
 * previous change. Thread-safe.
 */
public final class Voters {
  private final RaftServer.Division leader;
  private final Optional<GroupAppenders> appenders;

  Voters(RaftServer.Division leader, Optional<GroupAppenders> appenders) {
    this.leader = leader;
    this.appenders = appenders;
  }

  /**
   * Replicates the log to a new replica and makes it a voter once it has caught up. The replica
   * must have been opened with {@code RaftHost.openToJoin}. The group remains available.
   *
   * @param expected the expected current voters; if they differ, nothing is changed
   * @return a stage that fails with NOT_LEADER, or with OUTCOME_UNKNOWN if the caller should check
   *     the voters and retry
   */
  public CompletionStage<Void> add(Set<String> expected, RaftPeerSpec newcomer) {
    return change(expected, voters -> voters.add(newcomer.toRatis()));
  }

  /**
   * Removes a voter other than the leader. Ratis deadlocks when a leader removes itself: it closes
   * the replica while holding its monitor, and waits for requests that need the monitor.
   *
   * @return a stage that fails as described for {@link #add}
   */
  public CompletionStage<Void> remove(Set<String> expected, String peerId) {
    if (peerId.equals(leader.getId().toString())) {
      throw new IllegalArgumentException(
          "a leader cannot remove itself; transfer leadership first");
    }
    return change(expected, voters -> voters.removeIf(peer -> id(peer).equals(peerId)));
  }

  /**
   * Lets a pending {@link #add} time out if the new replica is silent or no longer wanted. Called
   * at intervals: while a group takes writes, Ratis checks that timeout only when the replica
   * answers.
   *
   * @param wanted tests the peer id of the new replica
   */
  public void superviseNewcomer(Predicate<String> wanted) {
    appenders.ifPresent(all -> all.superviseNewcomer(wanted));
  }

  /** Returns the voters of the latest configuration in the log. Followers know them too. */
  public List<String> current() {
    return leader.getRaftConf().getCurrentPeers().stream().map(Voters::id).toList();
  }

  /** Returns the voters before a change that is in progress, or an empty list. */
  public List<String> previous() {
    return leader.getRaftConf().getPreviousPeers().stream().map(Voters::id).toList();
  }

  /** Returns the followers that have not answered for an election timeout. */
  public Set<String> unresponsive() {
    return leader.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
        .filter(peer -> peer.getLastRpcElapsedTimeMs() >= leader.properties().minRpcTimeoutMs())
        .map(peer -> peer.getId().getId().toStringUtf8())
        .collect(Collectors.toSet());
  }

  /** Returns true if each follower has answered within the period, or is {@link #unresponsive}. */
  public boolean haveAnsweredOrTimedOut(Duration period) {
    return leader.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
        .mapToLong(peer -> peer.getLastRpcElapsedTimeMs())
        .allMatch(silence ->
            silence < period.toMillis() || silence >= leader.properties().minRpcTimeoutMs());
  }

  /** Returns true if a peer is known to have committed the leader's current configuration. */
  public boolean hasConfiguration(String peerId) {
    return committedBy(peerId).orElse(-1L) >= leader.getRaftConf().getLogEntryIndex();
  }

  Optional<Long> committedBy(String peerId) {
    return leader.getCommitInfos().stream()
        .filter(info -> info.getServer().getId().toStringUtf8().equals(peerId))
        .map(CommitInfoProto::getCommitIndex)
        .findFirst();
  }

  private CompletionStage<Void> change(Set<String> expected, Consumer<List<RaftPeer>> edit) {
    List<RaftPeer> current = List.copyOf(leader.getRaftConf().getCurrentPeers());
    if (!current.stream().map(Voters::id).collect(Collectors.toSet()).equals(expected)) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.OUTCOME_UNKNOWN, "the voters were changed concurrently"));
    }
    List<RaftPeer> next = new ArrayList<>(current);
    edit.accept(next);
    SetConfigurationRequest request =
        new SetConfigurationRequest(
            ClientId.randomId(),
            leader.getId(),
            leader.getMemberId().getGroupId(),
            0,
            SetConfigurationRequest.Arguments.newBuilder()
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .setServersInCurrentConf(current)
                .setServersInNewConf(next)
                .build());
    try {
      return leader
          .getRaftServer()
          .setConfigurationAsync(request)
          .exceptionally(thrown -> {
            throw failure(thrown);
          })
          .thenAccept(Voters::requireSuccess);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(failure(e));
    }
  }

  private static String id(RaftPeer peer) {
    return peer.getId().toString();
  }

  private static void requireSuccess(RaftClientReply reply) {
    if (!reply.isSuccess()) {
      throw failure(reply.getException());
    }
  }

  private static CapstanException failure(Throwable thrown) {
    Throwable cause = Futures.unwrap(thrown);
    if (cause instanceof ReconfigurationTimeoutException) {
      return CapstanException.of(
          Failure.OUTCOME_UNKNOWN, "the new replica is not responding, or is no longer planned");
    }
    boolean deposed =
        cause instanceof NotLeaderException || cause instanceof LeaderNotReadyException;
    return CapstanException.of(
        deposed ? Failure.NOT_LEADER : Failure.OUTCOME_UNKNOWN,
        "the voters may not have been changed: " + cause.getMessage());
  }
}

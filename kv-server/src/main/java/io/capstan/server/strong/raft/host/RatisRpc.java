package io.capstan.server.strong.raft.host;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.scheduling.ThreadCounts;
import io.capstan.server.strong.raft.ElectionGuard;
import io.capstan.server.strong.raft.Handover;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.RatisInternals;
import io.capstan.server.strong.raft.RatisStateMachine;
import io.capstan.server.strong.raft.RoundTuning;
import io.capstan.server.strong.raft.appender.GroupAppenders;
import io.capstan.server.strong.raft.inbound.PeerRequests;
import io.capstan.server.strong.raft.transport.Endpoint;
import io.capstan.server.strong.raft.transport.Priority;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftLoop;
import io.capstan.server.strong.raft.transport.RaftMethod;
import io.capstan.server.strong.raft.transport.RaftReply;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.strong.raft.transport.VoterConnections;
import io.grpc.Server;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.IOUtils;
import org.jspecify.annotations.Nullable;

/**
 * The adapter that plugs Capstan's transport and log appenders into one Ratis server. Thread-safe.
 */
final class RatisRpc implements RaftServerRpc, ServerFactory {
  private static final String PARAMETER = "capstan.rpc";

  /** The number of checks per election timeout that a pending vote request is still needed. */
  private static final int VOTE_CHECKS = 20;

  /** Measured in real time, like the timeouts of Ratis itself. */
  private static final Duration ELECTION_REPLY_TIMEOUT = Duration.ofMillis(100);

  private final RaftTransport transport;
  private final Endpoint address;
  private final RaftLinks links;
  private final RaftLoop inbound;
  private final PeerRequests requests;
  private final Duration spareDelay;
  private volatile @Nullable Server listener;

  /** The entry point, which Ratis instantiates by class name. */
  static final class Type implements RpcType {
    @Override
    public String name() {
      return Type.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
      return parameters.getNonNull(PARAMETER, RatisRpc.class);
    }
  }

  RatisRpc(
      RaftTransport transport,
      Endpoint address,
      RaftLinks links,
      PeerRequests requests,
      Duration spareDelay) {
    this.transport = transport;
    this.address = address;
    this.links = links;
    this.inbound = ThreadCounts.ofThisMachine().raftLoops() > 1 ? new RaftLoop() : links.loop();
    this.requests = requests;
    this.spareDelay = spareDelay;
  }

  /** Returns the parameters with which a Ratis server finds this instance. */
  Parameters parameters() {
    Parameters parameters = new Parameters();
    parameters.put(PARAMETER, this, RatisRpc.class);
    return parameters;
  }

  RaftLinks links() {
    return links;
  }

  /** Notifies a follower's leader that it has readers. If that fails, the next reply does. */
  void announceReaders(RaftServer.Division replica) {
    RoundTuning.applyDeferred(replica);
    RaftPeerId leader = replica.getInfo().getLeaderId();
    if (leader != null && !leader.equals(replica.getId())) {
      RaftRpcRequestProto header = VoterConnections.header(replica.getMemberId(), leader);
      Futures.ignoreFailure(send(header, RaftMethod.ANNOUNCE_READERS, header));
    }
  }

  @Override
  public RpcType getRpcType() {
    return new Type();
  }

  @Override
  public RaftServerRpc newRaftServerRpc(RaftServer server) {
    return this;
  }

  @Override
  public LogAppender newLogAppender(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    links.add(List.of(follower.getPeer()));
    var machine = (RatisStateMachine) division.getStateMachine();
    machine.countForCommits(division, leader, follower);
    GroupAppenders appenders =
        machine.appenders(() ->
            new GroupAppenders(
                division,
                links,
                spareDelay,
                () -> Handover.stepDown(division),
                machine.termGate()::announce,
                machine.progress()));
    return appenders.create(leader, follower, () -> RatisInternals.checkLeadership(leader));
  }

  @Override
  public void start() throws IOException {
    listener = transport.listen(address, requests, inbound);
  }

  @Override
  public InetSocketAddress getInetSocketAddress() {
    return new InetSocketAddress(address.host(), address.port());
  }

  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    links.add(peers);
  }

  /**
   * Sends a vote request, and stops waiting once the replica is no longer a candidate. Ratis delays
   * the replica's answers to a new leader until its own election has ended, which a silent voter
   * would otherwise prolong by an election timeout.
   */
  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    RaftRpcRequestProto header = request.getServerRequest();
    if (VoterConnections.isWarmUp(request)) {
      return await(send(header, RaftMethod.REQUEST_VOTE, request));
    }
    RaftGroup group =
        requests
            .group(header.getRaftGroupId())
            .orElseThrow(() -> new IOException("the group is not open"));
    ElectionGuard.install(group.division());
    group.termGate().announce(group.term()); // later steps see that the replica is a candidate

    if (!group.mayLead() || (request.getPreVote() && !group.campaigns().mayCampaign())) {
      throw new IOException("the replica does not campaign now");
    }
    int concessions = group.campaigns().concessions();
    long timeout =
        request.getPreVote()
            ? group.division().properties().maxRpcTimeout().toLong(TimeUnit.NANOSECONDS)
            : group.campaigns().voteTimeout().toNanos();
    var reply =
        request.getPreVote()
            ? sendPreVote(request)
            : send(header, RaftMethod.REQUEST_VOTE, request);
    links.loop().execute(() -> supervise(group, request, reply, links.loop().nanos() + timeout));
    RequestVoteReplyProto vote = await(reply);
    if (request.getPreVote() && vote.getServerReply().getSuccess()) {
      if (group.campaigns().concessions() != concessions) {
        throw new IOException("the replica has conceded to another candidate");
      }
      RatisInternals.awaitAllVotes(group.division());
    }
    return vote;
  }

  /**
   * Repeats the request once if a silent connection is replaced, which saves an election timeout.
   */
  private CompletableFuture<RaftReply<RequestVoteReplyProto>> sendPreVote(
      RequestVoteRequestProto request) {

    RaftRpcRequestProto header = request.getServerRequest();
    return send(header, RaftMethod.REQUEST_VOTE, request)
        .exceptionallyCompose(failure ->
            failure instanceof TimeoutException
                ? send(header, RaftMethod.REQUEST_VOTE, request)
                : CompletableFuture.failedFuture(failure));
  }

  private void supervise(
      RaftGroup group,
      RequestVoteRequestProto request,
      CompletableFuture<?> reply,
      long deadlineNanos) {
    RaftServer.Division replica = group.division();
    if (reply.isDone()) {
      return;
    }
    if (!replica.getInfo().isCandidate() || group.isClosed()) {
      reply.completeExceptionally(new IOException("the replica is no longer a candidate"));
    } else if (links.loop().nanos() >= deadlineNanos) {
      if (!request.getPreVote()) {
        group.campaigns().voteTimedOut(request.getCandidateTerm());
      }
      reply.completeExceptionally(new IOException("the voter did not reply in time"));
    } else {
      long pause = replica.properties().minRpcTimeout().toLong(TimeUnit.NANOSECONDS) / VOTE_CHECKS;
      var unused =
          links.loop().schedule(() -> supervise(group, request, reply, deadlineNanos), pause);
    }
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
      throws IOException {
    return await(send(request.getServerRequest(), RaftMethod.APPEND_ENTRIES, request));
  }

  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
      throws IOException {
    return await(send(request.getServerRequest(), RaftMethod.INSTALL_SNAPSHOT, request));
  }

  /** Waits only briefly: Ratis merely logs the reply, but blocks its thread for append replies. */
  @Override
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    requests.group(request.getServerRequest().getRaftGroupId()).ifPresent(Handover::drain);
    var reply = send(request.getServerRequest(), RaftMethod.START_ELECTION, request);
    return await(Timers.system().failAfter(ELECTION_REPLY_TIMEOUT, reply));
  }

  private <Q, R> CompletableFuture<RaftReply<R>> send(
      RaftRpcRequestProto header, RaftMethod<Q, R> method, Q request) {
    return links.call(RaftPeerId.valueOf(header.getReplyId()), method, request, Priority.NORMAL);
  }

  private static <R> R await(CompletableFuture<RaftReply<R>> reply) throws IOException {
    return IOUtils.getFromFuture(reply, () -> "a peer's reply").body();
  }

  /** Does nothing, because the links reconnect on their own. */
  @Override
  public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {}

  @Override
  public void close() {
    Server listening = listener;
    listener = null;
    if (listening != null) {
      listening.shutdownNow();
    }
    links.close();
    inbound.close();
    links.loop().close();
  }
}

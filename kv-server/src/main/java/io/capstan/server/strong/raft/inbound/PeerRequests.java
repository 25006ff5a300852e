package io.capstan.server.strong.raft.inbound;

import io.capstan.peer.v1.DiskCheckRequest;
import io.capstan.peer.v1.DiskCheckResponse;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.runtime.Futures;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.RatisInternals;
import io.capstan.server.strong.raft.election.EarlyElections;
import io.capstan.server.strong.raft.election.MajorityCheck;
import io.capstan.server.strong.raft.election.VoteRequests;
import io.capstan.server.strong.raft.transport.RaftHandler;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.strong.raft.transport.VoterConnections;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.RaftServerProtocol;

/**
 * The only path by which a peer's request reaches a replica, whichever protocol carried it. It
 * applies the guards and moves a request that could block off the event loop. Thread-safe.
 */
public final class PeerRequests implements RaftHandler {
  /** The term of a request that changes neither the replica's term nor its log. */
  private static final long NO_TERM = -1;

  /** The term of a request after which the replica chooses its next term itself. */
  private static final long OWN_TERM = Long.MAX_VALUE;

  private final RaftPeerId self;
  private final Function<RaftGroupId, Optional<RaftGroup>> groups;
  private final Function<TermCheckRequest, TermCheckResponse> terms;
  private final Function<FreshnessRequest, CompletionStage<FreshnessResponse>> freshness;
  private final Supplier<DiskCheckResponse> disk;
  private final EarlyElections elections;
  private final RaftTransport.Interceptor interceptor;
  private final RaftLinks links;
  private final Executor pool;

  /** The inboxes by lineage. An inbox outlives the reopening of its group. */
  private final Map<Long, GroupInbox> inboxes = new ConcurrentHashMap<>();

  private interface Delivery<R> {
    CompletableFuture<R> to(RaftGroup group) throws IOException;
  }

  /**
   * Creates the handler of one server.
   *
   * @param groups looks up an open group without blocking
   * @param terms answers a term check without blocking
   * @param freshness answers a freshness probe without blocking
   * @param disk answers a disk check without blocking
   */
  public PeerRequests(
      RaftPeerId self,
      Function<RaftGroupId, Optional<RaftGroup>> groups,
      Function<TermCheckRequest, TermCheckResponse> terms,
      Function<FreshnessRequest, CompletionStage<FreshnessResponse>> freshness,
      Supplier<DiskCheckResponse> disk,
      EarlyElections elections,
      RaftTransport.Interceptor interceptor,
      RaftLinks links) {
    this.self = self;
    this.groups = groups;
    this.terms = terms;
    this.freshness = freshness;
    this.disk = disk;
    this.elections = elections;
    this.interceptor = interceptor;
    this.links = links;
    this.pool = links.loop().blocking();
  }

  public Optional<RaftGroup> group(RaftGroupIdProto id) {
    return groups.apply(RaftGroupId.valueOf(id.getId()));
  }

  @Override
  public CompletableFuture<AppendEntriesReplyProto> appendEntries(
      AppendEntriesRequestProto request) {
    RaftGroup group = addressee(request.getServerRequest());
    var reply = new AtomicReference<CompletableFuture<AppendEntriesReplyProto>>();
    Runnable delivery =
        () ->
            reply.set(interceptor.intercept(request, () -> run(to -> append(to, request), group)));
    boolean delivered =
        !interceptor.mayBlock() && InlineAppend.tryDeliver(group, inbox(group), request, delivery);
    return delivered ? Objects.requireNonNull(reply.get()) : queueAppend(request);
  }

  private CompletableFuture<AppendEntriesReplyProto> queueAppend(
      AppendEntriesRequestProto request) {
    return deliver(
        request,
        request.getServerRequest(),
        request.getLeaderTerm(),
        group -> {
          RequestGuard.requireFiles(group, request);
          return append(group, request);
        });
  }

  private CompletableFuture<AppendEntriesReplyProto> append(
      RaftGroup group, AppendEntriesRequestProto request) throws IOException {
    return ((RaftServerAsynchronousProtocol) group.division())
        .appendEntriesAsync(RequestGuard.withPreviousEntry(group, request))
        .thenApply(reply -> {
          RequestGuard.requireNoFailure(group);
          releaseNotice(group);
          return DurableAckGuard.check(reply, group.durableIndex());
        });
  }

  @Override
  public CompletableFuture<RaftRpcReplyProto> commitNotice(AppendEntriesRequestProto notice) {
    RaftGroup group = addressee(notice.getServerRequest());
    inbox(group).notice().hold(notice);
    releaseNotice(group);
    return CompletableFuture.completedFuture(RaftRpcReplyProto.getDefaultInstance());
  }

  private void releaseNotice(RaftGroup group) {
    AppendEntriesRequestProto notice = inbox(group).notice().release(group.durableIndex());
    if (notice != null) {
      Futures.ignoreFailure(queueAppend(notice));
    }
  }

  @Override
  public CompletableFuture<FreshnessResponse> freshness(FreshnessRequest request) {
    return freshness.apply(request).toCompletableFuture();
  }

  @Override
  public CompletableFuture<RequestVoteReplyProto> requestVote(RequestVoteRequestProto request) {
    long term = request.getPreVote() ? NO_TERM : request.getCandidateTerm();
    return deliver(
        request,
        request.getServerRequest(),
        term,
        group ->
            CompletableFuture.completedFuture(
                request.getPreVote() ? preVote(group, request) : vote(group, request)));
  }

  private RequestVoteReplyProto preVote(RaftGroup group, RequestVoteRequestProto request)
      throws IOException {
    RequestVoteReplyProto reply = decide(group, request);
    if (VoterConnections.isWarmUp(request)) {
      return reply;
    }
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    if (reply.getServerReply().getSuccess()) {
      group.campaigns().preVoteGranted();
      if (candidate.toString().compareTo(self.toString()) < 0) {
        group.campaigns().concede();
      }
    } else {
      pool.execute(() -> elections.preVoteRefused(group.division(), candidate));
    }
    return reply;
  }

  private static RequestVoteReplyProto vote(RaftGroup group, RequestVoteRequestProto request)
      throws IOException {
    group.campaigns().beginVote();
    try {
      return decide(group, request);
    } finally {
      group.campaigns().endVote();
    }
  }

  private static RequestVoteReplyProto decide(RaftGroup group, RequestVoteRequestProto request)
      throws IOException {
    Optional<RequestVoteReplyProto> own = VoteRequests.answer(group, request);
    return own.isPresent() ? own.get() : ratis(group).requestVote(request);
  }

  @Override
  public CompletableFuture<InstallSnapshotReplyProto> installSnapshot(
      InstallSnapshotRequestProto request) {
    return deliver(
        request,
        request.getServerRequest(),
        request.getLeaderTerm(),
        group -> {
          RequestGuard.requireCurrentTerm(group, request);
          return CompletableFuture.completedFuture(ratis(group).installSnapshot(request));
        });
  }

  @Override
  public CompletableFuture<StartLeaderElectionReplyProto> startElection(
      StartLeaderElectionRequestProto request) {

    return deliver(
        request,
        request.getServerRequest(),
        OWN_TERM,
        group -> {
          if (group.campaigns().standsAside() || !group.mayLead()) {
            throw new IOException("the disk of this node is stalled, or its log is incomplete");
          }
          RatisInternals.awaitAllVotes(group.division());
          return CompletableFuture.completedFuture(ratis(group).startLeaderElection(request));
        });
  }

  @Override
  public CompletableFuture<DiskCheckResponse> diskCheck(DiskCheckRequest request) {
    return CompletableFuture.completedFuture(disk.get());
  }

  @Override
  public CompletableFuture<TermCheckResponse> termCheck(TermCheckRequest request) {
    return CompletableFuture.completedFuture(terms.apply(request));
  }

  @Override
  public CompletableFuture<RaftRpcReplyProto> announceReaders(RaftRpcRequestProto request) {
    addressee(request)
        .appenders()
        .ifPresent(all -> all.catchUpNow(RaftPeerId.valueOf(request.getRequestorId())));
    return CompletableFuture.completedFuture(RaftRpcReplyProto.getDefaultInstance());
  }

  @Override
  public CompletableFuture<RaftRpcReplyProto> majorityCheck(RaftRpcRequestProto request) {
    return deliver(
        request,
        request,
        NO_TERM,
        group ->
            new MajorityCheck(group, links)
                .run()
                .thenApply(done -> RaftRpcReplyProto.getDefaultInstance()));
  }

  @Override
  public boolean hasReaders(RaftGroupIdProto id) {
    return group(id).filter(group -> group.readers().arePresent()).isPresent();
  }

  @Override
  public boolean isUnfitToLead(RaftGroupIdProto id) {
    return group(id).filter(RaftGroup::isFitToLead).isEmpty();
  }

  @Override
  public void leaderHungUp(RaftPeerId leader) {
    elections.leaderHungUp(leader);
  }

  /** Queues a request that may move the replica into the given term. */
  private <R> CompletableFuture<R> deliver(
      Object request, RaftRpcRequestProto header, long term, Delivery<R> delivery) {
    RaftGroup group = addressee(header);
    GroupInbox inbox = inbox(group);
    Supplier<CompletableFuture<R>> step =
        () -> {
          group.termGate().announce(term == OWN_TERM ? group.term() : term);
          return run(delivery, group);
        };
    return inbox.submit(
        executor(inbox, request),
        request instanceof AppendEntriesRequestProto append ? append.getSerializedSize() : 0,
        () ->
            interceptor.intercept(
                request, term == NO_TERM ? step : () -> inbox.termLock().run(term, step)));
  }

  private GroupInbox inbox(RaftGroup group) {
    return inboxes.computeIfAbsent(group.lineage(), lineage -> GroupInbox.on(pool));
  }

  private Executor executor(GroupInbox inbox, Object request) {
    if (request instanceof AppendEntriesRequestProto append) {
      return append.getEntriesCount() == 0 ? inbox.heartbeats() : inbox.entries();
    }
    // Concurrent notifications would race in Ratis to replace the configuration file.
    return request instanceof InstallSnapshotRequestProto ? inbox.entries() : pool;
  }

  private static <R> CompletableFuture<R> run(Delivery<R> delivery, RaftGroup group) {
    try {
      return delivery.to(RequestGuard.requireStarted(Optional.of(group)));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private RaftGroup addressee(RaftRpcRequestProto header) {
    RequestGuard.requireAddressee(self, header);
    return RequestGuard.requireStarted(group(header.getRaftGroupId()));
  }

  private static RaftServerProtocol ratis(RaftGroup group) {
    return (RaftServerProtocol) group.division();
  }
}

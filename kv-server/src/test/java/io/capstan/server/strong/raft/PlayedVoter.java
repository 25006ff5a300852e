package io.capstan.server.strong.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.raft.transport.Endpoint;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/**
 * A scripted voter that sends requests to one real replica. It accepts connections but never
 * responds on them.
 */
public final class PlayedVoter implements AutoCloseable {
  private final RaftPeerSpec self;
  private final RaftPeerSpec other;
  private final ServerSocket silent = new ServerSocket();
  private final ManagedChannel channel;
  private final RaftServerProtocolServiceStub replica;

  public PlayedVoter(RaftPeerSpec self, RaftPeerSpec other) throws IOException {
    this.self = self;
    this.other = other;
    silent.bind(address(self));
    channel = NettyChannelBuilder.forAddress(address(other)).usePlaintext().build();
    replica = RaftServerProtocolServiceGrpc.newStub(channel);
  }

  private static InetSocketAddress address(RaftPeerSpec peer) {
    Endpoint endpoint = Endpoint.parse(peer.raftAddress());
    return new InetSocketAddress(endpoint.host(), endpoint.port());
  }

  /** Closes the listening socket, which fails the pending requests to this voter. */
  void hangUp() {
    try {
      silent.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Tells the replica to stand for election at once. */
  public CompletableFuture<StartLeaderElectionReplyProto> startElection() {
    Answer<StartLeaderElectionReplyProto> answer = new Answer<>();
    replica.startLeaderElection(
        StartLeaderElectionRequestProto.newBuilder()
            .setServerRequest(header())
            .setLeaderLastEntry(TermIndexProto.getDefaultInstance())
            .build(),
        answer);
    return answer.future;
  }

  /** Asks for the replica's vote, with an empty log. */
  public CompletableFuture<RequestVoteReplyProto> stand(long term) {
    return stand(term, new LogPosition(0, 0));
  }

  /** Asks for the replica's vote, with a log that ends at a position. */
  public CompletableFuture<RequestVoteReplyProto> stand(long term, LogPosition last) {
    Answer<RequestVoteReplyProto> answer = new Answer<>();
    replica.requestVote(
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(header())
            .setCandidateTerm(term)
            .setCandidateLastEntry(
                TermIndexProto.newBuilder().setTerm(last.term()).setIndex(last.index()))
            .build(),
        answer);
    return answer.future;
  }

  /** Sends the first entry of a log, as the leader of its term. */
  public CompletableFuture<AppendEntriesReplyProto> appendFirst(long term) {
    Answer<AppendEntriesReplyProto> answer = new Answer<>();
    replica
        .appendEntries(answer)
        .onNext(
            AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(term)
                .setLeaderCommit(-1)
                .addEntries(entry(term, 0))
                .build());
    return answer.future;
  }

  /** Sends entries from index 0 on, as the leader of term 1. The replica is not a voter yet. */
  public CompletableFuture<AppendEntriesReplyProto> stage(List<LogEntryProto> entries) {
    Answer<AppendEntriesReplyProto> answer = new Answer<>();
    replica
        .appendEntries(answer)
        .onNext(
            AppendEntriesRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(1)
                .setLeaderCommit(-1)
                .setInitializing(true)
                .addAllEntries(entries)
                .build());
    return answer.future;
  }

  /** Tells the replica to install a snapshot, and that this voter is the only one. */
  public CompletableFuture<InstallSnapshotReplyProto> notifyOfSnapshot(long term) {
    Answer<InstallSnapshotReplyProto> answer = new Answer<>();
    InstallSnapshotRequestProto.Builder request =
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(header())
            .setLeaderTerm(term)
            .setLastRaftConfigurationLogEntryProto(configuration(0, List.of(self), List.of()));
    request.getNotificationBuilder().getFirstAvailableTermIndexBuilder().setTerm(term).setIndex(5);
    replica.installSnapshot(answer).onNext(request.build());
    return answer.future;
  }

  public static LogEntryProto configuration(
      long index, List<RaftPeerSpec> voters, List<RaftPeerSpec> previous) {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(1).setIndex(index);
    voters.forEach(
        peer -> entry.getConfigurationEntryBuilder().addPeers(peer.toRatis().getRaftPeerProto()));
    previous.forEach(peer ->
        entry.getConfigurationEntryBuilder().addOldPeers(peer.toRatis().getRaftPeerProto()));
    return entry.build();
  }

  public static LogEntryProto entry(long term, long index) {
    StateMachineLogEntryProto data =
        StateMachineLogEntryProto.newBuilder()
            .setClientId(ByteString.copyFrom(new byte[16]))
            .setLogData(ByteString.copyFrom("e" + index, UTF_8))
            .build();
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setStateMachineLogEntry(data)
        .build();
  }

  private RaftRpcRequestProto header() {
    UUID id = new UUID(RaftCluster.FINGERPRINT, RaftCluster.LINEAGE);
    ByteString group = RaftGroupId.valueOf(id).toByteString();
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(self.peerId()))
        .setReplyId(ByteString.copyFromUtf8(other.peerId()))
        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group))
        .build();
  }

  @Override
  public void close() {
    hangUp();
    channel.shutdownNow();
  }

  /** An observer that captures the first reply. */
  private static final class Answer<T> implements StreamObserver<T> {
    final CompletableFuture<T> future = new CompletableFuture<>();

    @Override
    public void onNext(T answer) {
      future.complete(answer);
    }

    @Override
    public void onError(Throwable failure) {
      future.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      future.completeExceptionally(new IllegalStateException("no answer"));
    }
  }
}

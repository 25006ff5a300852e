package io.capstan.server.replication.ratis.transport;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;

/**
 * A wrapper for Ratis's transport that resolves voter addresses through {@link VoterNames}.
 *
 * <p>Thread safety: same as the wrapped transport.
 */
public record NamedVotersRpc(GrpcServicesImpl own, VoterAddresses book) implements GrpcServices {
  public static GrpcServicesImpl unwrap(RaftServerRpc rpc) {
    return rpc instanceof NamedVotersRpc named ? named.own() : (GrpcServicesImpl) rpc;
  }

  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    own.addRaftPeers(peers.stream().map(peer -> VoterNames.named(peer, book)).toList());
  }

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    return own.requestVote(request);
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
      throws IOException {
    return own.appendEntries(request);
  }

  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
      throws IOException {
    return own.installSnapshot(request);
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    return own.startLeaderElection(request);
  }

  @Override
  public RaftServerAsynchronousProtocol async() {
    return own.async();
  }

  @Override
  public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {
    own.handleException(peer, failure, reconnect);
  }

  @Override
  public void notifyNotLeader(RaftGroupId group) {
    own.notifyNotLeader(group);
  }

  @Override
  public void start() throws IOException {
    own.start();
  }

  @Override
  public InetSocketAddress getInetSocketAddress() {
    return own.getInetSocketAddress();
  }

  @Override
  public InetSocketAddress getClientServerAddress() {
    return own.getClientServerAddress();
  }

  @Override
  public InetSocketAddress getAdminServerAddress() {
    return own.getAdminServerAddress();
  }

  @Override
  public RpcType getRpcType() {
    return own.getRpcType();
  }

  @Override
  public void close() throws IOException {
    own.close();
  }
}

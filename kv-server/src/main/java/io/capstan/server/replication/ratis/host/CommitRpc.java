package io.capstan.server.replication.ratis.host;

import io.capstan.server.replication.ratis.CommitAppender;
import io.capstan.server.replication.ratis.transport.NamedVotersRpc;
import io.capstan.server.replication.ratis.transport.RaftTransport;
import io.capstan.server.replication.ratis.transport.VoterAddresses;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.jspecify.annotations.Nullable;

/** Ratis's gRPC transport with {@link CommitAppender}. Ratis instantiates it by class name. */
final class CommitRpc implements RpcType {
  @Override
  public String name() {
    return CommitRpc.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(parameters);
  }

  private static final class Factory extends GrpcFactory {
    private final @Nullable VoterAddresses book;

    Factory(Parameters parameters) {
      super(parameters);
      this.book = parameters.get(RaftTransport.ADDRESSES, VoterAddresses.class);
    }

    @Override
    public GrpcServices newRaftServerRpc(RaftServer server) {
      GrpcServices own = super.newRaftServerRpc(server);
      return book == null ? own : new NamedVotersRpc((GrpcServicesImpl) own, book);
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
      return new CommitAppender(server, leader, follower);
    }
  }
}

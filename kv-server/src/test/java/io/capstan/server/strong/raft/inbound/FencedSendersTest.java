package io.capstan.server.strong.raft.inbound;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FencedSendersTest {
  @ParameterizedTest
  @CsvSource({"n4.old, true", "n4.new, false"})
  void everyRequestOfALostDiskIsRejectedButNotThoseOfItsSuccessor(String sender, boolean rejected) {
    var header =
        RaftRpcRequestProto.newBuilder().setRequestorId(RaftPeerId.valueOf(sender).toByteString());
    for (Object request :
        List.of(
            header.build(),
            AppendEntriesRequestProto.newBuilder().setServerRequest(header).build(),
            RequestVoteRequestProto.newBuilder().setServerRequest(header).build(),
            InstallSnapshotRequestProto.newBuilder().setServerRequest(header).build(),
            StartLeaderElectionRequestProto.newBuilder().setServerRequest(header).build())) {
      assertEquals(
          rejected,
          new FencedSenders(Set.of("n4.old"))
              .intercept(request, CompletableFuture::new)
              .isCompletedExceptionally());
    }
  }
}

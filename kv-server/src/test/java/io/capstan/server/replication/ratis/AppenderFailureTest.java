package io.capstan.server.replication.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.server.replication.Await;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AppenderFailureTest {
  @TempDir Path directory;

  @Test
  void aFollowerStillCountsAfterItsAppenderHasFailed() {
    try (RaftCluster cluster = new RaftCluster(directory).startAll()) {
      cluster.submit("first");
      RaftCluster.Node follower = cluster.awaitFollower();
      RaftCluster.Node leader = cluster.awaitLeader();
      AtomicBoolean failed = new AtomicBoolean();
      CodeInjectionForTesting.put(
          GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
          (local, remote, arguments) -> {
            if (arguments[0] instanceof AppendEntriesRequestProto request
                && request
                    .getServerRequest()
                    .getReplyId()
                    .toStringUtf8()
                    .equals(follower.spec.peerId())
                && !failed.getAndSet(true)) {
              throw new IllegalStateException("the appender fails");
            }
            return false;
          });
      try {
        Await.until("the appender has failed", failed::get);
      } finally {
        CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
      }

      cluster
          .running()
          .filter(node -> node != leader && node != follower)
          .toList()
          .forEach(node -> cluster.stop(node.spec.nodeId()));

      Await.until(
          "two of three replicas commit",
          () -> {
            cluster
                .running()
                .filter(node -> node.group().leads())
                .forEach(node -> node.group().submit("second".getBytes(UTF_8)));
            return follower.disk.entries().contains("second");
          });
    }
  }
}

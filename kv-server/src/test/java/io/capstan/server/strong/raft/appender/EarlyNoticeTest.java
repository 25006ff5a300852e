package io.capstan.server.strong.raft.appender;

import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.testing.Await;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class EarlyNoticeTest implements RaftTransport.Interceptor {
  /** The peer that acknowledges no entries, and receives none that are already committed. */
  private volatile String silent = "";

  @Test
  void aDistantFollowerAppliesAnEntryWithoutHavingAcknowledgedIt(@TempDir Path directory) {
    try (RaftCluster cluster = new RaftCluster(directory).withStableLeader()) {
      for (String id : List.of("n1", "n2", "n3")) {
        cluster.node(id).transport =
            RaftTransport.of(
                    InsecureServerCredentials.create(),
                    InsecureChannelCredentials.create(),
                    connection -> connection.pipeline().addFirst(new Delay()))
                .withInterceptor(this);
      }
      GroupAppenders group = cluster.startAll().awaitLeader().group().appenders().orElseThrow();
      RaftLinks links = group.links();
      Supplier<Boolean> ready =
          () ->
              group.appenders().stream()
                      .filter(
                          each -> each.isCurrent() && links.isDistant(each.log().getFollowerId()))
                      .count()
                  == 2;
      Await.until(
          "the distances are known",
          () -> CompletableFuture.supplyAsync(ready, links.loop()).join());
      RaftCluster.Node follower = cluster.awaitFollower();
      silent = follower.spec.peerId();

      cluster.submit("entry");

      Await.until("the follower applies it", () -> follower.disk.entries().contains("entry"));
      silent = "";
    }
  }

  @Override
  public <R> CompletableFuture<R> intercept(
      Object request, Supplier<CompletableFuture<R>> delivery) {
    if (!(request instanceof AppendEntriesRequestProto append)
        || append.getEntriesCount() == 0
        || !append.getServerRequest().getReplyId().toStringUtf8().equals(silent)) {
      return delivery.get();
    }
    if (append.getLeaderCommit() < append.getEntries(0).getIndex()) {
      var unused = delivery.get();
    }
    return new CompletableFuture<>();
  }

  private static final class Delay extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      var unused =
          context
              .executor()
              .schedule(
                  () -> context.fireChannelRead(bytes).fireChannelReadComplete(),
                  25,
                  TimeUnit.MILLISECONDS);
    }
  }
}

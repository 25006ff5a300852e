package io.capstan.server.strong.raft.inbound;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.PlayedVoter;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.RaftTransport;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class RequestGuardTest {
  private static final Duration NEVER = Duration.ofMinutes(10);

  @TempDir private Path directory = Path.of("");

  @Test
  @Timeout(60)
  void snapshotNotificationsReachRatisOneAtATime() throws IOException {
    AtomicInteger running = new AtomicInteger();
    Set<Integer> concurrency = ConcurrentHashMap.newKeySet();
    try (RaftCluster cluster = new RaftCluster(directory)) {
      RaftCluster.Node node = cluster.node("n1");
      node.transport =
          node.transport.withInterceptor(
              new RaftTransport.Interceptor() {
                @Override
                public <R> CompletableFuture<R> intercept(
                    Object request, Supplier<CompletableFuture<R>> delivery) {
                  concurrency.add(running.incrementAndGet());
                  CompletableFuture<R> reply = delivery.get();
                  running.decrementAndGet();
                  return reply;
                }
              });
      cluster.start("n1");

      try (PlayedVoter leader = new PlayedVoter(cluster.node("n2").spec, node.spec)) {
        Stream.generate(() -> leader.notifyOfSnapshot(1)).limit(16).toList().forEach(Await::result);
      }
    }

    assertEquals(Set.of(1), concurrency);
  }

  @Test
  @Timeout(60)
  void requestsForAPreviousDiskIncarnationAreRefused() throws IOException {
    try (RaftCluster cluster = new RaftCluster(directory)) {
      RaftCluster.Node node = cluster.node("n1");
      node.settings =
          node.settings.withElections(new RaftSettings.Elections(NEVER, NEVER, NEVER, NEVER));
      RaftGroup group = cluster.start("n1").group();
      RaftPeerSpec before = new RaftPeerSpec("n1", "0000000000000001", node.spec.raftAddress());
      try (PlayedVoter voter = new PlayedVoter(cluster.node("n2").spec, before)) {
        assertRefused(voter.appendFirst(1));
        assertRefused(voter.stand(1));
        assertRefused(voter.startElection());
      }
      assertEquals(0, group.term());
    }
  }

  private static void assertRefused(CompletableFuture<?> answer) {
    Throwable failure = assertThrows(CompletionException.class, answer::join).getCause();
    assertEquals(Status.Code.NOT_FOUND, Status.fromThrowable(failure).getCode());
  }
}

package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A candidate in term 1 that receives an entry from the leader of that term. Ratis accepts the
 * entry but appends it only after the election ends, which happens when the silent voters
 * disconnect.
 */
@Timeout(60)
class LateEntriesTest {
  private static final Duration NEVER = Duration.ofMinutes(10);
  private static final Duration TIMEOUT = Duration.ofMillis(300);

  @TempDir private Path directory = Path.of("");

  private RaftCluster cluster;
  private PlayedVoter first;
  private PlayedVoter second;
  private RaftLog log;
  private CompletableFuture<AppendEntriesReplyProto> late;

  @BeforeEach
  void holdAnEntry() throws IOException {
    cluster = new RaftCluster(directory);
    RaftCluster.Node node = cluster.node("n1");
    node.settings =
        node.settings.withElections(new RaftSettings.Elections(NEVER, NEVER, NEVER, NEVER));
    first = new PlayedVoter(cluster.node("n2").spec, node.spec);
    second = new PlayedVoter(cluster.node("n3").spec, node.spec);
    RaftGroup group = cluster.start("n1").group();
    log = BrokenLog.division(group).getRaftLog();

    assertEquals(true, Await.result(first.startElection()).getServerReply().getSuccess());
    assertEquals(1, group.term());
    late = first.appendFirst(1);
    Await.until("the entry was accepted", () -> group.leaderNodeId().equals("n2"));
  }

  @AfterEach
  void close() {
    first.close();
    second.close();
    cluster.close();
  }

  /**
   * Releases the delayed entry once the given reply arrives or times out, and returns the reply.
   */
  private <T> T overtake(CompletableFuture<T> answer) {
    CompletableFuture.anyOf(
            answer,
            new CompletableFuture<>()
                .completeOnTimeout(this, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
        .join();
    first.hangUp();
    second.hangUp();
    return Await.result(answer);
  }

  @Test
  void aCandidateThatLacksAnAcceptedEntryIsDeniedTheVote() {
    RequestVoteReplyProto vote = overtake(second.stand(2));
    assertEquals(AppendResult.SUCCESS, Await.result(late).getResult());
    assertFalse(vote.getServerReply().getSuccess(), "the next leader may lack the entry");
  }

  @Test
  void anOldLeadersDelayedEntryDoesNotOverwriteAnAcknowledgedOne() {
    assertEquals(AppendResult.SUCCESS, overtake(second.appendFirst(2)).getResult());
    late.handle((answer, failure) -> "it has gone on").join();
    assertEquals(2, log.getTermIndex(0).getTerm());
  }
}

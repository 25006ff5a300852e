package io.capstan.server.strong.raft.appender;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.ReceivedAppends;
import io.capstan.server.strong.raft.transport.RaftLoop;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ReplicationTest {
  private static final int ENTRIES = 200;

  @TempDir Path directory;
  private RaftCluster cluster;
  private final Map<RaftCluster.Node, ReceivedAppends> received = new HashMap<>();

  @BeforeEach
  void createCluster() {
    cluster = new RaftCluster(directory);
    for (String id : List.of("n1", "n2", "n3")) {
      RaftCluster.Node node = cluster.node(id);
      node.settings = node.settings.withElections(RaftSettings.Elections.defaults());
      received.put(node, ReceivedAppends.of(node));
    }
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void theLargestEntryIsReplicatedInOrderWithSmallOnes() {
    RaftGroup leader = cluster.withStableLeader().startAll().awaitLeader().group();
    List<String> entries =
        List.of("a", "b".repeat(cluster.settings().log().entryBytesMax() - 1024), "c");

    entries.stream()
        .map(entry -> leader.submit(entry.getBytes(UTF_8)))
        .toList()
        .forEach(Await::result);

    Await.until(
        "all have applied them",
        () -> cluster.running().allMatch(node -> node.disk.entries().equals(entries)));
  }

  @Test
  void aSpareFollowerIsSentEntriesOnlyWhenItIsNeeded() {
    startWithoutReaders(Duration.ofHours(1));

    for (int i = 0; i < ENTRIES; i++) {
      cluster.submit("entry");
    }

    int appends = received.values().stream().mapToInt(node -> node.firstIndexes().size()).sum();
    assertTrue(appends < 2 * ENTRIES, "appends: " + appends);
    cluster
        .running()
        .forEach(node ->
            Await.result(
                node.group()
                    .awaitApplied(
                        cluster.awaitLeader().group().applied().index(), cluster.inSeconds(30))));
  }

  @Test
  @Tag("slow")
  void eitherFollowerStandsInForASilentOne() {
    startWithoutReaders(Duration.ofHours(1));
    RaftCluster.Node leader = cluster.awaitLeader();

    for (var node : received.entrySet()) {
      if (node.getKey() != leader) {
        node.getValue().loseReplies(true);
        assertInstanceOf(Integer.class, cluster.submit("entry"));
        node.getValue().loseReplies(false);
      }
    }
  }

  @Test
  @Tag("slow")
  void followersWithoutReadersStillApplyTheLastEntry() {
    startWithoutReaders(Duration.ofMillis(50));

    cluster.submit("first");
    cluster.submit("last");

    Await.until(
        "all have applied it",
        () -> cluster.running().allMatch(node -> node.disk.entries().contains("last")));
  }

  @Test
  @Tag("slow")
  void anEntryIsRetransmittedIfAllAcknowledgmentsAreLost() {
    RaftCluster.Node leader = cluster.withStableLeader().startAll().awaitLeader();
    long index = leader.group().lastEntry().index() + 1;
    received.values().forEach(node -> node.loseReplies(true));

    var result = leader.group().submit("entry".getBytes(UTF_8));
    Await.until(
        "a follower has it",
        () -> received.values().stream().anyMatch(node -> node.firstIndexes().contains(index)));
    received.values().forEach(node -> node.loseReplies(false));

    assertEquals(1, Await.result(result));
  }

  @Test
  @Tag("slow")
  void aFollowerStillCountsAfterItsAppenderHasFailed() {
    RaftCluster.Node leader = cluster.startAll().awaitLeader();
    long term = leader.group().term();
    GroupAppenders group = leader.group().appenders().orElseThrow();
    FollowerAppender appender = group.appenders().get(0);
    RaftCluster.Node follower =
        cluster.node(RaftPeerSpec.nodeIdOf(appender.log().getFollowerId().toString()));

    group.onCompletion(
        appender, CompletableFuture.failedFuture(new IOException("unreadable")), result -> {});
    Await.until("the leader steps down", () -> !leader.group().leads(term));
    cluster
        .running()
        .filter(node -> node != leader && node != follower)
        .toList()
        .forEach(node -> cluster.stop(node.spec.nodeId()));

    assertEquals(1, cluster.submit("entry"));
  }

  private void startWithoutReaders(Duration spareDelay) {
    for (RaftCluster.Node node : received.keySet()) {
      node.settings = node.settings.withSpareDelay(spareDelay);
      node.disk.watched = false;
    }
    GroupAppenders group = cluster.startAll().awaitLeader().group().appenders().orElseThrow();
    RaftLoop loop = group.links().loop();
    Supplier<Boolean> noReaders =
        () ->
            group.appenders().stream()
                .noneMatch(appender -> appender.heartbeats().hasReaders(loop.nanos()));
    Await.until(
        "no follower reports readers", () -> CompletableFuture.supplyAsync(noReaders, loop).join());
  }
}

package io.capstan.server.coordinator.strong;

import static io.capstan.server.coordinator.Operations.batchGet;
import static io.capstan.server.coordinator.Operations.get;
import static io.capstan.server.coordinator.Operations.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.ring.Shards;
import io.capstan.server.coordinator.FakeShard;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.testing.Await;
import io.capstan.session.SessionToken;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.ErrorCode;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Scan;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The consistency levels and results of reads in STRONG keyspaces. */
class StrongReadsTest {
  private static final RequestContext NO_CONTEXT = RequestContext.getDefaultInstance();
  private static final OperationHeader STRONG =
      OneNode.header().setLevel(Level.LEVEL_STRONG).build();

  private static final List<Operation> READS =
      List.of(
          get("k"),
          batchGet(List.of("k")),
          Operation.newBuilder()
              .setScan(Scan.newBuilder().setShard(Shards.shardOf(text("k").toByteArray(), 2)))
              .build());

  private final OneNode node = new OneNode();
  private final long lineage =
      node.metadata.getShards(Shards.shardOf(text("k").toByteArray(), 2)).getLineage();
  private final SessionToken empty = SessionToken.empty(SessionToken.fingerprint(OneNode.CLUSTER));

  @Test
  void aBurstOfScansTakesOnePlaceInTheWorkersQueue() {
    Queue<Runnable> tasks = new ArrayDeque<>();
    node.readers = tasks::add;
    OperationRequest scan =
        new OperationRequest(NO_CONTEXT, STRONG, READS.get(2), "", Long.MAX_VALUE);
    var burst = Stream.generate(() -> node.coordinator.execute(scan)).limit(100).toList();

    for (var each : burst) {
      assertEquals(1, tasks.size());
      tasks.remove().run();
      assertTrue(Await.result(each).outcome().hasScan());
    }
  }

  @Test
  void aReadWithoutALevelIsASessionRead() {
    assertAsked(Level.LEVEL_SESSION, 0, OneNode.header());
  }

  @Test
  void aReadWithoutALevelGetsTheKeyspacesDefault() {
    node.change(
        MetadataCommand.newBuilder()
            .setAlterKeyspace(
                AlterKeyspaceRequest.newBuilder()
                    .setName("strong")
                    .setDefaultLevel(Level.LEVEL_STRONG))
            .build());
    assertAsked(Level.LEVEL_STRONG, 0, OneNode.header());
    assertAsked(Level.LEVEL_EVENTUAL, 0, OneNode.header().setLevel(Level.LEVEL_EVENTUAL));
  }

  @Test
  void aSessionReadWaitsForTheTokensFloorOfItsShard() {
    SessionToken token = empty.withStrong(lineage, 17).withStrong(lineage + 1, 99);
    assertAsked(Level.LEVEL_SESSION, 17, with(token));
    assertAsked(Level.LEVEL_STRONG, 0, with(token).setLevel(Level.LEVEL_STRONG));
  }

  @Test
  void anOverflowedTokenUpgradesTheReadToStrong() {
    SessionToken token = empty;
    for (int other = 1; token.strongFloor(lineage) != SessionToken.READ_STRONG; other++) {
      assertFalse(other > 10_000, "the token never overflows");
      token = token.withStrong(lineage + other, other);
    }
    Receipt receipt = read(with(token).setWantReceipt(true)).header().getReceipt();
    assertEquals(Level.LEVEL_STRONG, node.shard.asked.get(0).level());
    assertEquals(Level.LEVEL_UNSPECIFIED, receipt.getLevelAsked());
    assertEquals(Level.LEVEL_STRONG, receipt.getLevelGiven());
    assertEquals(Receipt.Path.PATH_TERM_CHECK, receipt.getPath());
  }

  @Test
  void theStalenessBoundIsPassedToTheShard() {
    var header = OneNode.header().setLevel(Level.LEVEL_BOUNDED).setMaxStalenessMillis(250);
    read(header);
    assertEquals(new FakeShard.Asked(Level.LEVEL_BOUNDED, 0, 250), node.shard.asked.get(0));
  }

  @Test
  void aReadAtAReplicaThatHasAppliedNothingAddsNothingToTheSession() {
    node.shard.hasAppliedNothing();
    OperationResponse response = read(OneNode.header().setWantReceipt(true));
    assertFalse(response.outcome().hasError(), response.outcome().toString());
    assertTrue(response.header().getSession().isEmpty());
    assertEquals(0, response.header().getReceipt().getLogIndex());
  }

  @Test
  void aTokenOfAnotherClusterIsRefused() {
    SessionToken foreign = SessionToken.empty(SessionToken.fingerprint("other"));
    assertRefused(Failure.TOKEN_FOREIGN, with(foreign.withStrong(lineage, 1)));
  }

  @Test
  void aMalformedTokenIsRefused() {
    assertRefused(Failure.TOKEN_MALFORMED, OneNode.header().setSession(text("garbage")));
    ByteString cut = with(empty.withStrong(lineage, 1)).getSession();
    assertRefused(
        Failure.TOKEN_MALFORMED, OneNode.header().setSession(cut.substring(0, cut.size() - 1)));
  }

  @Test
  void theTokenOfAReadHasTheVisibleIndex() {
    node.row("k", text("v").toByteArray());
    OperationResponse response = read(OneNode.header());
    assertEquals(text("v"), response.outcome().getGet().getValue());
    SessionToken part = SessionToken.parse(response.header().getSession().toByteArray());
    assertEquals(42, part.strongFloor(lineage));
  }

  @Test
  void aBatchGetReturnsOneResultForEachRepeatedKey() {
    node.row("k", text("v").toByteArray());
    int shard = Shards.shardOf(text("k").toByteArray(), 2);
    String other =
        Stream.iterate("a", key -> key + "a")
            .filter(key -> Shards.shardOf(text(key).toByteArray(), 2) == shard)
            .findFirst()
            .orElseThrow();
    node.row(other, text("w").toByteArray());
    var results = node.outcome(batchGet(List.of("k", other, "k", "k"))).getBatchGet();
    assertEquals(
        List.of(text("v"), text("w"), text("v"), text("v")),
        results.getResultsList().stream().map(GetResult::getValue).toList());
  }

  @Test
  void aFollowerRefusesARowExpiredByItsClockButNotByShardTime() {
    node.row("k", text("v").toByteArray(), node.nowMillis);
    for (Operation read : READS) {
      Outcome refused = node.outcome(read);
      assertEquals(
          ErrorCode.ERROR_CODE_NOT_CAUGHT_UP, refused.getError().getCode(), read::toString);
    }
    node.row("k", text("v").toByteArray(), node.nowMillis + 1);
    for (Operation read : READS) {
      assertTrue(hasValue(node.outcome(read)), read::toString);
    }
  }

  @Test
  void aFollowerReadNeedsTheFlagAndAFinishedUpgradeAndNamesItsRegions() {
    var labeled = node.metadata.toBuilder().setFormat(Feature.FOLLOWER_READS.format());
    labeled.getNodesBuilder(0).setRegion("us");
    labeled.getNodesBuilder(1).setRegion("eu");
    node.metadata = labeled.build();
    var header = STRONG.toBuilder().setWantReceipt(true);
    assertTrue(read(header).header().getReceipt().getByLeader());

    Receipt receipt = read(header.setFollowerRead(true)).header().getReceipt();
    assertFalse(receipt.getByLeader());
    assertEquals("us", receipt.getServedIn());
    assertEquals(List.of("eu", "us"), receipt.getRegionsList());

    node.metadata = labeled.setFormat(Feature.FOLLOWER_READS.format() - 1).build();
    assertTrue(read(header).header().getReceipt().getByLeader());
  }

  @Test
  void aFollowerReadLeavesADueRowToTheLeader() {
    node.metadata = node.metadata.toBuilder().setFormat(Feature.FOLLOWER_READS.format()).build();
    var header = STRONG.toBuilder().setFollowerRead(true);
    for (Operation read : READS) {
      node.row("k", text("v").toByteArray(), node.nowMillis + 1);
      assertTrue(hasValue(node.execute(header, read).outcome()), read::toString);
      node.row("k", text("v").toByteArray(), node.nowMillis);
      assertEquals(
          ErrorCode.ERROR_CODE_NOT_LEADER,
          node.execute(header, read).outcome().getError().getCode());
    }
  }

  @Test
  void theLeaderDecidesExpiryWithATickAndRereads() {
    node.row("k", text("v").toByteArray(), node.nowMillis);
    for (Operation read : READS) {
      node.shardTime(0);
      node.shard.ticksWith(() -> node.shardTime(node.nowMillis));
      Outcome gone = node.outcome(read);
      assertFalse(gone.hasError(), gone::toString);
      assertFalse(hasValue(gone), gone::toString);

      node.shardTime(0);
      node.shard.ticksWith(() -> node.shardTime(node.nowMillis - 1)); // the clock was set back
      assertTrue(hasValue(node.outcome(read)), read::toString);
    }
  }

  private static boolean hasValue(Outcome outcome) {
    return outcome.getGet().getFound()
        || outcome.getBatchGet().getResultsList().stream().anyMatch(GetResult::getFound)
        || outcome.getScan().getRowsCount() > 0;
  }

  @Test
  void aReadThatRacesWithADropFailsWithKeyspaceGone() {
    node.row("k", text("v").toByteArray());
    CompletableFuture<Void> gate = new CompletableFuture<>();
    node.shard.readsWaitFor(gate);
    var read =
        node.coordinator.execute(
            new OperationRequest(NO_CONTEXT, STRONG, get("k"), "", Long.MAX_VALUE));
    node.dropped.add(1);
    gate.complete(null);
    Outcome outcome = read.toCompletableFuture().join().outcome();
    assertEquals(ErrorCode.ERROR_CODE_KEYSPACE_GONE, outcome.getError().getCode());
  }

  private static OperationHeader.Builder with(SessionToken token) {
    return OneNode.header().setSession(ByteString.copyFrom(token.toBytes()));
  }

  private OperationResponse read(OperationHeader.Builder header) {
    OperationResponse response = node.execute(header, get("k"));
    assertFalse(response.outcome().hasError(), response::toString);
    return response;
  }

  private void assertAsked(Level level, long floor, OperationHeader.Builder header) {
    read(header);
    int last = node.shard.asked.size() - 1;
    assertEquals(new FakeShard.Asked(level, floor, 0), node.shard.asked.get(last));
  }

  private void assertRefused(Failure failure, OperationHeader.Builder header) {
    var error = node.execute(header, get("k")).outcome().getError();
    assertEquals(failure, Failure.of(error.getCode()), error::toString);
    assertEquals(List.of(), node.shard.asked);
  }
}

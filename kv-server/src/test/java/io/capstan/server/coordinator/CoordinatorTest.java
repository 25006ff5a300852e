package io.capstan.server.coordinator;

import static io.capstan.server.coordinator.Operations.batch;
import static io.capstan.server.coordinator.Operations.batchGet;
import static io.capstan.server.coordinator.Operations.delete;
import static io.capstan.server.coordinator.Operations.findOutcome;
import static io.capstan.server.coordinator.Operations.get;
import static io.capstan.server.coordinator.Operations.increment;
import static io.capstan.server.coordinator.Operations.keys;
import static io.capstan.server.coordinator.Operations.openSession;
import static io.capstan.server.coordinator.Operations.put;
import static io.capstan.server.coordinator.Operations.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.Shards;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.Error;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestId;
import io.capstan.version.LogVersion;
import java.util.List;
import org.junit.jupiter.api.Test;

class CoordinatorTest {
  private final OneNode node = new OneNode();

  @Test
  void aWriteIsLoggedInItsShardAndReturnsASessionToken() {
    OperationResponse response = node.execute(OneNode.header().setWantReceipt(true), put("k", "v"));
    assertTrue(response.outcome().hasPut());
    assertEquals(1, node.shard.written.get(0).getKeyspaceIncarnation());
    Receipt receipt = response.header().getReceipt();
    assertEquals("n1", receipt.getServedBy());
    assertEquals(40, receipt.getLogIndex());
    assertEquals(Receipt.Path.PATH_LOG, receipt.getPath());
    int shard = receipt.getShard();
    assertEquals(Shards.shardOf(text("k").toByteArray(), 2), shard);
    SessionToken part = SessionToken.parse(response.header().getSession().toByteArray());
    assertEquals(40, part.strongFloor(node.metadata.getShards(shard).getLineage()));
  }

  @Test
  void aRequestForAnotherClusterIsRefused() {
    var other = RequestContext.newBuilder().setClusterId("other").build();
    Outcome outcome = node.execute(other, OneNode.header(), get("k")).outcome();
    assertRefused(Failure.WRONG_CLUSTER, "for cluster other, this node serves demo", outcome);
    var own = RequestContext.newBuilder().setClusterId(OneNode.CLUSTER).build();
    assertFalse(node.execute(own, OneNode.header(), get("k")).outcome().hasError());
  }

  @Test
  void aRequestForAnotherClusterOfTheSameNameIsRefused() {
    long own = new ClusterState(node.metadata).incarnation();
    var other = RequestContext.newBuilder().setClusterIncarnation(own + 1).build();
    for (String keyspace : List.of("strong", "eventual")) {
      for (Operation operation : List.of(put("k", "v"), get("k"), openSession(0))) {
        var header = OneNode.header().setKeyspace(keyspace);
        assertRefused(
            Failure.WRONG_CLUSTER,
            "another cluster that is also named demo",
            node.execute(other, header, operation).outcome());
      }
    }
    assertEquals(List.of(), node.shard.written);
    var right = RequestContext.newBuilder().setClusterIncarnation(own).build();
    assertFalse(node.execute(right, OneNode.header(), get("k")).outcome().hasError());
  }

  @Test
  void aTokenOfAnotherClusterOfTheSameNameIsRefusedInBothModes() {
    SessionToken own = new ClusterState(node.metadata).newSession();
    SessionToken other = SessionToken.empty(own.clusterFingerprint(), 5).withStrong(1, 1);
    for (String keyspace : List.of("strong", "eventual")) {
      var header = OneNode.header().setKeyspace(keyspace).setLevel(Level.LEVEL_SESSION);
      assertRefused(
          Failure.TOKEN_FOREIGN,
          "another cluster with the same name",
          node.execute(header.setSession(bytes(other)), get("k")).outcome());
      SessionToken unknown = SessionToken.empty(own.clusterFingerprint()).withStrong(1, 1);
      for (SessionToken good : List.of(own.withStrong(1, 1), unknown)) {
        Outcome outcome = node.execute(header.setSession(bytes(good)), get("k")).outcome();
        assertFalse(outcome.hasError(), outcome::toString);
      }
    }
  }

  private static ByteString bytes(SessionToken token) {
    return ByteString.copyFrom(token.toBytes());
  }

  @Test
  void withHashTagsSessionRequestsMustNameTheShardOfTheTag() {
    CreateKeyspaceRequest create =
        CreateKeyspaceRequest.newBuilder()
            .setName("tagged")
            .setMode(Mode.MODE_STRONG)
            .setHashTags(true)
            .build();
    node.change(MetadataCommand.newBuilder().setCreateKeyspace(create).build());
    int right = Shards.shardOf(text("t").toByteArray(), 2);
    var write =
        OneNode.header()
            .setKeyspace("tagged")
            .setRequestId(
                RequestId.newBuilder().setSession(5).setSequence(1).setFirstIncomplete(1));
    for (String key : List.of("{t}1", "{t}2", "{t}3", "{t}4")) {
      assertRefused(
          Failure.EPOCH_STALE,
          "has hash tags",
          node.execute(write.clearShard(), put(key, "v")).outcome());
      assertRefused(
          Failure.EPOCH_STALE,
          "is in shard " + right,
          node.execute(write.setShard(1 - right), put(key, "v")).outcome());
      assertTrue(node.execute(write.setShard(right), put(key, "v")).outcome().hasPut());
    }
    var read = OneNode.header().setKeyspace("tagged").setLevel(Level.LEVEL_SESSION);
    node.execute(read, get("{t}1"));
    node.execute(read.setShard(right), get("{t}1"));
    assertEquals(
        List.of(Level.LEVEL_STRONG, Level.LEVEL_SESSION),
        node.shard.asked.stream().map(FakeShard.Asked::level).toList());
  }

  @Test
  void aFailedCompareAndSetReturnsTheCurrentRowOnRequest() {
    ByteString met = ByteString.copyFrom(new LogVersion(5, 0).toBytes());
    node.shard.answering(WriteOutcome.newBuilder().setVersion(met).build());
    node.row("k", new byte[] {'v'});
    CompareAndSet.Builder cas =
        CompareAndSet.newBuilder().setKey(text("k")).setAbsent(true).setValue(text("w"));
    assertFalse(
        node.outcome(Operation.newBuilder().setCompareAndSet(cas).build())
            .getCompareAndSet()
            .hasPresent());
    OperationResponse response =
        node.execute(
            OneNode.header(),
            Operation.newBuilder().setCompareAndSet(cas.setWantPresent(true)).build());
    assertEquals(text("v"), response.outcome().getCompareAndSet().getPresent().getValue());
    SessionToken seen = SessionToken.parse(response.header().getSession().toByteArray());
    int shard = Shards.shardOf(text("k").toByteArray(), 2);
    assertEquals(42, seen.strongFloor(node.metadata.getShards(shard).getLineage()));
  }

  @Test
  void requestsAreRefusedBeforeTheClusterForms() {
    node.metadata = ClusterMetadata.getDefaultInstance();
    assertRefused(Failure.UNAVAILABLE, "not formed or joined", node.outcome(get("k")));
  }

  @Test
  void anUnknownKeyspaceIsRefusedWithTheNearestName() {
    var header = OneNode.header().setKeyspace("storng");
    assertRefused(
        Failure.KEYSPACE_UNKNOWN,
        "did you mean 'strong'?",
        node.execute(header, put("k", "v")).outcome());
    assertEquals(List.of(), node.shard.written);
  }

  @Test
  void aDroppedKeyspaceIsGoneByIncarnationAndUnknownByName() {
    node.change(
        MetadataCommand.newBuilder()
            .setDropKeyspace(DropKeyspaceRequest.newBuilder().setName("strong"))
            .build());
    assertRefused(Failure.KEYSPACE_UNKNOWN, "strong", node.outcome(get("k")));
    var knew = OneNode.header().setKeyspaceIncarnation(1);
    assertRefused(Failure.KEYSPACE_GONE, "was dropped", node.execute(knew, get("k")).outcome());
    node.change(
        MetadataCommand.newBuilder()
            .setCreateKeyspace(
                CreateKeyspaceRequest.newBuilder().setName("strong").setMode(Mode.MODE_STRONG))
            .build());
    assertRefused(Failure.KEYSPACE_GONE, "recreated", node.execute(knew, put("k", "v")).outcome());
    assertFalse(node.outcome(put("k", "v")).hasError());
    assertEquals(3, node.shard.written.get(0).getKeyspaceIncarnation());
  }

  @Test
  void aNewerKeyspaceIncarnationIsRefusedAsEpochStale() {
    var newer = OneNode.header().setKeyspace("new").setKeyspaceIncarnation(9);
    assertRefused(
        Failure.EPOCH_STALE,
        "does not know keyspace 'new' yet",
        node.execute(newer, get("k")).outcome());
  }

  @Test
  void aNewerEpochIsRefusedExceptForEventualReads() {
    var later = RequestContext.newBuilder().setEpoch(node.metadata.getEpoch() + 1).build();
    for (Operation operation : List.of(put("k", "v"), get("k"), openSession(0))) {
      assertRefused(
          Failure.EPOCH_STALE,
          "try again",
          node.execute(later, OneNode.header(), operation).outcome());
    }
    assertEquals(List.of(), node.shard.written);
    var eventual = OneNode.header().setLevel(Level.LEVEL_EVENTUAL);
    assertFalse(node.execute(later, eventual, get("k")).outcome().hasError());
    var same = RequestContext.newBuilder().setEpoch(node.metadata.getEpoch()).build();
    assertFalse(node.execute(same, OneNode.header(), put("k", "v")).outcome().hasError());
  }

  @Test
  void aNonReplicaRedirectsToAReplica() {
    var moved = node.metadata.toBuilder();
    for (int id = 0; id < 2; id++) {
      moved.getShardsBuilder(id).clearReplicas().addReplicas("n2");
    }
    node.metadata = moved.build();
    node.replicas.clear();
    Error error = assertRefused(Failure.NOT_A_REPLICA, "[n2]", node.outcome(put("k", "v")));
    assertEquals("n2", error.getTryNode());
  }

  @Test
  void aShardThatIsStillOpeningIsUnavailable() {
    node.replicas.clear();
    assertRefused(Failure.UNAVAILABLE, "still opening", node.outcome(put("k", "v")));
  }

  @Test
  void aBatchOverTwoShardsIsRefusedUntilTheUpgradeIsFinished() {
    String here = keyIn(0);
    String there = keyIn(1);
    assertRefused(
        Failure.CROSS_SHARD,
        "upgrade --finish",
        node.outcome(batch(put(here, "1"), delete(there))));
    assertRefused(
        Failure.CROSS_SHARD, "one per shard", node.outcome(batchGet(List.of(there, here))));
    assertEquals(List.of(), node.shard.written);
  }

  private static String keyIn(int shard) {
    return keys(100).stream()
        .filter(key -> Shards.shardOf(text(key).toByteArray(), 2) == shard)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aFullDiskRefusesOnlyWritesThatAddData() {
    node.row("k", text("v").toByteArray());
    node.fillDisk();
    for (Operation grows : List.of(put("k", "v"), increment("k", 1), batch(put("k", "v")))) {
      assertRefused(Failure.DISK_FULL, "0 of 1000 bytes free", node.outcome(grows));
    }
    assertEquals(List.of(), node.shard.written);
    assertTrue(node.outcome(delete("k")).hasDelete());
    assertTrue(node.outcome(batch(delete("k"))).hasBatchWrite());
    assertTrue(node.outcome(openSession(0)).hasOpenSession());
    assertTrue(node.outcome(get("k")).getGet().getFound());
  }

  @Test
  void aFullDiskAdmitsConditionalDeletesAndRenewals() {
    node.fillDisk();
    var delete = Operation.newBuilder();
    delete.getCompareAndSetBuilder().setKey(text("k")).setPresent(true).setDelete(true);
    var batch = Operation.newBuilder();
    batch.getBatchWriteBuilder().addWritesBuilder().setCompareAndSet(delete.getCompareAndSet());
    var touch = Operation.newBuilder();
    touch.getTouchBuilder().setKey(text("k")).setTtlMillis(1000);
    for (Operation.Builder frees : List.of(delete, batch, touch)) {
      assertEquals("", node.outcome(frees.build()).getError().getMessage());
    }
    assertEquals(3, node.shard.written.size());

    delete.getCompareAndSetBuilder().setValue(text(""));
    batch.getBatchWriteBuilder().addWritesBuilder().setCompareAndSet(delete.getCompareAndSet());
    assertRefused(Failure.DISK_FULL, "bytes free", node.outcome(delete.build()));
    assertRefused(Failure.DISK_FULL, "bytes free", node.outcome(batch.build()));
  }

  @Test
  void aValueLongerThanTheKeyspaceAllowsIsRefused() {
    node.change(
        MetadataCommand.newBuilder()
            .setAlterKeyspace(
                AlterKeyspaceRequest.newBuilder().setName("strong").setMaxValueBytes(3))
            .build());
    assertFalse(node.outcome(put("k", "123")).hasError());
    assertRefused(
        Failure.LIMIT_EXCEEDED,
        "value bytes: 4, limit max_value_bytes of keyspace 'strong' = 3",
        node.outcome(batch(put("k", "1234"))));
  }

  @Test
  void aSessionIsOpenedInAShardWithoutAKeyspace() {
    var none = OneNode.header().clearKeyspace();
    assertTrue(node.execute(none, openSession(1)).outcome().hasOpenSession());
    assertEquals(0, node.shard.written.get(0).getKeyspaceIncarnation());
    assertRefused(Failure.INVALID_ARGUMENT, "shards 0 to 1", node.outcome(openSession(2)));
  }

  @Test
  void findOutcomeReturnsTheResultTypeOfTheOriginalWrite() {
    node.shard.answering(WriteOutcome.newBuilder().setApplied(true).setNumber(7).build());
    var id = RequestId.newBuilder().setSession(5).setSequence(3).setFirstIncomplete(2).build();
    var header = OneNode.header().clearKeyspace().setRequestId(id);
    Operation sum = increment("", 0);
    Outcome outcome = node.execute(header, findOutcome(1, sum)).outcome();
    assertEquals(7, outcome.getFindOutcome().getOutcome().getIncrement().getValue());
    Command logged = node.shard.written.get(0);
    assertTrue(logged.hasFindOutcome());
    assertEquals(List.of(5L, 3L, 2L), idOf(logged));

    Error fenced = Error.newBuilder().setCode(Failure.FENCED.proto()).build();
    node.shard.answering(WriteOutcome.newBuilder().setError(fenced.getCode()).build());
    outcome = node.execute(header, findOutcome(1, sum)).outcome();
    assertEquals(fenced, outcome.getFindOutcome().getOutcome().getError());
  }

  private static List<Long> idOf(Command command) {
    return List.of(command.getSession(), command.getSequence(), command.getFirstIncomplete());
  }

  @Test
  void aCrdtWriteIsRefusedInABatchAsItIsAlone() {
    Operation.Builder put = put("k", "v").toBuilder();
    put.getPutBuilder().getCrdtBuilder();
    Operation.Builder delete = Operations.delete("k").toBuilder();
    delete.getDeleteBuilder().getCrdtBuilder();
    for (Operation write : List.of(put.build(), delete.build())) {
      assertRefused(Failure.INVALID_ARGUMENT, "a CRDT operation", node.outcome(write));
      assertRefused(
          Failure.INVALID_ARGUMENT, "a CRDT operation", node.outcome(Operations.batch(write)));
    }
    assertEquals(List.of(), node.shard.written);
  }

  @Test
  void anUnknownOperationIsRefused() {
    assertRefused(
        Failure.OPERATION_UNSUPPORTED,
        "does not support the operation",
        node.outcome(Operation.getDefaultInstance()));
  }

  @Test
  void unknownKeyspaceNamesDoNotBecomeMetricLabels() {
    var other = RequestContext.newBuilder().setClusterId("other").build();
    for (int i = 0; i < 100; i++) {
      var header = OneNode.header().setKeyspace("made-up-" + i);
      node.execute(other, header, get("k"));
      node.execute(header, get("k"));
      node.execute(header, batchGet(List.of(keyIn(0), keyIn(1))));
      node.execute(header.setKeyspaceIncarnation(1), get("k"));
      node.execute(header, openSession(0));
    }
    assertFalse(node.outcome(get("k")).hasError());
    String page = node.metrics.scrape();
    assertFalse(page.contains("made-up"), page);
    assertTrue(page.contains("keyspace=\"strong\""), page);
  }

  @Test
  void aCorruptRowIsNeverServed() {
    node.damage("k");
    Error error =
        assertRefused(
            Failure.CORRUPT_ROW, "another replica may have an intact copy", node.outcome(get("k")));
    assertTrue(Failure.of(error.getCode()).definite());
  }

  @Test
  void aReadIsUnavailableWhileTheStoreReopens() {
    node.closeRows();
    assertRefused(Failure.UNAVAILABLE, "try again", node.outcome(get("k")));
  }

  private static Error assertRefused(Failure failure, String message, Outcome outcome) {
    assertEquals(failure, Failure.of(outcome.getError().getCode()), outcome::toString);
    assertTrue(outcome.getError().getMessage().contains(message), outcome::toString);
    return outcome.getError();
  }
}

package io.capstan.server.coordinator.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.ring.SliceRanges;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.session.SessionToken;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.BatchGet;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.DeleteRangeResult;
import io.capstan.v1.FindOutcome;
import io.capstan.v1.Get;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetResult;
import io.capstan.v1.Increment;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.OpenSession;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.RequestId;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.SliceRange;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests that name only the initial shard, as in release 2, across splits and merges. */
class RelayTest {
  private static final SliceRange UPPER = SliceRanges.between(128, 256);

  @TempDir private static Path directory;
  private static ThreeNodes nodes;
  private static AdminGrpc.AdminBlockingStub admin;

  @BeforeAll
  static void start() throws IOException {
    nodes = ThreeNodes.serving(directory, "--replication=1", "--timeout-drain=0");
    admin = nodes.node(1).admin();
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @AfterEach
  void merge() {
    reshard(1);
  }

  @Test
  void aBatchAppliesOnceAcrossASplitAndAMerge() {
    long session = openSession();
    var batch = Operation.newBuilder();
    keys("e")
        .forEach(key ->
            batch
                .getBatchWriteBuilder()
                .addWritesBuilder()
                .setIncrement(increment(key).getIncrement()));
    Outcome first = send(id(session, 1), batch).getOutcome();

    reshard(2);

    assertEquals(first, send(id(session, 1), batch).getOutcome());
    Outcome second = send(id(session, 2), batch).getOutcome();
    assertTrue(second.getBatchWrite().getApplied(), second::toString);
    assertEquals(second, send(id(session, 2), batch).getOutcome());
    merge();
    assertEquals(second, send(id(session, 2), batch).getOutcome());
    incrementAll("e", openSession()).forEach(sum -> assertEquals(3, sum.getIncrement().getValue()));
  }

  @Test
  void writesApplyOnceInSessionsFromBeforeAndAfterASplit() {
    long before = openSession();
    List<Outcome> first = incrementAll("a", before);
    reshard(3);
    long after = openSession();
    List<Outcome> second = incrementAll("a", after);

    assertEquals(first, incrementAll("a", before));
    second.forEach(outcome -> assertEquals(2, outcome.getIncrement().getValue()));
    merge();
    assertEquals(second, incrementAll("a", after));
  }

  @Test
  void aLookupFindsAnOutcomeInAnyShardAndFencesAllOfThem() {
    reshard(2);
    long session = openSession();
    List<Outcome> outcomes = incrementAll("b", session);
    var lookup =
        Operation.newBuilder()
            .setFindOutcome(FindOutcome.newBuilder().setWrite(increment(moved("b"))));

    for (int i = 0; i < outcomes.size(); i++) {
      assertEquals(
          outcomes.get(i),
          send(id(session, i + 1), lookup).getOutcome().getFindOutcome().getOutcome());
    }
    Outcome fenced = send(id(session, 99), lookup).getOutcome().getFindOutcome().getOutcome();
    assertEquals(Failure.FENCED.proto(), fenced.getError().getCode());
    assertEquals(fenced, send(id(session, 99), increment(moved("b"))).getOutcome());
  }

  @Test
  void readsCoverAllShardsAndTokensExcludeTheOldOwner() {
    incrementAll("c", openSession());
    reshard(2);
    Scan scan = Scan.newBuilder().setPrefix(ByteString.copyFromUtf8("c")).build();

    var forward = send(header(), Operation.newBuilder().setScan(scan)).getOutcome().getScan();
    var backward =
        send(header(), Operation.newBuilder().setReverseScan(scan)).getOutcome().getReverseScan();
    var batch =
        send(
                header(),
                Operation.newBuilder().setBatchGet(BatchGet.newBuilder().addAllKeys(keys("c"))))
            .getOutcome()
            .getBatchGet();
    OutcomeHeader one =
        send(
                header().setLevel(Level.LEVEL_SESSION).setWantReceipt(true),
                Operation.newBuilder().setGet(Get.newBuilder().setKey(moved("c"))))
            .getHeader();

    assertEquals(keys("c"), forward.getRowsList().stream().map(ScanResult.Row::getKey).toList());
    assertEquals(forward.getRows(0), backward.getRows(19));
    assertEquals(20, batch.getResultsList().stream().filter(GetResult::getFound).count());
    assertEquals(Level.LEVEL_SESSION, one.getReceipt().getLevelAsked());
    assertEquals(Level.LEVEL_STRONG, one.getReceipt().getLevelGiven());
    assertTrue(
        SessionToken.parse(one.getSession().toByteArray())
                .strongFloor(cluster().getShards(0).getLineage())
            > 20);
  }

  @Test
  void aRetriedRangeDeletionCountsOnceAndSkipsNoSlice() {
    long session = openSession();
    incrementAll("d", session);
    ByteString prefix = ByteString.copyFromUtf8("d");
    var deletion =
        Operation.newBuilder().setDeleteRange(DeleteRange.newBuilder().setPrefix(prefix));
    Outcome whole = send(id(session, 50), deletion).getOutcome();
    reshard(2);
    incrementAll("d", openSession());

    assertEquals(whole, send(id(session, 50), deletion).getOutcome());
    long half =
        send(id(session, 51).setSlices(UPPER), deletion).getOutcome().getDeleteRange().getDeleted();
    var lookup = Operation.newBuilder().setFindOutcome(FindOutcome.newBuilder().setWrite(deletion));
    assertEquals(
        prefix,
        send(id(session, 51), lookup)
            .getOutcome()
            .getFindOutcome()
            .getOutcome()
            .getDeleteRange()
            .getNext());
    merge();
    assertEquals(prefix, send(id(session, 51), deletion).getOutcome().getDeleteRange().getNext());
    assertEquals(
        20 - half, send(id(session, 52), deletion).getOutcome().getDeleteRange().getDeleted());
  }

  @Test
  @Tag("slow")
  void aRangeWithinOneHashTagIsServedWhileAnotherShardIsDown() throws IOException {
    admin.createKeyspace(
        CreateKeyspaceRequest.newBuilder()
            .setName("tagged")
            .setMode(Mode.MODE_STRONG)
            .setHashTags(true)
            .build());
    reshard(2);
    ByteString tag =
        keys("t").stream()
            .filter(SliceRanges.keyFilter(UPPER, false).negate())
            .map(key -> ByteString.copyFromUtf8("{" + key.toStringUtf8() + "}"))
            .findAny()
            .orElseThrow();
    OperationHeader.Builder tagged = header().setKeyspace("tagged");
    send(tagged, increment(tag));
    int other = Integer.parseInt(cluster().getCurrentShards(1).getReplicas(0).substring(1));
    int holder = Integer.parseInt(cluster().getShards(0).getReplicas(0).substring(1));
    admin = nodes.node(holder).admin();
    nodes.stop(other);
    try {
      var scan = Operation.newBuilder().setScan(Scan.newBuilder().setPrefix(tag));
      var deletion = Operation.newBuilder().setDeleteRange(DeleteRange.newBuilder().setPrefix(tag));

      assertEquals(1, send(tagged, scan).getOutcome().getScan().getRowsCount());
      assertEquals(
          DeleteRangeResult.newBuilder().setDeleted(1).build(),
          send(tagged, deletion).getOutcome().getDeleteRange());
    } finally {
      nodes.start(other);
      nodes.awaitReady(other);
    }
  }

  private static List<ByteString> keys(String prefix) {
    return IntStream.range(10, 30).mapToObj(i -> ByteString.copyFromUtf8(prefix + i)).toList();
  }

  private static ByteString moved(String prefix) {
    return keys(prefix).stream()
        .filter(SliceRanges.keyFilter(UPPER, false))
        .findAny()
        .orElseThrow();
  }

  private static List<Outcome> incrementAll(String prefix, long session) {
    return IntStream.range(0, 20)
        .mapToObj(i -> send(id(session, i + 1), increment(keys(prefix).get(i))).getOutcome())
        .toList();
  }

  private static Operation.Builder increment(ByteString key) {
    return Operation.newBuilder().setIncrement(Increment.newBuilder().setKey(key).setDelta(1));
  }

  private static long openSession() {
    return send(header(), Operation.newBuilder().setOpenSession(OpenSession.getDefaultInstance()))
        .getOutcome()
        .getOpenSession()
        .getSession();
  }

  private static OperationHeader.Builder header() {
    return OperationHeader.newBuilder().setKeyspace("strong").setShard(0);
  }

  private static OperationHeader.Builder id(long session, long sequence) {
    return header()
        .setRequestId(
            RequestId.newBuilder().setSession(session).setSequence(sequence).setFirstIncomplete(1));
  }

  private static GetClusterResponse cluster() {
    return admin.getCluster(GetClusterRequest.getDefaultInstance());
  }

  private static void reshard(int shards) {
    var request = ChangeShardsRequest.newBuilder();
    request.getRebalanceBuilder().setShards(shards);
    Await.untilPollingSlowly(
        "the change is accepted",
        () -> cluster().getMigrationsCount() == 0 && tryChange(request.build()));
    Await.untilPollingSlowly(
        "the migrations have finished", () -> cluster().getMigrationsCount() == 0);
  }

  /** Returns false after a transient failure, such as a metadata election after a restart. */
  private static boolean tryChange(ChangeShardsRequest request) {
    try {
      admin.changeShards(request);
      return true;
    } catch (StatusRuntimeException e) {
      if (!GrpcErrors.fromStatus(e).failure().retryable()) {
        throw e;
      }
      return false;
    }
  }

  /** Sends an operation over a pipeline to the initial shard's node. */
  private static ResponseFrame.Item send(
      OperationHeader.Builder header, Operation.Builder operation) {
    int node = Integer.parseInt(cluster().getShards(0).getReplicas(0).substring(1));
    var frame =
        RequestFrame.newBuilder().setFormat(1).setContext(RequestContext.newBuilder().setEpoch(1));
    frame.addItemsBuilder().setHeader(header).setOperation(operation);
    return ClientCalls.blockingUnaryCall(
            nodes.data(node).getChannel(),
            KeyValueGrpc.getPipelineMethod(),
            CallOptions.DEFAULT,
            frame.build())
        .getItems(0);
  }
}

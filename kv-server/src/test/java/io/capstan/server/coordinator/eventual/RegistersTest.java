package io.capstan.server.coordinator.eventual;

import static io.capstan.server.coordinator.Operations.batchGet;
import static io.capstan.server.coordinator.Operations.delete;
import static io.capstan.server.coordinator.Operations.get;
import static io.capstan.server.coordinator.Operations.increment;
import static io.capstan.server.coordinator.Operations.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.ring.Token;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.session.SessionToken;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Quorum;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A keyspace with linearizable registers, coordinated by n1 of two replicas. */
@Timeout(60)
class RegistersTest {
  /** The maximum clock skew that {@link OneNode} tolerates. */
  private static final long CLOCK_SKEW_MAX_MILLIS = 5000;

  private final OneNode node = new OneNode();
  private final int incarnation = node.metadata.getNextIncarnation();

  RegistersTest() {
    KeyspaceOptions strong =
        KeyspaceOptions.newBuilder().setDefaultLevel(Level.LEVEL_STRONG).build();
    node.change(
        MetadataCommand.newBuilder()
            .setCreateKeyspace(
                CreateKeyspaceRequest.newBuilder()
                    .setName("registers")
                    .setMode(Mode.MODE_EVENTUAL)
                    .setOptions(strong)
                    .setLinearizableRegister(true))
            .build());
  }

  private static OperationHeader.Builder header() {
    return OperationHeader.newBuilder().setKeyspace("registers").setWantReceipt(true);
  }

  private OperationResponse run(OperationHeader.Builder header, Operation operation) {
    OperationResponse response = node.execute(header, operation);
    assertFalse(response.outcome().hasError(), response::toString);
    return response;
  }

  private Failure refused(OperationHeader.Builder header, Operation operation) {
    Outcome outcome = node.execute(header, operation).outcome();
    assertTrue(outcome.hasError(), outcome::toString);
    return Failure.of(outcome.getError().getCode());
  }

  private ReplicaKey key(String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    return new ReplicaKey(incarnation, Token.sliceOf(bytes.toByteArray()), bytes);
  }

  private Stamp stamp(long offsetMillis) {
    return new Stamp(HybridTime.ofMillis(node.nowMillis + offsetMillis), 1, 2, 3);
  }

  private Row row(long offsetMillis, String value) {
    return Row.of(stamp(offsetMillis), ByteString.copyFromUtf8(value));
  }

  private String read() {
    return run(header(), get("k")).outcome().getGet().getValue().toStringUtf8();
  }

  @Test
  void aStrongReadWritesItsResultBackToAMajority() {
    node.n2.with(key("k"), row(0, "of one replica"));
    OperationResponse read = run(header(), get("k"));
    assertEquals("of one replica", read.outcome().getGet().getValue().toStringUtf8());
    assertEquals(Level.LEVEL_STRONG, read.header().getReceipt().getLevelGiven());
    assertEquals(Optional.of(row(0, "of one replica")), node.n1.held(key("k")));
  }

  @Test
  void aRowFromTheFutureBlocksWritesOfItsOwnKeyOnly() {
    node.n2.with(key("future"), row(3_600_000, "v"));
    assertEquals(Failure.CLOCK_SKEW, refused(header(), put("future", "w")));
    run(header(), put("k", "w"));
    assertEquals("w", read());
  }

  @Test
  void aStrongReadIsUnavailableIfItsWriteBackFails() {
    node.n2.with(key("k"), row(0, "of one replica"));
    node.n1.full(true);
    assertEquals(Failure.UNAVAILABLE, refused(header(), get("k")));
    assertEquals(Failure.UNAVAILABLE, refused(header(), batchGet(List.of("a", "k"))));
    run(header().setLevel(Level.LEVEL_EVENTUAL), get("k"));
    node.n1.full(false);
    assertEquals("of one replica", read());
  }

  @Test
  void anUnstampedWriteSupersedesTheCurrentRow() {
    node.n2.with(key("k"), row(4000, "of a writer whose clock is ahead"));
    OperationResponse put = run(header(), put("k", "later"));
    assertFalse(put.outcome().getPut().getSuperseded());
    assertEquals(Level.LEVEL_STRONG, put.header().getReceipt().getLevelGiven());
    assertEquals("later", read());
    assertFalse(run(header(), delete("k")).outcome().getDelete().getSuperseded());
    assertFalse(run(header(), get("k")).outcome().getGet().getFound());
  }

  @Test
  void aStampOnlyGetReturnsTheStampOfATombstone() {
    node.n2.with(key("k"), Row.tombstone(stamp(7)));
    Operation.Builder stampOnly = get("k").toBuilder();
    stampOnly.getGetBuilder().setStampOnly(true);
    OperationResponse response = run(header(), stampOnly.build());
    assertEquals(GetResult.getDefaultInstance(), response.outcome().getGet());
    SessionToken seen = SessionToken.parse(response.header().getSession().toByteArray());
    assertEquals(Optional.of(stamp(7)), seen.latestStamp());
  }

  @Test
  void aWriteThatWouldBreakLinearizabilityIsRefused() {
    ByteString stamp = ByteString.copyFrom(stamp(0).toBytes());
    assertEquals(
        Failure.VERSION_UNSUPPORTED, refused(header().setStamp(stamp), put("k", "not asked")));
    OperationHeader.Builder asked = header().setStamp(stamp).setStampIsLater(true);
    assertEquals(
        Failure.INVALID_ARGUMENT,
        refused(asked.clone().setQuorum(Quorum.QUORUM_ONE), put("k", "of one")));
    assertEquals(Optional.empty(), node.n1.held(key("k")));
    run(asked, put("k", "v"));
    assertEquals("v", read());
    assertEquals(Failure.OPERATION_UNSUPPORTED, refused(header(), increment("k", 1)));
  }

  @Test
  void aRowThatHasExpiredForOneReaderHasExpiredForAll() {
    Operation.Builder put = put("k", "v").toBuilder();
    put.getPutBuilder().setTtlMillis(1000);
    run(header(), put.build());
    assertEquals("v", read());
    node.nowMillis += 1000;
    assertEquals("", read());
    node.nowMillis -= 500; // simulates a node with a slower clock
    assertEquals("", read());
    assertTrue(node.n2.held(key("k")).orElseThrow().isDeleted());
    assertFalse(run(header(), put("k", "again")).outcome().getPut().getSuperseded());
    assertEquals("again", read());
  }

  @Test
  void aRowExpiredBeyondTheClockSkewNeedsNoTombstone() {
    Operation.Builder put = put("k", "v").toBuilder();
    put.getPutBuilder().setTtlMillis(1000);
    run(header(), put.build());
    node.nowMillis += 1000 + 2 * CLOCK_SKEW_MAX_MILLIS + 1;
    OperationResponse read = run(header(), get("k"));
    assertFalse(read.outcome().getGet().getFound());
    assertFalse(node.n1.held(key("k")).orElseThrow().isDeleted());
    assertFalse(node.n2.held(key("k")).orElseThrow().isDeleted());
    OperationHeader.Builder session =
        header().setLevel(Level.LEVEL_SESSION).setSession(read.header().getSession());
    assertFalse(run(session, get("k")).outcome().getGet().getFound());
  }

  @Test
  void aQuorumErrorDoesNotSuggestASmallerQuorum() {
    node.n2.outOfReach(true);
    OperationHeader.Builder asked =
        header().setStamp(ByteString.copyFrom(stamp(0).toBytes())).setStampIsLater(true);
    for (Operation operation : List.of(put("k", "v"), get("k"))) {
      String message = node.execute(asked, operation).outcome().getError().getMessage();
      assertTrue(message.contains("are back"), message);
      assertFalse(message.contains("smaller quorum"), message);
    }
  }

  @Test
  void aScanRefusesLevelStrongAndDefaultsToSession() {
    run(header(), put("k", "v"));
    Operation.Builder scan = Operation.newBuilder();
    scan.getScanBuilder().addSlices(key("k").slice());
    assertEquals(
        Failure.LEVEL_UNSUPPORTED, refused(header().setLevel(Level.LEVEL_STRONG), scan.build()));
    OperationResponse page = run(header(), scan.build());
    assertEquals(1, page.outcome().getScan().getRowsCount());
    assertEquals(Level.LEVEL_SESSION, page.header().getReceipt().getLevelGiven());
  }
}

package io.capstan.server.coordinator;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.capstan.server.coordinator.ThreeCrdtNodes.get;
import static io.capstan.server.coordinator.ThreeCrdtNodes.header;
import static io.capstan.server.coordinator.ThreeCrdtNodes.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.session.SessionToken;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import io.capstan.v1.Scan;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The replicas that a write needs if its idempotency key is older than its session. */
@Timeout(60)
class KeyedWriteQuorumTest {
  private static final ByteString SEEN = copyFromUtf8("seen");
  private static final ByteString OTHER = copyFromUtf8("other");

  private final ThreeCrdtNodes nodes = new ThreeCrdtNodes();

  @AfterEach
  void close() {
    nodes.close();
  }

  @Test
  void aMajoritySufficesAfterGetsAndScansOfSettledRows() {
    nodes.only(nodes.n1, nodes.n2);
    var unused = run(Quorum.QUORUM_MAJORITY, put(SEEN, SEEN));
    SessionToken afterGet =
        nodes.session(ByteString.EMPTY).mergeSettled(run(Quorum.QUORUM_MAJORITY, get(SEEN)));
    SessionToken afterScan = scan();
    nodes.only(nodes.n1, nodes.n3);

    for (SessionToken session : List.of(afterGet, afterScan)) {
      assertTrue(keyedPut(OTHER, session).outcome().hasPut());
      assertEquals(Failure.STAMP_TOO_OLD, refusal(session));
    }
  }

  @Test
  void anUnsettledRowConcernsOnlyItsOwnKey() {
    nodes.only(nodes.n1);
    SessionToken session = run(Quorum.QUORUM_ONE, put(SEEN, SEEN));
    nodes.only(nodes.n2);

    assertTrue(keyedPut(OTHER, session).outcome().hasPut());
    assertEquals(Failure.STAMP_TOO_OLD, refusal(session));
  }

  @Test
  void aRowThatAScanFoundOnOneReplicaIsNotOverlooked() {
    nodes.only(nodes.n1);
    var unused = run(Quorum.QUORUM_ONE, put(SEEN, SEEN));
    nodes.heal();
    SessionToken session = scan();

    nodes.only(nodes.n2, nodes.n3);
    assertEquals(Failure.UNAVAILABLE, refusal(session));
    nodes.heal();
    assertEquals(Failure.STAMP_TOO_OLD, refusal(session));
  }

  private SessionToken scan() {
    return run(
        Quorum.QUORUM_MAJORITY,
        Operation.newBuilder().setScan(Scan.newBuilder().addSlices(nodes.key(SEEN).slice())));
  }

  private SessionToken run(Quorum quorum, Operation.Builder operation) {
    return nodes.session(nodes.run(plain(quorum), operation).header().getSession());
  }

  private Failure refusal(SessionToken session) {
    return assertThrows(CapstanException.class, () -> keyedPut(SEEN, session)).failure();
  }

  private OperationResponse keyedPut(ByteString key, SessionToken session) {
    UUID behind = new UUID(((nodes.nowMillis - 2000) << 16) | 0x7000, Long.MIN_VALUE);
    return nodes.run(
        plain(Quorum.QUORUM_ONE)
            .setIdempotencyKey(behind.toString())
            .setSession(ByteString.copyFrom(session.toBytes())),
        put(key, key));
  }

  private static OperationHeader.Builder plain(Quorum quorum) {
    return header(Level.LEVEL_SESSION, quorum).setKeyspace("eventual");
  }
}

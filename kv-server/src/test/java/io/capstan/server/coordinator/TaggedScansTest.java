package io.capstan.server.coordinator;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.ring.KeySlices;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.session.SessionToken;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Quorum;
import io.capstan.v1.RequestContext;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Scans within a hash tag at quorum ONE, coordinated by n1 of two replicas. */
@Timeout(60)
class TaggedScansTest {
  private final OneNode node = new OneNode();
  private final Stamp stamp = new Stamp(HybridTime.ofMillis(node.nowMillis), 1, 2, 3);
  private final Row live = Row.of(stamp, copyFromUtf8("v"));
  private final OperationHeader.Builder header =
      OperationHeader.newBuilder()
          .setKeyspace("feed")
          .setLevel(Level.LEVEL_SESSION)
          .setQuorum(Quorum.QUORUM_ONE);
  private final int incarnation;

  TaggedScansTest() {
    node.metadata = node.metadata.toBuilder().setFormat(Feature.LATEST_FORMAT).build();
    var create = MetadataCommand.newBuilder();
    create.getCreateKeyspaceBuilder().setName("feed").setMode(Mode.MODE_EVENTUAL).setHashTags(true);
    node.change(create.build());
    incarnation = node.state().keyspace("feed", 0).getIncarnation();
  }

  private ReplicaKey key(String key) {
    return ReplicaKey.of(incarnation, copyFromUtf8(key));
  }

  private CompletableFuture<OperationResponse> scan(String tag) {
    var scan = Operation.newBuilder();
    scan.getScanBuilder().setPrefix(copyFromUtf8(tag)).addSlices(key(tag).slice()).setLimit(2);
    var request =
        new OperationRequest(
            RequestContext.getDefaultInstance(), header.build(), scan.build(), "", Long.MAX_VALUE);
    return node.coordinator.execute(request).toCompletableFuture();
  }

  private List<String> firstTwo(String tag) {
    Outcome outcome = scan(tag).join().outcome();
    assertFalse(outcome.hasError(), outcome::toString);
    return outcome.getScan().getRowsList().stream()
        .map(row -> row.getKey().toStringUtf8())
        .toList();
  }

  @Test
  void aPageTakesOneTaskOnAWorker() {
    List.of("{a}1", "{a}2", "{a}3").forEach(name -> node.n1.with(key(name), live));
    node.n2.mute(true);
    assertEquals(List.of("{a}1", "{a}2"), firstTwo("{a}"));
    assertEquals(1, node.workersTasks.get());
  }

  @Test
  void aPageIsFilledBeyondTombstones() {
    List.of("{a}1", "{a}3").forEach(name -> node.n1.with(key(name), Row.tombstone(stamp)));
    List.of("{a}2", "{a}4", "{a}5").forEach(name -> node.n1.with(key(name), live));
    assertEquals(List.of("{a}2", "{a}4"), firstTwo("{a}"));
  }

  @Test
  void aDelayedLocalPageIsNotReadAgain() {
    node.n1.with(key("{a}1"), live).mute(true);
    node.n2.mute(true);
    var page = scan("{a}");
    assertEquals(1, node.n1.unanswered());
    node.n1.answerLate();
    assertEquals(1, page.join().outcome().getScan().getRowsCount());
  }

  @Test
  void anotherReplicaAnswersIfTheLocalOneCannot() {
    node.n2.with(key("{a}1"), live);
    node.n1.outOfReach(true);
    assertEquals(List.of("{a}1"), firstTwo("{a}"));
  }

  @Test
  void aSessionsUnsettledRowRaisesOnlyItsOwnTagsQuorum() {
    node.n2.with(key("{a}1"), live).with(key("{b}1"), live);
    assertEquals(List.of(), firstTwo("{a}"));

    long hash = KeySlices.sessionHash(incarnation, copyFromUtf8("{a}1"));
    SessionToken seen = node.state().newSession().withStamp(incarnation, hash, stamp);
    header.setSession(ByteString.copyFrom(seen.toBytes()));
    assertEquals(List.of("{a}1"), firstTwo("{a}"));
    assertEquals(List.of(), firstTwo("{b}"));
  }
}

package io.capstan.client.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.Stamps;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Stamper;
import io.capstan.session.SessionToken;
import io.capstan.v1.Get;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Put;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Shard;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the session state that each attempt carries. */
class EnvelopeTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("a");

  @Test
  void aReadRoutedBeforeItsKeyspaceWasKnownCarriesItsFloor() {
    Stamp seen = new Stamp(HybridTime.ofMillis(7), 1, 2, 3);
    long token = Token.of(KEY.toByteArray());
    HeldToken session = new HeldToken(Optional.of(SessionToken.empty(5).withStamp(9, token, seen)));
    Keyspace keyspace =
        Keyspace.newBuilder()
            .setName("later")
            .setIncarnation(9)
            .setMode(Mode.MODE_EVENTUAL)
            .build();
    ClusterView view =
        new ClusterView(
            GetClusterResponse.newBuilder()
                .addKeyspaces(keyspace)
                .addShards(Shard.newBuilder().setLineage(1))
                .build());
    Target chosenBefore = Target.shard(0);
    Request read =
        new Request(
            Operation.newBuilder().setGet(Get.newBuilder().setKey(KEY)).build(),
            OperationHeader.newBuilder().setKeyspace("later").build(),
            known -> chosenBefore,
            1);
    ByteString sent =
        new Envelope(session, () -> 0, "")
            .header(view, chosenBefore, read, new WriteState(read), 1, false)
            .session();
    assertEquals(Optional.of(seen), SessionToken.parse(sent.toByteArray()).exact(9, token));
  }

  private static ClusterView journalled(int conflicts) {
    return new ClusterView(
        GetClusterResponse.newBuilder()
            .addKeyspaces(
                Keyspace.newBuilder()
                    .setName("e")
                    .setIncarnation(9)
                    .setMode(Mode.MODE_EVENTUAL)
                    .setOptions(KeyspaceOptions.newBuilder().setConflictJournal(conflicts)))
            .build());
  }

  private static Request request(Operation.Builder operation) {
    return new Request(
        operation.build(),
        OperationHeader.newBuilder().setKeyspace("e").build(),
        view -> Target.shard(0),
        1);
  }

  private static ByteString seenByAWrite(Envelope envelope, ClusterView view) {
    Stamps stamps = new Stamps(new Stamper(Randoms.seeded(1)), () -> Instant.ofEpochMilli(5));
    var header = OperationHeader.newBuilder();
    envelope.stamped(view, request(put()), stamps, false).writeTo(header);
    return header.getSeenVersion();
  }

  private static Operation.Builder put() {
    return Operation.newBuilder().setPut(Put.newBuilder().setKey(KEY));
  }

  private static ResponseFrame.Item shows(Stamp version) {
    SessionToken seen = SessionToken.empty(5).withStamp(9, Token.of(KEY.toByteArray()), version);
    return ResponseFrame.Item.newBuilder()
        .setHeader(
            OutcomeHeader.newBuilder()
                .setSession(ByteString.copyFrom(seen.toBytes()))
                .setUnsettled(ByteString.EMPTY))
        .build();
  }

  @Test
  void aWriteToAJournaledKeyspaceCarriesTheLatestSeenVersion() {
    Envelope envelope = new Envelope(new HeldToken(Optional.empty()), () -> 0, "");
    ClusterView view = journalled(7);
    assertEquals(ByteString.EMPTY, seenByAWrite(envelope, view));
    Stamp read = new Stamp(HybridTime.ofMillis(2), 1, 2, 3);
    Stamp written = new Stamp(HybridTime.ofMillis(3), 1, 2, 3);
    Request get = request(Operation.newBuilder().setGet(Get.newBuilder().setKey(KEY)));
    envelope.answered(view, get, shows(read));
    assertEquals(ByteString.copyFrom(read.toBytes()), seenByAWrite(envelope, view));
    envelope.answered(view, request(put()), shows(written));
    envelope.answered(view, get, shows(read)); // a delayed response
    assertEquals(ByteString.copyFrom(written.toBytes()), seenByAWrite(envelope, view));
    assertEquals(ByteString.EMPTY, seenByAWrite(envelope, journalled(0)));
  }

  @Test
  void anAbsentRowTakesNoFloorFromTheRestOfItsPack() {
    HeldToken session = new HeldToken(Optional.empty());
    Envelope envelope = new Envelope(session, () -> 0, "");
    Request get = request(Operation.newBuilder().setGet(Get.newBuilder().setKey(KEY)));
    Stamp stamp = new Stamp(HybridTime.ofMillis(2), 1, 2, 3);
    var answer = shows(stamp).toBuilder();
    answer.getHeaderBuilder().getRowFloorsBuilder().setKeyspaceIncarnation(9).setSettled(true);

    envelope.answered(journalled(0), get, answer.build());
    assertEquals(Optional.empty(), session.latestStamp());

    answer.getOutcomeBuilder().getGetBuilder().setVersion(ByteString.copyFrom(stamp.toBytes()));
    envelope.answered(journalled(0), get, answer.build());
    assertEquals(Optional.of(stamp), session.latestStamp(), "a tombstone has a floor");
  }

  @Test
  void scannedRowsCountAsSeenUnlessTheScanIsKeysOnly() {
    Envelope envelope = new Envelope(new HeldToken(Optional.empty()), () -> 0, "");
    Stamp version = new Stamp(HybridTime.ofMillis(2), 1, 2, 3);
    var row =
        ScanResult.Row.newBuilder().setKey(KEY).setVersion(ByteString.copyFrom(version.toBytes()));
    var outcome = Outcome.newBuilder().setScan(ScanResult.newBuilder().addRows(row));
    ResponseFrame.Item page = ResponseFrame.Item.newBuilder().setOutcome(outcome).build();
    Scan keysOnly = Scan.newBuilder().setKeysOnly(true).build();
    envelope.answered(journalled(7), request(Operation.newBuilder().setScan(keysOnly)), page);
    assertEquals(ByteString.EMPTY, seenByAWrite(envelope, journalled(7)), "no value was shown");
    Scan whole = Scan.getDefaultInstance();
    envelope.answered(journalled(7), request(Operation.newBuilder().setScan(whole)), page);
    assertEquals(ByteString.copyFrom(version.toBytes()), seenByAWrite(envelope, journalled(7)));
  }
}

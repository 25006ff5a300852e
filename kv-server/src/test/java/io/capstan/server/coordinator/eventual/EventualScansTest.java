package io.capstan.server.coordinator.eventual;

import static io.capstan.server.coordinator.Operations.keys;
import static io.capstan.server.coordinator.Operations.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Quorum;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scans over tombstones and expired rows, coordinated by n1. */
@Timeout(60)
class EventualScansTest {
  private static final int INCARNATION = 2;

  private final OneNode node = new OneNode();

  private static OperationHeader.Builder header() {
    return OperationHeader.newBuilder().setKeyspace("eventual").setWantReceipt(true);
  }

  private static ByteString name(int number) {
    return text("k%05d".formatted(number));
  }

  private Stamp stamp(int age) {
    return new Stamp(HybridTime.ofMillis(node.nowMillis - age), 1, 2, 3);
  }

  private Row live(int age) {
    return Row.of(stamp(age), text("v"));
  }

  private Row expired(int age, int bytes) {
    return new Row(0, node.nowMillis - 1, stamp(age), ByteString.copyFrom(new byte[bytes]));
  }

  private static void store(FakeReplica replica, int from, int to, Row row) {
    IntStream.range(from, to)
        .mapToObj(EventualScansTest::name)
        .map(key -> new ReplicaKey(INCARNATION, Token.sliceOf(key.toByteArray()), key))
        .map(key -> replica.store(key, row).toCompletableFuture())
        .toList()
        .forEach(CompletableFuture::join);
  }

  private static Scan.Builder scan(int limit) {
    return Scan.newBuilder()
        .setLimit(limit)
        .addAllSlices(IntStream.range(0, Token.SLICES).boxed().toList());
  }

  private ScanResult page(boolean reverse, int limit, ByteString from) {
    var operation =
        reverse
            ? Operation.newBuilder().setReverseScan(scan(limit).setEnd(from))
            : Operation.newBuilder().setScan(scan(limit).setStart(from));
    Outcome outcome = node.execute(header(), operation.build()).outcome();
    assertFalse(outcome.hasError(), outcome::toString);
    return reverse ? outcome.getReverseScan() : outcome.getScan();
  }

  private static List<ByteString> keys(ScanResult page) {
    return page.getRowsList().stream().map(ScanResult.Row::getKey).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPageSkipsDeadRowsOnWhichReplicasDisagree(boolean reverse) {
    store(node.n1, 0, 300, live(20));
    store(node.n2, 0, 100, Row.tombstone(stamp(10)));
    store(node.n2, 100, 200, expired(10, 1));
    store(node.n2, 200, 300, live(20));
    store(node.n1, 200, 300, Row.tombstone(stamp(10)));
    store(node.n1, 99, 100, live(5)); // written again after its delete
    store(node.n2, 201, 202, live(5));

    ScanResult first = page(reverse, 1, ByteString.EMPTY);
    ScanResult second = page(reverse, 1, first.getNext());
    ScanResult last = page(reverse, 1, second.getNext());
    assertEquals(List.of(name(reverse ? 201 : 99)), keys(first));
    assertEquals(List.of(name(reverse ? 99 : 201)), keys(second));
    assertEquals(ScanResult.getDefaultInstance(), last);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noRowIsLostOrRepeatedBetweenReads(boolean reverse) {
    store(node.n1, 0, 60, live(20));
    List<ByteString> expected = new ArrayList<>();
    for (int number = 0; number < 60; number++) {
      if (number % 3 == 0) {
        store(node.n2, number, number + 1, Row.tombstone(stamp(10)));
      } else {
        expected.add(reverse ? 0 : expected.size(), name(number));
      }
    }
    List<ByteString> seen = new ArrayList<>();
    ByteString from = ByteString.EMPTY;
    for (int pages = 0; pages < 8; pages++) {
      ScanResult page = page(reverse, 5, from);
      seen.addAll(keys(page));
      from = page.getNext();
    }
    assertEquals(expected, seen);
  }

  @Test
  void aPageEndsAfterABoundedNumberOfTombstones() {
    store(node.n1, 0, 12_000, Row.tombstone(stamp(10)));
    store(node.n2, 12_000, 12_001, live(10));
    ScanResult first = page(false, 1, ByteString.EMPTY);
    assertEquals(List.of(), keys(first));
    assertEquals(List.of(name(12_000)), keys(page(false, 1, first.getNext())));
  }

  @Test
  void aPageEndsAfterABoundedSizeOfExpiredRows() {
    for (int number = 0; number < 24; number++) {
      store(node.n1, number, number + 1, expired(10, 500_000)); // more would fill the write queue
    }
    store(node.n2, 24, 25, live(10));
    ScanResult first = page(false, 1, ByteString.EMPTY);
    assertEquals(List.of(), keys(first));
    assertEquals(List.of(name(24)), keys(page(false, 1, first.getNext())));
  }

  @Test
  void aSessionAtQuorumOneKeepsSeeingAMajorityWrittenRowThatItHasScanned() {
    node.metadata = OneNode.formed("n1", "n2", "n3");
    store(node.n2, 0, 1, live(10)); // and on n3
    Operation all = Operation.newBuilder().setScan(scan(10)).build();
    OperationHeader.Builder one = header().setQuorum(Quorum.QUORUM_ONE);
    node.n1.outOfReach(true);
    OperationResponse first = node.execute(one, all);
    assertEquals(List.of(name(0)), keys(first.outcome().getScan()));
    OperationResponse eventual = node.execute(one.clone().setLevel(Level.LEVEL_EVENTUAL), all);
    assertFalse(node.state().session(eventual.header().getSession()).hasSettled(INCARNATION));

    node.n1.outOfReach(false);
    OperationResponse second = node.execute(one.setSession(first.header().getSession()), all);
    assertEquals(List.of(name(0)), keys(second.outcome().getScan()));
    assertEquals(2, second.header().getReceipt().getReplicasNeeded());
  }
}

package io.capstan.jepsen.checker.feed;

import static io.capstan.jepsen.history.Event.Type.FAIL;
import static io.capstan.jepsen.history.Event.Type.INFO;
import static io.capstan.jepsen.history.Event.Type.OK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.feed.Delivery.Cause;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.Recorder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FeedCheckersTest {
  private static final Delivery A = event(1, Cause.PUT, "a");
  private static final Delivery B = event(2, Cause.PUT, "b");
  private static final Delivery C = event(3, Cause.PUT, "c");
  private static final Delivery DELETED = event(4, Cause.DELETE, null);
  private static final Delivery EXPIRED = event(5, Cause.EXPIRY, null);
  private static final Delivery EXPIRING = new Delivery(1, Cause.PUT, "k", "a", true, "v1", "");

  private long millis;
  private int processes;
  private final Recorder recorder = new Recorder(() -> millis * 1_000_000);

  @Test
  void acknowledgedWritesArriveOnceAndInOrder() {
    write("a", OK);
    write("b", OK);

    valid(delivered(A, B));
    invalid("no event arrived for process 0 write key k a", delivered(B));
    invalid("PUT k = b at position 2 is a duplicate", delivered(A, B, B));
    invalid("no request caused it", delivered(A, B, C));
    invalid("after that of the later process 1", delivered(B, A));
  }

  @Test
  void concurrentWritesArriveInEitherOrder() {
    Event first = recorder.invoke(processes++, "write", "k", "a");
    write("b", OK);
    recorder.end(first, OK, null);

    valid(delivered(A, B));
    valid(delivered(B, A));
  }

  @Test
  void anIndeterminateWriteArrivesAtMostOnceAndAFailedOneNever() {
    write("a", INFO);
    write("b", OK);
    write("c", FAIL);

    valid(delivered(B));
    valid(delivered(B, A));
    invalid("duplicate", delivered(A, B, A));
    invalid("its write failed", delivered(B, C));
  }

  @Test
  void anIndeterminateWriteHidesNoReordering() {
    write("a", INFO);
    write("b", OK);
    write("c", OK);

    invalid("arrived after", delivered(C, A, B));
  }

  @Test
  void deletesAndTouchesAreMatchedByVersion() {
    Delivery touched = event(2, Cause.TOUCH, "a");
    write("a", OK);
    request("touch", OK, "v2");
    request("delete", OK, "v4");

    valid(delivered(A, touched, DELETED));
    invalid("no event arrived for process 1 touch", delivered(A, DELETED));
    invalid("no event arrived for process 2 delete", delivered(A, touched, EXPIRED));
  }

  @Test
  void aDeleteEventNeedsARequestThatMayHaveRemovedARow() {
    write("a", OK);
    request("delete", FAIL, null);
    request("delete", OK, null);
    invalid("no request caused it", delivered(A, DELETED));

    request("delete", INFO, null);
    valid(delivered(A, DELETED));
    invalid("duplicate", delivered(A, DELETED, DELETED));
  }

  @Test
  void anEventMustFitThePreviousRow() {
    valid(DeliveryChecker.checkTransitions(List.of(EXPIRING, EXPIRED)));
    valid(DeliveryChecker.checkTransitions(List.of(A, event(2, Cause.TOUCH, "a"), DELETED)));
    Stream.of(
            List.of(A, EXPIRED),
            List.of(EXPIRING, EXPIRED, event(6, Cause.EXPIRY, null)),
            List.of(DELETED),
            List.of(A, DELETED, event(6, Cause.DELETE, null)),
            List.of(A, event(2, Cause.TOUCH, "b")),
            List.of(B, A))
        .forEach(events -> invalid("cannot follow", DeliveryChecker.checkTransitions(events)));
  }

  @Test
  void aMirrorHasNoStaleMissingOrExtraRow() {
    valid(MirrorChecker.equalsScan(List.of(A, B), Map.of("k", "b")));
    valid(MirrorChecker.equalsScan(List.of(A, DELETED), Map.of()));
    invalid(
        "found b for k, but its last event is PUT k = a",
        MirrorChecker.equalsScan(List.of(A), Map.of("k", "b")));
    invalid("last event is none", MirrorChecker.equalsScan(List.of(), Map.of("k", "b")));
    invalid("found no row", MirrorChecker.equalsScan(List.of(A), Map.of()));
  }

  @Test
  void readersAgreeEvenOnOverwrittenValues() {
    valid(MirrorChecker.agrees(List.of(A, B), List.of(A, B)));
    invalid("another reader received PUT k = a", MirrorChecker.agrees(List.of(B), List.of(A, B)));
    invalid("another reader received nothing", MirrorChecker.agrees(List.of(A, A), List.of(A)));
  }

  @Test
  void aScanJoinsTheFeedWithoutGapOrOverlap() {
    List<Delivery> all = List.of(A, B, C);
    Delivery scannedA = event(1, Cause.EXISTING, "a");

    valid(MirrorChecker.agreesAfterScan(all, all));
    valid(MirrorChecker.agreesAfterScan(List.of(scannedA, B, C), all));
    valid(MirrorChecker.agreesAfterScan(List.of(event(9, Cause.EXISTING, "c")), all));
    valid(MirrorChecker.agreesAfterScan(List.of(), List.of(A, DELETED)));
    valid(MirrorChecker.agreesAfterScan(List.of(EXPIRED), List.of(EXPIRING, EXPIRED)));
    invalid("before that was PUT k = b", MirrorChecker.agreesAfterScan(List.of(scannedA, C), all));
    invalid(
        "before that was nothing", MirrorChecker.agreesAfterScan(List.of(scannedA, A, B, C), all));
    invalid("returned no row", MirrorChecker.agreesAfterScan(List.of(B, C), all));
    invalid("received nothing", MirrorChecker.agreesAfterScan(List.of(scannedA, B), all));
  }

  @Test
  void aTransferNeedsEachOfItsEventsOnce() {
    List<Delivery> events =
        List.of(
            inTransaction("t1", "account/1", "-5"),
            inTransaction("t2", "account/1", "-3"),
            inTransaction(
                "t2", "transfer/2", TransferChecker.describe("account/2", "account/1", 2)),
            inTransaction("t2", "account/2", "-2"),
            inTransaction("t1", "account/2", "3"),
            inTransaction(
                "t1", "transfer/1", TransferChecker.describe("account/1", "account/2", 5)));

    valid(TransferChecker.check(events));
    for (Delivery lost : events) {
      invalid(
          "changed balances by",
          TransferChecker.check(events.stream().filter(event -> !event.equals(lost)).toList()));
    }
    invalid(
        "account/2 0",
        TransferChecker.check(Stream.concat(events.stream(), Stream.of(events.get(4))).toList()));
  }

  @Test
  void aCachedReadMayBeStaleOnlyUpToItsBound() {
    write("a", OK);
    write("b", OK);
    millis = 1_000;
    read("n1", "a", CacheChecker.CACHE);
    valid(cached());

    millis++;
    read("n1", "a", CacheChecker.CACHE);
    invalid("of 1000 ms: process 3 read key k -> ok a", cached());
  }

  @Test
  void aCachedValueMustHaveBeenCommitted() {
    write("a", FAIL);
    read("n1", "a", CacheChecker.CACHE);

    invalid("never committed", cached());
  }

  @Test
  void aCacheWithoutHitsIsInconclusive() {
    write("a", OK);
    read("n1", "a", CacheChecker.CACHE);
    read("n2", "a", "n2");

    assertEquals(
        new Verdict(
            Verdict.Kind.UNKNOWN, "the cache at n2 returned 0 different values, fewer than 1"),
        cached());
  }

  private void write(String value, Event.Type outcome) {
    recorder.end(recorder.invoke(processes++, "write", "k", value), outcome, null);
  }

  private void request(String operation, Event.Type outcome, @Nullable String version) {
    recorder.end(recorder.invoke(processes++, operation, "k", null), outcome, version);
  }

  private void read(String site, String value, String servedBy) {
    recorder.end(
        recorder.invoke(processes++, site, "", "read", "k", null), OK, value, servedBy, "");
  }

  private Verdict delivered(Delivery... events) {
    return DeliveryChecker.check(Operation.of(recorder.events()), List.of(events));
  }

  private Verdict cached() {
    return CacheChecker.check(History.recorded(recorder.events()), Duration.ofSeconds(1), 1);
  }

  private static Delivery event(long position, Cause cause, @Nullable String value) {
    return new Delivery(position, cause, "k", value, false, "v" + position, "");
  }

  private static Delivery inTransaction(String id, String key, String value) {
    return new Delivery(1, Cause.PUT, key, value, false, "", id);
  }

  private static void valid(Verdict verdict) {
    assertTrue(verdict.isValid(), verdict.reason());
  }

  private static void invalid(String reason, Verdict verdict) {
    assertEquals(Verdict.Kind.INVALID, verdict.kind(), verdict.reason());
    assertTrue(verdict.reason().contains(reason), verdict.reason());
  }
}

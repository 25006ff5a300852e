package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.internal.sdk.combine.CombinedWrite;
import io.capstan.internal.sdk.combine.ReadModifyWrite;
import io.capstan.internal.sdk.combine.RowChange;
import io.capstan.internal.sdk.combine.RowQueue;
import io.capstan.internal.sdk.request.CallDeadline;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.session.SessionToken;
import io.capstan.v1.Operation.KindCase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that calls which share a write keep their own semantics. */
@SharedNode
@Timeout(120)
class CombinedAttemptTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final String KEY = "row";

  private static RequestGate gate;
  private static Capstan client;
  private static Capstan otherClient;
  private static AsyncKeyspace<String, String> rows;
  private static Keyspace<String, String> other;

  @BeforeAll
  static void start(TestNode node) {
    gate = new RequestGate();
    client = Capstan.builder().seeds(node.address).channels(gate).deadline(LIMIT).build();
    client.connect();
    otherClient = Capstan.builder().seeds(node.address).deadline(LIMIT).build();
    rows = client.keyspace("strong").async();
    other = otherClient.keyspace("strong").at(Level.STRONG);
  }

  @AfterAll
  static void stop() {
    client.close();
    otherClient.close();
    gate.close();
  }

  @AfterEach
  void noStateRemains() {
    Await.until("the queue ends", rows.caller().sharing().queues()::isEmpty);
    other.delete(KEY);
  }

  /** Occupies the absent row with a read, so that the next calls queue until the release. */
  private static CompletableFuture<Boolean> occupy(AsyncKeyspace<String, String> keyspace) {
    int before = gate.withheld.get();
    var release = gate.hold(KindCase.GET);
    var unused = keyspace.getAndTouch(KEY, HOUR);
    Await.until("the row is read", () -> gate.withheld.get() > before);
    return release;
  }

  private static Function<Optional<String>, Optional<String>> append(String text) {
    return old -> Optional.of(old.orElse("") + text);
  }

  @Test
  void aCallDoesNotUseAReadFromBeforeItBegan() {
    var release = occupy(rows);
    other.put(KEY, "new");
    var touch = rows.getAndTouch(KEY, HOUR);
    release.complete(true);
    assertEquals(Optional.of("new"), touch.join());
    assertTrue(other.entry(KEY).orElseThrow().expiresAt().isPresent());
  }

  @Test
  void aTouchDoesNotReviveARowDeletedAfterItsRead() {
    other.put(KEY, "login");
    var release = occupy(rows);
    other.delete(KEY);
    release.complete(true);
    assertEquals(Optional.empty(), rows.getAndTouch(KEY, HOUR).join());
    assertFalse(other.exists(KEY));
  }

  @Test
  void oneWriteMayCreateAndDeleteARow() {
    var release = occupy(rows);
    var create = rows.update(KEY, append("a"));
    var delete = rows.update(KEY, old -> Optional.empty());
    release.complete(true);
    assertEquals(Optional.of("a"), create.join());
    assertEquals(Optional.empty(), delete.join());
  }

  @Test
  void aBadCallFailsAlone() {
    var release = occupy(rows);
    var first = rows.update(KEY, append("a"));
    var throwing =
        rows.update(
            KEY,
            old -> {
              throw new AssertionError();
            });
    var oversized = rows.update(KEY, append("x".repeat(2 << 20)));
    var negative = rows.getAndTouch(KEY, Duration.ofNanos(-1));
    var foreign = rows.in(foreignSession()).update(KEY, append("f"));
    rows.update(KEY, append("a")).cancel(true);
    var last = rows.update(KEY, append("a"));
    release.complete(true);

    Callers.failure(AssertionError.class, throwing);
    assertEquals(
        Failure.LIMIT_EXCEEDED, Callers.failure(RefusedException.class, oversized).failure());
    assertEquals(
        Failure.INVALID_ARGUMENT, Callers.failure(RefusedException.class, negative).failure());
    assertEquals(Failure.TOKEN_FOREIGN, Callers.failure(RefusedException.class, foreign).failure());
    CompletableFuture.allOf(first, last).join();
    Await.until(
        "the canceled call is applied too", () -> other.get(KEY).equals(Optional.of("aaa")));
  }

  private static Session foreignSession() {
    return Session.parse(
        Base64.getUrlEncoder().encodeToString(SessionToken.empty(7).withUnknownFloors().toBytes()));
  }

  @Test
  void aValueOverTheKeyspacesLimitFailsAlone() {
    client.keyspaces().ensure(KeyspaceSpec.strong("small").maxValueBytes(4));
    var small = client.keyspace("small").async();
    var release = occupy(small);
    var first = small.update(KEY, append("a"));
    var oversized = small.update(KEY, append("12345"));
    var last = small.update(KEY, old -> Optional.of("b"));
    release.complete(true);
    Callers.failure(RefusedException.class, oversized);
    CompletableFuture.allOf(first, last).join();
  }

  @Test
  void eachChangeInAKeyspaceWithHistoryIsWritten() {
    client.keyspaces().ensure(KeyspaceSpec.strong("history").fullHistory());
    var history = client.keyspace("history").async();
    var release = occupy(history);
    int before = gate.writes.get();
    var calls = Stream.generate(() -> history.update(KEY, append("a"))).limit(5).toList();
    release.complete(true);
    calls.forEach(CompletableFuture::join);
    assertEquals(before + 5, gate.writes.get());
  }

  @Test
  void expiriesCombineAsInSequence() {
    ByteString value = ByteString.copyFromUtf8("v");
    RowChange update = new RowChange(Optional.of(value), HOUR, true);
    RowChange touch = RowChange.put(value, LIMIT);
    assertEquals(touch, touch.then(update));
    assertEquals(touch, update.then(touch));
    assertEquals(update, update.then(new RowChange(Optional.of(value), LIMIT, true)));
    assertEquals(RowChange.put(value, HOUR), RowChange.DELETE.then(update));
    assertEquals(RowChange.DELETE, update.then(RowChange.DELETE));
  }

  @Test
  void eachSessionAdvancesToTheSharedWrite() {
    Session ann = client.newSession();
    Session bob = client.newSession();
    Session reader = client.newSession();
    var release = occupy(rows);
    var calls = Stream.of(ann, bob).map(user -> rows.in(user).update(KEY, append("a"))).toList();
    other.in(reader).get(KEY);
    release.complete(true);
    calls.forEach(CompletableFuture::join);
    SessionToken before = reader.raw().token();
    assertNotEquals(before, before.merge(ann.raw().token()));
    assertNotEquals(before, before.merge(bob.raw().token()));
  }

  @Test
  void anExceptionAboutAValueThatWasNeverStoredIsDiscarded() {
    var release = occupy(rows);
    var first =
        rows.update(
            KEY,
            old -> {
              other.putIfAbsent(KEY, "rival");
              return old.or(() -> Optional.of("uncommitted"));
            });
    var second =
        rows.update(
            KEY,
            old -> {
              assertNotEquals(Optional.of("uncommitted"), old);
              return old;
            });
    release.complete(true);
    assertEquals(Optional.of("rival"), first.join());
    second.join();
  }

  @Test
  void aFunctionMayUpdateItsOwnKey() {
    var blocking = client.keyspace("strong");
    var result =
        blocking.update(
            KEY,
            old -> {
              if (old.isEmpty()) {
                blocking.update(KEY, append("inner"));
              }
              return append(" outer").apply(old);
            });
    assertEquals(Optional.of("inner outer"), result);
  }

  @Test
  void aTouchDoesNotMakeAFunctionRunAgain() {
    other.put(KEY, "a");
    var update =
        rows.update(
            KEY,
            old -> {
              other.touch(KEY, HOUR);
              return append("b").apply(old);
            });
    assertEquals(Optional.of("ab"), update.join());
    assertTrue(other.entry(KEY).orElseThrow().expiresAt().isPresent());
  }

  @Test
  void aWaitingCallEndsAtItsOwnDeadlineOrInterrupt() {
    var release = occupy(rows);
    Callers.failure(
        UnavailableException.class, rows.within(Duration.ofMillis(20)).update(KEY, append("late")));
    Thread.currentThread().interrupt();
    var interrupted =
        assertThrows(
            InterruptedRequestException.class,
            () -> client.keyspace("strong").update(KEY, append("a")));
    assertTrue(Thread.interrupted());
    release.complete(true);
    assertTrue(interrupted.pendingWrite().orElseThrow().settle(LIMIT));
    assertEquals(Optional.of("a"), other.get(KEY));
  }

  @Test
  @Tag("slow")
  void theQueueIsBounded() {
    var release = occupy(rows);
    var calls =
        Stream.generate(() -> rows.getAndTouch(KEY, HOUR)).limit(RowQueue.CALLS_MAX).toList();
    var excess = rows.getAndTouch(KEY, HOUR);
    release.complete(true);
    assertEquals(Failure.OVERLOADED, Callers.failure(UnavailableException.class, excess).failure());
    calls.forEach(CompletableFuture::join);
  }

  @Test
  @Tag("slow")
  void endlessConflictsEndInADefiniteFailure() {
    var update =
        rows.within(Duration.ofSeconds(5))
            .update(
                KEY,
                old -> {
                  other.increment(KEY, 1);
                  return Optional.of("never");
                });
    Callers.failure(UnavailableException.class, update);
  }

  @Test
  @Tag("slow")
  void anUnknownOutcomeIsSettledByEachCallerAndAppliedOnce(TestNode node) {
    // Functions that run inline are never left behind, so the three calls share one write.
    try (RequestGate own = new RequestGate();
        Capstan direct =
            Capstan.builder().seeds(node.address).channels(own).callbacks(Runnable::run).build()) {
      direct.connect(LIMIT);
      var brief = direct.keyspace("strong").async();
      var read = own.hold(KindCase.GET);
      var response = own.hold(KindCase.COMPARE_AND_SET);
      var unused = brief.getAndTouch(KEY, HOUR);
      var forgetful = brief.update(KEY, append("a"));
      var settling = brief.update(KEY, append("b"));
      var patient = brief.within(LIMIT).update(KEY, append("c"));
      read.complete(true);

      Callers.failure(OutcomeUnknownException.class, forgetful)
          .pendingWrite()
          .orElseThrow()
          .forget();
      var unknown = Callers.failure(OutcomeUnknownException.class, settling);
      assertTrue(otherClient.outcome(unknown.requestId().orElseThrow()).isApplied());
      response.complete(true);
      assertTrue(unknown.pendingWrite().orElseThrow().settle(LIMIT));
      assertEquals(Optional.of("abc"), patient.join());
      assertEquals(Optional.of("abc"), other.get(KEY));
    }
  }

  @Test
  @Tag("slow")
  void anUpdateIsTriedAfterAStalledWrite() {
    int before = gate.withheld.get();
    var release = gate.hold(KindCase.COMPARE_AND_SET);
    var stalled = rows.update(KEY, append("a"));
    Await.until("the write stalls", () -> gate.withheld.get() > before);
    var brief = rows.within(Duration.ofSeconds(3));
    Callers.failure(UnavailableException.class, brief.update(KEY, append("late")));
    var next = brief.update(KEY, append("b"));
    release.complete(true);
    stalled.join();
    assertEquals(Optional.of("ab"), next.join());
  }

  @Test
  @Tag("slow")
  void aValueRefusedOnARetryDoesNotFailTheOtherWriters() {
    client.keyspaces().ensure(KeyspaceSpec.strong("tiny").maxValueBytes(4));
    client.keyspace("tiny").putIfAbsent("session", "open");
    Caller caller = client.keyspace("tiny").async().caller();
    byte[] key = {1};
    var calls =
        Stream.of(3, 15, 15)
            .map(seconds ->
                new ReadModifyWrite(
                    caller,
                    key,
                    CallDeadline.after(Duration.ofSeconds(seconds)),
                    ReadModifyWrite.Kind.UPDATE,
                    old -> Optional.empty()))
            .toList();
    RowChange oversized = RowChange.put(ByteString.copyFromUtf8("12345"), HOUR);
    var release = gate.hold(KindCase.COMPARE_AND_SET);
    var outcome =
        new CombinedWrite(
                caller.keyspace(), caller.sharing().session(), new ArrayList<>(calls), answer -> {})
            .send(raw ->
                oversized
                    .write(raw, key, Optional.empty())
                    .whenComplete((answer, thrown) -> release.complete(true)));
    assertEquals(CombinedWrite.Outcome.NONE, outcome.toCompletableFuture().join());
    assertEquals(List.of(true, false, false), calls.stream().map(ReadModifyWrite::isDone).toList());
  }
}

package io.capstan;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.Operation.KindCase;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests transactions that require a lock. */
@SharedNode
@Timeout(120)
class RequiredLockTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);

  private static String address;
  private static Capstan client;
  private static Capstan rival;
  private static Keyspace<String, String> rows;

  @BeforeAll
  static void start(TestNode node) {
    address = node.address;
    client = builder().build();
    rival = builder().build();
    rows = client.keyspace("strong").at(Level.STRONG);
  }

  @AfterAll
  static void stop() {
    client.close();
    rival.close();
  }

  private static Capstan.Builder builder() {
    return Capstan.builder().seeds(address).deadline(MINUTE);
  }

  /** Takes a lock as if its TTL had passed, without its holder noticing. */
  private static void takeOver(String name) {
    rival.keyspace("strong").delete("{" + name + "}lock/capstan.alive");
    assertTrue(rival.keyspace("strong").lock(name, HOUR).tryAcquire(Duration.ZERO).isPresent());
  }

  private static void guardedPut(Hold hold, String key) {
    client.transact(tx -> {
      tx.require(hold);
      tx.put(rows, key, "written");
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTakeoverDuringTheBodyFailsTheTransactionWithoutARetry(boolean writes) {
    String name = "body-" + writes;
    AtomicInteger runs = new AtomicInteger();
    try (Hold hold = rows.lock(name, HOUR).acquire()) {
      assertThrows(
          LockLostException.class,
          () ->
              client.transact(tx -> {
                runs.incrementAndGet();
                tx.require(hold);
                if (writes) {
                  tx.put(rows, name, "late");
                }
                takeOver(name);
              }));
      assertTrue(hold.isHeld());
    }
    assertEquals(1, runs.get());
    assertFalse(rows.exists(name));
  }

  @Test
  void anAsynchronousTransactionCommitsOnlyUntilTheTakeover() {
    try (Hold hold = rows.lock("async", HOUR).acquire()) {
      assertTrue(guardedPutAsync(hold, "first").join());
      takeOver("async");

      var late = assertThrows(CompletionException.class, guardedPutAsync(hold, "late")::join);
      assertInstanceOf(LockLostException.class, late.getCause());
      assertEquals(Optional.of("first"), rows.get("async"));
    }
  }

  private static CompletableFuture<Boolean> guardedPutAsync(Hold hold, String value) {
    return client.transactAsync(tx -> {
      tx.require(hold);
      tx.require(hold);
      tx.put(rows, "async", value);
      return completedFuture(true);
    });
  }

  @Test
  void renewalsCauseNoConflictButOtherRowsStillDo() {
    AtomicInteger runs = new AtomicInteger();
    Keyspace<String, String> outside = rival.keyspace("strong").at(Level.STRONG);
    try (Hold hold = rows.lock("renewed", Duration.ofSeconds(9)).acquire()) {
      client.transact(tx -> {
        tx.require(hold);
        tx.put(rows, "renewed", tx.get(rows, "renewed").orElse("") + "b");
        if (runs.incrementAndGet() == 1) {
          outside.put("renewed", "a");
        } else {
          var before = outside.entry("{renewed}lock/capstan.alive").orElseThrow().version();
          Await.until(
              "a renewal",
              () ->
                  !outside
                      .entry("{renewed}lock/capstan.alive")
                      .orElseThrow()
                      .version()
                      .equals(before));
        }
      });
    }
    assertEquals(2, runs.get());
    assertEquals(Optional.of("ab"), rows.get("renewed"));
  }

  @Test
  void aReleasedHoldPreventsTheCommitEvenIfTheBodyIgnoresIt() {
    Hold hold = rows.lock("released", HOUR).acquire();
    hold.close();

    assertThrows(LockLostException.class, () -> guardedPut(hold, "released"));
    assertThrows(
        IllegalStateException.class,
        () ->
            client.transact(tx -> {
              assertThrows(LockLostException.class, () -> tx.require(hold));
              tx.put(rows, "released", "late");
            }));
    assertFalse(rows.exists("released"));
  }

  @Test
  void aNewerHoldOfTheSameLockDoesNotExcuseALostOne() {
    try (Hold lost = rows.lock("twice", HOUR).acquire()) {
      rows.delete("{twice}lock/capstan.alive");
      try (Hold current = rows.lock("twice", HOUR).acquire()) {
        assertThrows(
            LockLostException.class,
            () ->
                client.transact(tx -> {
                  tx.require(current);
                  tx.require(lost);
                  tx.require(current);
                }));
      }
    }
  }

  @Test
  void aHolderRowThatIsWrittenAgainWithTheSameIdIsLost() {
    try (Hold hold = rows.lock("rewritten", HOUR).acquire()) {
      rows.put(
          "{rewritten}lock/capstan.holder",
          rows.get("{rewritten}lock/capstan.holder").orElseThrow());

      assertThrows(LockLostException.class, () -> guardedPut(hold, "rewritten"));
    }
  }

  @Test
  void aHoldEndsWithItsKeyspace() {
    KeyspaceSpec spec = KeyspaceSpec.strong("dropped-locks");
    client.keyspaces().ensure(spec);
    FencedLock lock = client.keyspace(spec.name()).lock("a", HOUR);
    try (Hold hold = lock.acquire()) {
      assertTrue(rival.keyspaces().drop(spec.name()));
      Await.until("the drop takes effect", () -> isLost(hold));
      rival.keyspaces().ensure(spec);

      try (Hold next = lock.acquire()) {
        assertTrue(isLost(hold));
        assertFalse(isLost(next));
      }
    }
  }

  private static boolean isLost(Hold hold) {
    try {
      guardedPut(hold, "probe");
      return false;
    } catch (LockLostException e) {
      return true;
    }
  }

  @Test
  void settlingACommitThatWasTooLateReportsTheLostLock() {
    try (RequestGate gate = new RequestGate();
        Capstan gated = builder().channels(gate).build();
        Hold hold = gated.keyspace("strong").lock("settled", HOUR).acquire()) {
      gated.transact(tx -> tx.put(gated.keyspace("strong"), "settled", "first"));
      takeOver("settled");
      CompletableFuture<Boolean> responses = gate.hold(KindCase.TRANSACT);
      Transactions hurried = gated.transactions().within(Duration.ofSeconds(3));
      var unknown =
          assertThrows(
              OutcomeUnknownException.class,
              () ->
                  hurried.run(tx -> {
                    tx.require(hold);
                    tx.put(gated.keyspace("strong"), "settled", "late");
                  }));
      responses.complete(true);

      PendingWrite commit = unknown.pendingWrite().orElseThrow();
      assertThrows(LockLostException.class, () -> commit.settle(MINUTE));
      assertThrows(LockLostException.class, () -> commit.settle(MINUTE));
      assertEquals(Optional.of("first"), rows.get("settled"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLostLockEndsAConsumersInstanceAndFreesItsKeys(boolean transactional) {
    String name = "consumer-" + transactional;
    client.keyspaces().ensure(KeyspaceSpec.strong(name).feed(MINUTE));
    client.keyspace(name).put(name, "value");
    Hold lost = rows.lock(name, HOUR).acquire();
    takeOver(name);
    var guarded =
        client.consumer("guarded", client.keyspace(name)).fromScan().instanceTimeout(HOUR);

    try (ConsumerHandle first =
        transactional
            ? guarded.transact((tx, change) -> {
              tx.require(lost);
              tx.put(rows, change.key(), "written");
            })
            : guarded.listen(change -> guardedPut(lost, change.key()))) {
      var ended =
          assertThrows(CompletionException.class, first.ended().toCompletableFuture()::join);
      assertInstanceOf(LockLostException.class, ended.getCause());
      assertInstanceOf(LockLostException.class, first.failure().orElseThrow());
      assertFalse(rows.exists(name));

      try (ConsumerHandle unused = guarded.listen(change -> rows.put(change.key(), "handled"))) {
        Await.until("another instance handles the change", () -> rows.exists(name));
      }
    }
  }

  @Test
  void holdsThatTheCommitCannotCheckAreRefused() {
    client.keyspaces().ensure(KeyspaceSpec.strong("leased-locks").hashTags().history(MINUTE));
    try (Hold leased = client.keyspace("leased-locks").lock("a", HOUR).acquire();
        Hold foreign = rival.keyspace("strong").lock("foreign", HOUR).acquire();
        Hold own = rows.lock("own", HOUR).acquire()) {
      var refused = assertThrows(RefusedException.class, () -> guardedPut(leased, "unchecked"));
      assertEquals(Failure.OPERATION_UNSUPPORTED, refused.failure());
      assertThrows(IllegalArgumentException.class, () -> guardedPut(foreign, "unchecked"));
      assertThrows(IllegalStateException.class, () -> guardedPut(own, "{own}lock/capstan.holder"));
    }
    assertFalse(rows.exists("unchecked"));
  }
}

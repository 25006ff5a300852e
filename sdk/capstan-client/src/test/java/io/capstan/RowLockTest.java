package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.Operation.KindCase;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests locks and elections in keyspaces without history. */
@SharedNode
@Timeout(120)
class RowLockTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration SHORT = Duration.ofSeconds(3);

  private static String address;
  private static Capstan client;
  private static Keyspace<String, String> rows;
  private static ExecutorService threads;

  @BeforeAll
  static void start(TestNode node) {
    address = node.address;
    client = builder().build();
    rows = client.keyspace("strong").at(Level.STRONG);
    threads = Threads.fixed("waiters", 20);
  }

  @AfterAll
  static void stop() {
    threads.shutdownNow();
    client.close();
  }

  private static Capstan.Builder builder() {
    return Capstan.builder().seeds(address).deadline(MINUTE);
  }

  @Test
  void theRowsHaveTheFormatThatAllLanguagesShare() {
    try (Hold hold = rows.election("format", HOUR).campaign("ann")) {
      Entry<String, String> holder = rows.entry("{format}election/capstan.holder").orElseThrow();
      Entry<String, String> alive = rows.entry("{format}election/capstan.alive").orElseThrow();

      assertTrue(alive.value().matches("[0-9a-f]{32}"), alive.value());
      assertEquals(alive.value() + "ann", holder.value());
      assertEquals(holder.version().number(), hold.token());
      assertTrue(alive.expiresAt().isPresent() && holder.expiresAt().isEmpty());
    }
    assertFalse(
        rows.exists("{format}election/capstan.holder")
            || rows.exists("{format}election/capstan.alive"));
  }

  @Test
  void waitersOfTwoClientsHoldTheLockOneAtATimeWithIncreasingTokens() {
    List<Long> tokens = new CopyOnWriteArrayList<>();
    try (Capstan other = builder().build()) {
      IntStream.range(0, 20)
          .mapToObj(i -> (i % 2 == 0 ? client : other).keyspace("strong").lock("turns", HOUR))
          .map(lock -> CompletableFuture.runAsync(() -> appendTwice(lock, tokens), threads))
          .toList()
          .forEach(CompletableFuture::join);
    }
    assertEquals(tokens.stream().sorted().toList(), tokens);
    assertEquals(20, tokens.stream().distinct().count());
  }

  private static void appendTwice(FencedLock lock, List<Long> tokens) {
    try (Hold hold = lock.acquire()) {
      tokens.add(hold.token());
      assertTrue(lock.tryAcquire(Duration.ZERO).isEmpty());
      tokens.add(hold.token());
    }
  }

  @Test
  void onlyOneWaiterOfAClientPolls() {
    try (Hold unused = rows.lock("polled", HOUR).acquire();
        RequestGate gate = new RequestGate();
        Capstan gated = builder().channels(gate).build()) {
      FencedLock lock = gated.keyspace("strong").lock("polled", HOUR);
      assertTrue(lock.tryAcquire(Duration.ZERO).isEmpty());
      CompletableFuture<Boolean> responses = gate.hold(KindCase.GET);
      List<Thread> waiters =
          IntStream.range(0, 10).mapToObj(i -> new Thread(() -> failureOf(lock))).toList();
      waiters.forEach(Thread::start);

      Await.until(
          "nine waiters queue behind one read",
          () -> gate.withheld.get() > 0 && count(waiters, Thread.State.TIMED_WAITING) == 9);
      assertEquals(1, gate.withheld.get());
      waiters.forEach(Thread::interrupt);
      responses.complete(true);
    }
  }

  private static long count(List<Thread> waiters, Thread.State state) {
    return waiters.stream().filter(thread -> thread.getState() == state).count();
  }

  private static CapstanException failureOf(FencedLock lock) {
    return assertThrows(CapstanException.class, lock::acquire);
  }

  @Test
  void anInterruptedAcquisitionThatSucceedsIsReleased() {
    try (RequestGate gate = new RequestGate();
        Capstan gated = builder().channels(gate).build()) {
      CompletableFuture<Boolean> responses = gate.hold(KindCase.BATCH_WRITE);
      FencedLock lock = gated.keyspace("strong").lock("interrupted", HOUR);
      CompletableFuture<CapstanException> failure = new CompletableFuture<>();
      Thread waiter = new Thread(() -> failure.complete(failureOf(lock)));
      waiter.start();
      Await.until("the lock is taken", () -> rows.exists("{interrupted}lock/capstan.alive"));

      waiter.interrupt();
      assertInstanceOf(InterruptedRequestException.class, failure.join());
      responses.complete(true);
      Await.until("the lock is free", () -> !rows.exists("{interrupted}lock/capstan.alive"));
    }
  }

  @Test
  void anAcquisitionOfUnknownOutcomeIsSettledAndReleased() {
    try (RequestGate gate = new RequestGate();
        Capstan gated = builder().channels(gate).build()) {
      gated.keyspace("strong").lock("unknown", HOUR).acquire().close();
      CompletableFuture<Boolean> responses = gate.hold(KindCase.BATCH_WRITE);
      FencedLock lock = gated.keyspace("strong").within(SHORT).lock("unknown", HOUR);

      assertInstanceOf(UnavailableException.class, failureOf(lock));
      assertTrue(rows.exists("{unknown}lock/capstan.alive"));
      responses.complete(true);
      Await.until("the lock is free", () -> !rows.exists("{unknown}lock/capstan.alive"));
    }
  }

  @Test
  void theLockOfAClosedClientEndsAndIsFreeAfterItsTtl() {
    Hold crashed;
    FencedLock closed;
    try (Capstan other = builder().build()) {
      closed = other.keyspace("strong").lock("crashed", SHORT.multipliedBy(2));
      crashed = closed.acquire();
    }
    assertInstanceOf(ClientClosedException.class, failureOf(closed));

    try (Hold next = rows.lock("crashed", HOUR).acquire()) {
      assertFalse(crashed.isHeld());
      assertTrue(next.token() > crashed.token());
      crashed.close();
    }
  }

  @Test
  void aHolderThatWasTakenOverNeitherRenewsNorReleasesItsSuccessorsLock() {
    Hold first = rows.lock("taken", SHORT.multipliedBy(2)).acquire();
    rows.delete("{taken}lock/capstan.alive");
    try (Hold unused = rows.lock("taken", HOUR).acquire()) {
      var alive = rows.entry("{taken}lock/capstan.alive").orElseThrow();
      first.ended().toCompletableFuture().join();
      first.close();

      assertEquals(alive, rows.entry("{taken}lock/capstan.alive").orElseThrow());
    }
  }

  @Test
  void anElectionHasALeaderOnlyWhileItsLivenessRowExists() {
    Election<String> election = rows.election("office", HOUR);
    assertEquals(Optional.empty(), election.leader());
    try (Hold ann = election.campaign("ann")) {
      assertEquals(Optional.of(new Election.Leader<>("ann", ann.token())), election.leader());
      assertEquals(Optional.empty(), election.awaitLeaderAfter(ann.token(), Duration.ZERO));
      var next =
          CompletableFuture.supplyAsync(
              () -> election.awaitLeaderAfter(ann.token(), MINUTE), threads);

      rows.delete("{office}election/capstan.alive");
      assertEquals(Optional.empty(), election.leader());
      try (Hold bob = election.campaign("bob")) {
        assertEquals(Optional.of(new Election.Leader<>("bob", bob.token())), next.join());
      }
    }
  }

  @Test
  void scansAndWatchesOmitTheRowsWhateverTheCodecs() {
    client.keyspaces().ensure(KeyspaceSpec.strong("beside-locks").feed(MINUTE));
    var numbers = client.keyspace("beside-locks", Codec.utf8(), Codec.json(Long.class));
    try (Hold unused = numbers.lock("a", HOUR).acquire();
        Hold unused2 = numbers.election("b", HOUR).campaign(7L)) {
      assertEquals(0, client.keyspace(numbers.name(), Codec.tuple(1), Codec.utf8()).scan().count());
      numbers.put("~last", 1L);

      assertEquals(List.of("~last"), numbers.scan().map(Entry::key).toList());
      try (var changes = numbers.watch().fromScan().open()) {
        assertEquals("~last", changes.poll(MINUTE).orElseThrow().key());
      }
    }
  }

  @Test
  void scansAndWatchesDeliverApplicationKeysThatResembleTheRows() {
    client.keyspaces().ensure(KeyspaceSpec.strong("doors").feed(MINUTE));
    Keyspace<String, String> doors = client.keyspace("doors");
    List<String> keys = List.of("{door7}election/alive", "{door7}lock/holder");
    try (Hold unused = doors.lock("door7", HOUR).acquire();
        var changes = doors.watch().fromOldest().open()) {
      for (String key : keys) {
        doors.put(key, "ann");
        assertEquals(key, changes.poll(MINUTE).orElseThrow().key());
      }
      assertEquals(keys, doors.scan().map(Entry::key).toList());
    }
  }

  @Test
  void aLockWorksOnceItsEventualKeyspaceIsRecreatedAsStrong() {
    client.keyspaces().ensure(KeyspaceSpec.eventual("recreated"));
    try (Capstan idle = builder().build()) {
      FencedLock lock = idle.keyspace("recreated").lock("a", HOUR);
      assertEquals(Failure.OPERATION_UNSUPPORTED, failureOf(lock).failure());
      assertTrue(client.keyspaces().drop("recreated"));
      client.keyspaces().ensure(KeyspaceSpec.strong("recreated"));

      assertTrue(lock.tryAcquire(Duration.ZERO).isPresent());
    }
  }

  @Test
  void unsuitableKeyspacesAndTtlsAreRefused() {
    CapstanException eventual = failureOf(client.keyspace("eventual").lock("a", HOUR));
    assertEquals(Failure.OPERATION_UNSUPPORTED, eventual.failure());
    assertTrue(String.valueOf(eventual.getMessage()).contains("in a STRONG keyspace"));
    assertEquals(
        Failure.KEYSPACE_UNKNOWN, failureOf(client.keyspace("absent").lock("a", HOUR)).failure());
    assertThrows(IllegalArgumentException.class, () -> rows.lock("a", Duration.ZERO).acquire());
  }
}

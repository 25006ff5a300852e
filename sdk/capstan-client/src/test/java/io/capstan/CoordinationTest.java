package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.Transaction.Field;
import io.capstan.Transaction.Relation;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Watches, transactions, leases and the recipes. */
@SharedNode
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CoordinationTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  /** The TTL of a lease that must expire. Two thirds of it outlast a stall of a busy machine. */
  private static final Duration TTL = Duration.ofSeconds(8);

  private final ExecutorService threads = Threads.fixed("test", 4);
  private TestNode node;
  private Capstan client;
  private Keyspace<String, String> rows;

  @BeforeAll
  void start(TestNode shared) {
    node = shared;
    Fixtures.createWithHistory(node.address, "tagged", true);
    Fixtures.createWithHistory(node.address, "untagged", false);
    client = Capstan.builder().seeds(node.address).deadline(LONG).build();
    rows = client.keyspace("tagged");
  }

  @AfterAll
  void stop() {
    threads.shutdownNow();
    client.close();
  }

  @Test
  void aWatchOverAllShardsResumesFromItsBookmark() {
    List<String> keys = IntStream.range(0, 12).mapToObj(i -> "spread/" + i).sorted().toList();
    String bookmark;
    try (Watcher watcher = new Watcher(rows.watchPrefix("spread/"))) {
      rows.put("elsewhere", "v");
      keys.forEach(key -> rows.put(key, "1"));
      assertEquals(
          keys.stream().map(key -> key + "=1").collect(Collectors.toSet()),
          Set.copyOf(watcher.next(12)));
      bookmark = watcher.reached().toString();
    }
    rows.put("spread/3", "2");
    rows.delete("spread/3");

    try (Watcher later = new Watcher(rows.watchPrefix("spread/").from(Bookmark.parse(bookmark)))) {
      assertEquals(List.of("spread/3=2", "-spread/3"), later.next(2));
    }
    Watch<String, String> other =
        client.keyspace("untagged").watch().from(Bookmark.parse(bookmark));
    assertEquals(Failure.INVALID_ARGUMENT, failure(() -> new Watcher(other).close()));
  }

  @Test
  void aSubscriberBehindACompactionFails() {
    try (Watcher slow = new Watcher(rows.watch("{slow}"))) {
      rows.put("{slow}", "1");
      rows.put("{slow}", "2");
      rows.history().compact("{slow}", rows.history().revision("{slow}"));

      assertEquals(Failure.REVISION_COMPACTED, failure(() -> slow.next(1)));
    }
  }

  @Test
  void anInvalidWatchFailsWithASpecificError() {
    assertEquals(
        Failure.OPERATION_UNSUPPORTED,
        failure(() -> new Watcher(client.keyspace("strong").watch()).close()));
    assertEquals(
        Failure.KEYSPACE_UNKNOWN,
        failure(() -> new Watcher(client.keyspace("none").watch()).close()));
    assertNeedsOneShard(
        Failure.INVALID_ARGUMENT, () -> new Watcher(rows.watch().fromRevision(2)).close());
    assertThrows(IllegalArgumentException.class, () -> Bookmark.parse(""));
  }

  @Test
  void watchesOfBothModesEndWithTheirClient() {
    for (String keyspace : List.of("tagged", "eventual")) {
      Watcher watcher;
      try (Capstan own = Capstan.open(node.address)) {
        watcher = new Watcher(own.keyspace(keyspace).watch("never"));
      }
      assertEquals(Failure.CLIENT_CLOSED, failure(() -> watcher.next(1)), keyspace);
    }
  }

  @Test
  void aDecodingFailureAfterACommitIsNotReportedAsDefinite() {
    rows.put("{codec}text", "no number");
    var numbers = client.keyspace("tagged", Codec.utf8(), Codec.number()).history();

    assertEquals(
        Failure.OUTCOME_UNKNOWN,
        failure(() -> numbers.transaction().put("{codec}n", 1L).get("{codec}text").commit()));
    assertEquals(Optional.of("1"), rows.get("{codec}n"));
  }

  @Test
  void watchesBeyondTheRequestLimitDoNotBlockAWrite() {
    List<Watcher> watchers = new ArrayList<>();
    Bookmark now = rows.watchPrefix("{many}").bookmark();
    for (int i = 0; i < 4_200; i++) {
      watchers.add(new Watcher(rows.watch("{many}" + i).from(now)));
      watchers.get(i).askForAll();
    }

    rows.put("{many}4199", "v");

    assertEquals(List.of("{many}4199=v"), watchers.get(4_199).next(1));
    watchers.forEach(Watcher::close);
  }

  @Test
  void aTransactionTakesOneBranchAndEarlierRevisionsStay() {
    History<String, String> history = rows.history();
    var first = history.transaction().ifAbsent("{t}a").put("{t}a", "1").put("{t}b", "1").commit();
    var second =
        history.transaction().ifAbsent("{t}a").put("{t}a", "2").otherwise().scan("{t}").commit();
    var third =
        history
            .transaction()
            .ifUnchanged(second.rows().get(0))
            .ifValue("{t}b", "1")
            .when("{t}b", Field.WRITES, Relation.LESS, 2)
            .deletePrefix("{t}")
            .commit();

    assertEquals(
        List.of(true, false, true),
        List.of(first.succeeded(), second.succeeded(), third.succeeded()));
    assertEquals(
        new Revision<>("{t}b", "1", first.revision(), first.revision(), 1, 0),
        second.rows().get(1));
    assertEquals(Optional.empty(), rows.get("{t}a"));
    assertEquals(second.rows(), history.scan("{t}", first.revision()));
  }

  @Test
  void singleShardOperationsThatSpanShardsAreRefused() {
    assertNeedsOneShard(
        Failure.CROSS_SHARD, () -> rows.history().transaction().deletePrefix("spread/").commit());
    assertNeedsOneShard(
        Failure.CROSS_SHARD, () -> client.keyspace("untagged").lock("l", LONG).acquire().close());
  }

  /** Asserts that a call succeeds if the node has one shard, and is refused otherwise. */
  private static void assertNeedsOneShard(Failure refusal, Runnable call) {
    if (SharedNodeExtension.SHARDS == 1) {
      call.run();
    } else {
      assertEquals(refusal, failure(call));
    }
  }

  @Test
  @Tag("slow")
  void aLeaseIsRenewedUntilItsClientCloses() {
    Lease lease;
    try (Watcher watcher = new Watcher(rows.watch("{lease}"))) {
      try (Capstan owner = Capstan.open(node.address)) {
        History<String, String> history = owner.keyspace("tagged").history();
        lease = history.lease("{lease}", TTL);
        history.transaction().put("{lease}", "here", lease).commit();
        assertFalse(Poll.system().until(TTL.plusSeconds(1), () -> !lease.isAlive()));
        assertEquals(lease.id(), rows.history().get("{lease}").orElseThrow().lease());
      }

      assertEquals(List.of("{lease}=here", "-{lease}"), watcher.next(2));
    }
    assertFalse(lease.isAlive());
    lease.ended().toCompletableFuture().join();
  }

  @Test
  void aLockIsExclusiveAndFencingTokensIncrease() throws Exception {
    FencedLock lock = rows.lock("billing", LONG);
    Hold first = lock.tryAcquire(Duration.ZERO).orElseThrow();
    assertEquals(Optional.empty(), lock.tryAcquire(Duration.ZERO));
    Future<Hold> next = threads.submit(lock::acquire);
    Await.until(
        "only the holder and one waiter are queued",
        () -> rows.scan("{billing}lock/").count() == 2);
    assertFalse(next.isDone());

    first.close();

    try (Hold second = next.get()) {
      assertTrue(second.token() > first.token());
      assertEquals(List.of(false, true), List.of(first.isHeld(), second.isHeld()));
    }
    assertEquals(0, rows.scan("{billing}lock/").count());
  }

  @Test
  @Tag("slow")
  void theNextCandidateLeadsWhenTheLeaderIsGone() throws Exception {
    Election<String> election = rows.election("scheduler", LONG);
    assertEquals(Optional.empty(), election.leader());
    Hold first;
    Future<Hold> next;
    try (Capstan other = Capstan.open(node.address)) {
      first = other.keyspace("tagged").election("scheduler", TTL).campaign("a");
      next = threads.submit(() -> election.campaign("b"));
      assertEquals(Optional.of(new Election.Leader<>("a", first.token())), election.leader());
    }

    var leader = election.awaitLeaderAfter(first.token(), LONG);

    try (Hold second = next.get()) {
      assertEquals(Optional.of(new Election.Leader<>("b", second.token())), leader);
      assertFalse(first.isHeld());
    }
  }

  @Test
  void anItemThatTimesOutIsRedeliveredAndCompletedOnce() {
    WorkQueue<String> queue = rows.queue("mail");
    queue.add("a");
    queue.add("b");
    WorkQueue<String>.Taken late = queue.take(Duration.ofSeconds(2), Duration.ZERO).orElseThrow();
    WorkQueue<String>.Taken one = queue.take(LONG, Duration.ZERO).orElseThrow();
    WorkQueue<String>.Taken other = queue.take(LONG, LONG).orElseThrow();

    assertEquals("a", late.value());
    assertEquals(Set.of("a", "b"), Set.of(one.value(), other.value()));
    assertFalse(late.done());
    assertTrue(one.done());
    other.giveBack();
    assertTrue(queue.take(LONG, Duration.ZERO).orElseThrow().done());
    assertEquals(Optional.empty(), queue.take(LONG, Duration.ofMillis(50)));
  }

  @Test
  @Timeout(180) // Contended claims take hundreds of synced writes.
  void concurrentWorkersTakeEachItemOnceAcrossPages() throws Exception {
    WorkQueue<String> queue = rows.queue("jobs");
    List<String> items = IntStream.range(100, 150).mapToObj(Integer::toString).toList();
    items.forEach(queue::add);
    List<Future<List<String>>> workers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      workers.add(
          threads.submit(() ->
              Stream.generate(() -> queue.take(Duration.ofHours(1), Duration.ZERO))
                  .takeWhile(Optional::isPresent)
                  .map(taken -> taken.orElseThrow().value())
                  .toList()));
    }

    List<String> taken = new ArrayList<>();
    for (Future<List<String>> worker : workers) {
      taken.addAll(worker.get());
    }
    assertEquals(items, taken.stream().sorted().toList());
  }

  @Test
  void aRateLimiterAllowsABurstAndRefillsOverTime() {
    AtomicLong millis = new AtomicLong(1_000_000);
    InstantSource clock = () -> Instant.ofEpochMilli(millis.get());
    RateLimiter limiter =
        new RateLimiter(
            rows.async(),
            "api",
            10,
            Duration.ofSeconds(1),
            () -> CompletableFuture.completedFuture(clock));

    assertEquals(
        List.of(true, false, true, false), Stream.of(8, 3, 2, 1).map(limiter::tryAcquire).toList());
    millis.addAndGet(250);
    assertEquals(List.of(false, true, false), Stream.of(3, 2, 1).map(limiter::tryAcquire).toList());
    millis.addAndGet(60_000);
    assertEquals(List.of(true, false), Stream.of(10, 1).map(limiter::tryAcquire).toList());
  }

  private static Failure failure(Runnable request) {
    return assertThrows(CapstanException.class, request::run).failure();
  }
}

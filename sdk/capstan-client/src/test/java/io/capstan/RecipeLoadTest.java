package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.internal.sdk.recipe.IdleWorkers;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Queues and locks with many callers. Costs are read from the node's metrics. */
@SharedNode
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RecipeLoadTest {
  private static final Duration LONG = Duration.ofMinutes(10);

  private final ExecutorService threads = Executors.newCachedThreadPool(Threads.daemon("test"));
  private final List<Capstan> clients = new ArrayList<>();
  private TestNode node;

  @BeforeAll
  void start(TestNode shared) {
    node = shared;
    Fixtures.createWithHistory(node.address, "load", true);
    for (int i = 0; i < 16; i++) {
      clients.add(Capstan.builder().seeds(node.address).deadline(Await.LONGEST).build());
    }
  }

  @AfterAll
  void stop() {
    threads.shutdownNow();
    clients.forEach(Capstan::close);
  }

  @Test
  void aHundredWorkersOfOneClientShareTheirRequests() {
    assertAtMost(4, requestsPerItem("shared", 100, 1));
  }

  @Test
  @Tag("slow")
  void workersOfSixteenClientsRarelyRetry() {
    assertAtMost(8, requestsPerItem("spread", 16, 16));
    assertAtMost(8, requestsPerItem("crowd", 100, 16));
  }

  private double requestsPerItem(String name, int workers, int clientCount) {
    inParallel(100, i -> Stream.of("a", "b", "c").forEach(item -> queue(0, name).add(item + i)))
        .join();
    Set<String> done = ConcurrentHashMap.newKeySet();
    double before = requests();
    inParallel(
            workers,
            i ->
                Stream.generate(() -> queue(i % clientCount, name).take(LONG, Duration.ZERO))
                    .takeWhile(Optional::isPresent)
                    .map(Optional::orElseThrow)
                    .forEach(item -> assertTrue(done.add(item.value()) && item.done())))
        .join();
    assertEquals(300, done.size());
    return (requests() - before) / 300;
  }

  @Test
  void concurrentTakesGetExactlyTheFirstFreeItems() {
    checkAgainstModel(1, 6);
  }

  @Test
  @Tag("slow")
  void concurrentTakesGetExactlyTheFirstFreeItemsInALongRun() {
    checkAgainstModel(2, 80);
  }

  /** Items arrive out of order, as they do when an {@code add} is slow, and some are given back. */
  private void checkAgainstModel(long seed, int steps) {
    RandomGenerator random = Randoms.seeded(seed);
    String name = "model" + seed;
    List<Integer> numbers = new ArrayList<>(IntStream.range(0, 20 * steps).boxed().toList());
    NavigableSet<String> free = new TreeSet<>();
    Map<String, WorkQueue<String>.Taken> held = new TreeMap<>();
    for (int step = 0; step < steps; step++) {
      var arrivals = rows(0).history().transaction().get("{" + name + "}");
      for (int i = random.nextInt(20); i >= 0; i--) {
        String key =
            itemKey(name, numbers.remove(/* index */ random.nextInt(Math.min(30, numbers.size()))));
        arrivals = arrivals.put(key, key);
        free.add(key);
      }
      arrivals.commit();
      int workers = 1 + random.nextInt(30);
      Map<String, WorkQueue<String>.Taken> got = new ConcurrentHashMap<>();
      inParallel(
              workers,
              i ->
                  queue(i % 3, name)
                      .take(LONG, Duration.ZERO)
                      .ifPresent(item -> got.put(item.value(), item)))
          .join();
      assertEquals(
          free.stream().limit(workers).toList(),
          got.keySet().stream().sorted().toList(),
          "seed " + seed + ", step " + step);
      free.removeAll(got.keySet());
      held.putAll(got);
      for (var item : List.copyOf(held.values())) {
        int fate = random.nextInt(16);
        if (fate == 0) {
          item.giveBack();
          free.add(item.value());
        }
        if (fate <= 1) {
          assertEquals(fate == 1, item.done());
          held.remove(item.value());
        }
      }
    }
  }

  @Test
  void manyItemsTakenByRelease3CostNothingAndReturnInOrder() {
    History<String, String> history = rows(1).history();
    try (Lease lease = history.lease("{old}", LONG)) {
      var claims = history.transaction().put(itemKey("old", 0), "0");
      for (int i = 1; i < 250; i++) {
        claims = claims.put(itemKey("old", i), "" + i);
        claims = i < 240 ? claims.put(itemKey("old", i) + "/taken", "", lease) : claims;
      }
      claims.commit();
      assertEquals(List.of("0", "240"), List.of(take("old").value(), take("old").value()));
      double before = requests();
      for (int i = 241; i < 250; i++) {
        assertEquals("" + i, take("old").value());
      }
      assertAtMost(5, (requests() - before) / 9);
      assertTrue(history.get(itemKey("old", 249) + "/taken").orElseThrow().lease() != 0);
    }
    assertEquals("1", take("old").value());
  }

  @Test
  void aStaleWorkerCannotGiveBackOrFinishAnotherClaim() {
    queue(0, "fence").add("a");
    var stale = take("fence");
    stale.giveBack();
    var current = take("fence");

    stale.giveBack();

    assertFalse(stale.done());
    assertEquals(Optional.empty(), queue(0, "fence").take(LONG, Duration.ZERO));
    assertTrue(current.done());
  }

  @Test
  void aQueueSurvivesCompactionAndARecreatedKeyspace() {
    WorkQueue<String> queue = clients.get(0).keyspace("again").queue("q");
    for (String item : List.of("first", "second")) {
      clients.get(0).keyspaces().ensure(KeyspaceSpec.strong("again").hashTags().fullHistory());
      queue.add(item);
      queue.take(LONG, Duration.ZERO).orElseThrow().giveBack();
      queue.add("later");
      History<String, String> history = clients.get(0).keyspace("again").history();
      history.compact("{q}", history.revision("{q}"));
      assertEquals(item, queue.take(LONG, Duration.ZERO).orElseThrow().value());
      clients.get(0).keyspaces().drop("again");
    }
  }

  @Test
  @Tag("slow")
  void itemsOfOneMebibyteReachWaitingAndConcurrentWorkers() {
    String large = "x".repeat(1 << 20);
    IntConsumer work =
        i -> assertTrue(large.equals(queue(0, "large").take(LONG, LONG).orElseThrow().value()));
    var waiting = inParallel(4, work);
    inParallel(24, i -> queue(1, "large").add(large)).join();
    waiting.join();
    inParallel(20, work).join();
  }

  @Test
  void idleWorkersAllGetAnItemWithoutAStampede() {
    assertAtMost(20, requestsPerArrival("idle", 20, 1));
  }

  @Test
  @Tag("slow")
  void idleWorkersOfSixteenClientsAllGetAnItem() {
    double unused = requestsPerArrival("scattered", 32, 16);
  }

  @Test
  void aClientThatKeepsLosingChecksOnATimerUntilItGetsAnItem() {
    Recipe recipe = new Recipe(rows(0).async().caller(), "standby", "queue");
    var shard = Await.result(recipe.shard());
    IdleWorkers idle = new IdleWorkers(recipe.rows());
    long before = rows(0).history().revision("{standby}");
    queue(0, "standby").add("a");
    long after = rows(0).history().revision("{standby}");
    for (int loss = 0; loss < 4; loss++) {
      assertTrue(Await.result(idle.await(shard, before, new CompletableFuture<>())));
    }

    // Nothing changes, so a watch would wake no worker.
    assertTrue(Await.result(idle.await(shard, after, new CompletableFuture<>())));

    idle.left(true);
    Await.until("no client watches", () -> metric("capstan_watch_waiting_requests") == 0);
    var woken = idle.await(shard, after, new CompletableFuture<>());
    Await.until("the client watches", () -> metric("capstan_watch_waiting_requests") == 1);
    queue(0, "standby").add("b");
    assertTrue(Await.result(woken));
  }

  private double requestsPerArrival(String name, int workers, int clientCount) {
    var taken =
        IntStream.range(0, workers).mapToObj(i -> new CompletableFuture<Boolean>()).toList();
    double before = requests();
    var all =
        inParallel(
            workers,
            i -> {
              var item = queue(i % clientCount, name).take(LONG, LONG).orElseThrow();
              taken.get(Integer.parseInt(item.value())).complete(item.done());
            });
    for (int i = 0; i < workers; i++) {
      queue(1, name).add("" + i);
      assertTrue(Await.result(taken.get(i)));
    }
    all.join();
    return (requests() - before) / workers;
  }

  @Test
  void anInterruptedTakeLeavesNoItemHidden() {
    queue(0, "interrupt").add("a");
    for (int i = 0; i < 5; i++) {
      Thread.currentThread().interrupt();
      Optional<WorkQueue<String>.Taken> taken;
      try {
        taken = queue(0, "interrupt").take(LONG, Duration.ZERO);
      } catch (InterruptedRequestException expected) {
        taken = Optional.empty();
      }
      assertTrue(Thread.interrupted());
      taken.ifPresent(item -> item.giveBack());
      queue(0, "interrupt").take(LONG, Await.LONGEST).orElseThrow().giveBack();
    }
  }

  @Test
  void closingAClientEndsItsIdleWorkersAndWaiters() {
    List<CompletableFuture<Void>> blocked = new ArrayList<>();
    try (Hold held = rows(0).lock("closing", LONG).acquire()) {
      try (Capstan own = Capstan.builder().seeds(node.address).deadline(Await.LONGEST).build()) {
        Keyspace<String, String> rows = own.keyspace("load");
        blocked.add(
            inParallel(
                3,
                i ->
                    assertThrows(
                        CapstanException.class, () -> rows.queue("closing").take(LONG, LONG))));
        blocked.add(
            inParallel(
                3,
                i ->
                    assertThrows(
                        CapstanException.class, () -> rows.lock("closing", LONG).acquire())));
        awaitRows("{closing}lock/", 4);
      }
      blocked.forEach(Await::result);
    }
  }

  @Test
  void waitersShareAWatchAndAcquireInOrder() {
    checkWaiters("few", 10, 2);
  }

  @Test
  @Tag("slow")
  void aHundredWaitersShareAWatchAndAcquireInOrder() {
    checkWaiters("local", 100, 1);
    checkWaiters("remote", 100, 16);
  }

  private void checkWaiters(String name, int waiters, int clientCount) {
    Hold first = rows(0).election(name, LONG).campaign("first");
    AtomicLong token = new AtomicLong(first.token());
    var all =
        inParallel(
            waiters,
            i -> {
              Election<String> election = rows(i % clientCount).election(name, LONG);
              try (Hold hold = election.campaign("" + i)) {
                assertTrue(token.getAndSet(hold.token()) < hold.token());
                assertEquals(
                    Optional.of(new Election.Leader<>("" + i, hold.token())), election.leader());
              }
            });
    awaitRows("{" + name + "}election/", waiters + 1);
    Await.until(
        "each client has one watch", () -> metric("capstan_watch_waiting_requests") == clientCount);
    first.close();
    all.join();
  }

  @Test
  void aWaiterThatGivesUpPassesTheWatchOn() throws Exception {
    FencedLock lock = rows(0).lock("pass", LONG);
    Hold first = rows(1).lock("pass", LONG).acquire();
    Future<Hold> quitter = threads.submit(lock::acquire);
    awaitRows("{pass}lock/", 2);
    Future<Hold> last = threads.submit(lock::acquire);
    awaitRows("{pass}lock/", 3);

    quitter.cancel(true);
    awaitRows("{pass}lock/", 2);
    assertFalse(last.isDone());
    first.close();

    last.get().close();
  }

  private void awaitRows(String prefix, int count) {
    Await.until(
        count + " rows exist", () -> rows(0).at(Level.STRONG).scan(prefix).count() == count);
  }

  private static String itemKey(String queue, int number) {
    return "{%s}queue/%016x".formatted(queue, number);
  }

  private Keyspace<String, String> rows(int client) {
    return clients.get(client).keyspace("load");
  }

  private WorkQueue<String> queue(int client, String name) {
    return rows(client).queue(name);
  }

  private WorkQueue<String>.Taken take(String name) {
    return queue(0, name).take(LONG, Duration.ZERO).orElseThrow();
  }

  private CompletableFuture<Void> inParallel(int tasks, IntConsumer task) {
    return CompletableFuture.allOf(
        IntStream.range(0, tasks)
            .mapToObj(i -> CompletableFuture.runAsync(() -> task.accept(i), threads))
            .toArray(CompletableFuture<?>[]::new));
  }

  private static void assertAtMost(double limit, double requests) {
    assertTrue(requests <= limit, requests + " requests each");
  }

  private double requests() {
    return metric("capstan_client_requests_total");
  }

  private double metric(String name) {
    return node.page("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }
}

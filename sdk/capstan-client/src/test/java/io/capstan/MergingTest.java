package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.KeyspaceOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Tests siblings and other CRDTs on a real node. Every test uses its own keys. */
@SharedNode
@Timeout(60)
class MergingTest {
  private static TestNode node;
  private static Capstan client;
  private static Keyspace<String, String> rows;
  private static Siblings<String, String> carts;

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    try (CapstanClient admin = CapstanClient.builder().seeds(node.address).build()) {
      var unused =
          admin
              .admin()
              .createSiblingsKeyspace("carts", KeyspaceOptions.getDefaultInstance())
              .toCompletableFuture()
              .join();
    }
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    rows = client.keyspace("carts");
    carts = rows.siblings(MergingTest::union);
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  private static String union(List<String> carts) {
    return carts.stream()
        .flatMap(cart -> List.of(cart.split(" ")).stream())
        .collect(Collectors.toCollection(TreeSet::new))
        .stream()
        .collect(Collectors.joining(" "));
  }

  @Test
  void theResolverMergesConcurrentWrites() {
    carts.update("ann", none -> Optional.of("milk"));
    Optional<String> written =
        carts.update(
            "ann",
            cart -> {
              var unused = carts.update("ann", meanwhile -> meanwhile.map(c -> c + " bread"));
              return cart.map(c -> c + " eggs");
            });
    assertEquals(Optional.of("milk eggs"), written);
    assertEquals(Set.of("milk bread", "milk eggs"), Set.copyOf(carts.getAll("ann")));
    assertEquals(Optional.of("bread eggs milk"), carts.get("ann"));
    carts.update("ann", cart -> cart);
    assertEquals(List.of("bread eggs milk"), carts.getAll("ann"));
    carts.update("ann", cart -> Optional.empty());
    assertEquals(Optional.empty(), carts.get("ann"));
  }

  @Test
  void aContextCarriedAsTextReplacesOnlyWhatItsReaderSaw() {
    assertEquals(Seen.NOTHING, Seen.parse(carts.read("bob").seen().text()));
    carts.put("bob", "milk", Seen.NOTHING);
    String text = carts.read("bob").seen().text();
    carts.put("bob", "bread", Seen.NOTHING);
    try (Capstan other = Capstan.open(node.address)) {
      Siblings<String, String> elsewhere = other.keyspace("carts").siblings(MergingTest::union);
      elsewhere.put("bob", "milk eggs", Seen.parse(text));
      SiblingValues<String> both = carts.read("bob");
      assertEquals(Set.of("bread", "milk eggs"), Set.copyOf(both.values()));
      carts.put("bob", "tea", Seen.NOTHING);
      elsewhere.delete("bob", Seen.parse(both.seen().text()));
    }
    assertEquals(List.of("tea"), carts.getAll("bob"));
    assertThrows(RefusedException.class, () -> Seen.parse("%"));
  }

  @Test
  void siblingsExpire() {
    Duration brief = Duration.ofMillis(1);
    carts.put("eve", "kept", Seen.NOTHING, Duration.ofHours(1));
    carts.put("eve", "put", Seen.NOTHING, brief);
    carts.update("fay", none -> Optional.of("updated"), brief);
    carts.async().update("gil", none -> Optional.of("updated"), brief).join();
    Await.until(
        "the brief values expire",
        () ->
            carts.getAll("eve").equals(List.of("kept"))
                && carts.get("fay").isEmpty()
                && carts.get("gil").isEmpty());
  }

  @Test
  void asynchronousCallsCanBeChainedOnClientThreads() {
    AsyncSiblings<String, String> siblings = rows.async().siblings(MergingTest::union);
    AsyncSets<String, String> sets = rows.async().sets();
    AsyncMaps<String, Long, String> maps = rows.async().maps(Codec.number());
    Optional<String> cart =
        siblings
            .put("async", "milk", Seen.NOTHING)
            .thenCompose(done -> siblings.update("async", old -> old.map(c -> c + " tea")))
            .thenCompose(done -> siblings.put("async", "eggs", Seen.NOTHING))
            .thenCompose(done -> sets.add("async", "a"))
            .thenCompose(done -> maps.put("async", 1L, "one"))
            .thenCompose(done -> siblings.get("async"))
            .join();
    assertEquals(Optional.of("eggs milk tea"), cart);
    assertEquals(Set.of("a"), sets.get("async").join());
    assertEquals(Map.of(1L, "one"), maps.get("async").join());
  }

  @Test
  void aDeletedCounterStartsFromZero() {
    Counters<String> counters = rows.counters();
    counters.add("deleted", 100);
    counters.delete("deleted");
    assertEquals(0, counters.get("deleted"));
    AsyncCounters<String> async = counters.in(client.newSession()).async();
    assertEquals(1, async.add("deleted", 1).thenCompose(done -> async.get("deleted")).join());
  }

  @Test
  void eachViewAppliesItsOptions() {
    checkOptions(
        carts, view -> view.put("options", "a", Seen.NOTHING), view -> view.get("options"));
    checkOptions(
        client.counters("carts", Codec.utf8()),
        view -> view.add("options", 1),
        view -> view.get("options"));
    checkOptions(rows.sets(), view -> view.add("options", "a"), view -> view.get("options"));
    checkOptions(
        rows.maps(Codec.utf8()),
        view -> view.put("options", "a", "b"),
        view -> view.get("options"));
  }

  private static <T extends CrdtView<T>> void checkOptions(
      T view, Consumer<T> write, Consumer<T> read) {
    Session user = client.newSession();
    String before = user.text();
    write.accept(view.in(user).waitingFor(Quorum.ALL).within(Duration.ofSeconds(30)));
    assertNotEquals(before, user.text());

    List<String> levels = new CopyOnWriteArrayList<>();
    T observed = view.receipts(receipt -> levels.add(receipt.level()));
    read.accept(observed.at(Level.EVENTUAL));
    read.accept(observed.at(Level.SESSION));
    assertEquals(List.of("EVENTUAL", "SESSION"), levels);
  }

  @Test
  void setsMapsAndCountersOfOneKeyAreIndependent() {
    Sets<String, String> sets = rows.sets();
    sets.add("all", "b");
    sets.add("all", "a");
    assertEquals(List.of("a", "b"), List.copyOf(sets.get("all")));
    assertTrue(sets.remove("all", "b"));
    assertFalse(sets.contains("all", "b"));

    Maps<String, Long, String> maps = rows.maps(Codec.number());
    maps.put("all", 7L, "seven");
    maps.put("all", 7L, "7");
    assertEquals(Map.of(7L, "7"), maps.get("all"));
    assertEquals(Optional.of("7"), maps.get("all", 7L));
    assertTrue(maps.remove("all", 7L));

    Counters<String> counters = client.counters("carts", Codec.utf8());
    counters.add("all", 5);
    client.counters("carts", Codec.utf8()).add("all", -2);
    assertEquals(3, counters.get("all"));
    counters.add("all", 10, "order 1");
    client.counters("carts", Codec.utf8()).add("all", 10, "order 1");
    assertEquals(13, counters.get("all"));
    assertEquals(List.of(), carts.getAll("all"));
  }

  @Test
  void aCompareAndSetIsRefusedWithAnAlternative() {
    RefusedException refused =
        assertThrows(RefusedException.class, () -> client.keyspace("carts").putIfPresent("k", "v"));
    assertTrue(refused.toString().contains("a compare-and-set needs a STRONG"), refused::toString);
    assertTrue(refused.toString().contains("update the siblings"), refused::toString);
  }

  @Test
  void aCounterStartsFromZeroInARecreatedKeyspace() {
    try (CapstanClient admin = CapstanClient.builder().seeds(node.address).build();
        Capstan counting = Capstan.open(node.address)) {
      KeyspaceOptions usual = KeyspaceOptions.getDefaultInstance();
      var unused =
          admin.admin().createSiblingsKeyspace("brief", usual).toCompletableFuture().join();
      Counters<String> counters = counting.counters("brief", Codec.utf8());
      counters.add("hits", 5);
      admin.admin().dropKeyspace("brief").toCompletableFuture().join();
      unused = admin.admin().createSiblingsKeyspace("brief", usual).toCompletableFuture().join();
      Await.until(
          "the client knows the new keyspace",
          () -> {
            try {
              return counters.get("hits") == 0;
            } catch (RefusedException gone) {
              return false;
            }
          });
      counters.add("hits", 1);
      assertEquals(1, counters.get("hits"));
    }
  }

  @Test
  void plainOperationsAreRefusedInASiblingsKeyspace() {
    for (Executable plain :
        List.<Executable>of(
            () -> rows.put("a", "1"), () -> rows.get("a"), () -> rows.getAll(List.of("a")))) {
      RefusedException refused = assertThrows(RefusedException.class, plain);
      assertEquals(Failure.INVALID_ARGUMENT, refused.failure());
      assertTrue(refused.toString().contains("stores siblings"), refused::toString);
      assertTrue(refused.toString().contains("HTTP routes"), refused::toString);
    }
  }
}

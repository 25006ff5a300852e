package io.capstan.client.merge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Value;
import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.runtime.Randoms;
import io.capstan.v1.KeyspaceOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests concurrent CRDT updates by two clients. */
@Timeout(60)
class MergeTest {
  private static final byte[] KEY = bytes("key");

  private FakeCluster cluster;
  private CapstanClient one;
  private CapstanClient other;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    one = cluster.client().prefer("n1").build();
    other = cluster.client().prefer("n1").random(Randoms.seeded(8)).build(); // another writer
    var unused =
        done(one.admin().createSiblingsKeyspace("s", KeyspaceOptions.getDefaultInstance()));
  }

  @AfterEach
  void stop() {
    one.close();
    other.close();
    cluster.close();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static AsyncKeyspace rows(CapstanClient client) {
    return client.keyspaceAsync("s");
  }

  private static <T> T done(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static Failure failure(CompletionStage<?> stage) {
    CompletionException thrown =
        assertThrows(CompletionException.class, () -> stage.toCompletableFuture().join());
    return CapstanException.from(thrown).failure();
  }

  private static Set<String> texts(Siblings siblings) {
    Set<String> texts = new TreeSet<>();
    siblings.values().forEach(value -> texts.add(new String(value.bytes(), UTF_8)));
    return texts;
  }

  @Test
  void aWriteReplacesOnlyTheSiblingsInItsCausalContext() {
    AsyncSiblings mine = new AsyncSiblings(rows(one));
    AsyncSiblings theirs = new AsyncSiblings(rows(other));
    done(mine.put(KEY, bytes("a"), Duration.ZERO, Seen.NOTHING));
    Seen both = done(theirs.get(KEY)).seen();
    done(mine.put(KEY, bytes("ab"), Duration.ZERO, both));
    done(theirs.put(KEY, bytes("ac"), Duration.ZERO, Seen.parse(both.text())));
    Siblings found = done(mine.get(KEY));
    assertEquals(Set.of("ab", "ac"), texts(found));

    done(mine.put(KEY, bytes("abc"), Duration.ZERO, found.seen()));
    assertEquals(Set.of("abc"), texts(done(theirs.get(KEY))));
    done(mine.delete(KEY, found.seen()));
    assertEquals(Set.of("abc"), texts(done(theirs.get(KEY))), "an unseen sibling survives");
    done(mine.delete(KEY, done(mine.get(KEY)).seen()));
    assertEquals(Set.of(), texts(done(theirs.get(KEY))));
  }

  @Test
  void siblingsAreRemovedOnlyAfterTheirReplacementIsStored() {
    AsyncSiblings siblings = new AsyncSiblings(rows(one));
    done(siblings.put(KEY, bytes("a"), Duration.ZERO, Seen.NOTHING));
    Seen seen = done(siblings.get(KEY)).seen();
    cluster.node(1).next(Behaviour.refuse(Failure.DISK_FULL));
    assertEquals(Failure.DISK_FULL, failure(siblings.put(KEY, bytes("b"), Duration.ZERO, seen)));
    assertEquals(Set.of("a"), texts(done(siblings.get(KEY))));

    cluster.node(1).next(Behaviour.honest(), Behaviour.refuse(Failure.DISK_FULL));
    assertEquals(
        Failure.OUTCOME_UNKNOWN, failure(siblings.put(KEY, bytes("b"), Duration.ZERO, seen)));
    assertEquals(Set.of("a", "b"), texts(done(siblings.get(KEY))));
  }

  @Test
  void anAddWinsOverAConcurrentRemove() {
    AsyncSets mine = new AsyncSets(rows(one));
    done(mine.add(KEY, bytes("x")));
    done(mine.add(KEY, bytes("x")));
    assertTrue(done(mine.contains(KEY, bytes("x"))));
    // The add arrives between the remover's read and its delete.
    AsyncMaps elements = new AsyncMaps(rows(other), PartKey.Kind.ELEMENT);
    Parts parts = new Parts(rows(other));
    ByteString key = ByteString.copyFrom(KEY);
    var seen = done(parts.read(key, PartKey.prefix(key, PartKey.Kind.ELEMENT)));
    assertEquals(1, seen.value().size(), "one row for one element");
    done(mine.add(KEY, bytes("x")));
    done(parts.remove(Parts.keys(seen.value())));
    assertTrue(done(mine.contains(KEY, bytes("x"))));
    assertTrue(done(elements.remove(KEY, bytes("x"))));
    assertFalse(done(mine.remove(KEY, bytes("x"))));
    assertEquals(Set.of(), done(mine.get(KEY)).value());
  }

  @Test
  void mapFieldsAreUpdatedIndependently() {
    AsyncMaps maps = new AsyncMaps(rows(one));
    done(maps.put(KEY, bytes("a"), bytes("1"), Duration.ZERO));
    done(new AsyncMaps(rows(other)).put(KEY, bytes("b"), bytes("2"), Duration.ZERO));
    done(maps.put(KEY, bytes("a"), bytes("3"), Duration.ZERO));
    Map<ByteString, Value> fields = done(maps.get(KEY)).value();
    assertEquals(
        List.of("a=3", "b=2"),
        fields.entrySet().stream()
            .map(field ->
                field.getKey().toStringUtf8() + "=" + new String(field.getValue().bytes(), UTF_8))
            .toList());
    assertTrue(done(maps.remove(KEY, bytes("a"))));
    assertTrue(done(maps.get(KEY, bytes("a"))).value().isEmpty());
    assertTrue(done(maps.get(KEY, bytes("b"))).value().isPresent());
  }

  @Test
  void aCounterSumsTheAdditionsOfAllClients() {
    AsyncCounters mine = new AsyncCounters(rows(one));
    AsyncCounters theirs = new AsyncCounters(rows(other));
    List<CompletionStage<Void>> additions = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      additions.add(mine.add(KEY, 2));
      additions.add(theirs.add(KEY, -1));
    }
    additions.forEach(MergeTest::done);
    assertEquals(100, done(mine.get(KEY)).value());
    assertEquals(0, done(mine.get(bytes("none"))).value());
  }

  @Test
  void anAdditionWithARequestIdCountsOnceAcrossClients() {
    AsyncCounters mine = new AsyncCounters(rows(one));
    AsyncCounters theirs = new AsyncCounters(rows(other));
    done(mine.add(KEY, 1));
    done(mine.add(KEY, 10, bytes("order 1")));
    done(theirs.add(KEY, 10, bytes("order 1")));
    done(theirs.add(KEY, 100, bytes("order 2")));
    assertEquals(111, done(mine.get(KEY)).value());
    assertEquals(Failure.INVALID_ARGUMENT, failure(mine.add(KEY, 1, new byte[0])));
  }

  @Test
  void anAdditionOfUnknownOutcomeCountsOnceWithTheNextOne() {
    AsyncCounters counters = new AsyncCounters(rows(one));
    done(counters.add(KEY, 1));
    cluster.node(1).next(Behaviour.breakStream());
    cluster.node(2).next(Behaviour.refuse(Failure.DISK_FULL));
    cluster.node(3).next(Behaviour.refuse(Failure.DISK_FULL));
    assertEquals(Failure.OUTCOME_UNKNOWN, failure(counters.add(KEY, 10)));
    done(counters.add(KEY, 0));
    assertEquals(11, done(counters.get(KEY)).value());

    cluster.node(1).next(Behaviour.refuse(Failure.DISK_FULL));
    assertEquals(Failure.DISK_FULL, failure(counters.add(KEY, 100)));
    done(counters.add(KEY, 0));
    assertEquals(11, done(counters.get(KEY)).value());
    assertEquals(Failure.LIMIT_EXCEEDED, failure(counters.add(KEY, Long.MAX_VALUE)));
  }
}

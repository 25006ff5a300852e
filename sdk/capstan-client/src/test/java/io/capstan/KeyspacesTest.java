package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.protocol.KeyspaceComparison;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.GetClusterRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests keyspace administration on a real node. Every test uses its own keyspaces. */
@SharedNode
@Timeout(120)
class KeyspacesTest {
  private static TestNode node;
  private static Capstan client;
  private static Keyspaces keyspaces;

  @BeforeAll
  static void start(TestNode shared) {
    node = shared;
    client = open();
    keyspaces = client.keyspaces();
  }

  /** Opens a client whose deadline exceeds the timeout, so no test passes by waiting for it. */
  private static Capstan open() {
    return Capstan.builder().seeds(node.address).deadline(Duration.ofMinutes(5)).build();
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  @Test
  void racingCallersCreateKeyspacesWithEveryOption() throws Exception {
    List<KeyspaceSpec> specs =
        List.of(
            KeyspaceSpec.strong("all-a")
                .feed(Duration.ofHours(1))
                .feedBytes(1 << 20)
                .hashTags()
                .pinned()
                .defaultLevel(Level.STRONG)
                .maxValueBytes(9),
            KeyspaceSpec.strong("all-b").history(Duration.ofMinutes(1)),
            KeyspaceSpec.strong("all-c").historyRevisions(5),
            KeyspaceSpec.strong("all-d").fullHistory(),
            KeyspaceSpec.eventual("all-e")
                .siblings()
                .readQuorum(Quorum.ONE)
                .writeQuorum(Quorum.ALL),
            KeyspaceSpec.eventual("all-f").defaultLevel(Level.STRONG).linearizableRegister(),
            KeyspaceSpec.eventual("all-g")
                .minWrite(1)
                .syncInterval(Duration.ofSeconds(1))
                .conflictJournal(7));
    ExecutorService pool = Executors.newCachedThreadPool();
    try {
      for (Future<?> call :
          pool.invokeAll(
              Collections.nCopies(10, Executors.callable(() -> keyspaces.ensure(specs))))) {
        call.get();
      }
    } finally {
      pool.shutdownNow();
    }
    assertEquals(
        specs, keyspaces.list().stream().filter(spec -> spec.name().startsWith("all-")).toList());
  }

  @Test
  void alteredOptionsAreKeptAndReported() {
    KeyspaceSpec tuned = KeyspaceSpec.strong("tuned").defaultLevel(Level.SESSION).maxValueBytes(10);
    keyspaces.ensure(tuned);
    node.admin()
        .alterKeyspace(
            AlterKeyspaceRequest.newBuilder()
                .setName("tuned")
                .setDefaultLevel(io.capstan.v1.Level.LEVEL_STRONG)
                .setMaxValueBytes(9)
                .setPin(true)
                .build());

    try (CapturedLog log = new CapturedLog()) {
      keyspaces.ensure(tuned);
      var unused =
          log.await(
              "keyspace 'tuned' already exists, but default-level is strong instead of session, max-value-bytes is 9 instead of 10; change the specification, or run: kv keyspace alter tuned --default-level session --max-value-bytes 10");
    }
    assertStored(tuned.defaultLevel(Level.STRONG).maxValueBytes(9).pinned());
  }

  @Test
  void aKeyspaceWithWeakerGuaranteesIsRefused() {
    KeyspaceSpec weak = KeyspaceSpec.eventual("weak").syncInterval(Duration.ofSeconds(1));
    keyspaces.ensure(weak);
    keyspaces.ensure(
        weak.defaultLevel(Level.EVENTUAL)
            .writeQuorum(Quorum.ONE)
            .syncInterval(Duration.ofSeconds(2)));

    for (KeyspaceSpec stronger :
        List.of(
            KeyspaceSpec.strong("strong").defaultLevel(Level.STRONG),
            weak.readQuorum(Quorum.ALL),
            weak.writeQuorum(Quorum.ALL),
            weak.minWrite(2),
            weak.syncInterval(Duration.ZERO))) {
      assertTrue(mismatch(stronger).contains("run: kv keyspace alter"));
    }
  }

  @Test
  void aFeedIsTurnedOnAndExtendedButNeverReduced() {
    KeyspaceSpec plain = KeyspaceSpec.strong("fed");
    KeyspaceSpec day = plain.feed(Duration.ofHours(24)).feedBytes(1 << 20);
    keyspaces.ensure(plain);
    keyspaces.ensure(day);
    assertStored(day);

    keyspaces.alter(plain.feed(Duration.ofDays(3)));
    keyspaces.ensure(day.feedBytes(2 << 20));
    keyspaces.ensure(day, plain, plain.withoutFeed());
    assertStored(plain.feed(Duration.ofDays(3)).feedBytes(2 << 20));

    keyspaces.alter(plain.feed(Duration.ofHours(1)));
    keyspaces.ensure(day);
    assertStored(day.feedBytes(2 << 20));
  }

  @Test
  void theLongestFeedOfRacingCallersWins() {
    KeyspaceSpec raced = KeyspaceSpec.strong("raced");
    for (int round = 1; round <= 3; round++) {
      int longest = 10 * round;
      Callers.run(
          10,
          i -> {
            keyspaces.ensure(raced.feed(Duration.ofHours(longest - i)));
            return i;
          });
      assertStored(raced.feed(Duration.ofHours(longest)));
    }
  }

  @Test
  void alterChangesOnlyTheOptionsThatAreSet() {
    KeyspaceSpec name = KeyspaceSpec.strong("altered");
    keyspaces.ensure(name.hashTags().maxValueBytes(9).feed(Duration.ofHours(1)));

    keyspaces.alter(name.defaultLevel(Level.STRONG).pinned().withoutFeed());

    assertStored(name.hashTags().maxValueBytes(9).defaultLevel(Level.STRONG).pinned());
  }

  @Test
  void alterRefusesWhatItCannotDo() {
    KeyspaceSpec strong = KeyspaceSpec.strong("strong");
    assertRefused("hash-tags is false instead of true", strong.hashTags().maxValueBytes(9));
    assertRefused("mode is strong", KeyspaceSpec.eventual("strong").maxValueBytes(9));
    assertRefused("nothing to alter", strong);
    assertRefused("no keyspace 'absent'", KeyspaceSpec.strong("absent").maxValueBytes(9));
    assertStored(strong);
  }

  private static void assertRefused(String reason, KeyspaceSpec spec) {
    ConsumerFixture.assertContains(
        assertThrows(RefusedException.class, () -> keyspaces.alter(spec)), reason);
  }

  private static void assertStored(KeyspaceSpec spec) {
    assertEquals(
        List.of(spec),
        keyspaces.list().stream().filter(each -> each.name().equals(spec.name())).toList());
  }

  @Test
  void anExplicitDefaultMatchesAnUnsetOption() {
    KeyspaceSpec defaults =
        KeyspaceSpec.eventual("eventual")
            .defaultLevel(Level.SESSION)
            .readQuorum(Quorum.MAJORITY)
            .writeQuorum(Quorum.MAJORITY)
            .minWrite(1)
            .maxValueBytes(1 << 20)
            .syncInterval(Duration.ZERO)
            .conflictJournal(0);
    var stored =
        node.admin().getCluster(GetClusterRequest.getDefaultInstance()).getKeyspacesList().stream()
            .filter(keyspace -> keyspace.getName().equals("eventual"))
            .findAny();
    assertEquals(List.of(), KeyspaceComparison.differences(defaults.raw(), stored.orElseThrow()));
  }

  @Test
  void aPermanentDifferenceIsNamedBeforeAnythingIsCreated() {
    keyspaces.ensure(KeyspaceSpec.strong("config").fullHistory().pinned());

    assertEquals(
        "keyspace 'config' already exists, but hash-tags is false instead of true (not alterable), history is all instead of none (not alterable); change the specification, or use another name and copy the rows",
        mismatch(KeyspaceSpec.strong("never"), KeyspaceSpec.strong("config").hashTags()));
    assertFalse(keyspaces.drop("never"));
  }

  @Test
  void contradictorySpecificationsAreRefused() {
    assertTrue(
        mismatch(KeyspaceSpec.strong("twice"), KeyspaceSpec.eventual("twice"))
            .contains("mode is strong instead of eventual"));
  }

  private static String mismatch(KeyspaceSpec... specs) {
    var refusal = assertThrows(RefusedException.class, () -> keyspaces.ensure(specs));
    assertEquals(Failure.KEYSPACE_EXISTS, refusal.failure());
    return String.valueOf(refusal.getMessage()).replaceFirst(".*KEYSPACE_EXISTS: ", "");
  }

  @Test
  void invalidSpecificationsAreRefused() {
    KeyspaceSpec strong = KeyspaceSpec.strong("s");
    KeyspaceSpec eventual = KeyspaceSpec.eventual("e");
    assertThrows(IllegalArgumentException.class, () -> KeyspaceSpec.strong("Orders"));
    assertThrows(IllegalArgumentException.class, strong::siblings);
    assertThrows(IllegalArgumentException.class, eventual::pinned);
    assertThrows(IllegalArgumentException.class, eventual.siblings()::linearizableRegister);
    assertThrows(IllegalArgumentException.class, () -> strong.history(Duration.ofNanos(1)));
    assertThrows(
        IllegalArgumentException.class,
        () -> strong.defaultLevel(Level.bounded(Duration.ofSeconds(1))));
    assertThrows(
        RefusedException.class, () -> keyspaces.ensure(eventual.defaultLevel(Level.STRONG)));
  }

  @Test
  void handlesAndSessionsOfAnyClientWorkWithARecreatedKeyspace() {
    KeyspaceSpec strong = KeyspaceSpec.strong("again");
    KeyspaceSpec eventual = KeyspaceSpec.eventual("again");
    try (Capstan reader = open();
        Capstan writer = open();
        Capstan scanner = open();
        Capstan batcher = open();
        Capstan deleter = open()) {
      var own = client.keyspace("again").in(client.newSession());
      for (KeyspaceSpec spec :
          List.of(strong, strong, strong.hashTags(), eventual, eventual, strong)) {
        keyspaces.ensure(spec);
        assertEquals(Optional.empty(), own.get("{a}1"));
        assertEquals(Optional.empty(), reader.keyspace("again").get("{a}1"));
        own.put("{a}1", "own");
        writer.keyspace("again").put("{b}2", "other");
        assertEquals(Optional.of("other"), own.get("{b}2"));
        assertEquals(2, scanner.keyspace("again").scan("").count(), spec::toString);
        assertEquals(
            2,
            batcher
                .keyspace("again")
                .getAll(List.of("{a}1", "{a}2", "{b}2", "c", "d", "e"))
                .size());
        assertEquals(2, deleter.keyspace("again").deletePrefix("{"));
        assertTrue(keyspaces.drop("again"));
      }
    }
  }

  @Test
  void crdtsStartOverInARecreatedKeyspace() {
    try (Capstan adder = open();
        Capstan tagger = open()) {
      var own = client.counters("crdts", Codec.utf8());
      var other = adder.counters("crdts", Codec.utf8());
      var sets = tagger.keyspace("crdts").sets();
      for (String round : List.of("first", "second")) {
        keyspaces.ensure(KeyspaceSpec.eventual("crdts").siblings());
        own.add("hits", 1);
        other.add("hits", 10);
        sets.add("tags", round);
        assertEquals(11, own.get("hits"));
        assertEquals(Set.of(round), sets.get("tags"));
        assertTrue(keyspaces.drop("crdts"));
      }
    }
  }
}

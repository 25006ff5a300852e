package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Tests the declaration and administration of indexes in a real cluster. */
@SharedNode
@Timeout(60)
class KeyspaceIndexesTest {
  private static Capstan client;
  private static Keyspaces keyspaces;

  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofSeconds(30)).build();
    keyspaces = client.keyspaces();
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  private static KeyspaceSpec listed(String name) {
    return keyspaces.list().stream()
        .filter(spec -> spec.name().equals(name))
        .findAny()
        .orElseThrow();
  }

  @Test
  void ensureAndAlterAddIndexesAndWaitForThemButNeverDropOne() {
    KeyspaceSpec plain = KeyspaceSpec.strong("people");
    keyspaces.ensure(plain);
    client.keyspace("people").putAll(Map.of("ann", "{\"age\":7}", "bob", "no JSON")).orThrow();

    keyspaces.ensure(plain.index("by-name", "/name"));
    keyspaces.alter(plain.index("by-age", "/age"));
    keyspaces.ensure(plain);
    KeyspaceSpec other = plain.hashTags().index("by-city", "/city");
    var refused = assertThrows(RefusedException.class, () -> keyspaces.alter(other));

    assertEquals(Failure.KEYSPACE_EXISTS, refused.failure());
    assertEquals(plain.index("by-age", "/age").index("by-name", "/name"), listed("people"));
    IndexStatus byAge = keyspaces.indexes("people").get(1);
    int shards = SharedNodeExtension.SHARDS;
    assertEquals(
        new IndexStatus(
            "by-age",
            List.of("/age"),
            true,
            shards,
            shards,
            List.of(),
            1,
            1,
            0,
            byAge.entryBytes()),
        byAge);
    assertTrue(byAge.entryBytes() > 0);
  }

  @Test
  void ensureWarnsOfAnIndexThatSkipsEveryRow() {
    KeyspaceSpec spec = KeyspaceSpec.strong("pets").index("right", "/age").index("typo", "/aeg");
    try (var log = new CapturedLog()) {
      keyspaces.ensure(spec);
      assertTrue(log.find("is empty").isEmpty());
      client.keyspace("pets").putAll(Map.of("rex", "{\"age\":7}", "tom", "{}")).orThrow();
      keyspaces.ensure(spec);
      log.await("'typo' of keyspace 'pets' is empty, because no row has all of its fields [/aeg]");
      assertTrue(log.find("'right'").isEmpty());
    }
  }

  @Test
  void anIndexWithOtherFieldsIsRefusedUntilItIsDropped() {
    KeyspaceSpec plain = KeyspaceSpec.strong("tasks");
    keyspaces.ensure(plain.index("due", "/due"));
    KeyspaceSpec changed = plain.index("due", "/owner", "/due");

    var refused = assertThrows(RefusedException.class, () -> keyspaces.ensure(changed));
    assertEquals(Failure.INDEX_EXISTS, refused.failure());
    assertTrue(keyspaces.dropIndex("tasks", "due"));
    assertFalse(keyspaces.dropIndex("tasks", "due"));
    assertEquals(plain, listed("tasks"));
    keyspaces.ensure(changed);

    assertEquals(changed, listed("tasks"));
  }

  @Test
  void anUnknownKeyspaceIsAnErrorRatherThanOneWithoutIndexes() {
    for (Executable call :
        List.<Executable>of(
            () -> keyspaces.indexes("absent"),
            () -> keyspaces.dropIndex("absent", "i"),
            () -> keyspaces.alter(KeyspaceSpec.strong("absent").index("i", "/a")))) {
      assertEquals(Failure.KEYSPACE_UNKNOWN, assertThrows(RefusedException.class, call).failure());
    }
    assertThrows(IllegalArgumentException.class, () -> keyspaces.indexes(""));
  }

  @Test
  void aSpecificationKeepsItsIndexesAndComparesThemInAnyOrder() {
    KeyspaceSpec plain = KeyspaceSpec.strong("s");
    KeyspaceSpec spec = plain.index("b", "/x", "/y").hashTags().index("a", "/z").maxRate(5);
    KeyspaceSpec same = plain.hashTags().maxRate(5).index("a", "/z").index("b", "/x", "/y");

    assertEquals(same.index("a", "/z"), spec);
    assertEquals(same.hashCode(), spec.hashCode());
    assertNotEquals(plain.index("b", "/x", "/y"), plain.index("b", "/y", "/x"));
    assertEquals(
        "s (mode=strong) with index a [/z], index b [/x, /y]",
        plain.index("b", "/x", "/y").index("a", "/z").toString());
  }

  @Test
  void aSpecificationRefusesAnInvalidIndex() {
    KeyspaceSpec plain = KeyspaceSpec.strong("s");
    assertInvalid(
        "requires KeyspaceSpec.strong", () -> KeyspaceSpec.eventual("e").index("i", "/a"));
    assertInvalid("history", () -> plain.fullHistory().index("i", "/a"));
    assertInvalid("history", () -> plain.index("i", "/a").fullHistory());
    assertInvalid("as in \"/status\"", () -> plain.index("i", "status"));
    assertInvalid("at least one field", () -> plain.index("i"));
    assertInvalid("twice", () -> plain.index("i", "/a").index("i", "/b"));
    KeyspaceSpec full =
        IntStream.range(0, 8).boxed().reduce(plain, (s, i) -> s.index("i" + i, "/a"), (a, b) -> b);
    assertInvalid("INDEXES_MAX", () -> full.index("ninth", "/a"));
  }

  private static void assertInvalid(String reason, Executable call) {
    String message = assertThrows(IllegalArgumentException.class, call).getMessage();
    assertTrue(message.contains(reason), message);
  }
}

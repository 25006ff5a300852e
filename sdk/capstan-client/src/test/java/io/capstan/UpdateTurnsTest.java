package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests concurrent updates of one key's siblings. */
@SharedNode
@Timeout(100)
class UpdateTurnsTest {
  private static Capstan client;
  private static Siblings<String, String> words;

  @BeforeAll
  static void start(TestNode node) {
    client = Capstan.builder().seeds(node.address).deadline(Duration.ofMinutes(2)).build();
    client.keyspaces().ensure(KeyspaceSpec.eventual("words").siblings());
    words =
        client
            .keyspace("words")
            .siblings(values ->
                String.join(" ", new TreeSet<>(List.of(String.join(" ", values).split(" ", -1)))));
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  private static Function<Optional<String>, Optional<String>> add(String word) {
    return old -> Optional.of(old.map(text -> text + " " + word).orElse(word));
  }

  @Test
  @Tag("slow")
  void aHundredUpdatesOfALargeValueAllSucceed() {
    words.update("large", add("x".repeat(100_000)));
    Callers.run(
        100,
        i ->
            i % 2 == 0
                ? words.update("large", add("w" + i))
                : words.async().update("large", add("w" + i)).join());
    assertEquals(101, words.get("large").orElseThrow().split(" ", -1).length);
  }

  @Test
  void aFunctionMayUpdateItsOwnKey() {
    words.update("nested", old -> words.update("nested", add("inner")).map(inner -> "outer"));
    assertEquals(Optional.of("inner outer"), words.get("nested"));
  }

  @Test
  void aCallThatFailsOrIsCanceledEndsItsTurn() {
    assertThrows(RefusedException.class, () -> words.update("refused", add("x".repeat(2 << 20))));
    Callers.failure(
        IllegalStateException.class,
        words
            .async()
            .update(
                "throws",
                old -> {
                  throw new IllegalStateException();
                }));
    words.async().update("canceled", add("a")).cancel(true);
    Thread.currentThread().interrupt();
    assertThrows(InterruptedRequestException.class, () -> words.update("interrupted", add("a")));
    assertTrue(Thread.interrupted());
    Await.until(
        "the turns end", client.keyspace("words").async().caller().sharing().turns()::isEmpty);
  }
}

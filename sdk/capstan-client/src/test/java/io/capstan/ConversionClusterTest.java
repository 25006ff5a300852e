package io.capstan;

import static io.capstan.ConvertedKeyspace.bytes;
import static io.capstan.ConvertedKeyspace.layout;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Conversion;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Conversions, copies and fences on a healthy cluster of sixteen shards. */
@Tag("slow")
@Timeout(300)
class ConversionClusterTest {
  private static ThreeNodes cluster;
  private static CapstanClient client;
  private static int keyspaces;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = ThreeNodes.serving(directory, "--strong-shards=16");
    client =
        CapstanClient.builder().seeds(cluster.addresses()).deadline(Duration.ofSeconds(30)).build();
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @ParameterizedTest
  @CsvSource({"false,true", "true,false", "false,false", "true,true"})
  void valuesExpiriesAndConcurrentWritesSurvive(boolean fromEventual, boolean toEventual) {
    ConvertedKeyspace keyspace = create(fromEventual);
    Keyspace rows = keyspace.rows();
    keyspace.fill(30);
    rows.delete(bytes("k7"));
    rows.put(bytes("empty"), new byte[0]);
    rows.put(bytes("expiring"), bytes("v"), Duration.ofHours(1));
    for (int i = 0; i < 6; i++) {
      byte[] large = new byte[Limits.VALUE_BYTES_MAX];
      Arrays.fill(large, (byte) i);
      rows.put(bytes("large" + i), large);
    }
    Map<String, String> expected = keyspace.contents();

    ExecutorService thread = Threads.fixed("writer", 1);
    AtomicBoolean stop = new AtomicBoolean();
    var writer = CompletableFuture.supplyAsync(() -> write(rows, stop), thread);
    var converted = keyspace.convert(layout(toEventual).setHashTags(true));
    stop.set(true);
    int written = Await.result(writer);
    thread.shutdown();

    assertEquals(toEventual ? Mode.MODE_EVENTUAL : Mode.MODE_STRONG, converted.getMode());
    assertTrue(converted.getHashTags(), converted::toString);
    IntStream.range(0, written)
        .filter(i -> i % 2 == 1)
        .forEach(i -> expected.put("w" + i, Arrays.hashCode(bytes("" + i)) + " Optional.empty"));
    assertEquals(expected, keyspace.contents());
  }

  /** Writes new rows and deletes every other one, and returns their number. */
  private static int write(Keyspace rows, AtomicBoolean stop) {
    int next = 0;
    while (!stop.get()) {
      rows.put(bytes("w" + next), bytes("" + next));
      rows.put(bytes("w" + (next + 1)), bytes("" + (next + 1)));
      rows.delete(bytes("w" + next));
      next += 2;
    }
    return next;
  }

  @Test
  void anEmptyKeyspaceConvertsBackAndForth() {
    ConvertedKeyspace keyspace = create(false);
    assertEquals(Mode.MODE_EVENTUAL, keyspace.convert(layout(true)).getMode());
    assertTrue(keyspace.convert(layout(false).setPinned(true)).getPinned());
    assertEquals(Map.of(), keyspace.contents());
    keyspace.rows().put(bytes("k"), bytes("v"));
    assertEquals(Set.of("k"), keyspace.contents().keySet());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCopyAndItsSourceServeIndependently(boolean eventual) {
    ConvertedKeyspace source = create(eventual);
    source.fill(2);
    var copy = new ConvertedKeyspace(client, source.name() + "-copy");
    source.begin(layout(eventual), copy.name());
    assertFalse(source.awaitEnd().hasConversion());
    assertEquals(source.contents(), copy.contents());

    source.rows().delete(bytes("k1"));
    copy.rows().put(bytes("new"), bytes("v"));
    assertEquals(199, source.contents().size());
    assertEquals(201, copy.contents().size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rewrittenKeysAreThoseOfTheTypedClient(boolean eventual) {
    ConvertedKeyspace keyspace = create(eventual);
    Key key = Key.of("ann {x}", 7L, "cart");
    keyspace.rows().put(Codec.tuple().encode(key), bytes("v"));
    for (byte[] deleted : List.of(bytes("plain"), Codec.tuple(1).encode(key))) {
      keyspace.rows().put(deleted, bytes("gone"));
      keyspace.rows().delete(deleted);
    }
    for (int parts = 1; parts <= 2; parts++) {
      var converted = keyspace.convert(layout(eventual).setHashTags(true).setTagParts(parts));
      assertEquals("", converted.getConversion().getFailure());
      byte[] tagged = Codec.tuple(parts).encode(key);
      assertEquals(Set.of(new String(tagged, UTF_8)), keyspace.contents().keySet());
      assertArrayEquals(bytes("v"), keyspace.rows().get(tagged).value().orElseThrow().bytes());
    }
  }

  @ParameterizedTest
  @CsvSource({"plain,is not a tuple", "{a#}b#,two rows could get the same key"})
  void aKeyThatCannotBeRewrittenFailsTheConversion(String key, String reason) {
    ConvertedKeyspace keyspace = create(false);
    keyspace.rows().put(bytes("a#b#"), bytes("1"));
    keyspace.rows().put(bytes(key), bytes("2"));
    var layout = layout(true).setHashTags(true).setTagParts(1);
    Conversion failed = keyspace.convert(layout).getConversion();
    assertEquals(Conversion.State.STATE_FAILED, failed.getState());
    assertTrue(failed.getFailure().contains(reason), failed::getFailure);
    assertEquals(Set.of("a#b#", key), keyspace.contents().keySet());

    keyspace.rows().delete(bytes(key));
    keyspace.convert(layout);
    assertEquals(Set.of("{a#}b#"), keyspace.contents().keySet());
  }

  @Test
  void indexesAndTheFeedRemainInAStrongKeyspace() {
    ConvertedKeyspace keyspace = create(false);
    Await.result(keyspace.alter(AlterKeyspaceRequest.newBuilder().setFeedRetentionMillis(600_000)));
    keyspace.fill(3);
    var index = IndexDefinition.newBuilder().setName("by-n").addFields("/n").build();
    Await.result(client.admin().provideIndexes(keyspace.name(), List.of(index), Await.LONGEST));

    var converted = keyspace.convert(layout(false).setHashTags(true));
    assertEquals(600_000, converted.getFeed().getRetentionMillis());
    List<String> found = new ArrayList<>();
    keyspace
        .rows()
        .query(IndexQuery.newBuilder().setIndex("by-n").build())
        .forEachRemaining(row -> found.add(new String(row.key(), UTF_8)));
    assertEquals(IntStream.range(0, 300).mapToObj(i -> "k" + i).toList(), found);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReadOnlyKeyspaceRefusesWritesEvenAfterAConversion(boolean eventual) {
    ConvertedKeyspace keyspace = create(eventual);
    keyspace.fill(1);
    var rows = keyspace.rows().async();
    Await.result(keyspace.setReadOnly(true));
    assertEquals(Failure.OPERATION_UNSUPPORTED, Await.code(rows.put(bytes("a"), bytes("v"))));
    keyspace.convert(layout(!eventual));
    assertEquals(Failure.OPERATION_UNSUPPORTED, Await.code(rows.put(bytes("b"), bytes("v"))));
    Await.result(keyspace.setReadOnly(false));
    Await.result(rows.put(bytes("c"), bytes("v")));
    assertEquals(101, keyspace.contents().size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aConvertedKeyspaceStaysReadOnlyThroughASplitAndConvertsBack(boolean eventual) {
    ConvertedKeyspace keyspace = create(eventual);
    keyspace.fill(10);
    keyspace.rows().put(bytes("expiring"), bytes("v"), Duration.ofHours(1));
    Map<String, String> expected = keyspace.contents();

    assertEquals(!eventual, isEventual(keyspace.convert(layout(!eventual))));
    Await.result(keyspace.setReadOnly(true));
    split(eventual ? 0 : 1);
    assertRefusesWrites(keyspace, expected);
    assertEquals(eventual, isEventual(keyspace.convert(layout(eventual))));
    assertRefusesWrites(keyspace, expected);

    Await.result(keyspace.setReadOnly(false));
    keyspace.fill(11);
    assertEquals(1101, keyspace.contents().size());
  }

  private static boolean isEventual(io.capstan.v1.Keyspace keyspace) {
    return keyspace.getMode() == Mode.MODE_EVENTUAL;
  }

  private static void split(int shard) {
    int before = Await.result(client.admin().latestCluster()).shards().size();
    var split = ChangeShardsRequest.Split.newBuilder().setShard(shard);
    Await.result(
        client.admin().changeShards(ChangeShardsRequest.newBuilder().setSplit(split).build()));
    Await.untilPollingSlowly(
        "the split has ended",
        () -> {
          var view = Await.result(client.admin().latestCluster());
          return view.shards().size() > before && view.toProto().getMigrationsCount() == 0;
        });
  }

  /** Tries to delete every row, so that the new shard gets writes too. */
  private static void assertRefusesWrites(ConvertedKeyspace keyspace, Map<String, String> rows) {
    for (String key : rows.keySet()) {
      assertEquals(
          Failure.OPERATION_UNSUPPORTED, Await.code(keyspace.rows().async().delete(bytes(key))));
    }
    assertEquals(rows, keyspace.contents());
  }

  private static ConvertedKeyspace create(boolean eventual) {
    return ConvertedKeyspace.create(client, "rows" + keyspaces++, eventual);
  }
}

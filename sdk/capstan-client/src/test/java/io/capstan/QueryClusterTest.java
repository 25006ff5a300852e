package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanPosition;
import io.capstan.client.Snapshot;
import io.capstan.client.WriteOp;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexValue;
import io.capstan.v1.Mode;
import io.capstan.v1.QueryRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Queries through the byte-level client, on many shards and across splits. */
@Tag("slow")
@Timeout(300)
class QueryClusterTest {
  private static final List<Level> LEVELS =
      List.of(Level.STRONG, Level.SESSION, Level.bounded(Duration.ofMinutes(1)), Level.EVENTUAL);
  private static final IndexQuery ALL = IndexQuery.newBuilder().setIndex("by-n").build();
  private static final Duration LONG = Await.LONGEST;

  @Test
  void sixteenShardsGiveOneOrderAtEveryLevel(@TempDir Path directory) throws IOException {
    try (TestNode node = new TestNode(directory);
        CapstanClient client = open(List.of(node.address))) {
      node.start("--strong-shards=16");
      Keyspace rows = indexed(client, keyspace("rows"));
      List<String> keys = IntStream.range(0, 1200).mapToObj(i -> "k" + (9999 - i)).toList();
      for (int first = 0; first < keys.size(); first += 100) {
        rows.batchWrite(
            IntStream.range(first, first + 100).mapToObj(i -> put(keys.get(i), i)).toList());
      }
      assertEquals(keys, keys(at(Level.SESSION, rows).query(ALL)));

      IndexQuery hundreds = ALL.toBuilder().setLimit(100).build();
      for (Level level : LEVELS) {
        var view = at(level, rows).async();
        assertEquals(keys, keys(Await.result(view.query(hundreds, 0, null).remaining())));
        ScanPage first = Await.result(view.query(hundreds, 150, null).remaining());
        assertEquals(keys.subList(0, 150), keys(first));
        ScanPosition next = ScanPosition.parse(first.next().orElseThrow().toString());
        assertEquals(
            keys.subList(150, 250), keys(Await.result(view.query(hundreds, 0, next).nextPage())));
        assertThrows(
            CapstanException.class,
            () -> view.query(ALL.toBuilder().setReverse(true).build(), 0, next));
      }
      try (Snapshot snapshot = Snapshot.open(LONG, rows)) {
        rows.delete(keys.get(0).getBytes(UTF_8));
        assertEquals(
            keys, keys(Await.result(snapshot.scanner(rows.async(), ALL, 0, null).remaining())));
      }
    }
  }

  @Test
  void queriesKeepTheirLevelsWhileShardsSplit(@TempDir Path directory) throws IOException {
    ExecutorService thread = Threads.fixed("mover", 1);
    AtomicBoolean stop = new AtomicBoolean();
    try (ThreeNodes cluster = ThreeNodes.serving(directory, "--strong-shards=2");
        CapstanClient client = open(cluster.addresses());
        CapstanClient stale = open(cluster.addresses())) {
      Keyspace rows = indexed(client, keyspace("rows").setHashTags(true));
      Keyspace pinned = indexed(client, keyspace("pinned").setPinned(true));
      List<String> fixed =
          IntStream.range(100, 200).mapToObj(i -> "{t" + i % 10 + "}" + i).toList();
      var puts = IntStream.range(0, 100).mapToObj(i -> put(fixed.get(i), 100 + i)).toList();
      rows.batchWrite(puts);
      pinned.batchWrite(puts);
      rows.batchWrite(List.of(put("token0", 1)));
      assertEquals(fixed, keys(at(Level.STRONG, stale.keyspace("rows")).query(between(100, 200))));
      var mover =
          CompletableFuture.runAsync(() -> move(rows.in(client.newSession()), stop), thread);

      var change = ChangeShardsRequest.newBuilder();
      change.getRebalanceBuilder().setShards(4);
      cluster.node(1).admin().changeShards(change.build());
      GetClusterResponse view;
      int round = 1000;
      do {
        view = Await.result(client.cluster()).toProto();
        assertEquals(1, keys(at(Level.STRONG, rows).query(between(1, 2))).size());
        assertEquals(fixed, keys(at(Level.SESSION, rows).query(between(100, 200))));
        assertOwnWritesAreSeen(cluster, client, rows, round++);
      } while (view.getMigrationsCount() > 0 || view.getCurrentShardsCount() < 4 || round < 1010);
      stop.set(true);
      Await.result(mover);

      IndexQuery tagged = ALL.toBuilder().setTag(ByteString.copyFromUtf8("t7")).build();
      for (CapstanClient reader : List.of(stale, client)) {
        for (Level level : LEVELS) {
          Keyspace all = at(level, reader.keyspace("rows"));
          assertEquals(
              fixed.stream().filter(key -> key.startsWith("{t7}")).toList(),
              keys(all.query(tagged)));
          assertEquals(fixed, keys(all.query(between(100, 200))));
          assertEquals(fixed, keys(at(level, reader.keyspace("pinned")).query(ALL)));
        }
      }
    } finally {
      stop.set(true);
      thread.shutdownNow();
    }
  }

  /** Moves the value 1 from row to row, so that every snapshot has it once. */
  private static void move(Keyspace rows, AtomicBoolean stop) {
    for (int i = 0; !stop.get(); i++) {
      rows.batchWrite(List.of(put("token" + i % 7, 0), put("token" + (i + 1) % 7, 1)));
    }
  }

  private static void assertOwnWritesAreSeen(
      ThreeNodes cluster, CapstanClient client, Keyspace rows, int value) {
    List<String> own = List.of("a", "b", "c", "d");
    rows.batchWrite(own.stream().map(key -> put(key, value)).toList());
    var request = QueryRequest.newBuilder().setQuery(between(value, value + 1));
    request
        .getHeaderBuilder()
        .setKeyspace("rows")
        .setSession(ByteString.copyFrom(client.session().token().toBytes()));
    assertEquals(
        own.size(),
        cluster.node(1 + value % 3).data().query(request.build()).getResult().getRowsCount());

    rows.batchWrite(own.stream().map(key -> put(key, -value)).toList());
    assertEquals(own, keys(at(Level.SESSION, rows).query(between(-value, 1 - value))));
    assertFalse(at(Level.SESSION, rows).query(between(value, value + 1)).hasNext());
  }

  private static CapstanClient open(List<String> seeds) {
    return CapstanClient.builder().seeds(seeds).deadline(Duration.ofSeconds(30)).build();
  }

  private static CreateKeyspaceRequest.Builder keyspace(String name) {
    return CreateKeyspaceRequest.newBuilder().setName(name).setMode(Mode.MODE_STRONG);
  }

  private static Keyspace indexed(CapstanClient client, CreateKeyspaceRequest.Builder keyspace) {
    Await.result(client.admin().createKeyspace(keyspace.build()));
    var index = IndexDefinition.newBuilder().setName("by-n").addFields("/n").build();
    assertTrue(
        Await.result(client.admin().provideIndexes(keyspace.getName(), List.of(index), LONG))
            .get(0)
            .getReady());
    return client.keyspace(keyspace.getName());
  }

  private static Keyspace at(Level level, Keyspace keyspace) {
    return keyspace.with(RequestOptions.DEFAULT.withLevel(level));
  }

  private static WriteOp put(String key, int n) {
    return WriteOp.put(key.getBytes(UTF_8), ("{\"n\":" + n + "}").getBytes(UTF_8));
  }

  private static IndexQuery between(int start, int end) {
    return ALL.toBuilder()
        .setStart(IndexValue.newBuilder().setNumber(Integer.toString(start)))
        .setEnd(IndexValue.newBuilder().setNumber(Integer.toString(end)))
        .build();
  }

  private static List<String> keys(ScanPage page) {
    return keys(page.rows().iterator());
  }

  private static List<String> keys(Iterator<Row> rows) {
    List<String> keys = new ArrayList<>();
    rows.forEachRemaining(row -> keys.add(new String(row.key(), UTF_8)));
    return keys;
  }
}

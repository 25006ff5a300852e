package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.GrpcErrors;
import io.capstan.log.v1.SnapshotHandle;
import io.capstan.runtime.Threads;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Mode;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.ScanKeyspaceRequest;
import io.capstan.v1.ScanRequest;
import io.capstan.v1.ScanResult;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Totals that every kind of STRONG read sees beside transfers, while three nodes split their
 * shards.
 */
@Tag("slow")
@Timeout(300)
class SnapshotSplitTest {
  private static final int ACCOUNTS = 10;
  private static final int PADDING = 1000;

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void noPageShowsHalfOfATransfer(int initialShards, @TempDir Path directory) throws IOException {
    ExecutorService threads = Threads.fixed("transfers", 2);
    AtomicBoolean stop = new AtomicBoolean();
    try (ThreeNodes cluster = ThreeNodes.serving(directory, "--strong-shards=" + initialShards);
        Capstan client = open(cluster);
        Capstan staleScanner = open(cluster);
        Capstan staleGetter = open(cluster)) {
      var create = CreateKeyspaceRequest.newBuilder().setName("bank").setMode(Mode.MODE_STRONG);
      create.getOptionsBuilder().setDefaultLevel(io.capstan.v1.Level.LEVEL_STRONG);
      cluster.node(1).admin().createKeyspace(create.build());
      var bank = bank(client);
      bank.putAll(
          IntStream.range(0, PADDING)
              .boxed()
              .collect(Collectors.toMap(i -> "padding" + i, i -> 0L)));
      var writers =
          Stream.of("a", "b")
              .map(
                  prefix -> CompletableFuture.runAsync(() -> transfer(bank, prefix, stop), threads))
              .toList();
      Map<String, LongSupplier> readers = readers(bank, cluster.node(2).data(), initialShards);
      Map<String, LongSupplier> stale =
          Map.of(
              "stale scan",
              () -> sum(bank(staleScanner).scan("a")),
              "stale getAll",
              () -> getAll(bank(staleGetter)));
      Map<String, Integer> torn = new TreeMap<>();
      audit(stale, torn);

      try (Snapshot snapshot = client.snapshot(Duration.ofMinutes(5), bank)) {
        var before = snapshot.scan(bank).toList();
        split(cluster, () -> audit(readers, torn));
        audit(stale, torn);
        IntStream.range(0, 20).forEach(round -> audit(readers, torn));
        assertEquals(0, sum(before.stream()));
        assertEquals(before, snapshot.scan(bank).toList());
      }
      stop.set(true);
      writers.forEach(CompletableFuture::join);
      assertEquals(Map.of(), torn);
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  void aSnapshotNamesItsUnreachableShardAndIsReleasedOnceLost(@TempDir Path directory)
      throws IOException {
    try (ThreeNodes cluster = ThreeNodes.serving(directory, "--strong-shards=3")) {
      var request = ScanKeyspaceRequest.newBuilder().setHoldMillis(3_600_000);
      request.getHeaderBuilder().setKeyspace("strong");
      request.setSnapshot(cluster.node(1).data().scanKeyspace(request.build()).getSnapshot());
      int holder =
          Integer.parseInt(
              SnapshotHandle.parseFrom(request.getSnapshot()).getParts(0).getNode().substring(1));
      var data = cluster.node(holder % 3 + 1).data();
      Supplier<String> error =
          () ->
              GrpcErrors.fromStatus(
                      assertThrows(
                          StatusRuntimeException.class, () -> data.scanKeyspace(request.build())))
                  .toString();

      cluster.stop(holder);
      Await.until(
          "the error names a shard", () -> error.get().matches("(?s).*UNAVAILABLE: shard \\d: .*"));
      cluster.start(holder);
      Await.until("the snapshot is lost", () -> error.get().contains("SNAPSHOT_EXPIRED"));
      Await.until(
          "the other pins are closed",
          () -> Stream.of(1, 2, 3).map(cluster::node).allMatch(SnapshotSplitTest::hasNoReadViews));
    }
  }

  private static boolean hasNoReadViews(TestNode node) {
    return node.page("/metrics")
        .body()
        .lines()
        .anyMatch(line -> line.matches("capstan_snapshot_read_pins.* 0(\\.0)?"));
  }

  private static Map<String, LongSupplier> readers(
      Keyspace<String, Long> bank, KeyValueGrpc.KeyValueBlockingStub data, int initialShards) {
    var header = OperationHeader.newBuilder().setKeyspace("bank");
    var scan = io.capstan.v1.Scan.newBuilder().setPrefix(ByteString.copyFromUtf8("a"));
    Map<String, LongSupplier> readers = new LinkedHashMap<>();
    readers.put("scan", () -> sum(bank.scan("a")));
    readers.put("reverse", () -> sum(bank.reversed().scan("a")));
    readers.put("large page", () -> sum(bank.range().page(2 * PADDING).items().stream()));
    readers.put("getAll", () -> getAll(bank));
    readers.put(
        "ScanKeyspace",
        () ->
            sum(
                data.scanKeyspace(
                        ScanKeyspaceRequest.newBuilder().setHeader(header).setScan(scan).build())
                    .getResult()));
    if (initialShards == 1) {
      var old = ScanRequest.newBuilder().setHeader(header.clone().setShard(0)).setScan(scan);
      old.getContextBuilder().setEpoch(1);
      readers.put("relayed", () -> sum(data.reverseScan(old.build()).getResult()));
    }
    return readers;
  }

  private static void audit(Map<String, LongSupplier> readers, Map<String, Integer> torn) {
    readers.forEach((name, total) -> {
      try {
        if (total.getAsLong() != 0) {
          torn.merge(name, 1, Integer::sum);
        }
      } catch (StatusRuntimeException e) {
        assertTrue(GrpcErrors.fromStatus(e).failure().retryable(), e::toString);
      }
    });
  }

  private static void split(ThreeNodes cluster, Runnable meanwhile) {
    var admin = cluster.node(1).admin();
    var change = ChangeShardsRequest.newBuilder();
    change.getRebalanceBuilder().setShards(3);
    admin.changeShards(change.build());
    GetClusterResponse view;
    do {
      meanwhile.run();
      view = admin.getCluster(GetClusterRequest.getDefaultInstance());
    } while (view.getMigrationsCount() > 0 || view.getCurrentShardsCount() < 3);
  }

  /** Moves money within the prefix "a", or from "b" to rows beyond the padding. */
  private static void transfer(Keyspace<String, Long> bank, String from, AtomicBoolean stop) {
    String to = from.equals("a") ? "a" : "z";
    for (int i = 0; !stop.get(); i++) {
      bank.batch()
          .increment(from + (i % ACCOUNTS), -i)
          .increment(to + ((i + 3) % ACCOUNTS), i)
          .commit();
    }
  }

  private static Capstan open(ThreeNodes cluster) {
    return Capstan.builder().seeds(cluster.addresses()).deadline(Duration.ofMinutes(1)).build();
  }

  private static Keyspace<String, Long> bank(Capstan client) {
    return client.keyspace("bank", Codec.utf8(), Codec.number());
  }

  private static long getAll(Keyspace<String, Long> bank) {
    return bank
        .getAll(IntStream.range(0, ACCOUNTS).mapToObj(i -> "a" + i).toList())
        .values()
        .stream()
        .mapToLong(n -> n)
        .sum();
  }

  private static long sum(Stream<Entry<String, Long>> rows) {
    return rows.mapToLong(Entry::value).sum();
  }

  private static long sum(ScanResult page) {
    return page.getRowsList().stream()
        .mapToLong(row -> Long.parseLong(row.getValue().toStringUtf8()))
        .sum();
  }
}

package io.capstan.server.coordinator.gateway;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.testing.Await;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Merged paging over in-memory shards, which may return short pages as tombstones would cause. */
class KeyspaceScanTest {
  private static final ClusterState CLUSTER = new OneNode().state();

  private final Random random = new Random(1);
  private final List<NavigableSet<String>> shards = new ArrayList<>();
  private ByteString value = ByteString.EMPTY;
  private boolean shortPages;
  private int rowsRead;
  private int pages;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pagesHoldEveryRowOnceAndInOrder(boolean reverse) {
    shortPages = true;
    for (int trial = 0; trial < 200; trial++) {
      NavigableSet<String> keys = fill(1 + random.nextInt(12), random.nextInt(60));
      assertEquals(
          List.copyOf(reverse ? keys.descendingSet() : keys),
          scanAll(1 + random.nextInt(10), reverse));
    }
  }

  @Test
  void pagesAreFullAndReadAmplificationIsBounded() {
    assertEquals(List.copyOf(fill(64, 10_000)), scanAll(100, false));
    assertEquals(100, pages);
    assertTrue(rowsRead < 8 * 10_000, "rows read: " + rowsRead);
  }

  @Test
  void largeRowsEndAPageEarly() {
    value = ByteString.copyFrom(new byte[Limits.SCAN_BYTES_MAX / 2]);
    assertEquals(List.copyOf(fill(4, 10)), scanAll(100, false));
    assertEquals(5, pages);
  }

  private NavigableSet<String> fill(int shardCount, int rows) {
    shards.clear();
    IntStream.range(0, shardCount).forEach(shard -> shards.add(new TreeSet<>()));
    NavigableSet<String> keys = new TreeSet<>();
    IntStream.range(0, rows).forEach(row -> keys.add("k" + row));
    keys.forEach(key -> shards.get(random.nextInt(shardCount)).add(key));
    return keys;
  }

  private List<String> scanAll(int limit, boolean reverse) {
    List<String> keys = new ArrayList<>();
    ByteString next = ByteString.EMPTY;
    do {
      Scan.Builder scan =
          reverse ? Scan.newBuilder().setEnd(next) : Scan.newBuilder().setStart(next);
      List<Scan> subrequests =
          IntStream.range(0, shards.size())
              .mapToObj(i -> scan.setLimit(limit).setShard(i).build())
              .toList();
      KeyspaceScan merged = new KeyspaceScan(subrequests, reverse);
      var call =
          new SplitCall(CLUSTER, CLUSTER.newSession(), merged, i -> read(merged.subrequest(i)));
      ScanResult page = Await.result(call.run()).outcome().getScan();
      assertTrue(page.getRowsCount() <= limit);
      page.getRowsList().forEach(row -> keys.add(row.getKey().toStringUtf8()));
      next = page.getNext();
      pages++;
    } while (!next.isEmpty());
    return keys;
  }

  private CompletionStage<OperationResponse> read(Operation operation) {
    boolean reverse = operation.hasReverseScan();
    Scan scan = reverse ? operation.getReverseScan() : operation.getScan();
    String end = scan.getEnd().isEmpty() ? "z" : scan.getEnd().toStringUtf8();
    var range =
        shards.get(scan.getShard()).subSet(scan.getStart().toStringUtf8(), true, end, false);
    int limit = shortPages ? 1 + random.nextInt(scan.getLimit()) : scan.getLimit();
    ScanResult.Builder page = ScanResult.newBuilder();
    for (String key : reverse ? range.descendingSet() : range) {
      if (page.getRowsCount() == limit) {
        page.setNext(ByteString.copyFromUtf8(reverse ? key + '\0' : key));
        break;
      }
      page.addRowsBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value);
      rowsRead++;
    }
    var outcome =
        reverse ? Outcome.newBuilder().setReverseScan(page) : Outcome.newBuilder().setScan(page);
    return completedFuture(
        new OperationResponse(OutcomeHeader.getDefaultInstance(), outcome.build()));
  }
}

package bench;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LoopTest {
  private final ManualStore store = new ManualStore();

  @Test
  void eachCompletionStartsExactlyOneOperationUntilTheLoopStops() throws Exception {
    ClosedLoop loop = start("0:10:uniform:3");
    store.pending.remove().complete("ok");
    assertEquals(3, store.pending.size());

    assertFalse(loop.stop(Duration.ZERO));
    store.pending.forEach(operation -> operation.complete("ok"));
    assertTrue(loop.stop(Duration.ZERO));
    assertEquals(4, loop.nextInterval().puts().getTotalCount());
  }

  @Test
  void failuresAndWarmUpDoNotCountAsThroughput() throws Exception {
    ClosedLoop loop = start("100:10:zipf:1");
    store.pending.remove().completeExceptionally(new IOException("during warm-up"));
    assertFalse(loop.hasServed());
    store.pending.remove().complete("during warm-up");
    loop.nextInterval();
    store.pending.remove().complete("value");
    store.pending.remove().complete(null);
    store.pending.remove().completeExceptionally(new IOException("a \"quoted\"\nreason"));

    Usage usage =
        new Usage(
            2, 1, 2, 3.5, 0, 2048, new WakeUps(Map.of("1", 14L)), new IoCounters(8, 4, 6, 10));
    Workload workload = Workload.parse("100:10:zipf:1");
    Map<String, String> line =
        Json.read(
            Json.write(
                new Measurement("x", workload, 9, loop.nextInterval(), usage, true).fields()));
    assertEquals("2", line.get("ops"));
    assertEquals("1", line.get("ops_s"));
    assertEquals("1", line.get("misses"));
    assertEquals("1", line.get("errors"));
    assertEquals("7", line.get("wakeups_s"));
    assertEquals("3", line.get("disk_written_bytes_s"));
    assertEquals("0.25", line.get("other_cpu"));
    assertEquals("java.io.IOException: a \"quoted\"\nreason", line.get("last_error"));
  }

  @Test
  void theIdleCaseSendsNothing() throws Exception {
    assertTrue(start("idle").stop(Duration.ZERO));
    assertEquals(0, store.pending.size());
  }

  @Test
  void aThreadThatExitsDoesNotReduceTheWakeUpsOfOthers() {
    WakeUps before = new WakeUps(Map.of("exits", 1000L, "stays", 10L));
    assertEquals(7, new WakeUps(Map.of("stays", 15L, "starts", 2L)).since(before).total());
  }

  @Test
  void immediateCompletionsDoNotOverflowTheStack() {
    store.immediate = 50_000;
    assertEquals(50_000, start("50:10:uniform:1").nextInterval().all().getTotalCount());
  }

  @Test
  void anOpenLoopFollowsItsScheduleUpToTheLimitAndCountsTheWait() {
    OpenLoop loop = new OpenLoop(store, new Dataset(9, false), Workload.parse("0:10:uniform:4@2"));
    long second = Duration.ofSeconds(1).toNanos();
    long origin = System.nanoTime() - 10 * second;
    loop.issueDue(origin, second);
    assertEquals(3, store.pending.size());
    loop.issueDue(origin, 10 * second);
    assertEquals(4, store.pending.size());

    store.pending.remove().complete("ok");
    loop.issueDue(origin, 10 * second);
    store.pending.forEach(operation -> operation.complete("ok"));

    Tally tally = loop.nextInterval();
    assertEquals(5, tally.puts().getTotalCount());
    assertTrue(tally.puts().getMinValue() > 7 * second, "the fifth put was due 8 s ago");
  }

  @Test
  void loadingWritesDistinctKeysAndValues() throws Exception {
    store.immediate = 1000;
    assertEquals(0, new Dataset(1000, false).load(store, 10));
    assertEquals(1000, store.keys.size());
    assertEquals(1000, store.values.size());
  }

  @Test
  void everyScanWithinATagHasEnoughRows() throws Exception {
    Dataset dataset = new Dataset(300, true);
    store.immediate = 300;
    dataset.load(store, 10);
    for (int number = 0; number < 300; number++) {
      assertEquals(20L, dataset.scan(store, number).toCompletableFuture().join());
    }
  }

  @Test
  void theMixedCaseHasItsDocumentedShares() {
    Mix mix = Workload.parse("mixed:10:uniform:1").mix();
    assertEquals(
        Map.of("GET", 50L, "SCAN", 10L, "DELETE", 5L, "INSERT", 15L, "PUT", 20L),
        IntStream.range(0, 100).mapToObj(mix::choose).collect(groupingBy(Enum::name, counting())));
  }

  @Test
  void aMalformedCaseIsRejected() {
    for (String text :
        Set.of("put", "101:1:zipf:1", "0:1:normal:1", "0:1:zipf:0", "0:1:zipf:1@0")) {
      assertThrows(IllegalArgumentException.class, () -> Workload.parse(text), text);
    }
  }

  private ClosedLoop start(String workload) {
    ClosedLoop loop = new ClosedLoop(store, new Dataset(9, false), Workload.parse(workload));
    loop.start(Runnable::run);
    return loop;
  }

  /** A store that completes the first operations immediately and leaves the rest to the test. */
  private static final class ManualStore implements KvAdapter {
    final Queue<CompletableFuture<Object>> pending = new ArrayDeque<>();
    final Set<String> keys = new HashSet<>();
    final Set<String> values = new HashSet<>();
    int immediate;

    @Override
    public void open(Map<String, String> properties) {}

    @Override
    public CompletionStage<?> put(byte[] key, byte[] value) {
      keys.add(HexFormat.of().formatHex(key));
      values.add(HexFormat.of().formatHex(value));
      return get(key);
    }

    @Override
    public CompletionStage<?> scan(byte[] prefix, byte[] start, int rows) {
      return CompletableFuture.completedFuture(
          keys.stream()
              .filter(key -> key.startsWith(HexFormat.of().formatHex(prefix)))
              .filter(key -> key.compareTo(HexFormat.of().formatHex(start)) >= 0)
              .limit(rows)
              .count());
    }

    @Override
    public CompletionStage<?> get(byte[] key) {
      if (immediate-- > 0) {
        return CompletableFuture.completedFuture("ok");
      }
      CompletableFuture<Object> operation = new CompletableFuture<>();
      pending.add(operation);
      return operation;
    }

    @Override
    public void close() {}
  }
}

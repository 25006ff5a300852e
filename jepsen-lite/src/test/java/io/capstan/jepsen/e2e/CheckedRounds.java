package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.BatchOutcome;
import io.capstan.client.CapstanClient;
import io.capstan.client.Expected;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanRange;
import io.capstan.client.WriteOp;
import io.capstan.ring.Shards;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** A workload that checks its own results, and can be linked against the client of any release. */
public final class CheckedRounds implements Callable<Long>, AutoCloseable {
  static final int THIS_RELEASE = 3;
  private static final int KEYS = 24;

  /** Keys in the first of two initial shards: earlier clients send no batch that spans those. */
  private static final List<byte[]> BATCH =
      IntStream.iterate(0, i -> i + 1)
          .mapToObj(i -> bytes("b/" + i))
          .filter(key -> Shards.shardOf(key, 2) == 0)
          .limit(KEYS)
          .toList();

  private final CapstanClient client;
  private final Keyspace rows;
  private final Keyspace snapshots;
  private final boolean deletesRanges;
  private long round;

  /**
   * Creates a workload for the client of the given release. Release 1 has no range deletions or
   * reverse scans.
   */
  public CheckedRounds(List<String> seeds, String keyspace, int release) {
    this.client = CapstanClient.builder().seeds(seeds).deadline(Duration.ofSeconds(30)).build();
    this.rows = client.keyspace(keyspace).with(RequestOptions.DEFAULT.withLevel(Level.SESSION));
    this.deletesRanges = release > 1;
    // Earlier clients see one shard, so their batch gets must be snapshots at every level.
    this.snapshots =
        release < THIS_RELEASE ? rows : rows.with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
  }

  /** Runs one round, and returns its number. */
  @Override
  public Long call() {
    round++;
    List<byte[]> keys =
        IntStream.range(0, KEYS).mapToObj(i -> bytes("n/%02d".formatted(i))).toList();
    for (byte[] key : keys) {
      expect("increment", round, rows.increment(key, 1).value().value());
      expect("get", round, Long.valueOf(text(rows.get(key).value().orElseThrow().bytes())));
    }
    rows.batchGet(keys)
        .value()
        .forEach(row -> expect("batch get", round, Long.valueOf(text(row.orElseThrow().bytes()))));
    List<String> expected =
        new ArrayList<>(keys.stream().map(key -> text(key) + "=" + round).toList());
    ScanRange counters = ScanRange.prefix(bytes("n/"));
    expect("scan", expected, scan(counters));
    if (deletesRanges) {
      Collections.reverse(expected);
      expect("reverse scan", expected, scan(counters.reverse(true)));
      deleteRange();
    }
    writeBatches();
    return round;
  }

  /** Checks that a batch applies once and entirely, and that no batch get sees a part of it. */
  private void writeBatches() {
    List<WriteOp> increments = BATCH.stream().map(key -> WriteOp.increment(key, 1)).toList();
    var written = CompletableFuture.supplyAsync(() -> rows.batchWrite(increments).value());
    while (!written.isDone()) {
      expect("counting the distinct values during a batch", 1, distinctValues().size());
    }
    expect("batch", true, written.join().applied());

    List<WriteOp> failing = new ArrayList<>(increments);
    int step = (int) (round % KEYS);
    failing.set(step, WriteOp.compareAndSet(BATCH.get(step), Expected.absent(), bytes("0")));
    BatchOutcome refused = rows.batchWrite(failing).value();
    expect("batch with a false condition", false, refused.applied());
    expect("counting the results of that batch", step + 1, refused.results().size());
    expect("batch get after the batches", List.of(Long.toString(round)), distinctValues());
  }

  private List<String> distinctValues() {
    return snapshots.batchGet(BATCH).value().stream()
        .map(row -> row.map(value -> text(value.bytes())).orElse("absent"))
        .distinct()
        .toList();
  }

  private void deleteRange() {
    IntStream.range(0, KEYS).forEach(i -> rows.put(bytes("d/" + i), bytes("v")));
    ScanRange range = ScanRange.prefix(bytes("d/"));
    expect("range deletion", (long) KEYS, rows.deleteRange(range));
    expect("scan of the deleted range", List.of(), scan(range));
  }

  private List<String> scan(ScanRange range) {
    List<String> found = new ArrayList<>();
    rows.scan(range.pageRows(5))
        .forEachRemaining(row -> found.add(text(row.key()) + "=" + text(row.value())));
    return found;
  }

  /** Compares without JUnit, which the jars of a release lack. */
  private void expect(String operation, Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new AssertionError(
          "%s in %s returned %s, not %s".formatted(operation, rows.name(), actual, expected));
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }

  @Override
  public void close() {
    client.close();
  }
}

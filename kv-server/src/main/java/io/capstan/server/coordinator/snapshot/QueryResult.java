package io.capstan.server.coordinator.snapshot;

import io.capstan.limits.Limits;
import io.capstan.log.v1.LogFloor;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.protocol.TransactSteps;
import io.capstan.v1.Check;
import io.capstan.v1.GetResult;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.ScanResult;
import io.capstan.v1.SliceRange;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/** The evaluation of a query on one snapshot. Thread-safe. */
final class QueryResult {
  private final SnapshotQuery query;
  private final ViewReader readViews;
  private final boolean isLocal;

  // Guarded by this.
  private final TransactResult.StepResult[] results;
  private final Set<LogFloor> floors = new LinkedHashSet<>();
  private int firstFailed = Integer.MAX_VALUE;
  private long earliestExpiryMillis = Long.MAX_VALUE;
  private long bytes;

  private QueryResult(SnapshotQuery query, ViewReader readViews) {
    this.query = query;
    this.readViews = (shard, command) -> readViews.send(shard, command).thenApply(this::addFloors);
    this.isLocal = readViews.isLocal();
    this.results = new TransactResult.StepResult[query.steps().size()];
  }

  /** Reads all keys in parallel, and then one range at a time, which bounds the memory. */
  static CompletionStage<QueryResult> of(SnapshotQuery query, ViewReader readViews) {
    QueryResult result = new QueryResult(query, readViews);
    CompletionStage<?> read = ViewCalls.each(query.keys().keySet(), result::readKeys);
    for (var range : query.ranges().entrySet()) {
      read = read.thenCompose(done -> result.readRange(range.getKey(), range.getValue()));
    }
    return read.thenApply(done -> result);
  }

  private CompletionStage<?> readKeys(int shard) {
    List<Integer> positions = query.keys().getOrDefault(shard, List.of());
    var keys = SnapshotCommand.Keys.newBuilder();
    positions.forEach(position -> keys.addKeys(query.key(position)));
    return readViews
        .send(shard, SnapshotCommand.newBuilder().setGet(keys))
        .thenAccept(reply -> {
          for (int i = 0; i < positions.size(); i++) {
            addRow(positions.get(i), reply.getRows(i));
          }
        });
  }

  private CompletionStage<?> readRange(int position, Map<Integer, SliceRange> shards) {
    // A shard needs a second refill only if it skips many rows. A check must reach the end anyway.
    int refillsMax =
        TransactSteps.readsPage(query.steps().get(position))
            ? 2 * shards.size()
            : Integer.MAX_VALUE;
    return new MergedScan(readViews, query.range(position), shards)
        .read(isLocal, refillsMax)
        .thenAccept(page -> addPage(position, page));
  }

  private synchronized SnapshotReply addFloors(SnapshotReply reply) {
    floors.addAll(reply.getFloorsList());
    return reply;
  }

  private synchronized void addRow(int position, GetResult row) {
    Transact.Step step = query.steps().get(position);
    var result = TransactResult.StepResult.newBuilder().setVersion(row.getVersion());
    addExpiry(row.getExpiresAtMillis());
    if (step.hasGet()) {
      addBytes(row.getValue().size());
      result.setRow(row);
    } else if (!holds(step.getCheck(), row)) {
      firstFailed = Math.min(firstFailed, position);
    }
    results[position] = result.build();
  }

  private synchronized void addPage(int position, ScanResult page) {
    Transact.Step step = query.steps().get(position);
    var result = TransactResult.StepResult.newBuilder();
    page.getRowsList().forEach(row -> addExpiry(row.getExpiresAtMillis()));
    if (TransactSteps.readsPage(step)) {
      addBytes(page.getSerializedSize());
      result.setPage(page);
    } else if (!holds(step.getCheckRange(), page)) {
      firstFailed = Math.min(firstFailed, position);
    }
    results[position] = result.build();
  }

  private void addBytes(int added) {
    bytes += added;
    Limits.checkBatchAnswer(bytes);
  }

  private void addExpiry(long millis) {
    if (millis != 0) {
      earliestExpiryMillis = Math.min(earliestExpiryMillis, millis);
    }
  }

  private static boolean holds(Check check, GetResult row) {
    return switch (check.getExpectedCase()) {
      case ABSENT -> !row.getFound();
      case PRESENT -> row.getFound();
      case VERSION -> row.getFound() && row.getVersion().equals(check.getVersion());
      case EXPECTED_VALUE -> row.getFound() && row.getValue().equals(check.getExpectedValue());
      case EXPECTED_NOT_SET -> throw new IllegalArgumentException("a check has no condition");
    };
  }

  private static boolean holds(RangeCheck check, ScanResult page) {
    return check.getRowsCount() == page.getRowsCount()
        && IntStream.range(0, check.getRowsCount())
            .allMatch(i ->
                check.getRows(i).getKey().equals(page.getRows(i).getKey())
                    && check.getRows(i).getVersion().equals(page.getRows(i).getVersion()));
  }

  /** Returns true if a row that was read expires by the given wall-clock time. */
  synchronized boolean expiresBy(long millis) {
    return earliestExpiryMillis <= millis;
  }

  synchronized List<LogFloor> floors() {
    return List.copyOf(floors);
  }

  synchronized boolean isApplied() {
    return firstFailed == Integer.MAX_VALUE;
  }

  synchronized TransactResult.Builder toProto() {
    TransactResult.Builder result = TransactResult.newBuilder();
    return isApplied()
        ? result.setApplied(true).addAllResults(Arrays.asList(results))
        : result.setFailedStep(firstFailed).setFailedVersion(results[firstFailed].getVersion());
  }
}

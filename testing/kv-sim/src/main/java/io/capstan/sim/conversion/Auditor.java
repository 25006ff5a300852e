package io.capstan.sim.conversion;

import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.sim.conversion.model.Read;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A client that scans the result of each swap, and the final rows. It retries until that succeeds.
 */
final class Auditor {
  private static final Duration RETRY_DELAY = Duration.ofMillis(300);

  private final ConvertingRun run;
  private final LibraryUser user;

  Auditor(LibraryUser user) {
    this.run = user.run;
    this.user = user;
  }

  /** Reads the keyspace from any replicas, before later writes hide what a swap has lost. */
  void auditSwap() {
    user.inBackground(
        scan(Rows.KEYSPACE, user.readOptions(Read.Promise.NOTHING), Read.Promise.NOTHING)
            .thenAccept(reads -> reads.forEach(run::record)));
  }

  /** Reads a new copy from any replicas, all of which must have its rows. */
  void auditCopy(String name) {
    long swapped = run.now();
    user.inBackground(
        scan(name, user.readOptions(Read.Promise.NOTHING), Read.Promise.NOTHING)
            .thenAccept(reads -> reads.forEach(read -> run.ledger.readCopy(read, swapped))));
  }

  /**
   * Reads all rows, compares the mirrored counters, and checks that the keyspace accepts writes.
   */
  void auditEnd() {
    RequestOptions strong = RequestOptions.DEFAULT.withLevel(io.capstan.client.Level.STRONG);
    user.inBackground(
        scan(Rows.KEYSPACE, user.readOptions(Read.Promise.CURRENT), Read.Promise.CURRENT)
            .thenAcceptBoth(scan(Rows.PARTNER, strong, Read.Promise.CURRENT), this::compare)
            .thenCompose(compared ->
                untilSuccess(
                    () -> user.client.keyspaceAsync(Rows.KEYSPACE).delete(Rows.bytes("unused"))))
            .thenRun(() -> {}));
  }

  private void compare(List<Read> rows, List<Read> mirrors) {
    rows.forEach(run::record);
    for (String key : Rows.MIRRORED) {
      Read row = rows.get(Rows.ALL.indexOf(key));
      Read mirror = mirrors.get(Rows.ALL.indexOf(key));
      run.verdict.require(
          Objects.equals(row.value(), mirror.value()),
          () ->
              "a transaction changed only one of its keyspaces: compare %s with %s"
                  .formatted(row, mirror));
    }
  }

  /** Returns a read for each of {@link Rows#ALL}. */
  private CompletionStage<List<Read>> scan(
      String keyspace, RequestOptions options, Read.Promise promise) {
    long began = run.now();
    return untilSuccess(() ->
            user.client.keyspaceAsync(keyspace).with(options).scan(ScanRange.all()).remaining())
        .thenApply(page -> {
          Map<String, Row> rows =
              page.rows().stream()
                  .collect(Collectors.toMap(row -> Rows.text(row.key()), row -> row));
          run.verdict.require(
              Rows.ALL.containsAll(rows.keySet()), () -> keyspace + " has a key that nobody wrote");
          return Rows.ALL.stream()
              .map(key -> {
                Optional<Row> row = Optional.ofNullable(rows.get(key));
                return run.read(
                    "a scan of " + keyspace,
                    key,
                    promise,
                    began,
                    row.map(Row::value),
                    row.flatMap(Row::expiresAt));
              })
              .toList();
        });
  }

  private <T> CompletionStage<T> untilSuccess(Supplier<CompletionStage<T>> request) {
    return request
        .get()
        .exceptionallyCompose(failure -> {
          run.verdict.trace(() -> "the audit failed: " + failure);
          return user.sleep(RETRY_DELAY).thenCompose(awake -> untilSuccess(request));
        });
  }
}

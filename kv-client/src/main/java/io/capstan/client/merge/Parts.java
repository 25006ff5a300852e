package io.capstan.client.merge;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Receipt;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.client.Value;
import io.capstan.client.WriteResult;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.runtime.Randoms;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/**
 * The storage of a CRDT as several rows, called parts, for clusters that have not finished the
 * upgrade from release 2 (crdts.md Q10). Each write adds a new part and then deletes the parts that
 * its writer has seen. Unseen parts are therefore never deleted, and a crash between the two steps
 * leaves both old and new parts. Immutable.
 */
record Parts(AsyncKeyspace rows) {
  private static final int DELETE_BATCH_SIZE = 64;
  private static final int TRIES = 3;

  record Part(PartKey key, Value value) {
    private Version version() {
      return Version.parse(value.version());
    }
  }

  /** Reads the parts whose row keys start with {@code prefix}, newest first. */
  CompletionStage<Answer<List<Part>>> read(ByteString key, ByteString prefix) {

    ScanRange range = ScanRange.prefix(prefix.toByteArray()).pageRows(Limits.SCAN_ROWS_MAX);
    ByteString stateRow = new CrdtKey(key, PartKey.Kind.VALUE).row();
    return readPages(
        rows.scanBeside(stateRow.toByteArray(), range), new ArrayList<>(), new ArrayList<>());
  }

  private static CompletionStage<Answer<List<Part>>> readPages(
      Scanner scanner, List<Part> parts, List<Receipt> receipts) {
    return scanner
        .nextPage()
        .thenCompose(page -> {
          for (Row row : page.rows()) {
            PartKey.parse(ByteString.copyFrom(row.key()))
                .ifPresent(key ->
                    parts.add(
                        new Part(key, new Value(row.value(), row.version(), row.expiresAt()))));
          }
          receipts.addAll(page.receipts());
          if (!page.last()) {
            return readPages(scanner, parts, receipts);
          }
          parts.sort(Comparator.comparing(Part::version, Parts::latestFirst));
          return CompletableFuture.completedFuture(new Answer<>(parts, receipts));
        });
  }

  private static int latestFirst(Version a, Version b) {
    return a instanceof Stamp one && b instanceof Stamp other ? other.compareTo(one) : 0;
  }

  /**
   * Writes a new part and deletes the parts that it replaces.
   *
   * @param ttl the time to live, or zero for no expiration
   * @param seen the parts that the writer has seen
   * @return the result of the put; also fails with OUTCOME_UNKNOWN if the new part was written but
   *     old parts may remain
   */
  CompletionStage<Answer<WriteResult.Put>> replace(
      ByteString key,
      PartKey.Kind kind,
      ByteString name,
      byte[] value,
      Duration ttl,
      List<PartKey> seen) {
    byte[] row = PartKey.near(key, kind, name, Randoms.system().nextLong()).row().toByteArray();
    CompletionStage<Answer<WriteResult.Put>> put = rows.put(row, value, ttl);
    return seen.isEmpty()
        ? put
        : put.thenCompose(written -> remove(seen).thenApply(removed -> written))
            .exceptionallyCompose(
                failure -> failed(failure, !put.toCompletableFuture().isCompletedExceptionally()));
  }

  /**
   * Returns the failure of a multi-request write, which retrying a single request cannot complete.
   *
   * @param begun whether some of the write may already have been applied
   */
  private static <T> CompletionStage<T> failed(Throwable failure, boolean begun) {
    CapstanException cause = CapstanException.from(failure);
    String why = cause.error().getMessage();
    return CompletableFuture.failedFuture(
        begun || !cause.failure().definite()
            ? CapstanException.of(
                Failure.OUTCOME_UNKNOWN,
                "the write may have been partly applied; read the key and write it again: " + why)
            : cause);
  }

  CompletionStage<Void> remove(List<PartKey> seen) {
    return remove(seen, TRIES)
        // some may have been deleted
        .exceptionallyCompose(failure -> failed(failure, seen.size() > 1));
  }

  private CompletionStage<Void> remove(List<PartKey> seen, int tries) {
    if (seen.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    int count = Math.min(DELETE_BATCH_SIZE, seen.size());
    return delete(seen.subList(0, count))
        .thenCompose(survivors -> retryRemove(survivors, tries))
        .thenCompose(done -> remove(seen.subList(count, seen.size()), TRIES));
  }

  /** Deletes parts and returns those that survived because their writers' clocks are ahead. */
  private CompletionStage<List<PartKey>> delete(List<PartKey> parts) {
    List<CompletableFuture<Boolean>> superseded =
        parts.stream()
            .map(part ->
                rows.delete(part.row().toByteArray())
                    .thenApply(done -> done.value().superseded())
                    .toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(superseded.toArray(CompletableFuture[]::new))
        .thenApply(done ->
            IntStream.range(0, parts.size())
                .filter(i -> superseded.get(i).join())
                .mapToObj(parts::get)
                .toList());
  }

  /** Retries the deletes after a read, which advances this client's clock past the survivors. */
  private CompletionStage<Void> retryRemove(List<PartKey> survivors, int tries) {
    if (survivors.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    if (tries == 1) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.CLOCK_SKEW, "the clock of another client is ahead"));
    }
    ByteString key = survivors.get(0).key();
    return read(key, PartKey.prefix(key, survivors.get(0).kind()))
        .thenCompose(read -> remove(survivors, tries - 1));
  }

  static List<PartKey> keys(List<Part> parts) {
    return parts.stream().map(Part::key).toList();
  }
}

package io.capstan.server.coordinator.crdt;

import io.capstan.protocol.SizeLimits;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.EventualWrites;
import io.capstan.server.coordinator.eventual.EventualWrites.CompletedWrite;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.version.Stamp;
import java.math.BigInteger;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Additions to a counter that count once per request id (crdts.md Q10). Each is a row whose key
 * contains the id, so a repetition overwrites it. Before the row is folded into the counter, every
 * replica gets a permanent marker, which later repetitions find. Thread-safe.
 */
final class RequestAdditions {
  private final EventualWrites writes;
  private final CrdtSnapshots rows;
  private final Executor workers;

  RequestAdditions(EventualWrites writes, CrdtSnapshots rows, Executor workers) {
    this.writes = writes;
    this.rows = rows;
    this.workers = workers;
  }

  /** Adds an amount. The stamp must have been checked against this node's clock. */
  CompletionStage<CompletedWrite> add(
      EventualContext context, PartKey request, BigInteger amount, Stamp stamp) {
    List<String> replicas = context.replicas(context.key(request.row()).slice());
    return rows.row(context, Part.marker(request).row(), QuorumRule.of(replicas, 1))
        .thenComposeAsync(
            marker ->
                amount(marker)
                    .map(folded -> repeat(context, request, folded, amount, stamp))
                    .orElseGet(() -> store(context, request, amount, stamp)),
            workers);
  }

  /** Stores an addition's row. A keyspace over its size limit accepts only a repetition. */
  private CompletionStage<CompletedWrite> store(
      EventualContext context, PartKey request, BigInteger amount, Stamp stamp) {
    ReplicaKey key = context.key(request.row());
    Row row = new Row(Row.FOLDABLE, 0, stamp, Part.payload(amount));
    if (!context.keyspace().getOverLimit()) {
      return writes.store(context, key, row);
    }
    return rows.row(context, request.row(), EventualWrites.needed(context, key.slice()))
        .thenCompose(first ->
            first.isPresent()
                ? writes.store(context, key, row)
                : CompletableFuture.failedFuture(SizeLimits.refusal(context.keyspace())));
  }

  /** Stores the difference from the folded amount, unless there is none and never was. */
  private CompletionStage<CompletedWrite> repeat(
      EventualContext context, PartKey request, BigInteger folded, BigInteger amount, Stamp stamp) {
    ReplicaKey correction = context.key(Part.correction(request).row());
    QuorumRule needed = EventualWrites.needed(context, correction.slice());
    return rows.row(context, request.row(), needed)
        .thenCombine(
            rows.row(context, correction.key(), needed),
            (original, corrected) -> {
              BigInteger difference = amount.subtract(amount(original).orElse(folded));
              return difference.signum() == 0 && amount(corrected).isEmpty()
                  ? CompletableFuture.completedFuture(
                      new CompletedWrite(
                          correction.slice(),
                          needed.size(),
                          new WriteResult(Set.of(), Set.of(), false, true),
                          true))
                  : writes.store(context, correction, Row.of(stamp, Part.payload(difference)));
            })
        .thenCompose(Function.identity());
  }

  private static Optional<BigInteger> amount(Optional<Row> row) {
    return row.flatMap(found -> Part.number(found.payload()));
  }
}

package io.capstan.server.coordinator.crdt;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.CrdtState;
import io.capstan.protocol.Feature;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.KeySlices;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.eventual.EventualWrites;
import io.capstan.server.coordinator.eventual.EventualWrites.CompletedWrite;
import io.capstan.server.coordinator.eventual.RequestQuorum;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Counters;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.version.Stamp;
import java.math.BigInteger;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Puts and deletes of part rows, which come from clients of release 2, range deletions and
 * restores. Scans present a CRDT's state as parts, so a write to such a part must change the state
 * (crdts.md Q10). No limit of CRDTs applies. Thread-safe.
 */
final class LegacyPartWrites {
  private final EventualWrites writes;
  private final CrdtWrites updates;
  private final RequestAdditions requests;
  private final CrdtSnapshots rows;

  LegacyPartWrites(
      EventualWrites writes, CrdtWrites updates, RequestAdditions requests, CrdtSnapshots rows) {
    this.writes = writes;
    this.updates = updates;
    this.requests = requests;
    this.rows = rows;
  }

  CompletionStage<OperationResponse> write(EventualContext context, PartKey part) {
    ReplicaKey key = context.key(part.row());
    if (!context.state().supports(Feature.CRDT_STATES)
        || key.slice() != KeySlices.ofUserKey(context.keyspace(), part.key())) {
      return writes.write(context);
    }
    Operation operation = context.request().operation();
    if (part.kind() == PartKey.Kind.FOLDED_REQUEST) {
      return operation.hasPut() ? restoreMarker(context, part) : writes.write(context);
    }
    CrdtKey crdt = new CrdtKey(part.key(), part.kind());
    if (!crdt.isCounter()) {
      return operation.hasPut() ? putEntry(context, crdt, part) : deleteEntry(context, crdt, part);
    }
    boolean isShare = part.equals(Part.share(part.key()));
    if (operation.hasDelete()) {
      if (isShare) {
        return deleteCounter(context, crdt, key);
      }
      return Part.isRequest(part) || Part.isCorrection(part)
          ? deleteRequest(context, crdt, part)
          : writes.write(context);
    }
    BigInteger amount = Part.number(operation.getPut().getValue()).orElse(null);
    if (amount == null
        || operation.getPut().getTtlMillis() != 0
        || !(isShare || Part.isRequest(part))) {
      return writes.write(context);
    }
    Stamp stamp = writes.stamp(context, key);
    return isShare
        ? putShare(context, crdt, key, amount, stamp)
        : requests
            .add(context, part, amount, stamp)
            .thenApply(written ->
                CrdtWrites.response(context, context.key(crdt.row()), stamp, written, false));
  }

  /**
   * Stores a part, and reports it as superseded if the state has removed its id. The removal has to
   * win, because the put may be a delayed retry from a client of release 2.
   */
  private CompletionStage<OperationResponse> putEntry(
      EventualContext context, CrdtKey crdt, PartKey part) {
    return writes
        .write(context)
        .thenCombine(
            // The lookup must not fail the write.
            view(context, crdt)
                .handle((view, failure) ->
                    failure == null && Entries.isRemoved(view.state(), part.id())),
            (response, isRemoved) -> isRemoved ? asSuperseded(response) : response);
  }

  private static OperationResponse asSuperseded(OperationResponse put) {
    Outcome.Builder outcome = put.outcome().toBuilder();
    outcome.getPutBuilder().setSuperseded(true);
    return new OperationResponse(put.header(), outcome.build());
  }

  /**
   * Sets the amount that a counter's share shows. A repeated attempt keeps the row of the first
   * one, because the state may include later additions by then.
   */
  private CompletionStage<OperationResponse> putShare(
      EventualContext context, CrdtKey crdt, ReplicaKey share, BigInteger amount, Stamp stamp) {
    return view(context, crdt)
        .thenApply(view -> Row.of(stamp, Part.payload(view.storedShare(amount))))
        .thenCompose(computed ->
            rows.row(context, share.key(), needed(context, crdt))
                .thenApply(
                    stored -> stored.filter(row -> row.version().equals(stamp)).orElse(computed)))
        .thenCompose(row -> writes.write(context, share, row));
  }

  /** Deletes the stored part if there is one, and otherwise removes the entry from the state. */
  private CompletionStage<OperationResponse> deleteEntry(
      EventualContext context, CrdtKey crdt, PartKey part) {
    Stamp stamp = writes.stamp(context, context.key(part.row()));
    CrdtState removal = Entries.removal(List.of(part.id()), stamp.time().millis());
    return view(context, crdt)
        .thenApply(view -> !view.parts(List.of(), part::equals).isEmpty())
        .thenCombine(
            rows.row(context, part.row(), needed(context, crdt)),
            (inState, stored) -> {
              if (stored.isPresent() && !inState) {
                return writes.write(context);
              }
              // The state's removal also hides a stored part with this id.
              return merge(context, crdt, removal, stamp, inState);
            })
        .thenCompose(Function.identity());
  }

  /**
   * Subtracts a counter's value, unless another attempt or a later deletion has left a tombstone in
   * the share. The share is read last, so that an attempt that observes an addition from after the
   * acknowledgment also finds the tombstone.
   */
  private CompletionStage<OperationResponse> deleteCounter(
      EventualContext context, CrdtKey crdt, ReplicaKey share) {
    Stamp stamp = writes.stamp(context, share);
    QuorumRule needed = needed(context, crdt);
    return rows.read(context, crdt, crdt.prefix(), needed, RequestQuorum.ofWrite(context))
        .thenCompose(found ->
            rows.row(context, share.key(), needed)
                .thenCompose(stored ->
                    found.view().state().hasCounter() && compare(stored, stamp) < 0
                        ? subtractAll(context, crdt, found, stamp)
                        : writes.write(context)));
  }

  /** Subtracts what a read of a counter found, and then writes the request's tombstone. */
  private CompletionStage<OperationResponse> subtractAll(
      EventualContext context, CrdtKey crdt, CrdtSnapshots.Snapshot found, Stamp stamp) {
    CounterState observed = found.view().observed(found.stored(), stamp.time().millis());
    return merge(context, crdt, Counters.deletion(observed), stamp, true)
        .thenCompose(merged ->
            CompletableFuture.completedFuture(context)
                .thenCompose(writes::write)
                .handle((written, failure) -> {
                  if (failure != null) {
                    throw CapstanException.of(
                        Failure.OUTCOME_UNKNOWN,
                        "the counter was deleted, but its tombstone was not acknowledged: "
                            + CapstanException.from(failure).error().getMessage());
                  }
                  return merged;
                }));
  }

  /** Compares the stamp of a stored row with another. A missing row is earlier. */
  private static int compare(Optional<Row> stored, Stamp stamp) {
    return stored.map(row -> LastWriteWins.stamp(row).compareTo(stamp)).orElse(-1);
  }

  /**
   * Subtracts an addition with a request id, or its correction. A tombstone would race with the
   * fold of the row and with a deletion of the counter that has observed it, and would let a
   * repetition write the correction again.
   */
  private CompletionStage<OperationResponse> deleteRequest(
      EventualContext context, CrdtKey crdt, PartKey key) {
    Stamp stamp = writes.stamp(context, context.key(key.row()));
    return rows.row(context, key.row(), needed(context, crdt))
        .thenCompose(stored -> {
          if (stored.filter(LegacyPartWrites::isNeverFolded).isPresent()) {
            return writes.write(context);
          }
          Optional<Row> live = stored.filter(row -> !row.isDeleted());
          return compare(live, stamp) > 0
              ? CompletableFuture.completedFuture(supersededDelete(context, crdt, stamp))
              : subtract(
                  context, crdt, live.map(row -> new Part(key, row)).stream().toList(), stamp);
        });
  }

  private static boolean isNeverFolded(Row row) {
    return row.expiryMillis() != 0 || (!row.isDeleted() && Part.number(row.payload()).isEmpty());
  }

  /** Returns the response to a delete that wrote nothing, because its row has a later stamp. */
  private static OperationResponse supersededDelete(
      EventualContext context, CrdtKey crdt, Stamp stamp) {
    ReplicaKey key = context.key(crdt.row());
    WriteResult lost = new WriteResult(Set.of(), Set.of(), true, true);
    CompletedWrite nothing =
        new CompletedWrite(key.slice(), needed(context, crdt).size(), lost, true);
    return CrdtWrites.response(context, key, stamp, nothing, true);
  }

  /**
   * Writes a marker from a backup, whose share includes the amount, and subtracts any row of it.
   */
  private CompletionStage<OperationResponse> restoreMarker(
      EventualContext context, PartKey marker) {
    CrdtKey counter = new CrdtKey(marker.key(), PartKey.Kind.COUNT);
    PartKey request = Part.request(marker.key(), marker.name());
    Stamp stamp = writes.stamp(context, context.key(marker.row()));
    return rows.row(context, request.row(), needed(context, counter))
        .thenCompose(stored -> {
          List<Part> found =
              stored.map(row -> new Part(request, row)).filter(Part::isRequest).stream().toList();
          return found.isEmpty()
              ? writes.write(context)
              : subtract(context, counter, found, stamp).thenCompose(done -> writes.write(context));
        });
  }

  private CompletionStage<OperationResponse> subtract(
      EventualContext context, CrdtKey counter, List<Part> requests, Stamp stamp) {
    CounterState observed = new PartView(counter, null).observed(requests, stamp.time().millis());
    return merge(context, counter, Counters.deletion(observed), stamp, !requests.isEmpty());
  }

  private CompletionStage<OperationResponse> merge(
      EventualContext context, CrdtKey crdt, CrdtState update, Stamp stamp, boolean existed) {
    ReplicaKey key = context.key(crdt.row());
    return updates
        .merge(context, key, update)
        .thenApply(written -> CrdtWrites.response(context, key, stamp, written, existed));
  }

  private CompletionStage<PartView> view(EventualContext context, CrdtKey crdt) {
    return rows.view(context, crdt, needed(context, crdt));
  }

  /** Returns the write quorum, so that reading first does not make a write less available. */
  private static QuorumRule needed(EventualContext context, CrdtKey crdt) {
    return EventualWrites.needed(context, context.key(crdt.key()).slice());
  }
}

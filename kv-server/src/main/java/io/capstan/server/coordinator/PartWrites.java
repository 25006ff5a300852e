package io.capstan.server.coordinator;

import io.capstan.log.v1.CounterState;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Counters;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import io.capstan.server.replication.quorum.ReplicaKey;
import io.capstan.v1.Operation;
import io.capstan.version.Stamp;
import java.math.BigInteger;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Puts and deletes of part rows, which come from clients of release 2, range deletions and
 * restores. Scans present a CRDT's state as parts, so a write to such a part must change the state
 * (protocols.md Q10). No limit of CRDTs applies. Thread-safe.
 */
final class PartWrites {
  private final EventualWrites writes;
  private final CrdtWrites updates;
  private final RequestAdditions requests;
  private final CrdtSnapshots rows;
  private final Executor workers;

  PartWrites(
      EventualWrites writes,
      CrdtWrites updates,
      RequestAdditions requests,
      CrdtSnapshots rows,
      Executor workers) {
    this.writes = writes;
    this.updates = updates;
    this.requests = requests;
    this.rows = rows;
    this.workers = workers;
  }

  CompletionStage<Response> write(EventualContext context, PartKey part) {
    ReplicaKey key = context.key(part.row());
    if (!context.state().hasFormat9() || key.slice() != Token.sliceOf(part.key().toByteArray())) {

      return writes.write(context);
    }
    Operation operation = context.request().operation();
    if (part.kind() == PartKey.Kind.FOLDED_REQUEST) {
      return operation.hasPut() ? restoreMarker(context, part) : writes.write(context);
    }
    CrdtKey crdt = new CrdtKey(part.key(), part.kind());
    if (!crdt.isCounter()) {
      return operation.hasPut() ? writes.write(context) : deleteEntry(context, crdt, part);
    }
    boolean isShare = part.equals(Part.share(part.key()));
    if (operation.hasDelete()) {
      if (isShare) {
        return deleteCounter(context, crdt, key);
      }
      return Part.isRequest(part) ? deleteRequest(context, crdt, part) : writes.write(context);
    }
    BigInteger amount = Part.number(operation.getPut().getValue()).orElse(null);
    if (amount == null
        || operation.getPut().getTtlMillis() != 0
        || !(isShare || Part.isRequest(part))) {
      return writes.write(context);
    }
    Stamp stamp = writes.stamp(context, key);
    return isShare
        ? view(context, crdt)
            .thenCompose(
                view ->
                    writes.write(
                        context, key, Row.of(stamp, Part.payload(view.storedShare(amount)))))
        : requests
            .add(context, part, amount, stamp)
            .thenApply(
                written ->
                    CrdtWrites.response(context, context.key(crdt.row()), stamp, written, false));
  }

  /** Deletes the stored part if there is one, and otherwise removes the entry from the state. */
  private CompletionStage<Response> deleteEntry(
      EventualContext context, CrdtKey crdt, PartKey part) {
    Stamp stamp = writes.stamp(context, context.key(part.row()));
    CrdtState removal = Entries.removal(List.of(part.id()), stamp.time().millis());
    return view(context, crdt)
        .thenCombine(
            rows.row(context, part.row(), needed(context, crdt)),
            (view, stored) -> {
              boolean inState = !view.parts(List.of(), part::equals).isEmpty();
              if (stored.isPresent() && !inState) {
                return writes.write(context);
              }
              // The state's removal also hides a stored part with this id.
              return merge(context, crdt, removal, stamp, inState);
            })
        .thenCompose(Function.identity());
  }

  private CompletionStage<Response> deleteCounter(
      EventualContext context, CrdtKey crdt, ReplicaKey share) {
    Stamp stamp = writes.stamp(context, share);
    return rows.read(context, crdt, crdt.prefix(), needed(context, crdt))
        .thenCompose(
            found -> {
              CrdtState state = found.view().state();
              return state.hasCounter()
                  ? merge(
                      context,
                      crdt,
                      Counters.deletion(
                          found.view().observed(found.stored(), stamp.time().millis())),
                      stamp,
                      true)
                  : writes.write(context);
            });
  }

  /**
   * Subtracts an addition with a request id. A tombstone would race with the fold of the row, and
   * with a deletion of the counter that has observed it.
   */
  private CompletionStage<Response> deleteRequest(
      EventualContext context, CrdtKey crdt, PartKey key) {
    Stamp stamp = writes.stamp(context, context.key(key.row()));
    return rows.row(context, key.row(), needed(context, crdt))
        .thenCompose(
            stored -> {
              if (stored
                  .filter(
                      row ->
                          row.expiryMillis() != 0
                              || (!row.isDeleted() && Part.number(row.payload()).isEmpty()))
                  .isPresent()) {
                return writes.write(context); // never folded
              }
              List<Part> found =
                  stored.map(row -> new Part(key, row)).filter(Part::isRequest).stream().toList();
              return subtract(context, crdt, found, stamp);
            });
  }

  /**
   * Writes a marker from a backup, whose share includes the amount, and subtracts any row of it.
   */
  private CompletionStage<Response> restoreMarker(EventualContext context, PartKey marker) {
    CrdtKey counter = new CrdtKey(marker.key(), PartKey.Kind.COUNT);
    PartKey request = Part.request(marker.key(), marker.name());
    Stamp stamp = writes.stamp(context, context.key(marker.row()));
    return rows.row(context, request.row(), needed(context, counter))
        .thenCompose(
            stored -> {
              List<Part> found =
                  stored.map(row -> new Part(request, row)).filter(Part::isRequest).stream()
                      .toList();
              return found.isEmpty()
                  ? writes.write(context)
                  : subtract(context, counter, found, stamp)
                      .thenCompose(done -> writes.write(context));
            });
  }

  private CompletionStage<Response> subtract(
      EventualContext context, CrdtKey counter, List<Part> requests, Stamp stamp) {
    CounterState observed = new PartView(counter, null).observed(requests, stamp.time().millis());
    return merge(context, counter, Counters.deletion(observed), stamp, !requests.isEmpty());
  }

  private CompletionStage<Response> merge(
      EventualContext context, CrdtKey crdt, CrdtState update, Stamp stamp, boolean existed) {
    ReplicaKey key = context.key(crdt.row());
    return updates
        .merge(context, key, update)
        .thenApply(written -> CrdtWrites.response(context, key, stamp, written, existed));
  }

  private CompletionStage<PartView> view(EventualContext context, CrdtKey crdt) {
    return rows.row(context, crdt.row(), needed(context, crdt))
        .thenApplyAsync(state -> new PartView(crdt, state.orElse(null)), workers);
  }

  /** Returns the write quorum, so that reading first does not make a write less available. */
  private static int needed(EventualContext context, CrdtKey crdt) {
    return EventualWrites.needed(context, context.replicas(context.key(crdt.key()).slice()).size());
  }
}

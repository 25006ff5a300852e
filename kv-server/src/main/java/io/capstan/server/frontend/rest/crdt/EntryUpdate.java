package io.capstan.server.frontend.rest.crdt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.crdt.EntryIds;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.v1.CrdtRemoval;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.CrdtValue;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.PutResult;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * An update of one element or field: a read of its entries, and a write that replaces them.
 *
 * <p>An idempotency key determines the write's stamp and the new entry's id, and the write replaces
 * only earlier entries. A retry therefore neither undoes a later write nor restores its own entry
 * after a removal (idempotency.md Q15).
 */
record EntryUpdate(CrdtCall crdt, ByteString name) {
  /** The ids of the entries to replace, and whether a later entry remains. */
  private record Observed(List<Long> ids, boolean superseded) {}

  CompletionStage<WebResponse> put(EntryIds ids) {
    Optional<Stamp> stamp = stamp(addition(CrdtUpdate.Add.newBuilder().setName(name)));
    return observe(stamp)
        .thenCompose(
            seen -> {
              CrdtUpdate.Add.Builder add =
                  stamp.isPresent()
                      ? EntryIds.of(stamp.get(), crdt.key(), name)
                      : ids.next(crdt.call().keyspaceName(), crdt.key(), name);
              return write(addition(add.addAllReplaces(seen.ids)), stamp)
                  .thenApply(outcome -> stored(outcome.getPut(), seen));
            });
  }

  CompletionStage<WebResponse> remove() {
    Optional<Stamp> stamp = stamp(crdt.removal(CrdtRemoval.newBuilder()));
    return observe(stamp)
        .thenCompose(
            seen ->
                seen.ids.isEmpty()
                    ? completedFuture(removed(seen))
                    : write(crdt.removal(CrdtRemoval.newBuilder().addAllIds(seen.ids)), stamp)
                        .thenApply(outcome -> removed(seen)));
  }

  private Operation addition(CrdtUpdate.Add.Builder add) {
    return crdt.update(CrdtUpdate.newBuilder().setAdd(add));
  }

  /** Returns the stamp of a keyed update, given the part of it that every attempt has in common. */
  private Optional<Stamp> stamp(Operation content) {
    return crdt.call()
        .idempotencyKey()
        .map(key -> IdempotencyKeys.stamp(crdt.call().keyspace(), key, content));
  }

  private CompletionStage<Observed> observe(Optional<Stamp> own) {
    Optional<Stamp> session = crdt.call().session().latestStamp();
    return crdt.entries(name, false)
        .thenApply(
            entries -> {
              List<Long> earlier = new ArrayList<>();
              boolean superseded = false;
              for (CrdtValue.Entry entry : entries) {
                Stamp stamp = CrdtCall.stamp(entry);
                int order = own.map(stamp::compareTo).orElse(-1);
                if (order < 0) {
                  earlier.add(entry.getId());
                } else if (order > 0) {
                  requireUnseen(stamp, session);
                  superseded = true;
                }
              }
              return new Observed(earlier, superseded);
            });
  }

  /** Refuses a write that would lose to an entry that its session may have seen. */
  private static void requireUnseen(Stamp entry, Optional<Stamp> session) {
    if (session.isPresent() && session.get().compareTo(entry) >= 0) {
      throw CapstanException.of(
          Failure.STAMP_TOO_OLD,
          "the element or field was written after the time of the idempotency key, so this attempt wrote nothing and any earlier attempt is superseded; to overwrite it, use a new key");
    }
  }

  private CompletionStage<Outcome> write(Operation update, Optional<Stamp> stamp) {
    return crdt.call()
        .write(
            update,
            (header, key) -> header.setStamp(ByteString.copyFrom(stamp.orElseThrow().toBytes())));
  }

  private static WebResponse stored(PutResult put, Observed seen) {
    return Json.response(
        200,
        json -> {
          Json.version(json, put.getVersion());
          json.field("superseded", seen.superseded);
        });
  }

  private static WebResponse removed(Observed seen) {
    boolean existed = seen.superseded || !seen.ids.isEmpty();
    return Json.response(
        200, json -> json.field("superseded", seen.superseded).field("existed", existed));
  }
}

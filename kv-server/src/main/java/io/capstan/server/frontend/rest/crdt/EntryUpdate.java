package io.capstan.server.frontend.rest.crdt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.crdt.EntryIds;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.v1.CrdtRemoval;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.CrdtValue;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.PutResult;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * An update of one element or field: a read of its entries, and a write that replaces them.
 *
 * <p>A node cannot tell a retry from a first attempt, so a keyed update replaces the entries of the
 * caller's context instead. Every attempt is then the same write, and the read serves only the
 * session check and the response (idempotency.md Q15).
 */
record EntryUpdate(CrdtCall crdt, ByteString name) {
  /** The stamp of a keyed update, and the ids of the entries that it replaces. */
  private record Keyed(Stamp stamp, List<Long> ids) {}

  /** The ids to replace, the stamps of the other entries, and whether there was any entry. */
  private record Observed(List<Long> ids, List<Stamp> remaining, boolean existed) {}

  CompletionStage<WebResponse> put(EntryIds ids) {
    Optional<Keyed> keyed =
        keyed(replaced -> addition(CrdtUpdate.Add.newBuilder().setName(name), replaced));
    Optional<Stamp> stamp = keyed.map(Keyed::stamp);
    return observe(keyed)
        .thenCompose(seen -> {
          CrdtUpdate.Add.Builder add =
              stamp.isPresent()
                  ? EntryIds.of(stamp.get(), crdt.key(), name)
                  : ids.next(crdt.call().keyspaceName(), crdt.key(), name);
          boolean superseded =
              stamp.isPresent()
                  && seen.remaining.stream().anyMatch(other -> other.compareTo(stamp.get()) > 0);
          return write(addition(add, seen.ids), stamp)
              .thenApply(outcome -> stored(outcome.getPut(), superseded));
        });
  }

  CompletionStage<WebResponse> remove() {
    Optional<Keyed> keyed = keyed(this::removal);
    return observe(keyed)
        .thenCompose(seen ->
            seen.ids.isEmpty()
                ? completedFuture(removed(seen))
                : write(removal(seen.ids), keyed.map(Keyed::stamp))
                    .thenApply(outcome -> removed(seen)));
  }

  private Operation addition(CrdtUpdate.Add.Builder add, List<Long> replaced) {
    return crdt.update(CrdtUpdate.newBuilder().setAdd(add.addAllReplaces(replaced)));
  }

  private Operation removal(List<Long> ids) {
    return crdt.removal(CrdtRemoval.newBuilder().addAllIds(ids));
  }

  /** Parses the key and the context, given the operation that replaces a list of ids. */
  private Optional<Keyed> keyed(Function<List<Long>, Operation> operation) {
    Call call = crdt.call();
    Optional<String> key = call.idempotencyKey();
    Optional<String> token = Call.onlyHeader(call.request, EntryContext.HEADER);
    Errors.require(
        key.isPresent() == token.isPresent(),
        "Idempotency-Key and Capstan-Context need each other in sets and maps; GET the element or field once, and send that response's Capstan-Context with every attempt, even if its status was 404");
    if (key.isEmpty()) {
      return Optional.empty();
    }
    EntryContext context = EntryContext.parse(token.orElseThrow(), crdt, name);
    Stamp stamp = IdempotencyKeys.stamp(call.keyspace(), key.get(), operation.apply(context.ids()));
    // Folding discards removals by their time, so a removal must not predate its entry.
    if (stamp.time().millis() < context.latestMillis()) {
      throw CapstanException.of(
          Failure.STAMP_TOO_OLD,
          "the idempotency key is older than a write in Capstan-Context, so nothing was written; create a new key after the GET, and check the client's clock");
    }
    return Optional.of(new Keyed(stamp, context.ids()));
  }

  private CompletionStage<Observed> observe(Optional<Keyed> keyed) {
    Optional<Stamp> session = crdt.call().session().latestStamp();
    return crdt.entries(name, false)
        .thenApply(entries -> {
          if (keyed.isEmpty()) {
            List<Long> all = entries.stream().map(CrdtValue.Entry::getId).toList();
            return new Observed(all, List.of(), !all.isEmpty());
          }
          Keyed own = keyed.get();
          List<Stamp> remaining =
              entries.stream()
                  .filter(entry -> !own.ids.contains(entry.getId()))
                  .map(CrdtCall::stamp)
                  .toList();
          remaining.stream()
              .filter(other -> other.compareTo(own.stamp) > 0)
              .forEach(later -> requireUnseen(later, session));
          return new Observed(own.ids, remaining, !entries.isEmpty());
        });
  }

  /** Refuses a write that would lose to an entry that its session may have seen. */
  private static void requireUnseen(Stamp entry, Optional<Stamp> session) {
    if (session.isPresent() && session.get().compareTo(entry) >= 0) {
      throw CapstanException.of(
          Failure.STAMP_TOO_OLD,
          "the element or field was written after the time of the idempotency key, so this attempt wrote nothing and any earlier attempt is superseded; to overwrite it, use a new context and key");
    }
  }

  private CompletionStage<Outcome> write(Operation update, Optional<Stamp> stamp) {
    return crdt.call()
        .write(
            update,
            (header, key) -> header.setStamp(ByteString.copyFrom(stamp.orElseThrow().toBytes())));
  }

  private static WebResponse stored(PutResult put, boolean superseded) {
    return Json.response(
        200,
        json -> {
          Json.version(json, put.getVersion());
          json.field("superseded", superseded);
        });
  }

  private static WebResponse removed(Observed seen) {
    boolean superseded = !seen.remaining.isEmpty();
    return Json.response(
        200, json -> json.field("superseded", superseded).field("existed", seen.existed));
  }
}

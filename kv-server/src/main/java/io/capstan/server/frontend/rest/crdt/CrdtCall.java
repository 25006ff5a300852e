package io.capstan.server.frontend.rest.crdt;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.protocol.Feature;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.KeySlices;
import io.capstan.ring.PartKey;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.v1.CrdtRead;
import io.capstan.v1.CrdtRemoval;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.CrdtValue;
import io.capstan.v1.Delete;
import io.capstan.v1.DeleteResult;
import io.capstan.v1.Get;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Put;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The protocol operations of one request on one CRDT (crdts.md Q10). */
public record CrdtCall(Call call, CrdtKey key) {
  /** Returns the CRDT that a request names, or throws if its keyspace cannot have one. */
  static CrdtCall of(Call call, PartKey.Kind kind) {
    CrdtKey key = new CrdtKey(call.key(), kind);
    if (!call.bindKeyspace().getSiblings()) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' has no counters, sets or maps; use an EVENTUAL keyspace with siblings%s"
              .formatted(
                  call.keyspaceName(),
                  key.isCounter() ? ", or /increment in a STRONG keyspace" : ""));
    }
    call.backend.state().require(Feature.CRDT_STATES);
    return new CrdtCall(call, key);
  }

  CompletionStage<CrdtValue> read(CrdtRead.Builder read) {
    Get.Builder get = Get.newBuilder().setKey(key.row()).setCrdt(read);
    return call.execute(Operation.newBuilder().setGet(get).build())
        .thenApply(outcome -> outcome.getGet().getCrdt());
  }

  /** Reads the entries of an element or field or, for null, all entries, in no particular order. */
  CompletionStage<List<CrdtValue.Entry>> entries(@Nullable ByteString name, boolean needsValues) {
    Scan.Builder scan =
        Scan.newBuilder()
            .setPrefix(name == null ? key.prefix() : PartKey.prefix(key.key(), key.kind(), name))
            .setKeysOnly(!needsValues)
            .addSlices(KeySlices.of(call.keyspace().getIncarnation(), key));
    return read(name == null ? CrdtRead.newBuilder() : CrdtRead.newBuilder().setName(name))
        .thenCompose(value ->
            value.getTooLarge()
                ? scan(scan, new ArrayList<>())
                : completedFuture(value.getEntriesList()));
  }

  /** Collects the entries of a CRDT that concurrent updates have made too large for one read. */
  private CompletionStage<List<CrdtValue.Entry>> scan(
      Scan.Builder rest, List<CrdtValue.Entry> entries) {
    return call.execute(Operation.newBuilder().setScan(rest).build())
        .thenApply(Outcome::getScan)
        .thenCompose(page -> {
          call.reserve(page.getSerializedSize());
          for (ScanResult.Row row : page.getRowsList()) {
            PartKey.parse(row.getKey()).ifPresent(part -> entries.add(entry(part, row)));
          }
          return page.getNext().isEmpty()
              ? completedFuture(entries)
              : scan(rest.setStart(page.getNext()), entries);
        });
  }

  private static CrdtValue.Entry entry(PartKey part, ScanResult.Row row) {
    return CrdtValue.Entry.newBuilder()
        .setId(part.id())
        .setName(part.name())
        .setValue(row.getValue())
        .setVersion(row.getVersion())
        .setExpiresAtMillis(row.getExpiresAtMillis())
        .build();
  }

  static Stamp stamp(CrdtValue.Entry entry) {
    return (Stamp) Version.parse(entry.getVersion().toByteArray());
  }

  /** Returns a put of the CRDT, with the request's body and TTL. */
  Operation update(CrdtUpdate.Builder update) {
    Put.Builder put =
        Put.newBuilder()
            .setKey(key.row())
            .setCrdt(update)
            .setValue(call.request.body())
            .setTtlMillis(call.query.millis("ttl", Limits.TTL_MILLIS_MAX));
    return Operation.newBuilder().setPut(put).build();
  }

  Operation removal(CrdtRemoval.Builder removal) {
    return Operation.newBuilder()
        .setDelete(Delete.newBuilder().setKey(key.row()).setCrdt(removal))
        .build();
  }

  /** Deletes a counter by reading it and subtracting what the read observed. */
  CompletionStage<DeleteResult> reset() {
    return read(CrdtRead.newBuilder().setWantContext(true))
        .thenCompose(value ->
            value.getContext().isEmpty()
                ? completedFuture(DeleteResult.getDefaultInstance())
                : remove(CrdtRemoval.newBuilder().setContext(value.getContext())));
  }

  /** Removes the entries that a scan has listed as rows, or all of a counter. */
  public CompletionStage<DeleteResult> deleteRows(List<PartKey> rows) {
    return key.isCounter()
        ? reset()
        : remove(CrdtRemoval.newBuilder().addAllIds(rows.stream().map(PartKey::id).toList()));
  }

  private CompletionStage<DeleteResult> remove(CrdtRemoval.Builder removal) {
    return call.write(removal(removal)).thenApply(Outcome::getDelete);
  }
}

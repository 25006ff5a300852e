package io.capstan.server.frontend.rest.rows;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.gateway.SnapshotScans;
import io.capstan.server.frontend.http.BodyBuffer;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.server.frontend.rest.rows.Cursors.Purpose;
import io.capstan.util.JsonWriter;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Operation;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.QueryRequest;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanKeyspaceRequest;
import io.capstan.v1.ScanResult;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** A page of a scan of a whole keyspace, or of a query of an index. */
public final class ScanRoute {
  /** The time for which a client that has lost the last page can still use its cursor. */
  private static final Duration RETRY_PERIOD = Duration.ofSeconds(30);

  private final Call call;
  private final BulkWork work;
  private final int limit;
  private final boolean keysOnly;
  private final int holdMillis;

  public ScanRoute(Call call, BulkWork work) {
    this.call = call;
    this.work = work;
    limit = (int) call.query.integer("limit", 1, Limits.SCAN_ROWS_MAX, Limits.SCAN_ROWS_MAX);
    keysOnly = call.query.flag("keys_only");
    holdMillis = (int) call.query.millis("snapshot", Limits.SNAPSHOT_MILLIS_MAX);
  }

  public CompletionStage<WebResponse> scan() {
    return acrossConversions(this::scanPage);
  }

  public CompletionStage<WebResponse> query() {
    return acrossConversions(this::queryPage);
  }

  /**
   * Lets a cursor without a snapshot continue although the request names a converted incarnation.
   */
  private CompletionStage<WebResponse> acrossConversions(
      Supplier<CompletionStage<WebResponse>> page) {
    if (holdMillis != 0 || !Cursors.continuesWithoutSnapshot(call)) {
      return page.get();
    }
    return CompletableFuture.completedFuture(page)
        .thenCompose(Supplier::get)
        .exceptionallyCompose(failure ->
            CapstanException.from(failure).failure() == Failure.KEYSPACE_GONE
                    && call.followConversion()
                ? acrossConversions(page)
                : CompletableFuture.failedFuture(failure));
  }

  private CompletionStage<WebResponse> scanPage() {
    boolean reverse = call.query.flag("reverse");
    PagedRange range = PagedRange.of(call, reverse ? Purpose.REVERSE_SCAN : Purpose.SCAN);
    Cursors cursors = range.cursors();
    Scan scan =
        range.resume(call.query.text("cursor")).setLimit(limit).setKeysOnly(keysOnly).build();
    if (!isHeld(cursors)) {
      return latest(cursors, () -> call.scan(scan, reverse).thenApply(Outcome::getScan));
    }
    var request =
        ScanKeyspaceRequest.newBuilder()
            .setScan(scan)
            .setReverse(reverse)
            .setHoldMillis(holdMillis)
            .setProvisional(call.query.flag("provisional"))
            .setSnapshot(cursors.snapshot());
    return held(
        cursors,
        KindCase.SCAN,
        header -> SnapshotScans.held(call.backend.state(), request.setHeader(header).build()));
  }

  private CompletionStage<WebResponse> queryPage() {
    IndexQuery selection = QueryParser.parse(call);
    // The bounds may move between pages, as "an hour ago" does.
    ByteString fixed = selection.toBuilder().clearStart().clearEnd().build().toByteString();
    Cursors cursors = Cursors.of(call, Purpose.QUERY, fixed);
    String cursor = call.query.text("cursor");
    ByteString after = cursor.isEmpty() ? ByteString.EMPTY : cursors.bound(cursor);
    IndexQuery query =
        selection.toBuilder().setAfter(after).setLimit(limit).setKeysOnly(keysOnly).build();
    if (!isHeld(cursors)) {
      Operation read = Operation.newBuilder().setQuery(query).build();
      return latest(cursors, () -> call.execute(read).thenApply(Outcome::getQuery));
    }
    var request =
        QueryRequest.newBuilder()
            .setQuery(query)
            .setHoldMillis(holdMillis)
            .setProvisional(call.query.flag("provisional"))
            .setSnapshot(cursors.snapshot());
    return held(
        cursors,
        KindCase.QUERY,
        header -> SnapshotScans.held(call.backend.state(), request.setHeader(header).build()));
  }

  private boolean isHeld(Cursors cursors) {
    return holdMillis != 0 || !cursors.snapshot().isEmpty();
  }

  private CompletionStage<WebResponse> latest(
      Cursors cursors, Supplier<CompletionStage<ScanResult>> read) {
    return work.read(call, () -> read.get().thenApply(page -> page(cursors, page)));
  }

  private CompletionStage<WebResponse> held(
      Cursors cursors, KindCase kind, Function<OperationHeader, Operation> read) {
    return work.readStrong(
        call,
        () -> call.execute(kind, read).thenApply(done -> body -> heldPage(cursors, done, body)));
  }

  /**
   * Encodes a page, and releases its snapshot unless the client has a cursor with which to continue
   * or retry.
   */
  private WebResponse heldPage(Cursors cursors, Outcome outcome, BodyBuffer body) {
    ByteString snapshot = SnapshotScans.snapshot(cursors.snapshot(), outcome);
    ScanResult page = SnapshotRequests.page(outcome);
    boolean needed = !cursors.snapshot().isEmpty();
    try {
      WebResponse response = Json.response(200, page(cursors.in(snapshot), page), body);
      needed = !page.getNext().isEmpty();
      return response;
    } finally {
      if (!needed) {
        Duration delay = cursors.snapshot().isEmpty() ? Duration.ZERO : RETRY_PERIOD;
        call.backend.gateway().releaseAfter(delay, call.caller, cursors.keyspace(), snapshot);
      }
    }
  }

  private JsonWriter.Fields page(Cursors cursors, ScanResult page) {
    boolean siblings = call.keyspace().getSiblings();
    return json -> {
      json.objects(
          "rows",
          page.getRowsList(),
          (out, row) -> {
            row(out, call.keyForm, row, keysOnly);
            if (siblings) {
              PartKey.parse(row.getKey())
                  .ifPresent(
                      part -> out.object("part_of", owner -> part(owner, call.keyForm, part)));
            }
          });
      cursors.write(json, page.getNext());
    };
  }

  /** Decodes the internal key of a row in a keyspace with siblings. */
  private static void part(JsonWriter json, KeyForm form, PartKey part) {
    String type =
        switch (part.kind()) {
          case VALUE -> "siblings";
          case COUNT, FOLDED_REQUEST -> "counter";
          case ELEMENT -> "set";
          case FIELD -> "map";
        };
    form.write(json.field("type", type), part.key());
    if (part.kind() == PartKey.Kind.ELEMENT || part.kind() == PartKey.Kind.FIELD) {
      json.bytes(part.kind() == PartKey.Kind.ELEMENT ? "element" : "field", part.name());
    }
  }

  static void row(JsonWriter json, KeyForm form, ScanResult.Row row, boolean keysOnly) {
    form.write(json, row.getKey());
    if (!keysOnly) {
      json.bytes("value", row.getValue());
    }
    Json.version(json, row.getVersion());
    Json.expiry(json, row.getExpiresAtMillis());
  }
}

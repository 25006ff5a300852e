package io.capstan.server.frontend.rest.rows;

import com.google.protobuf.ByteString;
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
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Outcome;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanKeyspaceRequest;
import io.capstan.v1.ScanResult;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** A page of a scan of a whole keyspace. */
public final class ScanRoute {
  /** The time for which a client that has lost the last page can still use its cursor. */
  private static final Duration RETRY_PERIOD = Duration.ofSeconds(30);

  private ScanRoute() {}

  public static CompletionStage<WebResponse> serve(Call call, BulkWork work) {
    Query query = call.query;
    boolean reverse = query.flag("reverse");
    PagedRange range =
        PagedRange.of(call, reverse ? PagedRange.Purpose.REVERSE_SCAN : PagedRange.Purpose.SCAN);
    Scan scan =
        range
            .resume(query.text("cursor"))
            .setLimit((int) query.integer("limit", 1, Limits.SCAN_ROWS_MAX, Limits.SCAN_ROWS_MAX))
            .setKeysOnly(query.flag("keys_only"))
            .build();
    int holdMillis = (int) query.millis("snapshot", Limits.SNAPSHOT_MILLIS_MAX);
    if (holdMillis != 0 || !range.snapshot().isEmpty()) {
      var request =
          ScanKeyspaceRequest.newBuilder()
              .setScan(scan)
              .setReverse(reverse)
              .setHoldMillis(holdMillis)
              .setProvisional(query.flag("provisional"))
              .setSnapshot(range.snapshot())
              .build();
      return work.readStrong(
          call,
          () ->
              call.scanHeld(request)
                  .thenApply(outcome -> body -> heldPage(call, range, request, outcome, body)));
    }
    return work.read(
        call,
        () ->
            call.scan(scan, reverse)
                .thenApply(outcome -> page(call, range, outcome.getScan(), scan.getKeysOnly())));
  }

  /**
   * Encodes a page, and releases its snapshot unless the client has a cursor with which to continue
   * or retry.
   */
  private static WebResponse heldPage(
      Call call, PagedRange range, ScanKeyspaceRequest request, Outcome outcome, BodyBuffer body) {
    ByteString snapshot = SnapshotScans.snapshot(request, outcome);
    ScanResult page = SnapshotRequests.page(outcome);
    boolean needed = !request.getSnapshot().isEmpty();
    try {
      WebResponse response =
          Json.response(
              200, page(call, range.in(snapshot), page, request.getScan().getKeysOnly()), body);
      needed = !page.getNext().isEmpty();
      return response;
    } finally {
      if (!needed) {
        Duration delay = request.getSnapshot().isEmpty() ? Duration.ZERO : RETRY_PERIOD;
        call.backend.gateway().releaseAfter(delay, call.caller, range.keyspace(), snapshot);
      }
    }
  }

  private static JsonWriter.Fields page(
      Call call, PagedRange range, ScanResult page, boolean keysOnly) {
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
      range.writeCursor(json, page.getNext());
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

package io.capstan.server.frontend.rest.rows;

import io.capstan.limits.Limits;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.util.concurrent.CompletionStage;

/** A page of a scan of a whole keyspace. */
public final class ScanRoute {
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
    return work.read(
        call,
        () ->
            call.scan(scan, reverse)
                .thenApply(outcome -> page(range, outcome.getScan(), scan.getKeysOnly())));
  }

  private static JsonWriter.Fields page(PagedRange range, ScanResult page, boolean keysOnly) {
    return json -> {
      json.objects("rows", page.getRowsList(), (out, row) -> row(out, row, keysOnly));
      range.writeCursor(json, page.getNext());
    };
  }

  private static void row(JsonWriter json, ScanResult.Row row, boolean keysOnly) {
    json.bytes("key", row.getKey());
    if (!keysOnly) {
      json.bytes("value", row.getValue());
    }
    Json.version(json, row.getVersion());
    Json.expiry(json, row.getExpiresAtMillis());
  }
}

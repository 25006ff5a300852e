package io.capstan.server.frontend.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;
import java.util.zip.CRC32C;

/**
 * A scan of a whole keyspace. A cursor is the next page's bound, after a checksum that ties it to
 * the range and direction, so that a changed query cannot silently skip or add rows.
 */
record ScanRoute(String keyspace, Scan range, boolean reverse) {
  static CompletionStage<WebResponse> serve(Call call, BulkWork work) {
    Query query = call.query;
    Scan range =
        Scan.newBuilder()
            .setPrefix(query.bytes("prefix"))
            .setStart(query.bytes("start"))
            .setEnd(query.bytes("end"))
            .build();
    ScanRoute route = new ScanRoute(call.keyspace().getName(), range, query.flag("reverse"));
    Scan scan =
        route
            .resume(query.text("cursor"))
            .setLimit((int) query.integer("limit", 1, Limits.SCAN_ROWS_MAX, Limits.SCAN_ROWS_MAX))
            .setKeysOnly(query.flag("keys_only"))
            .build();
    return work.read(
        call,
        () ->
            call.scan(scan, route.reverse)
                .thenApply(outcome -> route.page(outcome.getScan(), scan.getKeysOnly())));
  }

  private Scan.Builder resume(String text) {
    if (text.isEmpty()) {
      return range.toBuilder();
    }
    ByteString cursor = Scalars.decodeBase64(text).orElse(ByteString.EMPTY);
    ByteString bound = cursor.substring(Math.min(Integer.BYTES, cursor.size()));
    Errors.require(
        cursor.equals(cursor(bound)),
        "the cursor is not from this scan; send it with the same prefix, start, end and reverse");
    return reverse ? range.toBuilder().setEnd(bound) : range.toBuilder().setStart(bound);
  }

  private ByteString cursor(ByteString bound) {
    CRC32C checksum = new CRC32C();
    checksum.update(keyspace.getBytes(UTF_8));
    checksum.update(reverse ? 1 : 0);
    checksum.update(range.toByteArray());
    checksum.update(bound.toByteArray());
    byte[] head = ByteBuffer.allocate(Integer.BYTES).putInt((int) checksum.getValue()).array();
    return ByteString.copyFrom(head).concat(bound);
  }

  private JsonWriter.Fields page(ScanResult page, boolean keysOnly) {
    return json -> {
      json.objects("rows", page.getRowsList(), (out, row) -> row(out, row, keysOnly));
      if (!page.getNext().isEmpty()) {
        json.field("cursor", Scalars.token(cursor(page.getNext())));
      }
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

package io.capstan.server.frontend.rest.rows;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.util.JsonWriter;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.RangeRead;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.v1.Transact;
import java.util.Comparator;

/** The JSON forms of a transaction's {@code scan} and {@code check_range} steps. */
final class RangeSteps {
  private RangeSteps() {}

  static RangeRead.Builder scan(BatchItem item) {
    long limit = item.integer("limit", 1, Limits.SCAN_ROWS_MAX).orElse((long) Limits.SCAN_ROWS_MAX);
    return RangeRead.newBuilder()
        .setScan(bounds(item).setLimit((int) limit).setKeysOnly(item.flag("keys_only")))
        .setReverse(item.flag("reverse"));
  }

  static RangeCheck.Builder check(BatchItem item) {
    Scan.Builder range = bounds(item);
    return RangeCheck.newBuilder()
        .setPrefix(range.getPrefix())
        .setStart(range.getStart())
        .setEnd(range.getEnd())
        .addAllRows(
            item.rows().stream()
                .sorted(Comparator.comparing(RangeCheck.Row::getKey, KeyRanges.ORDER))
                .toList());
  }

  private static Scan.Builder bounds(BatchItem item) {
    Scan.Builder range = Scan.newBuilder();
    item.bytes("prefix").ifPresent(range::setPrefix);
    item.bytes("start").ifPresent(range::setStart);
    item.bytes("end").ifPresent(range::setEnd);
    return range;
  }

  /** Returns a scan's rows, and the step that checks that they have not changed. */
  static JsonWriter.Fields result(KeyForm form, Transact.Step step, ScanResult page) {
    boolean keysOnly = step.getScan().getScan().getKeysOnly();
    return json -> {
      json.objects(
          "rows", page.getRowsList(), (out, row) -> ScanRoute.row(out, form, row, keysOnly));
      writeBound(json, "next", page.getNext());
      json.object("check", check -> writeCheck(check, step, page));
    };
  }

  /** Writes a check of the part of the range that the page covers. */
  private static void writeCheck(JsonWriter json, Transact.Step step, ScanResult page) {
    Scan range = step.getScan().getScan();
    boolean reverse = step.getScan().getReverse();
    boolean partial = !page.getNext().isEmpty();
    json.field("op", "check_range").field("keyspace", step.getKeyspace());
    writeBound(json, "prefix", range.getPrefix());
    writeBound(json, "start", partial && reverse ? page.getNext() : range.getStart());
    writeBound(json, "end", partial && !reverse ? page.getNext() : range.getEnd());
    json.objects(
        "rows",
        page.getRowsList(),
        (out, row) -> Json.version(out.bytes("key", row.getKey()), row.getVersion()));
  }

  private static void writeBound(JsonWriter json, String name, ByteString bound) {
    if (!bound.isEmpty()) {
      json.bytes(name, bound);
    }
  }
}

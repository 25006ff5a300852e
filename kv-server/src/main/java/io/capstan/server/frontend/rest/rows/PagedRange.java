package io.capstan.server.frontend.rest.rows;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.rows.Cursors.Purpose;
import io.capstan.v1.Scan;

/** A range of keys that takes several requests. */
record PagedRange(Scan range, Cursors cursors) {
  static PagedRange of(Call call, Purpose purpose) {
    Scan range =
        Scan.newBuilder()
            .setPrefix(call.query.bytes("prefix"))
            .setStart(call.query.bytes("start"))
            .setEnd(call.query.bytes("end"))
            .build();
    return new PagedRange(range, Cursors.of(call, purpose, range.toByteString()));
  }

  /** Returns the part of the range from a cursor on, or all of it if the text is empty. */
  Scan.Builder resume(String text) {
    if (text.isEmpty()) {
      return range.toBuilder();
    }
    ByteString bound = cursors.bound(text);
    return cursors.purpose() == Purpose.REVERSE_SCAN
        ? range.toBuilder().setEnd(bound)
        : range.toBuilder().setStart(bound);
  }
}

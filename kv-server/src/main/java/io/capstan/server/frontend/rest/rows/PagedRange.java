package io.capstan.server.frontend.rest.rows;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Scan;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A range of keys that takes several requests. A cursor is the next request's bound, after a
 * checksum that ties it to the range and purpose, so that a changed query cannot silently skip or
 * add rows. The cursor of a held snapshot continues with a dot and the snapshot.
 */
record PagedRange(String keyspace, Scan range, Purpose purpose, ByteString snapshot) {
  enum Purpose {
    SCAN(0),
    REVERSE_SCAN(1),
    DELETION(2);

    private final int code;

    Purpose(int code) {
      this.code = code;
    }
  }

  static PagedRange of(Call call, Purpose purpose) {
    Scan range =
        Scan.newBuilder()
            .setPrefix(call.query.bytes("prefix"))
            .setStart(call.query.bytes("start"))
            .setEnd(call.query.bytes("end"))
            .build();
    String[] cursor = fields(call.query.text("cursor"));
    ByteString snapshot =
        cursor.length == 1 ? ByteString.EMPTY : Scalars.base64("the cursor's snapshot", cursor[1]);
    return new PagedRange(call.keyspace().getName(), range, purpose, snapshot);
  }

  private static String[] fields(String cursor) {
    return cursor.split("\\.", 2);
  }

  PagedRange in(ByteString held) {
    return new PagedRange(keyspace, range, purpose, held);
  }

  /** Returns the part of the range from a cursor on, or all of it if the text is empty. */
  Scan.Builder resume(String text) {
    if (text.isEmpty()) {
      return range.toBuilder();
    }
    ByteString cursor = Scalars.decodeBase64(fields(text)[0]).orElse(ByteString.EMPTY);
    ByteString bound = cursor.substring(Math.min(Integer.BYTES, cursor.size()));
    Errors.require(
        cursor.equals(cursor(bound)),
        purpose == Purpose.DELETION
            ? "the cursor is not from this deletion; send it with the same prefix, start and end"
            : "the cursor is not from this scan; send it with the same prefix, start, end and reverse");
    return purpose == Purpose.REVERSE_SCAN
        ? range.toBuilder().setEnd(bound)
        : range.toBuilder().setStart(bound);
  }

  /** Writes the cursor for a bound, unless that is empty because the range has ended. */
  void writeCursor(JsonWriter json, ByteString next) {
    if (!next.isEmpty()) {
      json.field(
          "cursor",
          Scalars.token(cursor(next)) + (snapshot.isEmpty() ? "" : "." + Scalars.token(snapshot)));
    }
  }

  private ByteString cursor(ByteString bound) {
    CRC32C checksum = new CRC32C();
    checksum.update(keyspace.getBytes(UTF_8));
    checksum.update(purpose.code);
    checksum.update(snapshot.toByteArray());
    checksum.update(range.toByteArray());
    checksum.update(bound.toByteArray());
    byte[] head = ByteBuffer.allocate(Integer.BYTES).putInt((int) checksum.getValue()).array();
    return ByteString.copyFrom(head).concat(bound);
  }
}

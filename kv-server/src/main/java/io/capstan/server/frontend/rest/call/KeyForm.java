package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.tuple.Tuple;
import io.capstan.tuple.TupleNotation;
import io.capstan.util.JsonWriter;
import java.util.Optional;

/** The fields with which a response gives a key. */
public enum KeyForm {
  PLAIN,
  /** Adds {@code key_tuple} to keys that are tuples, in the form that {@link TupleParser} reads. */
  WITH_TUPLE;

  /** The size of the field's name and brackets. */
  private static final int TUPLE_BYTES = 32;

  public static KeyForm of(Query query) {
    return query.flag("tuples") ? WITH_TUPLE : PLAIN;
  }

  public static Optional<Tuple> tuple(ByteString key) {
    return Tuple.parse(key);
  }

  public JsonWriter write(JsonWriter json, ByteString key) {
    json.bytes("key", key);
    if (this == WITH_TUPLE) {
      tuple(key).ifPresent(tuple -> json.raw("key_tuple", TupleNotation.json(tuple)));
    }
    return json;
  }

  /** Returns an upper bound on the size of what {@link #write} writes for the key. */
  public long encodedSize(ByteString key) {
    return Json.encodedSize(key) + (this == PLAIN ? 0 : TUPLE_BYTES + 3L * key.size());
  }
}

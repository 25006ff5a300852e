package io.capstan.server.storage;

import io.capstan.server.core.Row;
import org.jspecify.annotations.Nullable;

/** A row together with its on-disk value, which must not be modified. */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record EncodedRow(Row row, byte[] value) {
  public static EncodedRow encode(byte[] key, Row row) {
    return new EncodedRow(row, RowCodec.encode(key, row));
  }

  /** Decodes a stored value, or throws {@link CorruptRowException}. */
  public static EncodedRow decode(byte[] key, byte[] value) {
    return new EncodedRow(RowCodec.decode(key, value), value);
  }

  public static @Nullable Row rowOf(@Nullable EncodedRow encoded) {
    return encoded == null ? null : encoded.row;
  }
}

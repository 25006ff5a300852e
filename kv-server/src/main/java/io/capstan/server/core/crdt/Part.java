package io.capstan.server.core.crdt;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.server.core.Row;
import java.math.BigInteger;
import java.util.Optional;

/** A part row of a CRDT with its key. Clients of release 2 store everything in such rows. */
public record Part(PartKey key, Row row) {
  /** Ids below this number identify the first row of a request id, and the rest a correction. */
  private static final long CORRECTION_IDS = 1L << 32;

  private static final int DIGITS_MAX = 64;

  /** Returns the key of the row that stores an addition with a request id until it is folded. */
  public static PartKey request(ByteString key, ByteString requestId) {
    return PartKey.near(key, PartKey.Kind.COUNT, requestId, 0);
  }

  /** Returns the key of the permanent row that records the amount folded for a request id. */
  public static PartKey marker(PartKey request) {
    return PartKey.near(request.key(), PartKey.Kind.FOLDED_REQUEST, request.name(), 0);
  }

  /** Returns the key of the row that holds the difference if a folded id gets another amount. */
  public static PartKey correction(PartKey request) {
    return PartKey.near(request.key(), PartKey.Kind.COUNT, request.name(), CORRECTION_IDS);
  }

  /** Returns the key under which scans show the amount in a counter's state row. */
  public static PartKey share(ByteString key) {
    return request(key, ByteString.EMPTY);
  }

  /** Returns true for a key made by {@link #request}. */
  public static boolean isRequest(PartKey key) {
    return key.kind() == PartKey.Kind.COUNT
        && !key.name().isEmpty()
        && key.id() > 0
        && key.id() < CORRECTION_IDS;
  }

  /** Returns true for an addition with a request id that folding can absorb. */
  public boolean isRequest() {
    return isRequest(key) && row.expiryMillis() == 0 && !row.isDeleted();
  }

  /** Returns true for a key made by {@link #correction}. */
  public static boolean isCorrection(PartKey key) {
    return key.kind() == PartKey.Kind.COUNT && !key.name().isEmpty() && key.id() > CORRECTION_IDS;
  }

  public long millis() {
    return CrdtRows.millis(row);
  }

  /** Returns the number in the payload of a counter's part or marker. */
  public static BigInteger amount(ByteString payload) {
    return number(payload)
        .orElseThrow(() ->
            CapstanException.of(
                Failure.INVALID_ARGUMENT, "a row of the counter is not a decimal number"));
  }

  /** Returns the number in a payload, or empty if the payload is anything else. */
  public static Optional<BigInteger> number(ByteString payload) {
    try {
      return payload.size() > DIGITS_MAX
          ? Optional.empty()
          : Optional.of(new BigInteger(payload.toString(US_ASCII)));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  public BigInteger amount() {
    return amount(row.payload());
  }

  public static ByteString payload(BigInteger amount) {
    return ByteString.copyFrom(amount.toString(), US_ASCII);
  }

  Part withAmount(BigInteger amount) {
    return new Part(key, new Row(0, row.expiryMillis(), row.version(), payload(amount)));
  }
}

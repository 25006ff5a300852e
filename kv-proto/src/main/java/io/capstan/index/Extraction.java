package io.capstan.index;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * The entries of one row in one index.
 *
 * @param values the encodings of the row's field tuples, which are distinct and in ascending order.
 *     No encoding of an index is a prefix of another, and an entry's sort key is its encoding
 *     followed by the row's key. The list is empty unless the outcome is {@code INDEXED}.
 */
public record Extraction(Outcome outcome, List<ByteString> values) {
  public static final Extraction SKIPPED = new Extraction(Outcome.SKIPPED, List.of());
  public static final Extraction OVERSIZED = new Extraction(Outcome.OVERSIZED, List.of());

  /** Whether a row has entries, and if not, why. */
  public enum Outcome {
    INDEXED,
    /** The value is not JSON, or lacks a usable value for a field. */
    SKIPPED,
    /** The fields exceed a limit of {@link FieldExtractor}, or several of them are arrays. */
    OVERSIZED
  }
}

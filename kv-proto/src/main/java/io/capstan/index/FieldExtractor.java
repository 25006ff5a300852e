package io.capstan.index;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;

/**
 * The function from a row to its entries in one index. It is part of the log format, so neither its
 * results nor its limits may ever change. Immutable.
 */
public final class FieldExtractor {
  /** The maximum size in bytes of one entry's encoded values. */
  public static final int ENTRY_BYTES_MAX = 1024;

  /**
   * The maximum size in bytes of a row's entries in one index. Each entry counts its values, the
   * row's key and {@link #ENTRY_OVERHEAD_BYTES}, so that a small array cannot cause a huge batch.
   */
  public static final int ROW_ENTRIES_BYTES_MAX = 16 << 10;

  public static final int ENTRY_OVERHEAD_BYTES = 32;

  /** The maximum nesting of objects and arrays. A deeper document does not count as JSON. */
  public static final int JSON_DEPTH_MAX = 128;

  private static final int NONE = -1;

  private final Pointer[] pointers;
  private final int steps;

  private FieldExtractor(Pointer[] pointers) {
    this.pointers = pointers;
    steps = Arrays.stream(pointers).mapToInt(Pointer::steps).max().orElse(0);
  }

  /** Returns the extractor of fields that {@link IndexDefinitions#check} accepts. */
  public static FieldExtractor of(List<String> fields) {
    return new FieldExtractor(fields.stream().map(Pointer::new).toArray(Pointer[]::new));
  }

  /** Returns the row's entries, in time linear in the size of the value. Never throws. */
  public Extraction extract(ByteString key, ByteString value) {
    byte[] json = value.toByteArray();
    var fields = new FieldScanner(json, pointers, steps);
    if (!fields.scan()) {
      return Extraction.SKIPPED;
    }
    int array = NONE;
    int arrays = 0;
    for (int field = 0; field < pointers.length; field++) {
      int start = fields.start(field);
      if (start == FieldScanner.ABSENT) {
        return Extraction.SKIPPED;
      } else if (json[start] == '[' && nextUsable(json, start + 1) != NONE) {
        array = field;
        arrays++;
      } else if (!isUsable(json[start])) {
        return Extraction.SKIPPED;
      }
    }
    if (arrays > 1) {
      return Extraction.OVERSIZED;
    }
    int overhead = key.size() + ENTRY_OVERHEAD_BYTES;
    return array == NONE
        ? oneEntry(json, fields, ROW_ENTRIES_BYTES_MAX - overhead)
        : arrayEntries(json, fields, array, overhead);
  }

  /**
   * Returns each field's JSON text for messages, or an empty list unless the value has them all.
   */
  public List<String> written(ByteString value) {
    byte[] json = value.toByteArray();
    var fields = new FieldScanner(json, pointers, steps);
    if (!fields.scan()) {
      return List.of();
    }
    List<String> texts = new ArrayList<>();
    for (int field = 0; field < pointers.length; field++) {
      int start = fields.start(field);
      if (start == FieldScanner.ABSENT) {
        return List.of();
      }
      texts.add(value.substring(start, JsonTokens.validValueEnd(json, start)).toStringUtf8());
    }
    return Collections.unmodifiableList(texts);
  }

  private Extraction oneEntry(byte[] json, FieldScanner fields, int budget) {
    ValueEncoder values = encode(json, fields, 0, pointers.length);
    return values.isOversized() || values.size() > budget
        ? Extraction.OVERSIZED
        : new Extraction(Extraction.Outcome.INDEXED, List.of(values.toByteString()));
  }

  private Extraction arrayEntries(byte[] json, FieldScanner fields, int array, int overhead) {
    ValueEncoder before = encode(json, fields, 0, array);
    ValueEncoder after = encode(json, fields, array + 1, pointers.length);
    if (before.isOversized() || after.isOversized()) {
      return Extraction.OVERSIZED;
    }
    // The other fields are added last, so that repeated elements cost no more than their text.
    var elements = new TreeSet<byte[]>(Arrays::compareUnsigned);
    int total = 0;
    int start = nextUsable(json, fields.start(array) + 1);
    for (; start != NONE; start = nextUsable(json, JsonTokens.scalarEnd(json, start))) {
      ValueEncoder element = new ValueEncoder().scalar(json, start);
      int size = before.size() + element.size() + after.size();
      total += elements.add(element.toByteArray()) ? size + overhead : 0;
      if (element.isOversized() || size > ENTRY_BYTES_MAX || total > ROW_ENTRIES_BYTES_MAX) {
        return Extraction.OVERSIZED;
      }
    }
    var values = new ArrayList<ByteString>(elements.size());
    for (byte[] element : elements) {
      values.add(join(before.toByteArray(), element, after.toByteArray()));
    }
    return new Extraction(Extraction.Outcome.INDEXED, List.copyOf(values));
  }

  private static ValueEncoder encode(byte[] json, FieldScanner fields, int from, int to) {
    var values = new ValueEncoder();
    for (int field = from; field < to; field++) {
      values.scalar(json, fields.start(field));
    }
    return values;
  }

  private static ByteString join(byte[] before, byte[] element, byte[] after) {
    byte[] joined = Arrays.copyOf(before, before.length + element.length + after.length);
    System.arraycopy(element, 0, joined, before.length, element.length);
    System.arraycopy(after, 0, joined, joined.length - after.length, after.length);
    return UnsafeByteOperations.unsafeWrap(joined);
  }

  /** Returns the offset of the next usable element of a valid array, or NONE at its end. */
  private static int nextUsable(byte[] json, int offset) {
    int i = JsonTokens.skipSpace(json, offset);
    while (json[i] != ']') {
      if (json[i] != ',' && isUsable(json[i])) {
        return i;
      }
      i = JsonTokens.skipSpace(json, json[i] == ',' ? i + 1 : JsonTokens.validValueEnd(json, i));
    }
    return NONE;
  }

  /** Returns true if the value that begins with this byte is text, a number or a boolean. */
  private static boolean isUsable(byte first) {
    return first != '{' && first != '[' && first != 'n';
  }
}

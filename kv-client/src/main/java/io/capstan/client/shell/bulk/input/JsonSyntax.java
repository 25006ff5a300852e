package io.capstan.client.shell.bulk.input;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.capstan.client.shell.output.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** The JSON parsers of a load, and the wording of their errors. */
public final class JsonSyntax {
  /** Numbers are copied and never converted, so their length needs no limit of its own. */
  private static final StreamReadConstraints LIMITS =
      StreamReadConstraints.builder()
          .maxNumberLength(RecordReader.RECORD_BYTES_MAX)
          .maxStringLength(RecordReader.RECORD_BYTES_MAX)
          .build();

  private static final JsonFactory STRICT =
      JsonFactory.builder()
          .streamReadConstraints(LIMITS)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .build();

  private static final JsonFactory LENIENT =
      JsonFactory.builder()
          .streamReadConstraints(LIMITS)
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .enable(JsonReadFeature.ALLOW_LEADING_ZEROS_FOR_NUMBERS)
          .enable(JsonReadFeature.ALLOW_BACKSLASH_ESCAPING_ANY_CHARACTER)
          .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .disable(JsonFactory.Feature.CHARSET_DETECTION)
          .disable(JsonFactory.Feature.FAIL_ON_SYMBOL_HASH_OVERFLOW)
          .build();

  private JsonSyntax() {}

  /** Returns a parser that validates one record. */
  public static JsonParser strict(byte[] record) throws IOException {
    return STRICT.createParser(record);
  }

  /**
   * Returns a parser that finds the boundaries of records. It tolerates errors that leave them
   * clear, such as NaN, so that only the affected record is rejected. Its offsets count from {@code
   * from}.
   */
  public static JsonParser lenient(FileChannel file, long from) throws IOException {
    return LENIENT.createParser(new FileTail(file, from));
  }

  /** Describes an error without Jackson's advice about settings, which kv users cannot act on. */
  public static String describe(JsonProcessingException error) {
    return "bad JSON: "
        + Bytes.visible(error.getOriginalMessage())
            .replaceFirst("Unexpected character \\(('.+?') .*", "unexpected character $1")
            .replaceFirst(
                "^(Document nesting depth|Name length|Number value length) .*",
                "$1 is over the limit")
            .replaceFirst(
                "^Illegal unquoted character .*", "a line break or control character in a string")
            .replaceFirst("(: enable|: maybe|: was expecting \\(| \\().*", "");
  }

  /** A stream that leaves the channel open and its position unchanged. */
  private static final class FileTail extends InputStream {
    private final FileChannel file;
    private long offset;

    FileTail(FileChannel file, long offset) {
      this.file = file;
      this.offset = offset;
    }

    @Override
    public int read(byte[] into, int from, int length) throws IOException {
      int read = file.read(ByteBuffer.wrap(into, from, length), offset);
      offset += Math.max(read, 0);
      return read;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }
  }
}

package io.capstan.client.shell.bulk.mapping;

import static com.fasterxml.jackson.core.JsonToken.VALUE_STRING;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.capstan.client.shell.bulk.input.TextRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A converter from JSON Lines records to rows. A member is looked up by name, or by its name plus
 * {@code _base64} for binary data. Strings are encoded as UTF-8; numbers, objects and arrays are
 * taken verbatim.
 *
 * @param key the name of the key member
 * @param value the name of the value member, or null to use the whole line as the value
 */
public record JsonRows(String key, @Nullable String value) implements RowMaker {
  /** The member in which exports store a row's expiry time. */
  public static final String EXPIRY = "capstan_expires_at";

  private static final String BASE64 = "_base64";
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .build();

  @Override
  public boolean isBlank(TextRecord record) {
    return record.isBlank();
  }

  @Override
  public LoadedLine rowOf(TextRecord record) {
    if (!record.problem().isEmpty()) {
      return LoadedLine.rejected(record, record.problem());
    }
    var members = new Members(record.text());
    try (JsonParser parser = FACTORY.createParser(record.text())) {
      members.read(parser);
    } catch (JsonEOFException e) {
      return LoadedLine.rejected(
          record,
          "bad JSON: the object does not end on this line; jq -c . FILE writes one per line");
    } catch (JsonProcessingException e) {
      return LoadedLine.rejected(record, "bad JSON: " + withoutAdvice(e.getOriginalMessage()));
    } catch (InvalidMemberException e) {
      return LoadedLine.rejected(record, String.valueOf(e.getMessage()));
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error on an in-memory buffer", e);
    }
    return members.row(record);
  }

  /** Strips Jackson's advice about parser settings, which kv users cannot act on. */
  private static String withoutAdvice(String message) {
    return message
        .replaceFirst("Unexpected character \\(('.+?') .*", "unexpected character $1")
        .replaceFirst("(: enable|: maybe| \\().*", "");
  }

  /** Signals that a line or one of its members cannot be converted to a row. */
  private static final class InvalidMemberException extends Exception {
    private static final long serialVersionUID = 1;

    InvalidMemberException(String message) {
      super(message, null, false, false);
    }
  }

  /** The key, value and expiry time extracted from one line. */
  private final class Members {
    private final byte[] line;
    private byte @Nullable [] keyBytes;
    private byte @Nullable [] valueBytes;
    private Optional<Instant> expiresAt = Optional.empty();

    Members(byte[] line) {
      this.line = line;
    }

    void read(JsonParser parser) throws IOException, InvalidMemberException {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new InvalidMemberException(
            parser.hasToken(JsonToken.START_ARRAY)
                ? "the line is a JSON array; expected one object per line, as from jq -c '.[]'"
                : "the line is not a JSON object");
      }
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        parser.nextToken();
        take(name, parser);
      }
      if (parser.nextToken() != null) {
        throw new InvalidMemberException("unexpected text after the JSON object");
      }
    }

    private void take(String name, JsonParser parser) throws IOException, InvalidMemberException {
      if (name.equals(key) || name.equals(key + BASE64)) {
        keyBytes = once(keyBytes, name, bytes(name, !name.equals(key), parser));
      }
      if (value != null && (name.equals(value) || name.equals(value + BASE64))) {
        valueBytes = once(valueBytes, name, bytes(name, !name.equals(value), parser));
      }
      if (name.equals(EXPIRY)) {
        expiresAt = Optional.of(instant(parser.getText()));
      }
      parser.skipChildren();
    }

    private byte[] once(byte @Nullable [] before, String name, byte[] bytes)
        throws InvalidMemberException {
      if (before != null) {
        throw new InvalidMemberException("\"" + name + "\" is given both as text and as base64");
      }
      return bytes;
    }

    private byte[] bytes(String name, boolean base64, JsonParser parser)
        throws IOException, InvalidMemberException {
      if (base64) {
        return fromBase64(name, parser.hasToken(VALUE_STRING) ? parser.getText() : "?");
      }
      return switch (parser.currentToken()) {
        case VALUE_STRING -> utf8(name, parser.getText());
        case VALUE_NULL -> throw new InvalidMemberException("\"" + name + "\" is null");
        case START_OBJECT, START_ARRAY -> rawBytes(parser);
        default -> utf8(name, parser.getText());
      };
    }

    /** Returns the raw text of the current object or array, and leaves the parser at its end. */
    private byte[] rawBytes(JsonParser parser) throws IOException {
      int from = (int) parser.currentTokenLocation().getByteOffset();
      parser.skipChildren();
      return Arrays.copyOfRange(line, from, (int) parser.currentLocation().getByteOffset());
    }

    LoadedLine row(TextRecord record) {
      if (keyBytes == null) {
        return LoadedLine.rejected(record, "no member \"" + key + "\"");
      }
      if (value == null) {
        return LoadedLine.of(record, keyBytes, line, expiresAt);
      }
      return valueBytes == null
          ? LoadedLine.rejected(record, "no member \"" + value + "\"")
          : LoadedLine.of(record, keyBytes, valueBytes, expiresAt);
    }
  }

  private static Instant instant(String text) throws InvalidMemberException {
    try {
      return Instant.parse(text);
    } catch (DateTimeParseException e) {
      throw new InvalidMemberException(
          "\"" + EXPIRY + "\" is not a timestamp such as 2030-01-31T12:00:00Z");
    }
  }

  private static byte[] fromBase64(String name, String text) throws InvalidMemberException {
    try {
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw new InvalidMemberException("\"" + name + "\" is not valid base64");
    }
  }

  private static byte[] utf8(String name, String text) throws InvalidMemberException {
    try {
      ByteBuffer encoded = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
      byte[] bytes = new byte[encoded.remaining()];
      encoded.get(bytes);
      return bytes;
    } catch (CharacterCodingException e) {
      throw new InvalidMemberException("\"" + name + "\" contains an unpaired surrogate");
    }
  }
}

package io.capstan.etcd.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * A parser for the protobuf JSON mapping, as far as etcd's requests use it. Like etcd, it ignores
 * unknown fields but rejects unknown enum names. Protobuf's own parser cannot do that, and builds a
 * tree that can be many times larger than its input.
 */
final class RequestParser {
  /** Several times the number of JSON tokens in the largest legal transaction. */
  private static final int TOKENS_MAX = 100_000;

  private static final int DEPTH_MAX = 96;
  private static final int MESSAGES_MAX = 1000;
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxTokenCount(TOKENS_MAX)
                  .maxNestingDepth(DEPTH_MAX)
                  .build())
          .build();

  private final JsonParser json;

  private RequestParser(JsonParser json) {
    this.json = json;
  }

  /**
   * Converts a sequence of JSON objects to serialized messages.
   *
   * @throws StatusRuntimeException INVALID_ARGUMENT if the body is malformed or exceeds a limit
   */
  static List<ByteString> parse(ByteString body, Descriptor type) {
    try (JsonParser json = JSON.createParser(body.newInput())) {
      List<ByteString> messages = new ArrayList<>();
      while (json.nextToken() != null) {
        if (messages.size() == MESSAGES_MAX) {
          throw invalid("the body has more than " + MESSAGES_MAX + " requests");
        }
        messages.add(new RequestParser(json).message(type).toByteString());
      }
      return messages;
    } catch (JsonProcessingException e) {
      throw invalid(e.getOriginalMessage());
    } catch (IOException e) {
      throw invalid("the body is not UTF-8");
    }
  }

  static StatusRuntimeException invalid(String reason) {
    return Status.INVALID_ARGUMENT
        .withDescription("capstan: invalid JSON request: " + reason)
        .asRuntimeException();
  }

  private Message message(Descriptor type) throws IOException {
    if (json.hasToken(JsonToken.VALUE_NULL)) {
      return DynamicMessage.getDefaultInstance(type);
    }
    if (!json.hasToken(JsonToken.START_OBJECT)) {
      throw invalid(type.getName() + " must be an object");
    }
    Message.Builder message = DynamicMessage.newBuilder(type);
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      Optional<FieldDescriptor> field = field(type, json.currentName());
      if (json.nextToken() == JsonToken.VALUE_NULL || field.isEmpty()) {
        json.skipChildren();
      } else {
        message.setField(
            field.get(), field.get().isRepeated() ? list(field.get()) : value(field.get()));
      }
    }
    return message.build();
  }

  private static Optional<FieldDescriptor> field(Descriptor type, String name) {
    return type.getFields().stream()
        .filter(field -> field.getName().equals(name) || field.getJsonName().equals(name))
        .findFirst();
  }

  private List<Object> list(FieldDescriptor field) throws IOException {
    if (!json.hasToken(JsonToken.START_ARRAY)) {
      throw expected(field, "an array");
    }
    List<Object> values = new ArrayList<>();
    while (json.nextToken() != JsonToken.END_ARRAY) {
      values.add(value(field));
    }
    return values;
  }

  private Object value(FieldDescriptor field) throws IOException {
    return switch (field.getType()) {
      case MESSAGE -> message(field.getMessageType());
      case STRING -> string(field);
      case BYTES -> bytes(field);
      case BOOL -> bool(field);
      case INT64, UINT64 -> integer(field);
      case ENUM -> constant(field);
      default -> throw new IllegalStateException("no etcd request has a " + field.getType());
    };
  }

  private String string(FieldDescriptor field) throws IOException {
    if (!json.hasToken(JsonToken.VALUE_STRING)) {
      throw expected(field, "a string");
    }
    return json.getText();
  }

  private ByteString bytes(FieldDescriptor field) throws IOException {
    // Go's decoder skips the line breaks that the base64 command writes.
    String text = string(field).replace("\n", "").replace("\r", "");
    try {
      // Requiring the padding catches most keys that were sent without encoding.
      if (text.length() % 4 != 0) {
        throw expected(field, "base64 with padding");
      }
      return ByteString.copyFrom(Base64.getDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      throw expected(field, "base64");
    }
  }

  private boolean bool(FieldDescriptor field) throws IOException {
    return switch (json.getText()) {
      case "true" -> true;
      case "false" -> false;
      default -> throw expected(field, "true or false");
    };
  }

  private long integer(FieldDescriptor field) throws IOException {
    try {
      return field.getType() == FieldDescriptor.Type.UINT64
          ? Long.parseUnsignedLong(json.getText())
          : Long.parseLong(json.getText());
    } catch (NumberFormatException e) {
      throw expected(field, "a 64-bit integer");
    }
  }

  private EnumValueDescriptor constant(FieldDescriptor field) throws IOException {
    EnumValueDescriptor value =
        json.hasToken(JsonToken.VALUE_NUMBER_INT)
            ? field.getEnumType().findValueByNumber(json.getIntValue())
            : field.getEnumType().findValueByName(json.getText());
    if (value == null) {
      throw expected(field, "one of " + field.getEnumType().getValues());
    }
    return value;
  }

  private static StatusRuntimeException expected(FieldDescriptor field, String kind) {
    return invalid("'" + field.getName() + "' must be " + kind);
  }
}

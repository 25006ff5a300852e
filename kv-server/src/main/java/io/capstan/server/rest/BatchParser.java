package io.capstan.server.rest;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import io.capstan.v1.Operation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The streaming parser of a batch's body, which stops at the first error or exceeded limit. */
final class BatchParser {
  private static final JsonFactory JSON = new JsonFactory();
  private static final String SHAPE =
      "a batch is a JSON object with one array, named writes or gets";

  private BatchParser() {}

  /** Returns a batch write or a batch get, or throws INVALID_ARGUMENT or LIMIT_EXCEEDED. */
  static Operation parse(ByteString body) {
    Errors.require(
        body.isValidUtf8(),
        "the body is not UTF-8; send other bytes as key_base64 or value_base64");
    try (JsonParser json = JSON.createParser(body.newInput())) {
      Errors.require(json.nextToken() == JsonToken.START_OBJECT, SHAPE);
      Errors.require(json.nextToken() == JsonToken.FIELD_NAME, SHAPE);
      Operation batch = operation(json, json.currentName());
      if (json.nextToken() == JsonToken.FIELD_NAME) {
        throw unexpected(json.currentName());
      }
      Errors.require(json.nextToken() == null, "the body continues after the JSON object");
      return batch;
    } catch (IOException e) {
      throw Errors.invalid("the body is not valid JSON" + details(e));
    }
  }

  private static String details(IOException failure) {
    if (failure instanceof JsonProcessingException syntax && syntax.getLocation() != null) {
      return " at line %d, column %d: %s"
          .formatted(
              syntax.getLocation().getLineNr(),
              syntax.getLocation().getColumnNr(),
              syntax.getOriginalMessage().replaceFirst(" \\([^(]*\\[Source.*", ""));
    }
    return ": " + failure.getMessage();
  }

  private static Operation operation(JsonParser json, String name) throws IOException {
    Operation.Builder batch = Operation.newBuilder();
    switch (name) {
      case "writes" ->
          batch.getBatchWriteBuilder().addAllWrites(items(json, name, BatchItem::toWrite));
      case "gets" -> batch.getBatchGetBuilder().addAllKeys(items(json, name, BatchItem::toGet));
      default -> throw unexpected(name);
    }
    return batch.build();
  }

  private static <T> List<T> items(JsonParser json, String name, Function<BatchItem, T> convert)
      throws IOException {
    Errors.require(json.nextToken() == JsonToken.START_ARRAY, SHAPE);
    List<T> items = new ArrayList<>();
    while (json.nextToken() != JsonToken.END_ARRAY) {
      try {
        Limits.checkBatch(items.size() + 1);
        items.add(convert.apply(new BatchItem(json)));
      } catch (CapstanException e) {
        throw CapstanException.of(
            e.failure(), "%s[%d]: %s".formatted(name, items.size(), e.error().getMessage()));
      }
    }
    Limits.checkBatch(items.size());
    return items;
  }

  private static CapstanException unexpected(String field) {
    return Errors.invalid("unexpected field " + Scalars.quoted(field) + "; " + SHAPE);
  }
}

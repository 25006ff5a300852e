package io.capstan.server.frontend.rest.consumers;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.consumer.ConsumerId;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.util.JsonWriter;
import io.capstan.util.Quantities;
import io.capstan.v1.KeyRange;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** The body of a consumer's request, which is a JSON object of scalars. */
final class ConsumerBody {
  private static final Pattern INSTANCE = Pattern.compile("[0-9a-fA-F]{32}");

  private final Map<String, String> fields = new HashMap<>();

  /** Parses a body with some of the allowed fields, or throws INVALID_ARGUMENT. */
  ConsumerBody(ByteString body, List<String> allowed) {
    String shape = "the body must be a JSON object with fields from " + allowed;
    Errors.require(body.isValidUtf8(), "the body is not UTF-8");
    try (JsonParser json = JsonWriter.FACTORY.createParser(body.newInput())) {
      Errors.require(json.nextToken() == JsonToken.START_OBJECT, shape);
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        String name = json.currentName();
        if (!allowed.contains(name)) {
          throw Errors.unknown("field", name, allowed);
        }
        checkType(name, json.nextToken());
        Errors.require(fields.put(name, json.getText()) == null, name + " appears twice");
      }
      Errors.require(json.nextToken() == null, "the body continues after the JSON object");
    } catch (IOException e) {
      throw Errors.notJson(e);
    }
  }

  private static void checkType(String name, JsonToken token) {
    switch (name) {
      case "create", "at_least_once", "previous" ->
          Errors.require(token.isBoolean(), name + " must be true or false");
      case "limit" -> Errors.require(token.isNumeric(), name + " must be an integer");
      default -> Errors.require(token == JsonToken.VALUE_STRING, name + " must be a string");
    }
  }

  Optional<String> text(String name) {
    return Optional.ofNullable(fields.get(name));
  }

  String required(String name) {
    return text(name).orElseThrow(() -> Errors.invalid(name + " is missing"));
  }

  boolean flag(String name, boolean otherwise) {
    return text(name).map(Boolean::parseBoolean).orElse(otherwise);
  }

  Duration duration(String name, Duration otherwise) {
    String text = fields.get(name);
    try {
      return text == null ? otherwise : Quantities.duration(text);
    } catch (IllegalArgumentException e) {
      throw Scalars.invalid(
          name, required(name), "expected whole milliseconds with a unit, such as 500ms or 30s");
    }
  }

  String instance() {
    String instance = required("instance");
    if (!INSTANCE.matcher(instance).matches()) {
      throw Scalars.invalid("instance", instance, "expected 32 random hexadecimal digits");
    }
    return instance;
  }

  /** Returns the keyspace that has a consumer's rows. */
  String store(ConsumerId id) {
    String store = text("stored_in").orElse(ConsumerId.DEFAULT_STORE);
    Limits.checkKeyspaceName(store);
    Errors.require(
        !store.equals(id.keyspace()),
        id + " would receive its own bookmarks; name another keyspace in stored_in");
    return store;
  }

  KeyRange keys() {
    Errors.require(
        text("prefix").isEmpty() || text("prefix_base64").isEmpty(),
        "the forms of prefix exclude each other");
    String text = text("prefix").orElse("");
    Errors.require(
        !Scalars.hasUnpairedSurrogate(text),
        "prefix has an unpaired surrogate; send bytes that are not text as prefix_base64");
    ByteString prefix =
        text("prefix_base64")
            .map(encoded -> Scalars.base64("prefix_base64", encoded))
            .orElse(ByteString.copyFromUtf8(text));
    if (!prefix.isEmpty()) {
      Limits.checkKey(prefix.size());
    }
    return KeyRanges.prefix(prefix);
  }
}

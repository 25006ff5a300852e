package io.capstan.server.frontend.rest.rows;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.Check;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.Delete;
import io.capstan.v1.Get;
import io.capstan.v1.Increment;
import io.capstan.v1.Put;
import io.capstan.v1.Transact;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One element of a batch or transaction: a JSON object of scalars. Every field must be used exactly
 * once.
 */
public final class BatchItem {
  public static final List<String> FIELDS =
      List.of(
          "op",
          "keyspace",
          "key",
          "key_base64",
          "value",
          "value_base64",
          "ttl",
          "keep_expiry",
          "by",
          "if_version",
          "if_exists",
          "if_value",
          "if_value_base64");

  private final Map<String, String> unread = new LinkedHashMap<>();

  /** Reads the object that starts at the parser's current token. */
  BatchItem(JsonParser json) throws IOException {
    Errors.require(json.hasToken(JsonToken.START_OBJECT), "expected an object with a key field");
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      if (!FIELDS.contains(name)) {
        throw Errors.unknown("field", name, FIELDS);
      }
      checkType(name, json.nextToken());
      Errors.require(unread.put(name, json.getText()) == null, name + " appears twice");
    }
  }

  private static void checkType(String name, JsonToken token) {
    boolean isString = token == JsonToken.VALUE_STRING;
    switch (name) {
      case "if_exists", "keep_expiry" ->
          Errors.require(token.isBoolean(), name + " must be true or false");
      case "by" -> Errors.require(isString || token.isNumeric(), "by must be an integer");
      default -> Errors.require(isString, name + " must be a string");
    }
  }

  ByteString toGet() {
    ByteString key = key();
    requireAllRead("a get");
    return key;
  }

  BatchWrite.Write toWrite() {
    String op = take("op").orElse("");
    BatchWrite.Write write = write(op, "put, delete or increment").build();
    requireAllRead("op " + op);
    return write;
  }

  Transact.Step toStep(String defaultKeyspace) {
    String keyspace = take("keyspace").orElse(defaultKeyspace);
    Limits.checkKeyspaceName(keyspace);
    String op = take("op").orElse("");
    Transact.Step.Builder step =
        switch (op) {
          case "get" -> Transact.Step.newBuilder().setGet(Get.newBuilder().setKey(key()));
          case "check" -> Transact.Step.newBuilder().setCheck(check(key()));
          default -> step(write(op, "put, delete, increment, check or get"));
        };
    requireAllRead("op " + op);
    return step.setKeyspace(keyspace).build();
  }

  private static Transact.Step.Builder step(BatchWrite.Write.Builder write) {
    Transact.Step.Builder step = Transact.Step.newBuilder();
    return switch (write.getKindCase()) {
      case PUT -> step.setPut(write.getPut());
      case DELETE -> step.setDelete(write.getDelete());
      case COMPARE_AND_SET -> step.setCompareAndSet(write.getCompareAndSet());
      case INCREMENT -> step.setIncrement(write.getIncrement());
      case KIND_NOT_SET -> step;
    };
  }

  private Check.Builder check(ByteString key) {
    CompareAndSet.Builder when = condition().orElseGet(CompareAndSet::newBuilder);
    Check.Builder check = Check.newBuilder().setKey(key);
    return switch (when.getExpectedCase()) {
      case VERSION -> check.setVersion(when.getVersion());
      case ABSENT -> check.setAbsent(true);
      case PRESENT -> check.setPresent(true);
      case EXPECTED_VALUE -> check.setExpectedValue(when.getExpectedValue());
      case EXPECTED_NOT_SET ->
          throw Errors.invalid("a check needs if_version, if_exists or if_value");
    };
  }

  private BatchWrite.Write.Builder write(String op, String allowedOps) {
    return switch (op) {
      case "put" -> put(key(), required("value"), ttl());
      case "delete" -> delete(key());
      case "increment" -> increment(key());
      default -> throw Scalars.invalid("op", op, "expected " + allowedOps);
    };
  }

  private BatchWrite.Write.Builder put(ByteString key, ByteString value, long ttl) {
    boolean keep = take("keep_expiry").filter("true"::equals).isPresent();
    BatchWrite.Write.Builder write = BatchWrite.Write.newBuilder();
    return condition()
        .map(
            when ->
                write.setCompareAndSet(
                    when.setKey(key).setValue(value).setTtlMillis(ttl).setKeepExpiry(keep)))
        .orElseGet(
            () ->
                write.setPut(
                    Put.newBuilder()
                        .setKey(key)
                        .setValue(value)
                        .setTtlMillis(ttl)
                        .setKeepExpiry(keep)));
  }

  private BatchWrite.Write.Builder delete(ByteString key) {
    BatchWrite.Write.Builder write = BatchWrite.Write.newBuilder();
    return condition()
        .map(when -> write.setCompareAndSet(when.setKey(key).setDelete(true)))
        .orElseGet(() -> write.setDelete(Delete.newBuilder().setKey(key)));
  }

  private BatchWrite.Write.Builder increment(ByteString key) {
    long delta = Scalars.integer("by", take("by").orElse("1"), Long.MIN_VALUE, Long.MAX_VALUE);
    return BatchWrite.Write.newBuilder()
        .setIncrement(Increment.newBuilder().setKey(key).setDelta(delta).setTtlMillis(ttl()));
  }

  private Optional<CompareAndSet.Builder> condition() {
    Errors.require(
        unread.keySet().stream().filter(name -> name.startsWith("if_")).count() <= 1,
        "an operation takes at most one condition");
    CompareAndSet.Builder when = CompareAndSet.newBuilder();
    return take("if_exists")
        .map(exists -> exists.equals("true") ? when.setPresent(true) : when.setAbsent(true))
        .or(() -> take("if_version").map(BatchItem::version).map(when::setVersion))
        .or(() -> bytes("if_value").map(when::setExpectedValue));
  }

  private static ByteString version(String text) {
    return Scalars.version(Scalars.unquoted(text))
        .orElseThrow(
            () -> Scalars.invalid("if_version", text, "send a version as it was received"));
  }

  private ByteString key() {
    ByteString key = required("key");
    Limits.checkKey(key.size());
    return key;
  }

  private long ttl() {
    return take("ttl").map(text -> Scalars.millis("ttl", text, Limits.TTL_MILLIS_MAX)).orElse(0L);
  }

  private ByteString required(String name) {
    return bytes(name).orElseThrow(() -> Errors.invalid(name + " is missing"));
  }

  private Optional<ByteString> bytes(String name) {
    String encoded = name + "_base64";
    Optional<String> text = take(name);
    if (text.isEmpty()) {
      return take(encoded).map(base64 -> Scalars.base64(encoded, base64));
    }
    Errors.require(!unread.containsKey(encoded), name + " and " + encoded + " exclude each other");
    Errors.require(
        text.get().codePoints().noneMatch(c -> Character.getType(c) == Character.SURROGATE),
        name + " has an unpaired surrogate; send bytes that are not text as " + encoded);
    return text.map(ByteString::copyFromUtf8);
  }

  private Optional<String> take(String name) {
    return Optional.ofNullable(unread.remove(name));
  }

  private void requireAllRead(String operation) {
    Errors.require(
        !unread.containsKey("keyspace"), "a batch has one keyspace; use /transact for several");
    Errors.require(unread.isEmpty(), operation + " does not take " + unread.keySet());
  }
}

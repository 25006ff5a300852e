package io.capstan.server.frontend.rest.rows;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Incarnations;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.server.frontend.rest.call.TupleParser;
import io.capstan.server.frontend.rest.consumers.Advance;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.BoundedIncrement;
import io.capstan.v1.Check;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.Delete;
import io.capstan.v1.Get;
import io.capstan.v1.Increment;
import io.capstan.v1.Put;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.Transact;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One element of a batch or transaction: a JSON object of scalars, except for a range check's rows.
 * Every field must be used exactly once.
 */
public final class BatchItem {
  public static final List<String> FIELDS =
      List.of(
          "op",
          "keyspace",
          "incarnation",
          "key",
          "key_base64",
          "key_tuple",
          "value",
          "value_base64",
          "ttl",
          "keep_expiry",
          "by",
          "if_version",
          "if_exists",
          "if_value",
          "if_value_base64",
          "min",
          "max",
          "prefix",
          "prefix_base64",
          "prefix_tuple",
          "start",
          "start_base64",
          "start_tuple",
          "end",
          "end_base64",
          "end_tuple",
          "limit",
          "reverse",
          "keys_only",
          "rows",
          "position");

  private static final List<String> ROW_FIELDS =
      List.of("key", "key_base64", "key_tuple", "version");

  private final Map<String, String> unread = new LinkedHashMap<>();
  private final List<RangeCheck.Row> rows = new ArrayList<>();

  /** Reads the object that starts at the parser's current token. */
  BatchItem(JsonParser json) throws IOException {
    this(json, FIELDS);
  }

  private BatchItem(JsonParser json, List<String> allowed) throws IOException {
    Errors.require(json.hasToken(JsonToken.START_OBJECT), "expected an object with a key field");
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      if (!allowed.contains(name)) {
        throw Errors.unknown("field", name, allowed);
      }
      json.nextToken();
      String text = name.endsWith("_tuple") ? TupleParser.read(name, json) : scalar(name, json);
      Errors.require(unread.put(name, text) == null, name + " appears twice");
      while (name.equals("rows") && json.nextToken() != JsonToken.END_ARRAY) {
        Limits.checkTransactionRows(rows.size() + 1);
        rows.add(new BatchItem(json, ROW_FIELDS).toRow());
      }
    }
  }

  private static String scalar(String name, JsonParser json) throws IOException {
    JsonToken token = json.currentToken();
    boolean isString = token == JsonToken.VALUE_STRING;
    switch (name) {
      case "if_exists", "keep_expiry", "reverse", "keys_only" ->
          Errors.require(token.isBoolean(), name + " must be true or false");
      case "rows" -> Errors.require(token == JsonToken.START_ARRAY, "rows must be an array");
      case "by", "min", "max", "limit" ->
          Errors.require(isString || token.isNumeric(), name + " must be an integer");
      default -> Errors.require(isString, name + " must be a string");
    }
    return json.getText();
  }

  private RangeCheck.Row toRow() {
    String version = take("version").orElseThrow(() -> Errors.invalid("a row needs its version"));
    return RangeCheck.Row.newBuilder()
        .setKey(key())
        .setVersion(version("version", version))
        .build();
  }

  ByteString toGet() {
    ByteString key = key();
    requireAllRead("a get");
    return key;
  }

  BatchWrite.Write toWrite() {
    String op = take("op").orElse("");
    BatchWrite.Write write = write(op, "put, delete or increment").build();
    Errors.require(
        !(write.hasIncrement() && hasBounds()), "a batch has no min or max; use /transact");
    requireAllRead("op " + op);
    return write;
  }

  Transact.Step toStep(Call call, Advance advance) {
    if (unread.remove("op", "advance")) {
      String position = take("position").orElseThrow(() -> Errors.invalid("position is missing"));
      Errors.require(unread.isEmpty(), "op advance does not take " + unread.keySet());
      return advance.step(call.backend.state(), position);
    }
    String keyspace = take("keyspace").orElse(call.keyspaceName());
    Limits.checkKeyspaceName(keyspace);
    int incarnation =
        take("incarnation")
            .map(text -> Incarnations.parse(call.backend.state(), "incarnation", text))
            .orElse(call.incarnationOf(keyspace));
    String op = take("op").orElse("");
    Transact.Step.Builder step =
        switch (op) {
          case "get" -> Transact.Step.newBuilder().setGet(Get.newBuilder().setKey(key()));
          case "check" -> Transact.Step.newBuilder().setCheck(check(key()));
          case "scan" -> Transact.Step.newBuilder().setScan(RangeSteps.scan(this));
          case "check_range" -> Transact.Step.newBuilder().setCheckRange(RangeSteps.check(this));
          case "increment" -> hasBounds() ? boundedIncrement() : step(increment(key()));
          default ->
              step(write(op, "put, delete, increment, scan, check_range, check, get or advance"));
        };
    requireAllRead("op " + op);
    return step.setKeyspace(keyspace).setKeyspaceIncarnation(incarnation).build();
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

  private boolean hasBounds() {
    return unread.containsKey("min") || unread.containsKey("max");
  }

  private Transact.Step.Builder boundedIncrement() {
    var bounded = BoundedIncrement.newBuilder().setIncrement(increment(key()).getIncrement());
    integer("min", Long.MIN_VALUE, Long.MAX_VALUE).ifPresent(bounded::setMin);
    integer("max", bounded.hasMin() ? bounded.getMin() : Long.MIN_VALUE, Long.MAX_VALUE)
        .ifPresent(bounded::setMax);
    return Transact.Step.newBuilder().setBoundedIncrement(bounded);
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
    boolean keep = flag("keep_expiry");
    BatchWrite.Write.Builder write = BatchWrite.Write.newBuilder();
    return condition()
        .map(when ->
            write.setCompareAndSet(
                when.setKey(key).setValue(value).setTtlMillis(ttl).setKeepExpiry(keep)))
        .orElseGet(() ->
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
    long delta = integer("by", Long.MIN_VALUE, Long.MAX_VALUE).orElse(1L);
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
        .or(() -> take("if_version").map(text -> version("if_version", text)).map(when::setVersion))
        .or(() -> bytes("if_value").map(when::setExpectedValue));
  }

  private static ByteString version(String name, String text) {
    return Scalars.version(Scalars.unquoted(text))
        .orElseThrow(() -> Scalars.invalid(name, text, "send a version as it was received"));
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

  boolean flag(String name) {
    return take(name).filter("true"::equals).isPresent();
  }

  Optional<Long> integer(String name, long min, long max) {
    return take(name).map(text -> Scalars.integer(name, text, min, max));
  }

  List<RangeCheck.Row> rows() {
    Errors.require(
        take("rows").isPresent(),
        "rows is missing; send the check that a scan step returned, or [] for an empty range");
    return rows;
  }

  Optional<ByteString> bytes(String name) {
    String encoded = name + "_base64";
    Optional<String> tuple = take(name + "_tuple");
    Errors.require(
        tuple.isEmpty() || !unread.containsKey(name),
        "the forms of " + name + " exclude each other");
    Optional<String> text = take(name).or(() -> tuple);
    if (text.isEmpty()) {
      return take(encoded).map(base64 -> Scalars.base64(encoded, base64));
    }
    Errors.require(!unread.containsKey(encoded), "the forms of " + name + " exclude each other");
    Errors.require(
        !Scalars.hasUnpairedSurrogate(text.get()),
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

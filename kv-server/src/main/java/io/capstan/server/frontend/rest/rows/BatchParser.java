package io.capstan.server.frontend.rest.rows;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.server.frontend.rest.consumers.Advance;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Operation;
import io.capstan.v1.Transact;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The streaming parser of a batch or transaction, which stops at the first error or exceeded limit.
 */
final class BatchParser {

  private final List<String> arrays;
  private final String shape;
  private final Call call;
  private final Advance advance;
  private int checkedRows;

  private BatchParser(String kind, List<String> arrays, Call call, Advance advance) {
    this.arrays = arrays;
    this.shape = kind + " is a JSON object with one array, named " + String.join(" or ", arrays);
    this.call = call;
    this.advance = advance;
  }

  /** Returns a batch write or a batch get, or throws INVALID_ARGUMENT or LIMIT_EXCEEDED. */
  static Operation batch(Call call) {
    return new BatchParser("a batch", List.of("writes", "gets"), call, new Advance())
        .parse(call.request.body());
  }

  /** Returns a transaction whose steps all name their keyspace. Throws like {@link #batch}. */
  static Operation transaction(Call call, Advance advance) {
    return new BatchParser("a transaction", List.of("steps"), call, advance)
        .parse(call.request.body());
  }

  private Operation parse(ByteString body) {
    Errors.require(
        body.isValidUtf8(),
        "the body is not UTF-8; send other bytes as key_base64 or value_base64");
    try (JsonParser json = JsonWriter.FACTORY.createParser(body.newInput())) {
      Errors.require(json.nextToken() == JsonToken.START_OBJECT, shape);
      Errors.require(json.nextToken() == JsonToken.FIELD_NAME, shape);
      Operation batch = operation(json, json.currentName());
      if (json.nextToken() == JsonToken.FIELD_NAME) {
        throw unexpected(json.currentName());
      }
      Errors.require(json.nextToken() == null, "the body continues after the JSON object");
      return batch;
    } catch (IOException e) {
      throw Errors.notJson(e);
    }
  }

  private Operation operation(JsonParser json, String name) throws IOException {
    if (!arrays.contains(name)) {
      throw unexpected(name);
    }
    Operation.Builder batch = Operation.newBuilder();
    switch (name) {
      case "writes" ->
          batch.getBatchWriteBuilder().addAllWrites(items(json, name, BatchItem::toWrite));
      case "gets" -> batch.getBatchGetBuilder().addAllKeys(items(json, name, BatchItem::toGet));
      default -> batch.getTransactBuilder().addAllSteps(items(json, name, this::step));
    }
    return batch.build();
  }

  private Transact.Step step(BatchItem item) {
    Transact.Step step = item.toStep(call, advance);
    checkedRows += step.getCheckRange().getRowsCount();
    Limits.checkTransactionRows(checkedRows);
    return step;
  }

  private <T> List<T> items(JsonParser json, String name, Function<BatchItem, T> convert)
      throws IOException {
    Errors.require(json.nextToken() == JsonToken.START_ARRAY, shape);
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

  private CapstanException unexpected(String field) {
    return Errors.invalid("unexpected field " + Scalars.quoted(field) + "; " + shape);
  }
}

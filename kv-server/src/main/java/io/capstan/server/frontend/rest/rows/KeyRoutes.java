package io.capstan.server.frontend.rest.rows;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.util.JsonWriter;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.CompareAndSetResult;
import io.capstan.v1.Delete;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.Increment;
import io.capstan.v1.Operation;
import io.capstan.v1.Outcome;
import io.capstan.v1.Put;
import io.capstan.v1.Touch;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The operations on one key. They do little work, and run on the event loop. */
public final class KeyRoutes {
  private KeyRoutes() {}

  public static CompletionStage<WebResponse> get(Call call) {
    Preconditions conditions = Preconditions.of(call.request);
    return call.execute(Operation.newBuilder().setGet(Get.newBuilder().setKey(call.key())).build())
        .thenApply(outcome -> call.reserved(row(outcome.getGet(), conditions)));
  }

  private static WebResponse row(GetResult row, Preconditions conditions) {
    if (!row.getFound()) {
      return Errors.absent("key");
    }
    if (conditions.failsMatch(row.getVersion())) {
      return conditionFailed(row.getVersion());
    }
    WebResponse response =
        conditions.isUnmodified(row.getVersion())
            ? new WebResponse(304, Map.of(), ByteString.EMPTY)
            : new WebResponse(
                200, Map.of("Content-Type", "application/octet-stream"), row.getValue());
    if (row.getExpiresAtMillis() != 0) {
      String expiry = Instant.ofEpochMilli(row.getExpiresAtMillis()).toString();
      response = response.withHeader("Capstan-Expires-At", expiry);
    }
    return Preconditions.tagged(response, row.getVersion());
  }

  public static CompletionStage<WebResponse> put(Call call) {
    ByteString value = call.request.body();
    boolean keep = call.query.flag("keep_expiry");
    Preconditions conditions = Preconditions.of(call.request);
    if (!conditions.isEmpty()) {
      return compareAndSet(
          call,
          conditions,
          CompareAndSet.newBuilder().setValue(value).setTtlMillis(ttl(call)).setKeepExpiry(keep));
    }
    Put.Builder put =
        Put.newBuilder()
            .setKey(call.key())
            .setValue(value)
            .setTtlMillis(ttl(call))
            .setKeepExpiry(keep);
    return call.write(Operation.newBuilder().setPut(put).build())
        .thenApply(Outcome::getPut)
        .thenApply(result -> written(WriteResultJson.of(result), result.getVersion()));
  }

  public static CompletionStage<WebResponse> delete(Call call) {
    Preconditions conditions = Preconditions.of(call.request);
    if (!conditions.isEmpty()) {
      return compareAndSet(call, conditions, CompareAndSet.newBuilder().setDelete(true));
    }
    Delete.Builder delete = Delete.newBuilder().setKey(call.key());
    return call.write(Operation.newBuilder().setDelete(delete).build())
        .thenApply(outcome -> Json.response(200, WriteResultJson.of(outcome.getDelete())));
  }

  public static CompletionStage<WebResponse> increment(Call call) {
    long delta = call.query.integer("by", Long.MIN_VALUE, Long.MAX_VALUE, 1);
    Increment.Builder increment =
        Increment.newBuilder().setKey(call.key()).setDelta(delta).setTtlMillis(ttl(call));
    return call.write(Operation.newBuilder().setIncrement(increment).build())
        .thenApply(Outcome::getIncrement)
        .thenApply(result -> written(WriteResultJson.of(result), result.getVersion()));
  }

  public static CompletionStage<WebResponse> touch(Call call) {
    Errors.require(
        call.query.has("ttl") != call.query.flag("forever"),
        "a touch takes either a ttl, such as ttl=30min, or forever=true");
    Touch.Builder touch = Touch.newBuilder().setKey(call.key()).setTtlMillis(ttl(call));
    return call.write(Operation.newBuilder().setTouch(touch).build())
        .thenApply(Outcome::getTouch)
        .thenApply(result ->
            result.getExisted()
                ? written(json -> Json.version(json, result.getVersion()), result.getVersion())
                : Errors.absent("key"));
  }

  private static CompletionStage<WebResponse> compareAndSet(
      Call call, Preconditions conditions, CompareAndSet.Builder update) {
    update.setKey(call.key());
    List<CompareAndSet> writes =
        conditions.alternatives().stream()
            .map(condition -> update.clone().mergeFrom(condition).build())
            .toList();
    if (writes.isEmpty()) {
      return completedFuture(
          Errors.conditionFailed("If-Match is not a version; send the ETag as it was received"));
    }
    return firstThatHolds(call, writes, 0);
  }

  /**
   * Tries the writes in turn. At most one can apply, because a version never recurs. Each has its
   * own idempotency key, so that a retry reaches the recorded outcome of the one that applied.
   */
  private static CompletionStage<WebResponse> firstThatHolds(
      Call call, List<CompareAndSet> writes, int index) {
    CompareAndSet write = writes.get(index);
    return call.write(
            Operation.newBuilder().setCompareAndSet(write).build(),
            (header, key) ->
                header.setIdempotencyKey(index == 0 ? key : IdempotencyKeys.forShard(key, index)))
        .thenApply(Outcome::getCompareAndSet)
        .thenCompose(result ->
            result.getApplied() || index == writes.size() - 1
                ? completedFuture(compared(write, result))
                : firstThatHolds(call, writes, index + 1));
  }

  private static WebResponse compared(CompareAndSet write, CompareAndSetResult result) {
    ByteString version = write.hasDelete() ? ByteString.EMPTY : result.getVersion();
    return result.getApplied()
        ? written(WriteResultJson.of(write, result), version)
        : conditionFailed(result.getVersion());
  }

  private static WebResponse written(JsonWriter.Fields result, ByteString version) {
    return Preconditions.tagged(Json.response(200, result), version);
  }

  private static WebResponse conditionFailed(ByteString current) {
    String state = current.isEmpty() ? "does not exist" : "has version " + Scalars.hex(current);
    return Preconditions.tagged(
        Errors.conditionFailed("the condition does not hold: the key " + state), current);
  }

  private static long ttl(Call call) {
    return call.query.millis("ttl", Limits.TTL_MILLIS_MAX);
  }
}

package io.capstan.server.frontend.rest.crdt;

import com.google.protobuf.ByteString;
import io.capstan.crdt.EntryIds;
import io.capstan.crdt.LeasedTotal;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.v1.CrdtRead;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.CrdtValue;
import io.capstan.v1.Outcome;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** The operations on CRDT counters. Thread-safe. */
public final class CounterRoutes {
  private static final Duration LEASE = Duration.ofHours(1);
  private static final WebResponse DONE = Json.response(200, json -> {});

  private final TotalPool totals = new TotalPool(EntryIds.REMEMBERED_MAX);

  public CompletionStage<WebResponse> get(Call call) {
    return CrdtCall.of(call, PartKey.Kind.COUNT)
        .read(CrdtRead.newBuilder())
        .thenApply(CrdtValue::getCount)
        .thenApply(count ->
            Json.response(
                200,
                json ->
                    json.field("value", count.longValue()).field("value_text", count.toString())));
  }

  public CompletionStage<WebResponse> add(Call call) {
    long delta = call.query.integer("by", Long.MIN_VALUE, Long.MAX_VALUE, 1);
    CrdtCall counter = CrdtCall.of(call, PartKey.Kind.COUNT);
    return call.idempotencyKey()
        .map(key -> addOnce(counter, delta, key))
        .orElseGet(() -> contribute(counter, delta))
        .thenApply(outcome -> DONE);
  }

  public CompletionStage<WebResponse> delete(Call call) {
    return CrdtCall.of(call, PartKey.Kind.COUNT).reset().thenApply(result -> DONE);
  }

  /** Sends the idempotency key as the addition's request id, instead of in the header. */
  private static CompletionStage<Outcome> addOnce(CrdtCall counter, long delta, String id) {
    CrdtUpdate.Builder update = CrdtUpdate.newBuilder();
    // A header has one character for each byte that the client sent.
    update
        .getAddOnceBuilder()
        .setRequestId(ByteString.copyFrom(id, StandardCharsets.ISO_8859_1))
        .setDelta(delta);
    return counter.call().write(counter.update(update), (header, key) -> {});
  }

  private CompletionStage<Outcome> contribute(CrdtCall counter, long delta) {
    Call call = counter.call();
    var id = TotalPool.Counter.of(call.keyspace().getIncarnation(), counter.key().key());
    long nowMillis = call.backend.clock().millis();
    LeasedTotal total = totals.borrow(id, delta, nowMillis);
    CrdtUpdate.Contribute update = total.next(total.value() + delta, nowMillis, LEASE);
    return call.write(counter.update(CrdtUpdate.newBuilder().setContribute(update)))
        .whenComplete((outcome, thrown) -> {
          Failure failure = thrown == null ? null : CapstanException.from(thrown).failure();
          if (failure != null && failure.definite()) {
            total.refused(failure);
          } else {
            // The gateway does not report durability, so a total lasts for its first lease.
            total.sent(update, LEASE, failure == null, false);
          }
          totals.release(id, total);
        });
  }
}

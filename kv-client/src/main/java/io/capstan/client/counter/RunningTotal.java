package io.capstan.client.counter;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.crdt.LeasedTotal;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.v1.CrdtUpdate;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * A client's total for a counter, which it replaces when the lease ends, the keyspace is recreated
 * or the storage format changes (crdts.md Q10). Not thread-safe.
 */
final class RunningTotal {
  private int incarnation;
  private LeasedTotal total = new LeasedTotal();

  /** Whether the total is a part row, as before metadata format 9. Such a row has no lease. */
  private boolean isPart;

  /** Returns true if the last write had an unknown outcome and another write can settle it. */
  boolean isUncertain(long nowMillis) {
    return total.isUncertain() && (isPart || total.isLeased(nowMillis));
  }

  /** Returns the total to add to, which is 0 if the previous one cannot be continued. */
  long resume(CounterRow counter, ClusterView view, long nowMillis) {
    int current =
        view.keyspace(counter.keyspace()).map(io.capstan.v1.Keyspace::getIncarnation).orElse(0);
    boolean needsPart = !counter.hasState(view);
    if (current != incarnation
        || (!isPart && !total.canContinue(nowMillis))
        || (isPart != needsPart && !total.isUncertain())) {
      incarnation = current;
      isPart = needsPart;
      total = new LeasedTotal();
    }
    return total.value();
  }

  CompletionStage<?> write(
      CounterRow counter, long sum, CounterBatch batch, long nowMillis, Duration lease) {
    CrdtUpdate.Contribute update = total.next(sum, nowMillis, lease);
    return send(counter, update)
        .whenComplete((settled, thrown) -> {
          Failure failure = thrown == null ? null : CapstanException.from(thrown).failure();
          OptionalLong timedOut = batch.stopTimeouts();
          if (failure == null || !failure.definite()) {
            total.sent(update, lease, failure == null, failure == null && settled);
          } else if (timedOut.isPresent()) {
            // The next write includes every addition whose caller got an unknown outcome.
            total.sent(
                update.toBuilder().setTotal(timedOut.getAsLong()).build(), lease, false, false);
          } else {
            total.refused(failure);
          }
        });
  }

  /** Returns whether a majority of the replicas has stored the renewed lease. */
  private CompletionStage<Boolean> send(CounterRow counter, CrdtUpdate.Contribute update) {
    if (isPart) {
      PartKey part =
          PartKey.near(counter.key(), PartKey.Kind.COUNT, ByteString.EMPTY, update.getWriter());
      return counter
          .put(part.row().toByteArray(), Long.toString(update.getTotal()).getBytes(US_ASCII))
          .thenApply(done -> false);
    }
    return counter.contribute(update);
  }
}

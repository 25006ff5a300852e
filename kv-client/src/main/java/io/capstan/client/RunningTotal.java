package io.capstan.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.v1.CrdtUpdate;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * One writer's total for a counter. Replicas fold a total once its lease has ended, so the writer
 * then starts over under a new identity (crdts.md Q10). Not thread-safe.
 */
final class RunningTotal {
  private static final long MARGIN_MILLIS_MAX = 60_000;

  /** A lease that ends later than this comes from a clock that has since been corrected. */
  private static final long AHEAD_MILLIS_MAX = Duration.ofHours(2).toMillis();

  private int incarnation;
  private long writer;
  private long sequence;
  private long total;
  private boolean isUncertain;

  /** Whether the total is a part row, as before metadata format 9. Such a row has no lease. */
  private boolean isPart;

  /** The end of a lease that replicas have if they have this total at all, or 0 for a new total. */
  private long leaseUntilMillis;

  private long requestedUntilMillis;
  private long usableUntilMillis;

  /** After this time, the rest of the lease is reserved for settling an unknown outcome. */
  private long renewableUntilMillis;

  /** Returns true if the last write had an unknown outcome and another write can settle it. */
  boolean isUncertain(long nowMillis) {
    return isUncertain && nowMillis < usableUntilMillis;
  }

  /** Returns the total to add to, which is 0 if the previous one cannot be continued. */
  long resume(CrdtRow counter, ClusterView view, long nowMillis) {
    int current =
        view.keyspace(counter.rows().name()).map(io.capstan.v1.Keyspace::getIncarnation).orElse(0);
    boolean needsPart = !CrdtRow.isSupported(view, counter.rows().name());
    if (current != incarnation
        || nowMillis
            >= (isUncertain ? usableUntilMillis : Math.min(usableUntilMillis, renewableUntilMillis))
        || (!isPart && requestedUntilMillis - nowMillis > AHEAD_MILLIS_MAX)
        || (isPart != needsPart && !isUncertain)) {
      incarnation = current;
      isPart = needsPart;
      writer = CrdtWriter.newIdentity();
      total = 0;
      isUncertain = false;
      leaseUntilMillis = 0;
      requestedUntilMillis = 0;
      usableUntilMillis = isPart ? Long.MAX_VALUE : 0;
      renewableUntilMillis = usableUntilMillis;
    }
    return total;
  }

  CompletionStage<?> write(
      CrdtRow counter, long sum, CounterBatch batch, long nowMillis, Duration lease) {
    long until = Math.max(requestedUntilMillis, nowMillis + lease.toMillis());
    return send(counter, sum, until)
        .whenComplete(
            (settled, thrown) -> {
              Failure failure = thrown == null ? null : CapstanException.from(thrown).failure();
              OptionalLong timedOut = batch.stopTimeouts();
              boolean refused = failure != null && failure.definite();
              if (!refused || timedOut.isPresent()) {
                // The next write includes every addition whose caller got an unknown outcome.
                total = refused ? timedOut.orElseThrow() : sum;
                isUncertain = failure != null;
                requestedUntilMillis = until;
                // A renewal that replicas may lose would let them fold a total that is still in
                // use.
                if (!isPart && ((failure == null && settled) || leaseUntilMillis == 0)) {
                  leaseUntilMillis = until;
                  renewableUntilMillis = until - lease.toMillis() / 2;
                  usableUntilMillis = until - Math.min(MARGIN_MILLIS_MAX, lease.toMillis() / 4);
                }
              } else if (failure == Failure.STAMP_TOO_OLD && !isPart && !isUncertain) {
                usableUntilMillis = 0;
              }
            });
  }

  /** Returns whether a majority of the replicas has stored the renewed lease. */
  private CompletionStage<Boolean> send(CrdtRow counter, long sum, long untilMillis) {
    if (isPart) {
      PartKey part =
          PartKey.near(counter.key().key(), PartKey.Kind.COUNT, ByteString.EMPTY, writer);
      return counter
          .rows()
          .put(part.row().toByteArray(), Long.toString(sum).getBytes(US_ASCII))
          .thenApply(done -> false);
    }
    return counter.contribute(
        CrdtUpdate.Contribute.newBuilder()
            .setWriter(writer)
            .setSequence(++sequence)
            .setTotal(sum)
            .setLeaseUntilMillis(untilMillis)
            .setPreviousLeaseUntilMillis(leaseUntilMillis));
  }
}

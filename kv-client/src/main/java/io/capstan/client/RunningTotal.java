package io.capstan.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.v1.CrdtUpdate;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * One writer's total for a counter. Replicas fold a total once its lease has ended, so the writer
 * then starts over under a new identity (protocols.md Q10). Not thread-safe.
 */
final class RunningTotal {
  private static final long MARGIN_MILLIS_MAX = 60_000;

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
        || nowMillis >= usableUntilMillis
        || (isPart != needsPart && !isUncertain)) {
      incarnation = current;
      isPart = needsPart;
      writer = CrdtWriter.newIdentity();
      total = 0;
      isUncertain = false;
      leaseUntilMillis = 0;
      requestedUntilMillis = 0;
      usableUntilMillis = isPart ? Long.MAX_VALUE : 0;
    }
    return total;
  }

  CompletionStage<?> write(CrdtRow counter, long sum, long nowMillis, Duration lease) {
    long until = Math.max(requestedUntilMillis, nowMillis + lease.toMillis());
    return send(counter, sum, until)
        .whenComplete(
            (done, thrown) -> {
              Failure failure = thrown == null ? null : CapstanException.from(thrown).failure();
              if (failure == null || !failure.definite()) {
                total = sum; // even if unknown, so that the next write includes it
                isUncertain = failure != null;
                requestedUntilMillis = until;
                if (!isPart && (failure == null || leaseUntilMillis == 0)) {
                  leaseUntilMillis = until;
                  usableUntilMillis = until - Math.min(MARGIN_MILLIS_MAX, lease.toMillis() / 4);
                }
              } else if (failure == Failure.STAMP_TOO_OLD && !isPart && !isUncertain) {
                usableUntilMillis = 0;
              }
            });
  }

  private CompletionStage<?> send(CrdtRow counter, long sum, long untilMillis) {
    if (isPart) {
      PartKey part =
          PartKey.near(counter.key().key(), PartKey.Kind.COUNT, ByteString.EMPTY, writer);
      return counter.rows().put(part.row().toByteArray(), Long.toString(sum).getBytes(US_ASCII));
    }
    CrdtUpdate.Builder update = CrdtUpdate.newBuilder();
    update
        .getContributeBuilder()
        .setWriter(writer)
        .setSequence(++sequence)
        .setTotal(sum)
        .setLeaseUntilMillis(untilMillis)
        .setPreviousLeaseUntilMillis(leaseUntilMillis);
    return counter.update(update, ByteString.EMPTY, Duration.ZERO);
  }
}

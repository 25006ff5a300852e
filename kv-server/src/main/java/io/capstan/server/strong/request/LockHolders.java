package io.capstan.server.strong.request;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Intent;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.observability.stages.Breakdown;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.strong.apply.LockQueue;
import io.capstan.v1.StageTime.Stage;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The descriptions of whoever holds the rows that a request waits for.
 *
 * @param leaders returns a shard's leader, or an empty string if this node does not know it
 * @param clock the time of the shards
 */
public record LockHolders(IntFunction<String> leaders, InstantSource clock) {
  static final LockHolders WITHOUT_DETAILS =
      new LockHolders(shard -> "", InstantSource.fixed(Instant.EPOCH));

  /** Returns the wait, which begins now, for the intents that conflict with a claim. */
  Wait ofIntents(LockQueue locks, Claim claim, long nowNanos) {
    LockQueue.Holder holder = locks.holder(claim);
    if (holder == null) {
      return ofQueue(locks.queuedKey(claim));
    }
    Intent intent = holder.intent();
    AttemptId attempt = intent.getAttempt();
    long ageMillis = intent.getTimeMillis() == 0 ? -1 : clock.millis() - intent.getTimeMillis();
    long lockedNanos = nowNanos - TimeUnit.MILLISECONDS.toNanos(ageMillis);
    return lockWait(
        holder.key(),
        endNanos ->
            "transaction %s via %s%s"
                .formatted(
                    id(attempt.getNonce()),
                    coordinator(attempt),
                    ageMillis < 0 ? "" : held(endNanos - lockedNanos)));
  }

  private String coordinator(AttemptId attempt) {
    String leader = leaders.apply(attempt.getPrimary());
    return leader.isEmpty() ? "shard " + attempt.getPrimary() : leader;
  }

  /** Returns the wait behind requests that are queued for the same rows, but hold none yet. */
  public static Wait ofQueue(Claim.@Nullable Key key) {
    return lockWait(key, endNanos -> "earlier requests");
  }

  /** Returns a lock wait. {@code holder} describes the holder, given the time of the wait's end. */
  static Wait lockWait(Claim.@Nullable Key key, LongFunction<String> holder) {
    return (from, to, into) -> {
      into.add(Stage.STAGE_LOCK_WAIT, to - from, holder.apply(to));
      if (key != null) {
        into.noteContended(new Breakdown.Row(key.keyspace(), key.key()), to - from);
      }
    };
  }

  /** Shortens an id, whose whole value may entitle a client to end the transaction. */
  static String id(long id) {
    return String.format(Locale.ROOT, "%08x", (int) id);
  }

  static String held(long nanos) {
    return ", held " + TimeUnit.NANOSECONDS.toMillis(Math.max(0, nanos)) + " ms";
  }
}

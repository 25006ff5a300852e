package io.capstan.client.merge;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.v1.CrdtRead;
import java.math.BigInteger;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * CRDT counters that accept additions on any side of a network partition. No addition is lost or
 * counted twice. Immutable.
 *
 * <p>A counter holds a running total for each client that has added to it recently (a PN-counter;
 * Shapiro et al., 2011). The totals of other clients are folded into one sum.
 *
 * <p>Requires a keyspace that keeps siblings. Stages fail like those of {@link AsyncKeyspace}.
 */
public final class AsyncCounters {
  /** The default time for which a client's running total outlives its last addition. */
  public static final Duration LEASE = Duration.ofHours(1);

  private static final Duration LEASE_MIN = Duration.ofSeconds(1);

  private final AsyncKeyspace rows;
  private final Duration lease;

  /** Creates counters that are stored in {@code rows} and use its request options. */
  public AsyncCounters(AsyncKeyspace rows) {
    this(rows, LEASE);
  }

  /**
   * Creates counters whose running totals are folded sooner, which suits short-lived clients.
   *
   * @param lease from one second to {@link #LEASE}
   */
  public AsyncCounters(AsyncKeyspace rows, Duration lease) {
    if (lease.compareTo(LEASE_MIN) < 0 || lease.compareTo(LEASE) > 0) {
      throw new IllegalArgumentException("the lease must be from 1 s to 1 h, not " + lease);
    }
    this.rows = rows;
    this.lease = lease;
  }

  /** Returns the value of a counter, or 0 if nothing has been added to it. */
  public CompletionStage<Answer<Long>> get(byte[] key) {
    Entries counter = counter(key);
    return counter.either(
        crdt ->
            crdt.read(CrdtRead.getDefaultInstance())
                .thenApply(read -> new Answer<>(read.value().getCount(), read.receipts())),
        parts ->
            parts
                .read(counter.key().key(), counter.key().prefix())
                .thenApply(read -> new Answer<>(sum(read.value()), read.receipts())));
  }

  /**
   * Adds {@code delta} to a counter. If the outcome is unknown, do not repeat the addition: this
   * instance's next successful addition to the counter includes it, even an addition of 0. That
   * holds for about half the lease; afterward, the outcome stays unknown.
   */
  public CompletionStage<Void> add(byte[] key, long delta) {
    Entries counter = counter(key);
    return counter.either(
        crdt -> crdt.count(delta, lease), parts -> rows.crdt(counter.key()).count(delta, lease));
  }

  /**
   * Adds {@code delta} to a counter once per request id, no matter how often or by which client it
   * is sent, and even if the counter was deleted in between. If the outcome is unknown, repeat the
   * call. If calls with the same id have different deltas, the last one wins.
   *
   * <p>Each id is stored permanently in a small row, which {@link #get} reads only for a few
   * minutes, until the addition is folded.
   *
   * @param requestId a non-empty id
   */
  public CompletionStage<Void> add(byte[] key, long delta, byte[] requestId) {
    if (requestId.length == 0) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.INVALID_ARGUMENT, "the request id is empty"));
    }
    ByteString id = ByteString.copyFrom(requestId);
    Entries counter = counter(key);
    return counter.either(
        crdt -> crdt.countOnce(delta, id),
        parts -> {
          PartKey part = PartKey.near(counter.key().key(), PartKey.Kind.COUNT, id, 0);
          return rows.put(part.row().toByteArray(), Long.toString(delta).getBytes(US_ASCII))
              .thenAccept(written -> {});
        });
  }

  /**
   * Deletes a counter by reading it and atomically subtracting what the read observed. Concurrent
   * additions survive. Fails with VERSION_UNSUPPORTED until the upgrade from release 2 is finished.
   */
  public CompletionStage<Void> delete(byte[] key) {
    return counter(key)
        .either(
            crdt -> crdt.reset().thenAccept(done -> {}),
            parts ->
                CompletableFuture.failedFuture(
                    CapstanException.of(
                        Failure.VERSION_UNSUPPORTED,
                        "deleting a counter needs a keyspace with siblings in a cluster that has"
                            + " finished its upgrade; see kv admin upgrade --finish")));
  }

  private Entries counter(byte[] key) {
    return new Entries(rows, key, PartKey.Kind.COUNT);
  }

  private static long sum(List<Parts.Part> parts) {
    BigInteger sum = BigInteger.ZERO; // a partial sum may overflow when the total does not
    for (Parts.Part part : parts) {
      sum = sum.add(new BigInteger(new String(part.value().bytes(), US_ASCII)));
    }
    if (sum.bitLength() >= Long.SIZE) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED, "the counter would overflow the range -2^63 to 2^63-1");
    }
    return sum.longValue();
  }
}

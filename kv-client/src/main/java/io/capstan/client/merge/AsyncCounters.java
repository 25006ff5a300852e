package io.capstan.client.merge;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import io.capstan.runtime.Randoms;
import io.capstan.v1.Keyspace;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * CRDT counters that accept additions on any side of a network partition. No addition is lost or
 * counted twice. Thread-safe.
 *
 * <p>Each instance writes its own running total to a separate row per counter, and a counter's
 * value is the sum of these rows (a PN-counter; Shapiro et al., 2011). Keep one instance for the
 * lifetime of the application, because every new instance adds a small row to each counter it
 * updates.
 *
 * <p>Requires a keyspace that keeps siblings. Stages fail like those of {@link AsyncKeyspace}. An
 * operation may send several requests, each with its own deadline.
 */
public final class AsyncCounters {
  /** Maximum number of cached totals. An evicted counter gets a new row on its next addition. */
  private static final int CACHED_MAX = 10_000;

  private final AsyncKeyspace rows;
  private final Parts parts;

  @GuardedBy("this")
  private final Map<ByteString, Contribution> contributions = new LinkedHashMap<>(16, 0.75f, true);

  /** This instance's contribution to one counter. */
  private static final class Contribution {
    final ByteString key;

    // Guarded by the enclosing AsyncCounters.
    List<Addition> waiting = new ArrayList<>();
    boolean isSending;
    boolean isUncertain;

    // Confined to the thread that is sending.
    int incarnation;
    byte[] row = {};
    long total;

    Contribution(ByteString key) {
      this.key = key;
    }
  }

  private record Addition(long delta, CompletableFuture<Void> promise) {}

  /** Creates counters that are stored in {@code rows} and use its request options. */
  public AsyncCounters(AsyncKeyspace rows) {
    this.rows = rows;
    this.parts = new Parts(rows);
  }

  /** Returns the value of a counter, or 0 if nothing has been added to it. */
  public CompletionStage<Answer<Long>> get(byte[] key) {
    ByteString bytes = ByteString.copyFrom(key);
    return parts
        .read(bytes, PartKey.prefix(bytes, PartKey.Kind.COUNT))
        .thenApply(
            read -> {
              BigInteger sum =
                  BigInteger.ZERO; // a partial sum may overflow when the total does not
              for (Parts.Part part : read.value()) {
                sum = sum.add(new BigInteger(new String(part.row().value(), US_ASCII)));
              }
              return new Answer<>(exact(sum), read.receipts());
            });
  }

  /**
   * Adds {@code delta} to a counter. If the outcome is unknown, do not repeat the addition: this
   * instance's next successful addition to the counter includes it, even an addition of 0.
   */
  public CompletionStage<Void> add(byte[] key, long delta) {
    Addition addition = new Addition(delta, new CompletableFuture<>());
    Contribution contribution;
    synchronized (this) {
      contribution = contributions.computeIfAbsent(ByteString.copyFrom(key), Contribution::new);
      contribution.waiting.add(addition);
      if (contribution.isSending) {
        return addition.promise();
      }
      contribution.isSending = true;
    }
    send(contribution);
    return addition.promise();
  }

  /**
   * Adds {@code delta} to a counter once per request id, no matter how often or by which client it
   * is sent. If the outcome is unknown, repeat the call. If calls with the same id have different
   * deltas, the last one wins.
   *
   * <p>Each id permanently adds a small row to the counter, and {@link #get} reads all of these
   * rows.
   *
   * @param requestId a non-empty id
   */
  public CompletionStage<Void> add(byte[] key, long delta, byte[] requestId) {
    if (requestId.length == 0) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.INVALID_ARGUMENT, "the request id is empty"));
    }
    PartKey part =
        PartKey.near(
            ByteString.copyFrom(key), PartKey.Kind.COUNT, ByteString.copyFrom(requestId), 0);
    return rows.put(part.row().toByteArray(), Long.toString(delta).getBytes(US_ASCII))
        .thenAccept(written -> {});
  }

  /** Coalesces the pending additions into one write, and repeats until none are left. */
  private void send(Contribution contribution) {
    for (List<Addition> next = take(contribution); !next.isEmpty(); next = take(contribution)) {
      CompletableFuture<Void> written = write(contribution, next).toCompletableFuture();
      if (!written.isDone()) {
        var unused = written.thenRun(() -> send(contribution));
        return;
      }
    }
  }

  private synchronized List<Addition> take(Contribution contribution) {
    List<Addition> taken = contribution.waiting;
    contribution.waiting = new ArrayList<>();
    if (taken.isEmpty()) {
      contribution.isSending = false;
      evictIdle();
    }
    return taken;
  }

  /** Writes the new total. Failures go to the additions' futures, not the returned stage. */
  private CompletionStage<Void> write(Contribution contribution, List<Addition> additions) {
    return rows.described()
        .thenCompose(
            keyspace -> {
              resetIfNewIncarnation(keyspace.map(Keyspace::getIncarnation).orElse(0), contribution);
              long total = contribution.total;
              for (Addition addition : additions) {
                try {
                  total =
                      exact(BigInteger.valueOf(total).add(BigInteger.valueOf(addition.delta())));
                } catch (CapstanException tooLarge) {
                  end(addition, tooLarge);
                }
              }
              long written = total;
              return rows.put(contribution.row, Long.toString(written).getBytes(US_ASCII))
                  .whenComplete((done, failure) -> recordWrite(contribution, written, failure));
            })
        .handle(
            (done, failure) -> {
              additions.forEach(addition -> end(addition, failure));
              return null;
            });
  }

  /** Starts a new row with a total of 0 on first use, or if the keyspace was recreated. */
  private static void resetIfNewIncarnation(int incarnation, Contribution contribution) {
    if (contribution.incarnation != incarnation || contribution.row.length == 0) {
      long random = Randoms.system().nextLong();
      PartKey part = PartKey.near(contribution.key, PartKey.Kind.COUNT, ByteString.EMPTY, random);
      contribution.incarnation = incarnation;
      contribution.row = part.row().toByteArray();
      contribution.total = 0;
    }
  }

  private synchronized void recordWrite(
      Contribution contribution, long total, @Nullable Throwable failure) {
    boolean unknown = failure != null && !CapstanException.from(failure).failure().definite();
    if (failure == null || unknown) {
      contribution.total = total; // even if unknown, so that the next write includes it
      contribution.isUncertain = unknown;
    }
  }

  /** Completes an addition. A failure has no retry handle, as later writes overwrite the row. */
  private static void end(Addition addition, @Nullable Throwable failure) {
    if (failure == null) {
      addition.promise().complete(null);
    } else {
      CapstanException cause = CapstanException.from(failure);
      addition
          .promise()
          .completeExceptionally(CapstanException.of(cause.failure(), cause.error().getMessage()));
    }
  }

  @GuardedBy("this")
  private void evictIdle() {
    Iterator<Contribution> eldest = contributions.values().iterator();
    while (contributions.size() > CACHED_MAX && eldest.hasNext()) {
      Contribution next = eldest.next();
      if (!next.isSending && !next.isUncertain) {
        eldest.remove();
      }
    }
  }

  private static long exact(BigInteger sum) {
    try {
      return sum.longValueExact();
    } catch (ArithmeticException e) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED, "the counter would overflow the range -2^63 to 2^63-1");
    }
  }
}

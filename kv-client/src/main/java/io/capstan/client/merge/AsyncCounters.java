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
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Counters that are added to on any side of a partition; nothing is lost, and nothing counts twice.
 *
 * <p>Each object of this class has a row of its own for each counter, with all that it has added so
 * far, and the counter is the sum of these rows (a PN-counter; Shapiro et al., 2011). So keep one
 * for as long as the program runs: each further one leaves a small row with every counter.
 *
 * <p>For keyspaces that keep siblings. Stages fail as those of {@link AsyncKeyspace} do; each of
 * the several requests that they make has its deadline.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class AsyncCounters {
  /** Of which rows are remembered; a counter that was forgotten gets another row. */
  private static final int REMEMBERED_MAX = 10_000;

  private final AsyncKeyspace rows;
  private final Parts parts;

  @GuardedBy("this")
  private final Map<ByteString, Own> own = new LinkedHashMap<>(16, 0.75f, true);

  /** What this object has added to one counter. */
  private static final class Own {
    final ByteString key;

    // Of the object.
    List<Addition> waiting = new ArrayList<>();
    boolean isSending;
    boolean isUncertain;

    // Of whoever sends.
    int incarnation;
    byte[] row = {};
    long total;

    Own(ByteString key) {
      this.key = key;
    }
  }

  private record Addition(long delta, CompletableFuture<Void> promise) {}

  /**
   * @param rows with the options of these requests
   */
  public AsyncCounters(AsyncKeyspace rows) {
    this.rows = rows;
    this.parts = new Parts(rows);
  }

  /** The value of a counter; 0 when nobody has added to it. */
  public CompletionStage<Answer<Long>> get(byte[] key) {
    ByteString bytes = ByteString.copyFrom(key);
    return parts
        .read(bytes, PartKey.prefix(bytes, PartKey.Kind.COUNT))
        .thenApply(
            read -> {
              long sum = 0;
              for (Parts.Part part : read.value()) {
                sum = sum(sum, Long.parseLong(new String(part.row().value(), US_ASCII)));
              }
              return new Answer<>(sum, read.receipts());
            });
  }

  /**
   * Adds to a counter. When the outcome is unknown, do not add the same again: it counts with the
   * next addition that succeeds, and that may be one of 0.
   */
  public CompletionStage<Void> add(byte[] key, long delta) {
    Addition addition = new Addition(delta, new CompletableFuture<>());
    Own counted;
    synchronized (this) {
      counted = own.computeIfAbsent(ByteString.copyFrom(key), Own::new);
      counted.waiting.add(addition);
      if (counted.isSending) {
        return addition.promise();
      }
      counted.isSending = true;
    }
    send(counted);
    return addition.promise();
  }

  /**
   * Adds to a counter once for each request id, whichever client sends it and however often. When
   * the outcome is unknown, call it again. If calls with one id have different deltas, the last one
   * counts.
   *
   * <p>Each id leaves a small row with the counter for ever, and a get reads them all.
   *
   * @param requestId not empty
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

  /** Writes one row for all that has been added meanwhile, as long as there is something. */
  private void send(Own counted) {
    for (List<Addition> next = take(counted); !next.isEmpty(); next = take(counted)) {
      CompletableFuture<Void> written = write(counted, next).toCompletableFuture();
      if (!written.isDone()) {
        var unused = written.thenRun(() -> send(counted));
        return;
      }
    }
  }

  private synchronized List<Addition> take(Own counted) {
    List<Addition> taken = counted.waiting;
    counted.waiting = new ArrayList<>();
    if (taken.isEmpty()) {
      counted.isSending = false;
      forget();
    }
    return taken;
  }

  /** Never fails: the additions do. */
  private CompletionStage<Void> write(Own counted, List<Addition> additions) {
    return rows.described()
        .thenCompose(
            keyspace -> {
              beginAnewIn(keyspace.map(Keyspace::getIncarnation).orElse(0), counted);
              long total = counted.total;
              for (Addition addition : additions) {
                try {
                  total = sum(total, addition.delta());
                } catch (CapstanException tooLarge) {
                  end(addition, tooLarge);
                }
              }
              long written = total;
              return rows.put(counted.row, Long.toString(written).getBytes(US_ASCII))
                  .whenComplete((done, failure) -> note(counted, written, failure));
            })
        .handle(
            (done, failure) -> {
              additions.forEach(addition -> end(addition, failure));
              return null;
            });
  }

  /** What was counted in a keyspace that was dropped is gone with it. */
  private static void beginAnewIn(int incarnation, Own counted) {
    if (counted.incarnation != incarnation || counted.row.length == 0) {
      long random = Randoms.system().nextLong();
      PartKey part = PartKey.near(counted.key, PartKey.Kind.COUNT, ByteString.EMPTY, random);
      counted.incarnation = incarnation;
      counted.row = part.row().toByteArray();
      counted.total = 0;
    }
  }

  private synchronized void note(Own counted, long total, @Nullable Throwable failure) {
    boolean unknown = failure != null && !CapstanException.from(failure).failure().definite();
    if (failure == null || unknown) {
      counted.total = total; // it may be there, and the next row will have it
      counted.isUncertain = unknown;
    }
  }

  /** To send this row again would say nothing of the next one. */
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
  private void forget() {
    Iterator<Own> eldest = own.values().iterator();
    while (own.size() > REMEMBERED_MAX && eldest.hasNext()) {
      Own next = eldest.next();
      if (!next.isSending && !next.isUncertain) {
        eldest.remove();
      }
    }
  }

  private static long sum(long a, long b) {
    try {
      return Math.addExact(a, b);
    } catch (ArithmeticException e) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED, "the counter would leave the range from -2^63 to 2^63-1");
    }
  }
}

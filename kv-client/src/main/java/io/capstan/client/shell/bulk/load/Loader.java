package io.capstan.client.shell.bulk.load;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.WriteResult;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.load.LoadProgress.Fate;
import io.capstan.client.shell.bulk.load.LoadWindow.Slot;
import io.capstan.client.shell.bulk.mapping.LoadedLine;
import io.capstan.client.shell.bulk.mapping.LoadedLine.Rejected;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.client.shell.bulk.mapping.LoadedLine.Skipped;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.limits.Limits;
import io.capstan.protocol.SizeLimits;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Transaction;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A pipelined writer that puts rows concurrently and retries each until it is acknowledged.
 *
 * <p>At most one put per key is in flight, so the later row in the file wins. A put with an unknown
 * outcome is retried under the same request ID; a put that definitely failed is retried as a new
 * request. A row that is too large is rejected like a malformed line. Any other non-retryable
 * failure aborts the load, such as a keyspace that is over its size limit.
 *
 * <p>Thread safety: confined to one thread. Responses arrive from other threads through a queue.
 */
final class Loader {
  private static final long BYTES_IN_FLIGHT_MAX = 16L << 20;

  /** The maximum number of records between the oldest unfinished record and the newest. */
  private static final int SPAN_MAX = 65_536;

  private static final int LINES_PER_PASS = 1000;
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long BACKOFF_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int BACKOFF_DOUBLINGS_MAX = 5;

  private final AsyncKeyspace keyspace;
  private final Source source;
  private final Bounds bounds;
  private final Events events;
  private final BooleanSupplier stop;
  private final Ticker ticker;
  private final LoadWindow window;
  private final Set<ByteBuffer> keysInFlight = new HashSet<>();
  private final LinkedBlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
  private final PriorityQueue<Slot> retries =
      new PriorityQueue<>(Comparator.comparingLong(Slot::dueNanos));
  private long bytesInFlight;
  private long rejected;
  private String lastRejection = "";
  private End end = End.UNDER_WAY;

  private boolean anyAccepted;

  /** The puts that were invalid, with the reasons, until it is known whether all puts are. */
  private final Map<Slot, String> invalid = new LinkedHashMap<>();

  /** Set, on any thread, before a row with an expiry time is sent. */
  private volatile InstantSource clusterClock = InstantSource.fixed(Instant.MIN);

  /** A row that has been read but is blocked by an in-flight put of the same key. */
  private @Nullable RowToPut waiting;

  Loader(
      AsyncKeyspace keyspace,
      Source source,
      LoadProgress begin,
      Bounds bounds,
      Events events,
      BooleanSupplier stop,
      Ticker ticker) {
    this.keyspace = keyspace;
    this.source = source;
    this.bounds = bounds;
    this.events = events;
    this.stop = stop;
    this.ticker = ticker;
    this.window = new LoadWindow(begin, events::finished);
    this.rejected = begin.rejected();
  }

  @FunctionalInterface
  interface Source {
    /** Returns the next record, or null at the end. */
    @Nullable LoadedLine next() throws IOException;

    /** Describes the location of a row for error messages. */
    default String place(RowToPut row) {
      return row.place();
    }

    /** Returns the error for a load of which every put so far was invalid. */
    default CommandFailed refusal(RowToPut row, String reason) {
      return CommandFailed.refused(
          "the keyspace does not accept this load: " + reason,
          "check the keyspace and the options; the same command then resumes");
    }

    /** Returns the hint to print when retries of a row time out. */
    default String advice() {
      return "see: kv admin node list   (then run the same command again to resume)";
    }
  }

  /** The limits on rows in flight, on the time to retry one row, and on rejected records. */
  record Bounds(int inFlight, Duration retryTimeout, long rejects) {}

  /** A listener for load events. Called on the loader's thread. */
  interface Events {
    void rejected(LoadedLine line, String reason) throws IOException;

    /** Reports each record that the progress passes, in file order. */
    default void finished(Outcome outcome) {}

    /** Reports progress. Normally called at least ten times per second. */
    void tick(LoadProgress progress) throws IOException;
  }

  /** The final state of a load, or {@code UNDER_WAY} while it is running. */
  enum End {
    UNDER_WAY,
    COMPLETE,
    TOO_MANY_REJECTED,
    STOPPED
  }

  private record Answer(Slot slot, @Nullable WriteResult result, @Nullable Throwable failure) {}

  /** Returns the number of rows beyond the progress that may have been written. */
  long unknown() {
    return window.unknown();
  }

  String lastRejection() {
    return lastRejection;
  }

  LoadProgress progress() {
    return window.progress();
  }

  /**
   * Loads rows until the source is exhausted, too many are rejected, or a stop is requested.
   *
   * @throws CapstanException if a put fails with a non-retryable error
   * @throws CommandFailed if all puts are invalid, or one keeps failing for longer than the retry
   *     timeout
   */
  End run() throws IOException, InterruptedException {
    while (!stop.getAsBoolean()) {
      sendDueRetries();
      fillWindow();
      events.tick(window.progress());
      if (end != End.UNDER_WAY && keysInFlight.isEmpty()) {
        return end;
      }
      takeAnswers();
      judgeInvalidPuts();
    }
    return End.STOPPED;
  }

  /** Blames the rows if the keyspace has accepted another one, and else the load as a whole. */
  private void judgeInvalidPuts() throws IOException {
    for (Map.Entry<Slot, String> put : invalid.entrySet()) {
      if (anyAccepted) {
        reject(put.getKey(), put.getValue());
      } else if (invalid.size() == keysInFlight.size()) {
        throw source.refusal(put.getKey().row(), put.getValue());
      }
    }
    if (anyAccepted) {
      invalid.clear();
    }
  }

  private void fillWindow() throws IOException {
    for (int i = 0; i < LINES_PER_PASS && hasRoom(); i++) {
      LoadedLine line = waiting == null ? source.next() : waiting;
      waiting = null;
      if (line == null) {
        end = End.COMPLETE;
      } else if (line instanceof Rejected bad) {
        window.addFinished(bad, Fate.REJECTED);
        countRejected(bad, bad.reason());
      } else if (line instanceof Skipped) {
        window.addFinished(line, Fate.SKIPPED);
      } else if (line instanceof RowToPut row && !begin(row)) {
        waiting = row;
        return;
      }
    }
  }

  private boolean hasRoom() {
    return end == End.UNDER_WAY
        && invalid.isEmpty()
        && keysInFlight.size() < bounds.inFlight()
        && bytesInFlight < BYTES_IN_FLIGHT_MAX
        && window.size() < SPAN_MAX;
  }

  /** Sends the row's put. Returns false without sending if a put of the same key is in flight. */
  private boolean begin(RowToPut row) {
    if (!keysInFlight.add(ByteBuffer.wrap(row.key()))) {
      return false;
    }
    bytesInFlight += row.bytes();
    send(window.add(row));
    return true;
  }

  private void send(Slot slot) {
    UnknownWrite unknown = slot.beginAttempt();
    CompletionStage<WriteResult> attempt =
        unknown == null ? write(slot.row()) : keyspace.retry(unknown).thenApply(put -> put.value());
    Futures.onCompletion(
        attempt, (result, failure) -> answers.add(new Answer(slot, result, failure)));
  }

  private CompletionStage<WriteResult> write(RowToPut row) {
    return row.value().length > Limits.VALUE_BYTES_MAX && row.expiresAt().isEmpty()
        ? putLarge(row)
        : put(row);
  }

  private CompletionStage<Void> readClock() {
    return keyspace.clusterClock().thenAccept(clock -> clusterClock = clock);
  }

  private CompletionStage<WriteResult> put(RowToPut row) {
    return row.expiresAt()
        .map(expiry ->
            readClock().thenCompose(unused -> keyspace.putUntil(row.key(), row.value(), expiry)))
        .orElseGet(() -> keyspace.put(row.key(), row.value()))
        .thenApply(put -> put.value());
  }

  /**
   * Writes a value as large as the etcd API allows. In a keyspace without history, the put rejects
   * it.
   */
  private CompletionStage<WriteResult> putLarge(RowToPut row) {
    Transaction.Builder put = Transaction.newBuilder();
    put.addThenBuilder()
        .getPutBuilder()
        .setKey(ByteString.copyFrom(row.key()))
        .setValue(ByteString.copyFrom(row.value()));
    return keyspace
        .historyOf(row.key())
        .thenCompose(shard -> shard.transactLarge(put.build()))
        .<WriteResult>thenApply(WriteResult.History::new)
        .exceptionallyCompose(thrown ->
            switch (CapstanException.from(thrown).failure()) {
              case OPERATION_UNSUPPORTED, VERSION_UNSUPPORTED -> put(row);
              default -> CompletableFuture.failedFuture(thrown);
            });
  }

  private void sendDueRetries() {
    Slot next = retries.peek();
    while (next != null && next.dueNanos() - ticker.nanos() <= 0) {
      send(retries.remove());
      next = retries.peek();
    }
  }

  private void takeAnswers() throws IOException, InterruptedException {
    boolean canReadMore = waiting == null && hasRoom();
    Answer answer = answers.poll(canReadMore ? 0 : TICK_NANOS, TimeUnit.NANOSECONDS);
    while (answer != null) {
      take(answer);
      answer = answers.poll();
    }
  }

  private void take(Answer answer) throws IOException {
    if (answer.failure() == null) {
      anyAccepted = true;
      release(answer.slot().row());
      window.settle(answer.slot(), fate(answer.slot().row(), answer.result()));
    } else {
      failed(answer.slot(), answer.failure());
    }
  }

  private Fate fate(RowToPut row, @Nullable WriteResult result) {
    if (result instanceof WriteResult.Put put && put.superseded()) {
      return Fate.SUPERSEDED;
    }
    boolean expired =
        row.expiresAt().isPresent() && !row.expiresAt().get().isAfter(clusterClock.instant());
    return expired ? Fate.EXPIRED : Fate.KEPT;
  }

  private void release(RowToPut row) {
    keysInFlight.remove(ByteBuffer.wrap(row.key()));
    bytesInFlight -= row.bytes();
  }

  private void failed(Slot slot, Throwable thrown) throws IOException {
    CapstanException cause = GrpcErrors.fromStatus(thrown);
    UnknownWrite unknown = UnknownWrite.of(thrown).orElse(null);
    slot.attemptFailed(unknown);
    if (cause.failure() == Failure.LIMIT_EXCEEDED && !SizeLimits.isRefusal(cause)) {
      reject(slot, String.valueOf(cause.getMessage()));
    } else if (cause.failure() == Failure.INVALID_ARGUMENT) {
      invalid.put(slot, String.valueOf(cause.getMessage()));
    } else if (unknown == null && !cause.failure().retryable()) {
      throw cause;
    } else {
      retryLater(slot, cause);
    }
  }

  /** Rejects a row, or leaves it to a resumed load if too many have already been rejected. */
  private void reject(Slot slot, String reason) throws IOException {
    RowToPut row = slot.row();
    release(row);
    if (end != End.TOO_MANY_REJECTED) {
      window.settle(slot, Fate.REJECTED);
      countRejected(row, reason);
    }
  }

  private void retryLater(Slot slot, CapstanException cause) {
    long now = ticker.nanos();
    if (slot.failingNanos(now) >= bounds.retryTimeout().toNanos()) {
      throw CommandFailed.unavailable(
          source.place(slot.row()) + " cannot be written: " + cause.getMessage(), source.advice());
    }
    slot.scheduleRetry(now, BACKOFF_NANOS_MIN << Math.min(slot.failures(), BACKOFF_DOUBLINGS_MAX));
    retries.add(slot);
  }

  private void countRejected(LoadedLine line, String reason) throws IOException {
    events.rejected(line, reason);
    rejected++;
    lastRejection = reason;
    if (rejected > bounds.rejects()) {
      end = End.TOO_MANY_REJECTED;
    }
  }
}

package io.capstan.internal.sdk.combine;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Level;
import io.capstan.client.Session;
import io.capstan.client.Value;
import io.capstan.client.contention.WritePacing;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.protocol.FeedOptions;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One attempt on behalf of several calls: a STRONG read, each call's function on the result of the
 * previous one, and one compare-and-set of the final value.
 *
 * <p>Every call began before the read was sent. Calls that precede the first change are linearized
 * at the read, and all others at the write, in order. No result or exception that depends on a
 * change is delivered unless the write is applied.
 *
 * <p>Thread safety: the steps run on various threads, one after another.
 */
final class CombinedAttempt {
  /** The time to wait for one update function, and to collect changes before writing them. */
  private static final long FUNCTION_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private static final long SLOW_FUNCTION_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
  private static final int STAGED_BYTES_MAX = 16 << 20;

  private final Ticker ticker = Ticker.system();
  private final RowQueue queue;
  private final Deque<ReadModifyWrite> unserved;
  private final List<Step> staged = new ArrayList<>();
  private final Session session;
  private final AsyncKeyspace keyspace;
  private final byte[] key;
  private Answer<Optional<Value>> read = new Answer<>(Optional.empty(), List.of());
  private Keyspace metadata = Keyspace.getDefaultInstance();
  private Optional<ByteString> value = Optional.empty();
  private long firstStagedAt;

  /** The time by which the most urgent staged call needs the write to be sent. */
  private long writeAt;

  /** Whether the keyspace has a change feed or history, or may just have got a feed. */
  private boolean watchable;

  private long stagedBytes;
  private boolean full;
  private long requestNanos;

  private record Step(ReadModifyWrite call, ReadModifyWrite.Evaluation evaluation) {}

  CombinedAttempt(RowQueue queue, List<ReadModifyWrite> calls) {
    this.queue = queue;
    this.unserved = new ArrayDeque<>(calls);
    this.key = calls.get(0).row().key().toByteArray();
    Participant first = calls.get(0).caller();
    boolean oneSession = true;
    boolean receipts = false;
    Duration longest = Duration.ZERO;
    for (ReadModifyWrite call : calls) {
      oneSession &= call.caller().session().equals(first.session());
      receipts |= call.caller().wantsReceipts();
      Duration left = call.deadline().left();
      longest = left.compareTo(longest) > 0 ? left : longest;
    }
    this.session = oneSession ? first.session() : first.queues().newSession();
    var options = first.keyspace().options().withLevel(Level.STRONG);
    this.keyspace =
        (oneSession ? first.keyspace() : first.keyspace().in(session))
            .with(options.withReceipt(receipts).withDeadline(longest));
  }

  /** Runs the attempt. Failures go to the calls, and never to the returned stage. */
  CompletionStage<CombinedWrite.Outcome> run() {
    long start = ticker.nanos();
    return keyspace
        .get(key)
        .thenCompose(answer -> {
          requestNanos = ticker.nanos() - start;
          read = answer;
          value = answer.value().map(row -> UnsafeByteOperations.unsafeWrap(row.bytes()));
          watchable = !keyspace.isDescriptionCurrent();
          return keyspace.described();
        })
        .thenCompose(described -> {
          metadata = described.orElse(metadata);
          watchable |= metadata.hasHistory() || FeedOptions.isOn(metadata);
          return evaluate();
        })
        .exceptionally(thrown -> {
          calls().forEach(call -> call.fail(reworded(thrown)));
          return CombinedWrite.Outcome.NONE;
        });
  }

  /** Rewords an EVENTUAL keyspace's rejection of level STRONG, which the caller did not choose. */
  private static Throwable reworded(Throwable thrown) {
    return RawFailures.isFor(Failure.LEVEL_UNSUPPORTED, thrown)
        ? CapstanException.of(
            Failure.OPERATION_UNSUPPORTED,
            "an atomic update requires a STRONG keyspace, but this one is EVENTUAL; use get and"
                + " then put, which is not atomic")
        : thrown;
  }

  /** Runs the functions of the calls that fit into this attempt, and then writes. */
  private CompletionStage<CombinedWrite.Outcome> evaluate() {
    while (!unserved.isEmpty() && admits(unserved.getFirst())) {
      ReadModifyWrite call = unserved.removeFirst();
      CompletableFuture<ReadModifyWrite.Evaluation> running = start(call);
      if (running == null) {
        continue;
      }
      if (!running.isDone()) {
        return await(call, running).thenCompose(inTime -> evaluate());
      }
      stage(call, running.join());
    }
    return write();
  }

  private boolean admits(ReadModifyWrite call) {
    long now = ticker.nanos();
    boolean hasTime =
        now - firstStagedAt < FUNCTION_NANOS && writeAt - now > 2 * call.functionNanos();
    return staged.isEmpty() || (hasTime && !full && !isAlone(call));
  }

  /** Watches deliver only what is written, so each change that they can see needs its own write. */
  private boolean isAlone(ReadModifyWrite call) {
    return call.writesAlone() || (watchable && call.kind() != ReadModifyWrite.Kind.RECIPE);
  }

  /** Starts a call's function, or returns null if the call has failed. */
  private @Nullable CompletableFuture<ReadModifyWrite.Evaluation> start(ReadModifyWrite call) {
    try {
      call.observe(read, session);
      return call.checkTime(queue.budget()) ? call.evaluate(value, read.value()) : null;
    } catch (RuntimeException e) {
      call.fail(e);
      return null;
    }
  }

  /**
   * Waits for a function. One that delays other calls, on which it may even depend, is left behind.
   * Its call queues again when it returns, and then gets more time.
   */
  private CompletionStage<Void> await(
      ReadModifyWrite call, CompletableFuture<ReadModifyWrite.Evaluation> running) {
    long allowed =
        Math.max(FUNCTION_NANOS, Math.min(2 * call.functionNanos(), SLOW_FUNCTION_NANOS_MAX));
    Duration timeout =
        Duration.ofNanos(staged.isEmpty() ? allowed : Math.min(allowed, writeAt - ticker.nanos()));
    CompletableFuture<Boolean> returned = running.thenApply(evaluation -> true);
    queue.whenShared(
        () -> Futures.ignoreFailure(Timers.pooled().completeAfter(timeout, returned, false)));
    return returned.thenAccept(inTime -> {
      if (inTime) {
        stage(call, running.join());
      } else {
        call.delayedBy("its function was slow while other calls waited for this key");
        Futures.reportFailure(running.thenRun(() -> call.caller().queues().add(call)));
      }
    });
  }

  private void stage(ReadModifyWrite call, ReadModifyWrite.Evaluation evaluation) {
    RowChange change = evaluation.change().orElse(null);
    if (change == null && staged.isEmpty()) {
      call.complete(evaluation);
      return;
    }
    if (change != null) {
      long sizeMax = metadata.getOptions().getMaxValueBytes();
      if (sizeMax > 0 && change.size() > sizeMax) {
        call.isolate(); // the cached limit may be outdated, so the cluster decides
      }
      full = isAlone(call);
      if (full && !staged.isEmpty()) {
        unserved.addFirst(call);
        return;
      }
      stagedBytes += change.value().equals(value) ? 0 : change.size();
      full |= stagedBytes >= STAGED_BYTES_MAX;
      value = change.value();
    }
    long now = ticker.nanos();
    long latest = now + call.spareNanos(queue.budget()) / 2;
    firstStagedAt = staged.isEmpty() ? now : firstStagedAt;
    writeAt = staged.isEmpty() || latest - writeAt < 0 ? latest : writeAt;
    staged.add(new Step(call, evaluation));
  }

  /** Writes the staged changes, up to the first one whose call has run out of time. */
  private CompletionStage<CombinedWrite.Outcome> write() {
    List<ReadModifyWrite> writers = new ArrayList<>();
    RowChange combined = null;
    for (int i = 0; i < staged.size(); i++) {
      ReadModifyWrite call = staged.get(i).call;
      RowChange change = staged.get(i).evaluation.change().orElse(null);
      if (change != null && call.checkTime(queue.budget()) && call.claim()) {
        writers.add(call);
        combined = combined == null ? change : combined.then(change);
      } else if (change != null) {
        unstageFrom(i);
      }
    }
    return combined == null
        ? CompletableFuture.completedStage(CombinedWrite.Outcome.NONE)
        : send(combined, writers);
  }

  private void unstageFrom(int index) {
    while (staged.size() > index) {
      unserved.addFirst(staged.remove(staged.size() - 1).call);
    }
  }

  private CompletionStage<CombinedWrite.Outcome> send(
      RowChange change, List<ReadModifyWrite> writers) {
    long start = ticker.nanos();
    Consumer<Answer<?>> onResponse =
        answer -> {
          long elapsed = ticker.nanos() - start;
          queue.budget().record(elapsed);
          requestNanos += elapsed;
          staged.forEach(step -> step.call.observe(answer, session));
        };
    return new CombinedWrite(queue.inTurn(keyspace), session, writers, onResponse)
        .send(bounded -> change.write(bounded, key, read.value()));
  }

  /** Delivers the results of an applied write. */
  void completeCalls() {
    staged.forEach(step -> step.call.complete(step.evaluation));
  }

  /** Returns the calls that were not part of the write. */
  List<ReadModifyWrite> unserved() {
    return List.copyOf(unserved);
  }

  /** Returns the calls of the write, followed by the unserved ones. */
  List<ReadModifyWrite> calls() {
    return Stream.concat(staged.stream().map(Step::call), unserved.stream()).toList();
  }

  /** Returns the time that the read and the write took. */
  long requestNanos() {
    return requestNanos;
  }

  WritePacing.Success success(int conflicts) {
    long now = ticker.nanos();
    boolean touch = stagedBytes == 0 && value.isPresent();
    return new WritePacing.Success(now - requestNanos, now, conflicts, staged.size() > 1, touch);
  }
}

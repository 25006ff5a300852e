package io.capstan.server.cluster.conversion;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ConversionChange;
import io.capstan.log.v1.ConversionCheckpoint;
import io.capstan.log.v1.ConversionRecord;
import io.capstan.runtime.Futures;
import io.capstan.server.cluster.conversion.ConversionSource.Batch;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Conversion;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * One run of a conversion, from its claim to the swap or the first failure (conversion.md R38). Its
 * steps follow each other on any thread, and none blocks.
 */
final class ConversionRun {
  /** Each checkpoint starts an epoch, which all nodes and clients must fetch. */
  private static final Duration CHECKPOINT_INTERVAL = Duration.ofSeconds(10);

  private static final Duration IDLE = Duration.ofMillis(500);
  private static final Duration FOLLOWERS_WAIT = Duration.ofSeconds(1);

  /** The time for which changes may be copied before the status says that they are too many. */
  private static final Duration OUTRUN_AFTER = Duration.ofSeconds(20);

  private final ConversionContext context;
  private final MemberRollout rollout;
  private final ConversionStatus status;
  private final BooleanSupplier isDriving;
  private final ConversionRecord record;
  private final Keyspace keyspace;
  private final ConversionSource source;
  private final ConversionTarget target;
  private final RowCopier copier;
  private final long earliestPauseNanos;

  private ConversionCheckpoint saved;
  private long savedNanos;

  /** The last time at which the driver was scanning, or waiting for something other than writes. */
  private long hopefulNanos;

  private int slowRounds;
  private boolean lastRoundWasSmall;
  private boolean isWaiting;
  private volatile boolean hasProposedPause;
  private volatile boolean isAbandoned;

  /**
   * Prepares a run.
   *
   * @param record the record as claimed, with the checkpoint from which to continue
   * @param pauseDelay the least time before the pause
   */
  ConversionRun(
      ConversionContext context,
      MemberRollout rollout,
      ConversionStatus status,
      BooleanSupplier isDriving,
      ClusterState claimed,
      ConversionRecord record,
      Duration pauseDelay) {
    this.context = context;
    this.rollout = rollout;
    this.status = status;
    this.isDriving = isDriving;
    this.record = record;
    keyspace = ConversionRecords.source(claimed, record).orElseThrow();
    source = rollout.stores().source(claimed, record);
    target = rollout.stores().target(claimed, record);
    int tagParts = keyspace.getConversion().getLayout().getTagParts();
    saved = record.getCheckpoint();
    copier = new RowCopier(source, target, saved, tagParts, this::save, context.executor());
    savedNanos = now();
    hopefulNanos = savedNanos;
    earliestPauseNanos = savedNanos + pauseDelay.toNanos();
    isWaiting = !pauseDelay.isZero();
  }

  /** Returns a stage that completes once the swap is committed. */
  CompletionStage<?> execute() {
    return Repetition.until(this::round, context.executor())
        .thenCompose(ready -> pause())
        .thenCompose(swap -> propose(ConversionChange.newBuilder().setSwap(swap)));
  }

  /** Returns true if the keyspace may be paused, or even swapped, whatever the view says. */
  boolean hasProposedPause() {
    return hasProposedPause;
  }

  /** Returns the record with the checkpoint of the last written batch. */
  ConversionRecord reached() {
    return record.toBuilder().setCheckpoint(copier.reached()).build();
  }

  /** Copies until it has caught up, and returns true if the pause may follow at once. */
  private CompletionStage<Boolean> round() {
    long startNanos = now();
    ConversionCheckpoint start = copier.reached();
    return catchUp()
        .thenCompose(caughtUp -> obstacle(context.view().get()))
        .thenCompose(obstacle -> {
          if (!obstacle.isEmpty()) {
            isWaiting = true;
            status.waitFor(obstacle);
          }
          return obstacle.isEmpty() && now() - earliestPauseNanos >= 0
              ? target.settle().thenApply(settled -> judge(start, startNanos))
              : idle();
        });
  }

  /** Returns what a pause would wait for in vain, or an empty string. */
  private CompletionStage<String> obstacle(ClusterState state) {
    boolean usesSlices = !isStrong() || keyspace.getConversion().getLayout().getEventual();
    if (usesSlices && state.slicesAreMoving()) {
      return completedFuture("the moves of EVENTUAL slices to finish");
    }
    return rollout
        .confirm(state)
        .handle((all, silence) -> silence == null ? "" : ConversionJob.allMembers(silence));
  }

  private CompletionStage<Boolean> idle() {
    hopefulNanos = now();
    return context.timers().delay(IDLE).thenApply(due -> false);
  }

  private boolean judge(ConversionCheckpoint start, long startNanos) {
    isWaiting = false;
    long rows = copier.reached().getRows() - start.getRows();
    long bytes = copier.reached().getBytes() - start.getBytes();
    lastRoundWasSmall = PauseRule.isNegligible(rows, bytes);
    return PauseRule.allows(
        rows, bytes, now() - startNanos, slowRounds++, context.view().roundTrips());
  }

  private CompletionStage<Void> catchUp() {
    return Repetition.until(
        () -> {
          requireCurrent();
          return copier.copyBatch().thenCompose(this::afterBatch);
        },
        context.executor());
  }

  private CompletionStage<Boolean> afterBatch(Batch batch) {
    ConversionCheckpoint reached = copier.reached();
    if (hasProposedPause) {
      return completedFuture(batch.caughtUp());
    }
    report(reached, batch.scanned());
    boolean isDue =
        now() - savedNanos >= CHECKPOINT_INTERVAL.toNanos() && reached.getRows() != saved.getRows();
    return isDue
        ? save(reached).thenApply(done -> batch.caughtUp())
        : completedFuture(batch.caughtUp());
  }

  private void report(ConversionCheckpoint reached, boolean scanned) {
    status.copied(reached, scanned);
    if (!scanned) {
      hopefulNanos = now();
    }
    if (now() - hopefulNanos > OUTRUN_AFTER.toNanos()) {
      status.waitFor(
          lastRoundWasSmall
              ? "faster responses: even a few changes take too long for a short pause; look for an overloaded node or disk"
              : "fewer writes: the changes cannot be copied quickly enough for a short pause; reduce the keyspace's load");
    } else if (!isWaiting) {
      status.waitFor("");
    }
  }

  private CompletionStage<?> save(ConversionCheckpoint checkpoint) {
    saved = checkpoint;
    savedNanos = now();
    return propose(ConversionChange.newBuilder().setSave(checkpoint));
  }

  /** Pauses the keyspace and completes the target, and returns the swap that may then follow. */
  private CompletionStage<ConversionChange.Swap> pause() {
    requireCurrent();
    long startNanos = now();
    hasProposedPause = true;
    CompletableFuture<Keyspace> finished =
        propose(ConversionChange.newBuilder().setPause(true))
            .thenCompose(this::finish)
            .toCompletableFuture();
    Duration limit = PauseRule.limit(context.view().roundTrips());
    return context
        .timers()
        .failAfter(limit, finished)
        .exceptionallyCompose(failure -> abandon(failure, limit))
        .thenApplyAsync(paused -> swap(paused, startNanos), context.executor());
  }

  private CompletionStage<Keyspace> abandon(Throwable failure, Duration limit) {
    isAbandoned = true;
    return CompletableFuture.failedFuture(
        Futures.unwrap(failure) instanceof TimeoutException
            ? CapstanException.of(
                Failure.DEADLINE_EXCEEDED, "it took more than %d ms".formatted(limit.toMillis()))
            : failure);
  }

  private CompletionStage<Keyspace> finish(ClusterState state) {
    Keyspace paused = ConversionRecords.source(state, record).orElseThrow();
    return rollout
        .drain(state, paused)
        .thenComposeAsync(
            confirmed -> {
              requireCurrent();
              return source.fence(state);
            },
            context.executor())
        .thenCompose(fenced -> awaitFollowers().thenCombine(copyRest(), (a, b) -> paused));
  }

  private CompletionStage<?> copyRest() {
    return catchUp().thenCompose(copied -> target.seal(isStrong() ? source.latestVersion() : 0));
  }

  /** Lets backup followers archive the end of a feed that the swap will drop (feed.md R29). */
  private CompletionStage<?> awaitFollowers() {
    Conversion conversion = keyspace.getConversion();
    if (!isStrong() || conversion.getOwnsFeed() || !conversion.getCopyTo().isEmpty()) {
      return completedFuture(null);
    }
    CompletionStage<Void> archived =
        context.announceDrop().apply(keyspace.getName()).thenRun(() -> {});
    return context.timers().completeAfter(FOLLOWERS_WAIT, archived.toCompletableFuture(), null);
  }

  private ConversionChange.Swap swap(Keyspace paused, long startNanos) {
    status.copied(copier.reached(), true);
    return ConversionChange.Swap.newBuilder()
        .setFenceEpoch(paused.getFenceEpoch())
        .setTimeMillis(context.clock().millis())
        .setPauseMillis((int) TimeUnit.NANOSECONDS.toMillis(now() - startNanos))
        .setLatestVersionIndex(isStrong() ? source.latestVersion() : 0)
        .setLatestStampMillis(isStrong() ? 0 : source.latestVersion())
        .build();
  }

  private CompletionStage<ClusterState> propose(ConversionChange.Builder change) {
    return ConversionRecords.propose(context, record, change);
  }

  /** Stops a run early. Safety rests on the metadata, which refuses the commands of an old run. */
  private void requireCurrent() {
    boolean isLatest =
        ConversionRecords.find(context.view().get(), record.getId())
            .filter(latest -> latest.getRun() <= record.getRun())
            .isPresent();
    if (isAbandoned || !isLatest || !isDriving.getAsBoolean()) {
      throw CapstanException.of(Failure.EPOCH_STALE, "another driver has taken over");
    }
  }

  private boolean isStrong() {
    return keyspace.getMode() == Mode.MODE_STRONG;
  }

  private long now() {
    return context.ticker().nanos();
  }
}

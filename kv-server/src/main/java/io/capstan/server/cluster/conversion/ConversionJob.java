package io.capstan.server.cluster.conversion;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ConversionChange;
import io.capstan.log.v1.ConversionRecord;
import io.capstan.runtime.Futures;
import io.capstan.server.cluster.conversion.ConversionSource.GapException;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ConversionProgress;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The series of runs with which one leader drives one conversion. After a failure, it decides
 * whether to claim again, to start over, or to give up.
 *
 * <p>A claim also settles a pause or swap of unknown outcome: either the swap came first and the
 * claim is refused, or the claim reopens the keyspace and the swap is refused. The steps follow
 * each other on any thread, and none blocks.
 */
final class ConversionJob {
  private static final Logger LOG = LoggerFactory.getLogger(ConversionJob.class);
  private static final ConversionChange CLAIM =
      ConversionChange.newBuilder().setClaim(true).build();

  private static final int RESTARTS_MAX = 3;

  /** Each failed pause can hold requests for seconds. With the backoff, these take 8 minutes. */
  private static final int PAUSES_MAX = 20;

  private static final Duration TICK = Duration.ofMillis(200);
  private static final Duration PAUSE_BACKOFF = Duration.ofSeconds(2);

  /** A run that lasts this long ends a series of failures. */
  private static final Duration STABLE = Duration.ofSeconds(30);

  private final ConversionContext context;
  private final MemberRollout rollout;
  private final BooleanSupplier isDriving;
  private final ConversionStatus status;

  /** The record as this job last claimed it, with the progress of that run. */
  private ConversionRecord reached;

  private boolean hasClaimed;

  /** The command that starts the next run, or ends the conversion. */
  private ConversionChange next = CLAIM;

  /** True while the keyspace may be paused, so that the command must not wait for anything. */
  private boolean isUrgent = true;

  private long dueNanos;
  private int failures;
  private int failedPauses;

  ConversionJob(
      ConversionContext context,
      MemberRollout rollout,
      BooleanSupplier isDriving,
      Keyspace source,
      ConversionRecord record) {
    this.context = context;
    this.rollout = rollout;
    this.isDriving = isDriving;
    this.reached = record;
    this.status = new ConversionStatus(source, record.getCheckpoint(), context.operations());
  }

  ConversionProgress progress() {
    return status.report();
  }

  /** Returns a stage that completes once the conversion has ended or this node no longer leads. */
  CompletionStage<?> execute() {
    LOG.info("Driving the {}, of which {} rows are copied", status.subject(), progress().getRows());
    return Repetition.until(this::step, context.executor())
        .whenComplete((done, failure) -> status.close());
  }

  private CompletionStage<Boolean> step() {
    ClusterState state = context.view().get();
    ConversionRecord record = ConversionRecords.find(state, reached.getId()).orElse(null);
    if (record == null) {
      conclude(state);
      return completedFuture(true);
    }
    if (!isDriving.getAsBoolean()) {
      return completedFuture(true);
    }
    if (isUrgent || record.getRun() != reached.getRun()) {
      return attempt(record);
    }
    if (now() - dueNanos < 0) {
      return tick();
    }
    // Every claim starts an epoch, so none is spent while a member is down.
    return rollout
        .confirm(state)
        .handleAsync(
            (all, silence) -> silence == null ? attempt(record) : awaitMembers(silence),
            context.executor())
        .thenCompose(step -> step);
  }

  private CompletionStage<Boolean> awaitMembers(Throwable silence) {
    status.waitFor(allMembers(silence));
    dueNanos = now() + TICK.multipliedBy(3).toNanos();
    return tick();
  }

  static String allMembers(Throwable silence) {
    return "all nodes to respond (%s)".formatted(MemberRollout.message(silence));
  }

  private CompletionStage<Boolean> tick() {
    return context.timers().delay(TICK).thenApply(due -> false);
  }

  private CompletionStage<Boolean> attempt(ConversionRecord record) {
    return ConversionRecords.propose(context, record, next.toBuilder())
        .thenCompose(state -> run(record, state))
        .exceptionallyComposeAsync(
            failure -> {
              status.waitFor("the metadata (%s)".formatted(MemberRollout.message(failure)));
              isUrgent = true;
              return tick();
            },
            context.executor());
  }

  /** Executes the run that a command has started, unless that command ended the conversion. */
  private CompletionStage<Boolean> run(ConversionRecord before, ClusterState state) {
    ConversionRecord claimed = ConversionRecords.find(state, before.getId()).orElse(null);
    if (claimed == null) {
      return completedFuture(false);
    }
    // Unless another run came between, the last one continues where it failed.
    boolean continues = hasClaimed && next.hasClaim() && before.getRun() == reached.getRun();
    reached =
        continues ? claimed.toBuilder().setCheckpoint(reached.getCheckpoint()).build() : claimed;
    if (before.getRun() != 0 && (isUrgent || !continues)) {
      reopen(state);
    }
    hasClaimed = true;
    next = CLAIM;
    isUrgent = false;
    return execute(state);
  }

  private CompletionStage<Boolean> execute(ClusterState claimed) {
    long startNanos = now();
    Duration delay =
        failedPauses == 0 ? Duration.ZERO : PauseRule.backoff(PAUSE_BACKOFF, failedPauses);
    ConversionRun run;
    try {
      run = new ConversionRun(context, rollout, status, isDriving, claimed, reached, delay);
    } catch (RuntimeException failure) {
      recover(failure, startNanos);
      return completedFuture(false);
    }
    return run.execute()
        .handleAsync(
            (swapped, failure) -> {
              reached = run.reached();
              isUrgent = run.hasProposedPause();
              if (failure != null) {
                recover(Futures.unwrap(failure), startNanos);
              }
              return false;
            },
            context.executor());
  }

  /** Chooses the next command and its time. */
  private void recover(Throwable failure, long startNanos) {
    CapstanException error = CapstanException.from(failure);
    String message = error.error().getMessage();
    if (failure instanceof GapException) {
      startOver(String.valueOf(failure.getMessage()));
    } else if (error.failure() == Failure.INVALID_ARGUMENT
        || error.failure() == Failure.LIMIT_EXCEEDED) {
      fail(message);
    } else if (isUrgent) {
      abandonPause(message);
    } else {
      failures = now() - startNanos > STABLE.toNanos() ? 1 : failures + 1;
      dueNanos = now() + PauseRule.backoff(TICK, failures).toNanos();
      status.waitFor("another attempt, because the last one failed (%s)".formatted(message));
    }
    if (!(failure instanceof CapstanException || failure instanceof GapException)) {
      LOG.error("A run of the {} failed", status.subject(), failure);
    }
  }

  private void abandonPause(String reason) {
    if (++failedPauses >= PAUSES_MAX) {
      fail(
          "its pause failed %d times (%s); look for the cause with kv doctor, and try again"
              .formatted(PAUSES_MAX, reason));
      return;
    }
    LOG.warn("The {} abandons its pause: {}", status.subject(), reason);
    status.waitFor("another attempt to pause, because the last one failed (%s)".formatted(reason));
  }

  private void startOver(String gap) {
    if (reached.getRestarts() >= RESTARTS_MAX) {
      fail(
          "the copy lost track of the changes %d times (%s); raise the keyspace's --feed and --feed-bytes, or reduce its writes, and try again"
              .formatted(RESTARTS_MAX + 1, gap));
      return;
    }
    LOG.warn("The {} starts over: {}", status.subject(), gap);
    next = ConversionChange.newBuilder().setRestart(true).build();
    isUrgent = true;
  }

  private void fail(String message) {
    LOG.warn("The {} has failed: {}", status.subject(), message);
    next = ConversionChange.newBuilder().setFail(message).build();
    isUrgent = true;
  }

  /** Notifies the members and shards that a pause has ended, so that they need not poll for it. */
  private void reopen(ClusterState state) {
    Optional<Keyspace> source =
        ConversionRecords.source(state, reached).filter(keyspace -> keyspace.getFenceEpoch() != 0);
    Futures.ignoreFailure(
        source.isPresent() ? rollout.spread(state, source.get()) : rollout.announce(state));
  }

  private void conclude(ClusterState state) {
    reopen(state);
    Optional<Keyspace> result = ConversionRecords.target(state, reached);
    if (result.isPresent()) {
      LOG.info(
          "The {} has finished after {} rows, with a pause of {} ms",
          status.subject(),
          progress().getRows(),
          result.get().getOrigin().getPauseMillis());
    } else {
      LOG.info("The {} has ended without a swap", status.subject());
    }
  }

  private long now() {
    return context.ticker().nanos();
  }
}

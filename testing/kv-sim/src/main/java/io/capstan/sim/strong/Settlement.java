package io.capstan.sim.strong;

import io.capstan.client.Answer;
import io.capstan.client.OutOfBoundsException;
import io.capstan.client.WriteOutcome;
import io.capstan.client.WriteResult;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.runtime.Futures;
import io.capstan.sim.strong.cluster.MetadataLog;
import io.capstan.sim.strong.model.Action;
import io.capstan.sim.strong.model.Call;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.History;
import io.capstan.sim.strong.model.Verdict;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The check of a write's reported outcome. An unknown one is retried, looked up or abandoned. */
final class Settlement {
  private final Application application;
  private final History history;
  private final Verdict verdict;
  private final Call call;
  private final RandomGenerator random;

  Settlement(Application application, Call call, RandomGenerator random) {
    this.application = application;
    this.history = application.run.history;
    this.verdict = application.run.verdict;
    this.call = call;
    this.random = random;
  }

  /** Checks the outcome. The stage never fails. */
  CompletionStage<Void> await(CompletionStage<WriteResult> outcome) {
    return outcome
        .thenAccept(result -> {
          if (check(result)) {
            application.session.wrote(call);
          }
        })
        .exceptionallyCompose(failure -> failed(Futures.unwrap(failure)));
  }

  /** Returns true if the result says that rows were written. */
  private boolean check(WriteResult result) {
    if (result instanceof WriteResult.Touch touch) {
      verdict.require(
          touch.existed() != call.writtenKeys().isEmpty(), () -> "wrong result of " + call);
      history.acknowledged(call, List.of());
      return touch.existed();
    }
    if (call.writtenKeys().isEmpty()) {
      verdict.count(Count.READ_ONLY_TRANSACTIONS);
      history.observed(call, call.actions());
      return false;
    }
    if (!isApplied(result)) {
      verdict.count(Count.FAILED_CONDITIONS);
      history.refused(call);
      if (!(result instanceof WriteResult.Commit)) {
        history.observed(
            call,
            actions(Action.Read.class)
                .map(read -> new Action.Mismatch(read.key(), read.value()))
                .toList());
      }
      return false;
    }
    if (result instanceof WriteResult.Commit) {
      verdict.count(Count.TRANSACTIONS);
    }
    history.acknowledged(call, sums(result));
    if (result instanceof WriteResult.Put put) {
      verdict.require(call.hasVersion(put.version()), () -> "wrong version of " + call);
    }
    return true;
  }

  private static boolean isApplied(WriteResult result) {
    if (result instanceof WriteResult.CompareAndSet cas) {
      return cas.outcome().applied();
    }
    if (result instanceof WriteResult.Batch batch) {
      return batch.outcome().applied();
    }
    return !result.equals(new WriteResult.Commit(false));
  }

  /** Returns the values that increments have reported. */
  private List<Action.Read> sums(WriteResult result) {
    List<WriteResult> parts =
        result instanceof WriteResult.Batch batch ? batch.outcome().results() : List.of(result);
    List<Action.Read> sums = new ArrayList<>();
    for (int i = 0; i < parts.size(); i++) {
      if (parts.get(i) instanceof WriteResult.Increment sum) {
        verdict.require(call.hasVersion(sum.version()), () -> "wrong version of " + call);
        sums.add(new Action.Read(call.writtenKeys().get(i), Long.toString(sum.value())));
      }
    }
    return sums;
  }

  private CompletionStage<Void> failed(Throwable failure) {
    if (failure instanceof TransactionBody.Abort) {
      history.refused(call);
      history.observed(call, call.actions());
      return Application.done();
    }
    application.requireExpected(failure);
    if (failure instanceof OutOfBoundsException refusal) {
      checkBounds(refusal);
    }
    if (CapstanException.from(failure).failure().definite()) {
      verdict.count(Count.REFUSED_WRITES);
      history.refused(call);
    }
    return UnknownWrite.of(failure).map(this::resolve).orElseGet(Application::done);
  }

  private void checkBounds(OutOfBoundsException refusal) {
    verdict.count(Count.FAILED_BOUNDS);
    history.observed(
        call,
        actions(Action.Add.class)
            .filter(add ->
                add.key().keyspace().equals(refusal.keyspace())
                    && Arrays.equals(add.key().bytes(), refusal.key()))
            .map(Action.OutOfBounds::new)
            .toList());
  }

  private CompletionStage<Void> resolve(UnknownWrite write) {
    verdict.count(Count.UNKNOWN_OUTCOMES);
    CompletionStage<Void> reads =
        random.nextInt(4) > 0 ? new Reads(application, random).inDoubt(call) : Application.done();
    return application
        .toleratingFaults(reads)
        .thenCompose(read ->
            switch (random.nextInt(5)) {
              case 0 -> Application.done().thenRun(write::forget);
              case 1 -> application.toleratingFaults(lookUp(write)).thenRun(write::forget);
              default ->
                  await(
                      application
                          .keyspace(MetadataLog.PLAIN_KEYSPACE)
                          .retry(write)
                          .thenApply(Answer::value));
            });
  }

  private CompletionStage<Void> lookUp(UnknownWrite write) {
    return application
        .client
        .outcome(write.requestId())
        .thenAccept(outcome -> {
          verdict.count(Count.OUTCOME_LOOKUPS);
          if (outcome instanceof WriteOutcome.Done done) {
            var unused = check(done.result());
          } else if (outcome instanceof WriteOutcome.Never) {
            history.refused(call);
          }
        });
  }

  private <A extends Action> Stream<A> actions(Class<A> kind) {
    return call.actions().stream().filter(kind::isInstance).map(kind::cast);
  }
}

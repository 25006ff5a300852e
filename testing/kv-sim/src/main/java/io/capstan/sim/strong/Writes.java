package io.capstan.sim.strong;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Expected;
import io.capstan.client.Level;
import io.capstan.client.RangeDeletion;
import io.capstan.client.RequestOptions;
import io.capstan.client.WriteOp;
import io.capstan.client.WriteResult;
import io.capstan.sim.strong.model.Action;
import io.capstan.sim.strong.model.Call;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Key;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The writes and transactions of one request. */
final class Writes {
  private final Application application;
  private final StrongRun run;
  private final RandomGenerator random;
  private final Duration ttl;

  Writes(Application application, RandomGenerator random) {
    this.application = application;
    this.run = application.run;
    this.random = random;
    this.ttl =
        random.nextInt(100) < run.plan.expiringPercent()
            ? Duration.ofMillis(random.nextInt(10, random.nextInt(4) > 0 ? 150 : 3_000))
            : Duration.ZERO;
  }

  CompletionStage<Void> putOrDelete() {
    Key key = run.keys.registers().one(random);
    Call call = application.begin();
    if (random.nextInt(5) == 0) {
      call.actions().add(new Action.Write(key, null, 0));
      return settle(call, keyspace(key, call).delete(key.bytes()).thenApply(Answer::value));
    }
    RequestOptions options =
        random.nextBoolean() ? Application.untraced(random) : Application.options(call, random);
    return settle(call, put(key, call, options));
  }

  /** Sends puts together, so that those of one shard are packed, and then settles each alone. */
  CompletionStage<Void> parallelPuts() {
    Keys keys = run.keys.registers().inOneKeyspace(random);
    RequestOptions options = Application.untraced(random);
    Map<Call, CompletionStage<WriteResult>> puts = new LinkedHashMap<>();
    for (int i = random.nextInt(2, 6); i > 0; i--) {
      Call call = application.begin();
      puts.put(call, put(keys.one(random), call, options));
    }
    return settleEach(puts);
  }

  /** Sends batches of increments together, so that their coordinators combine them. */
  CompletionStage<Void> parallelIncrements() {
    Keys counters = run.keys.counters().inOneKeyspace(random);
    List<Key> keys = counters.some(3, random);
    Map<Call, CompletionStage<WriteResult>> batches = new LinkedHashMap<>();
    for (int i = random.nextInt(3, 7); i > 0; i--) {
      Call call = application.begin();
      batches.put(call, send(call, random.nextInt(4) > 0 ? keys : counters.some(3, random), null));
    }
    return settleEach(batches);
  }

  private CompletionStage<Void> settleEach(Map<Call, CompletionStage<WriteResult>> results) {
    return application
        .toleratingFaults(Application.allOf(results.values()))
        .thenCompose(ended ->
            Application.sequentially(
                List.copyOf(results.entrySet()), sent -> settle(sent.getKey(), sent.getValue())));
  }

  private CompletionStage<WriteResult> put(Key key, Call call, RequestOptions options) {
    return application
        .keyspace(key.keyspace())
        .with(options)
        .put(key.bytes(), newValue(key, call), ttl)
        .thenApply(Answer::value);
  }

  CompletionStage<Void> touch() {
    Key key = run.keys.registers().one(random);
    Call call = application.begin();
    call.actions().add(new Action.Touch(key, ttl.toMillis()));
    return settle(call, keyspace(key, call).touch(key.bytes(), ttl).thenApply(Answer::value));
  }

  CompletionStage<Void> compareAndSet() {
    Key key = run.keys.registers().one(random);
    return new Reads(application, random)
        .get(key, Level.SESSION)
        .thenCompose(read -> {
          Call call = application.begin();
          return settle(
              call,
              keyspace(key, call)
                  .compareAndSet(key.bytes(), expect(read, call), newValue(key, call), ttl)
                  .thenApply(answer -> new WriteResult.CompareAndSet(answer.value())));
        });
  }

  CompletionStage<Void> increment() {
    Key key = run.keys.counters().one(random);
    Call call = application.begin();
    return settle(
        call,
        keyspace(key, call).increment(key.bytes(), newDelta(key, call)).thenApply(Answer::value));
  }

  /** Writes puts and increments, in half of the cases on one condition. */
  CompletionStage<Void> batch() {
    List<Key> keys = run.keys.inOneKeyspace(random).some(4, random);
    Key tested = StrongPlan.oneOf(keys, random);
    return tested.isCounter() || random.nextBoolean()
        ? batch(keys, null)
        : new Reads(application, random)
            .get(tested, Level.SESSION)
            .thenCompose(read -> batch(keys, read));
  }

  private CompletionStage<Void> batch(List<Key> keys, Action.@Nullable Read condition) {
    Call call = application.begin();
    return settle(call, send(call, keys, condition));
  }

  private CompletionStage<WriteResult> send(
      Call call, List<Key> keys, Action.@Nullable Read condition) {
    List<WriteOp> writes = new ArrayList<>();
    for (Key key : keys) {
      if (key.isCounter()) {
        writes.add(WriteOp.increment(key.bytes(), newDelta(key, call)));
      } else if (condition != null && condition.key().equals(key)) {
        writes.add(
            WriteOp.compareAndSet(key.bytes(), expect(condition, call), newValue(key, call), ttl));
      } else {
        writes.add(WriteOp.put(key.bytes(), newValue(key, call), ttl));
      }
    }
    return keyspace(keys.get(0), call)
        .batchWrite(writes)
        .thenApply(answer -> new WriteResult.Batch(answer.value()));
  }

  CompletionStage<Void> deleteRange() {
    Key key = run.keys.one(random);
    KeyInterval interval = KeyInterval.around(key, run.keys, random);
    Call call = application.begin();
    interval.keys().forEach(each -> call.actions().add(new Action.Write(each, null, 0)));
    return finish(keyspace(key, call).deleteRange(interval.range()))
        .thenRun(() -> {
          run.verdict.count(Count.RANGE_DELETES);
          run.commits.rangeDeleted(call);
        });
  }

  private static CompletionStage<Void> finish(RangeDeletion deletion) {
    return deletion
        .nextStep()
        .thenCompose(progress -> progress.isDone() ? Application.done() : finish(deletion));
  }

  CompletionStage<Void> transact(Function<TransactionBody, CompletionStage<Void>> body) {
    Call call = application.begin();
    return settle(call, commit(call, body));
  }

  /** Reads and overwrites all rows, and returns whether that was acknowledged. */
  CompletionStage<Boolean> audit() {
    Call call = application.begin();
    CompletableFuture<WriteResult> commit = commit(call, TransactionBody::audit);
    return settle(call, commit).thenApply(settled -> !commit.isCompletedExceptionally());
  }

  private CompletableFuture<WriteResult> commit(
      Call call, Function<TransactionBody, CompletionStage<Void>> body) {
    long seed = random.nextLong();
    return application
        .transactions()
        .with(Application.options(call, random))
        .callAsync(
            tx -> {
              if (!call.actions().isEmpty()) {
                run.verdict.count(Count.TRANSACTION_RETRIES);
              }
              return body.apply(
                      new TransactionBody(application, call, tx, ttl, new SplittableRandom(seed)))
                  .thenApply(ended -> new WriteResult.Commit(true));
            },
            application.process);
  }

  private CompletionStage<Void> settle(Call call, CompletionStage<WriteResult> result) {
    return new Settlement(application, call, random).await(result);
  }

  private static Expected expect(Action.Read read, Call call) {
    call.actions().add(read);
    String value = read.value();
    return value == null ? Expected.absent() : Expected.value(value.getBytes(UTF_8));
  }

  private byte[] newValue(Key key, Call call) {
    String value = application.newValue(call);
    call.actions().add(new Action.Write(key, value, ttl.toMillis()));
    return value.getBytes(UTF_8);
  }

  private long newDelta(Key key, Call call) {
    long delta = random.nextLong(-3, 6);
    call.actions().add(new Action.Add(key, delta));
    return delta;
  }

  private AsyncKeyspace keyspace(Key key, Call call) {
    return application.keyspace(key.keyspace()).with(Application.options(call, random));
  }
}

package io.capstan.sim.conversion;

import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.Session;
import io.capstan.client.Value;
import io.capstan.client.WriteResult;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import io.capstan.sim.conversion.model.Counter;
import io.capstan.sim.conversion.model.Read;
import io.capstan.sim.conversion.model.Write;
import io.capstan.sim.strong.Nemesis;
import io.capstan.sim.strong.StrongPlan;
import io.capstan.sim.strong.cluster.ClientChannels;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** A session of the real client. It suits its requests to the mode that the keyspace has now. */
final class LibraryUser extends User {
  private static final WriteResult NOT_APPLIED = new WriteResult.Commit(false);

  final CapstanClient client;

  private final Session session;

  LibraryUser(int number, ConvertingRun run, SplittableRandom random) {
    super(number, run, random);
    client =
        CapstanClient.builder()
            .seeds(
                run.cluster.metadata().state().nodes().stream()
                    .map(node -> node.getAddress())
                    .toList())
            .clientChannels(new ClientChannels(name, process, run.cluster))
            .ticker(run.events::nowNanos)
            .timers(Timers.on(process))
            .clock(() -> Instant.ofEpochMilli(clock.millis()))
            .random(random)
            .build();
    session = client.newSession();
  }

  @Override
  CompletionStage<Void> perform(RandomGenerator random) {
    boolean isEventual = run.operator.isEventual();
    String key = Rows.register(random);
    return switch (random.nextInt(isEventual ? 8 : 11)) {
      case 0, 1, 2 -> write(key, random);
      case 3 -> write(key, random).thenCompose(written -> get(key, Read.Promise.SESSION));
      case 4 -> several(() -> write(Rows.register(random), random));
      case 5 -> get(key, Read.Promise.SESSION);
      case 6 -> several(() -> get(StrongPlan.oneOf(Rows.ALL, random), Read.Promise.NOTHING));
      case 7 ->
          several(() ->
              get(
                  StrongPlan.oneOf(Rows.ALL, random),
                  StrongPlan.oneOf(List.of(Read.Promise.values()), random)));
      case 8 -> increment(StrongPlan.oneOf(Rows.COUNTERS, random), random);
      default -> transact(StrongPlan.oneOf(Rows.MIRRORED, random), random);
    };
  }

  /** Sends requests together, so that they are packed. */
  private static CompletionStage<Void> several(Supplier<CompletionStage<Void>> request) {
    return CompletableFuture.allOf(
        Stream.generate(request)
            .limit(3)
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  private CompletionStage<Void> write(String key, RandomGenerator random) {
    boolean atOne =
        run.operator.isEventual() && !run.operator.hasRegisters() && random.nextBoolean();
    AsyncKeyspace keyspace =
        keyspace(writeOptions(random).withQuorum(atOne ? Quorum.ONE : Quorum.KEYSPACE_DEFAULT));
    if (atOne) {
      run.count(Occurrence.WRITES_AT_ONE);
    }
    if (Rows.deletes(key, random)) {
      return settle(
          run.ledger.delete(name, key, !atOne),
          keyspace.delete(Rows.bytes(key)).thenApply(Answer::value),
          atOne,
          random);
    }
    Duration ttl = Rows.ttl(key, random);
    Write put = run.ledger.put(name, key, ttl, !atOne);
    CompletionStage<Void> settled =
        settle(
            put,
            keyspace.put(Rows.bytes(key), Rows.bytes(put.value()), ttl).thenApply(Answer::value),
            atOne,
            random);
    // This reveals the expiry before a conversion can change it.
    return ttl.isZero() ? settled : settled.thenCompose(done -> get(key, Read.Promise.SESSION));
  }

  private CompletionStage<Void> increment(String key, RandomGenerator random) {
    Counter counter = run.ledger.counter(key);
    if (counter.isFull()) {
      return done();
    }
    long delta = counter.nextDelta();
    return settle(
        run.ledger.increment(name, key),
        keyspace(writeOptions(random)).increment(Rows.bytes(key), delta).thenApply(Answer::value),
        true,
        random);
  }

  private CompletionStage<Void> transact(String key, RandomGenerator random) {
    Counter counter = run.ledger.counter(key);
    if (counter.isFull()) {
      return done();
    }
    run.count(Occurrence.TRANSACTIONS);
    long delta = counter.nextDelta();
    Write increment = run.ledger.increment(name, key);
    CompletionStage<WriteResult> commit =
        client
            .transactions()
            .in(session)
            .with(writeOptions(random))
            .callAsync(
                tx -> {
                  tx.increment(Rows.KEYSPACE, Rows.bytes(key), delta);
                  tx.increment(Rows.PARTNER, Rows.bytes(key), delta);
                  return CompletableFuture.completedFuture(new WriteResult.Commit(true));
                },
                process);
    return settle(increment, commit, true, random);
  }

  /** Returns the options of a write. Some deadlines pass while it is applied. */
  private static RequestOptions writeOptions(RandomGenerator random) {
    return random.nextInt(6) == 0
        ? RequestOptions.DEFAULT.withDeadline(Duration.ofMillis(random.nextInt(5, 50)))
        : RequestOptions.DEFAULT;
  }

  private CompletionStage<Void> settle(
      Write write,
      CompletionStage<WriteResult> outcome,
      boolean needsMode,
      RandomGenerator random) {
    return outcome
        .thenAccept(result -> {
          if (result.equals(NOT_APPLIED)) {
            write.refused();
          } else {
            acknowledged(write, versionOf(result));
          }
        })
        .exceptionallyCompose(failure -> failed(write, failure, needsMode, random));
  }

  private CompletionStage<Void> failed(
      Write write, Throwable failure, boolean needsMode, RandomGenerator random) {
    requireExpected(failure, write.began(), needsMode);
    if (CapstanException.from(failure).failure().definite()) {
      write.refused();
    }
    UnknownWrite.of(failure)
        .ifPresent(unknown -> {
          run.count(Occurrence.UNKNOWN_OUTCOMES);
          inBackground(retry(write, unknown, needsMode, random));
        });
    return done();
  }

  /** Retries a write a while later, when the keyspace may have been swapped. */
  private CompletionStage<Void> retry(
      Write write, UnknownWrite unknown, boolean needsMode, RandomGenerator random) {
    if (random.nextInt(4) == 0) {
      return done().thenRun(unknown::forget);
    }
    CompletionStage<WriteResult> retried =
        sleep(Nemesis.duration(random))
            .thenCompose(awake -> keyspace(RequestOptions.DEFAULT).retry(unknown))
            .thenApply(Answer::value);
    return settle(write, retried.exceptionallyCompose(this::notAppliedIfFenced), needsMode, random);
  }

  /** After a swap, a retry can learn that its write never happened. */
  private CompletionStage<WriteResult> notAppliedIfFenced(Throwable failure) {
    return CapstanException.from(failure).failure() == Failure.FENCED && run.operator.hasSwapped()
        ? CompletableFuture.completedFuture(NOT_APPLIED)
        : CompletableFuture.failedFuture(failure);
  }

  private static byte[] versionOf(WriteResult result) {
    if (result instanceof WriteResult.Put put) {
      return put.version();
    }
    return result instanceof WriteResult.Delete delete ? delete.version() : new byte[0];
  }

  private CompletionStage<Void> get(String key, Read.Promise promise) {
    long began = run.now();
    return keyspace(readOptions(promise))
        .get(Rows.bytes(key))
        .thenAccept(answer -> {
          Optional<Value> row = answer.value();
          run.record(
              run.read(
                  name, key, promise, began, row.map(Value::bytes), row.flatMap(Value::expiresAt)));
        })
        .exceptionallyCompose(failure -> {
          requireExpected(
              failure, began, promise == Read.Promise.CURRENT || promise == Read.Promise.MAJORITY);
          return done();
        });
  }

  RequestOptions readOptions(Read.Promise promise) {
    RequestOptions weak = RequestOptions.DEFAULT.withLevel(Level.EVENTUAL);
    RequestOptions strong = weak.withLevel(Level.STRONG);
    return switch (promise) {
      case NOTHING -> weak;
      case SESSION -> weak.withLevel(Level.SESSION);
      case BOUNDED -> weak.withLevel(Level.bounded(Read.STALENESS));
      case MAJORITY -> run.operator.isEventual() ? weak.withQuorum(Quorum.MAJORITY) : strong;
      case CURRENT -> run.operator.isEventual() ? weak.withQuorum(Quorum.ALL) : strong;
    };
  }

  private AsyncKeyspace keyspace(RequestOptions options) {
    return client.keyspaceAsync(Rows.KEYSPACE).in(session).with(options);
  }
}

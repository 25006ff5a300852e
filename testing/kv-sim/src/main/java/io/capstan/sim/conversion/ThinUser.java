package io.capstan.sim.conversion;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.sim.conversion.model.Counter;
import io.capstan.sim.conversion.model.Read;
import io.capstan.sim.conversion.model.Write;
import io.capstan.sim.strong.Nemesis;
import io.capstan.sim.strong.StrongPlan;
import io.capstan.sim.strong.cluster.ThinCalls;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;

/**
 * A session of a client that calls any node's gateway, as over HTTP. Its writes have idempotency
 * keys. It retries them after failures, and often also after a success, as if the response were
 * lost.
 */
final class ThinUser extends User {
  private static final int ATTEMPTS_MAX = 3;

  private final ThinCalls calls;
  private ByteString session = ByteString.EMPTY;

  ThinUser(int number, ConvertingRun run, SplittableRandom random) {
    super(number, run, random);
    calls = new ThinCalls(name, process, run.cluster);
  }

  @Override
  CompletionStage<Void> perform(RandomGenerator random) {
    String key = Rows.register(random);
    return switch (random.nextInt(run.operator.isEventual() ? 4 : 5)) {
      case 0 -> write(key, random);
      case 1 -> write(key, random).thenCompose(written -> get(key, random));
      case 2 -> get(key, random).thenCompose(read -> write(key, random));
      case 3 -> get(StrongPlan.oneOf(Rows.ALL, random), random);
      default -> increment(StrongPlan.oneOf(Rows.COUNTERS, random), random);
    };
  }

  private CompletionStage<Void> write(String key, RandomGenerator random) {
    var operation = Operation.newBuilder();
    if (Rows.deletes(key, random)) {
      operation.getDeleteBuilder().setKey(ByteString.copyFromUtf8(key));
      return new KeyedWrite(run.ledger.delete(name, key, true), operation.build(), random)
          .attempt();
    }
    Duration ttl = Rows.ttl(key, random);
    Write put = run.ledger.put(name, key, ttl, true);
    operation
        .getPutBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(Rows.bytes(put.value())))
        .setTtlMillis(ttl.toMillis());
    return new KeyedWrite(put, operation.build(), random).attempt();
  }

  private CompletionStage<Void> increment(String key, RandomGenerator random) {
    Counter counter = run.ledger.counter(key);
    if (counter.isFull()) {
      return done();
    }
    var operation = Operation.newBuilder();
    operation
        .getIncrementBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setDelta(counter.nextDelta());
    return new KeyedWrite(run.ledger.increment(name, key), operation.build(), random).attempt();
  }

  private CompletionStage<Void> get(String key, RandomGenerator random) {
    long began = run.now();
    var operation = Operation.newBuilder();
    operation.getGetBuilder().setKey(ByteString.copyFromUtf8(key));
    return calls
        .call(
            StrongPlan.oneOf(run.cluster.hosts(), random),
            header().setLevel(Level.LEVEL_SESSION).build(),
            operation.build())
        .thenAccept(response -> {
          session = response.header().getSession();
          Optional<GetResult> row =
              Optional.of(response.outcome().getGet()).filter(GetResult::getFound);
          run.record(
              run.read(
                  name,
                  key,
                  Read.Promise.SESSION,
                  began,
                  row.map(found -> found.getValue().toByteArray()),
                  row.map(GetResult::getExpiresAtMillis)
                      .filter(millis -> millis > 0)
                      .map(Instant::ofEpochMilli)));
        })
        .exceptionallyCompose(failure -> {
          requireExpected(failure, began, false);
          return done();
        });
  }

  private OperationHeader.Builder header() {
    return OperationHeader.newBuilder().setKeyspace(Rows.KEYSPACE).setSession(session);
  }

  private final class KeyedWrite {
    private final Write write;
    private final Operation operation;
    private final OperationHeader header;
    private final RandomGenerator random;
    private int attempts;
    private boolean mayBeApplied;

    KeyedWrite(Write write, Operation operation, RandomGenerator random) {
      this.write = write;
      this.operation = operation;
      this.random = random;
      var version7 =
          new UUID((clock.millis() << 16) | 0x7000, (random.nextLong() >>> 2) | Long.MIN_VALUE);
      this.header = header().setIdempotencyKey(version7.toString()).build();
    }

    CompletionStage<Void> attempt() {
      attempts++;
      return send()
          .thenAccept(response -> {
            session = response.header().getSession();
            acknowledged(write, versionOf(response.outcome()));
            if (random.nextBoolean()) {
              inBackground(sleep(Nemesis.duration(random)).thenCompose(awake -> repeat()));
            }
          })
          .exceptionallyCompose(this::failed);
    }

    private CompletionStage<Void> failed(Throwable failure) {
      check(failure);
      Failure kind = CapstanException.from(failure).failure();
      mayBeApplied |= !kind.definite();
      if ((kind.retryable() || !kind.definite()) && attempts < ATTEMPTS_MAX) {
        return attempt();
      }
      if (!mayBeApplied) {
        write.refused();
      }
      return done();
    }

    private CompletionStage<Void> repeat() {
      return send()
          .thenRun(() -> {})
          .exceptionallyCompose(failure -> done().thenRun(() -> check(failure)));
    }

    private CompletionStage<OperationResponse> send() {
      if (run.swaps.occurredBetween(write.began(), run.now())) {
        run.count(Occurrence.KEYED_RETRIES_ACROSS_SWAPS);
      }
      return calls.call(StrongPlan.oneOf(run.cluster.hosts(), random), header, operation);
    }

    private void check(Throwable failure) {
      // The time of a key cannot be raised to follow other writes (Q15, R39).
      if (CapstanException.from(failure).failure() != Failure.STAMP_TOO_OLD) {
        requireExpected(failure, write.began(), operation.hasIncrement());
      }
    }

    private static byte[] versionOf(Outcome outcome) {
      return (outcome.hasPut() ? outcome.getPut().getVersion() : outcome.getDelete().getVersion())
          .toByteArray();
    }
  }
}

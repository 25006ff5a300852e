package io.capstan.sim.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncTransactionContext;
import io.capstan.client.Bounds;
import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.WriteOp;
import io.capstan.log.v1.Command;
import io.capstan.ring.Shards;
import io.capstan.ring.Token;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.sim.environment.Events;
import io.capstan.sim.environment.SimulatedClock;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.strong.cluster.ClientChannels;
import io.capstan.sim.strong.cluster.Host;
import io.capstan.sim.strong.cluster.MetadataLog;
import io.capstan.sim.strong.cluster.StrongCluster;
import io.capstan.sim.strong.model.CommitOrder;
import io.capstan.sim.strong.model.History;
import io.capstan.sim.strong.model.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Contended workloads in simulated time, in which CPU is free (protocols/transactions.md R26). */
@Tag("slow")
class ContendedThroughputTest {
  private static final String KEYSPACE = MetadataLog.PLAIN_KEYSPACE;
  private static final Duration ROUND = Duration.ofMillis(4);
  private static final byte[] ZERO = {'0'};
  private static final List<byte[]> KEYS = keysInAlternatingShards();

  /** The rates of a run. Attempts and entries are per commit. */
  private record Result(double perSecond, double attempts, double entries, int failures) {}

  private interface Work {
    CompletionStage<?> commit(CapstanClient client, RequestOptions options, RandomGenerator random);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 80})
  void contendedTransfersOutrunOneClient(int roundMillis) {
    Work transfer =
        transaction((tx, random) -> {
          int from = random.nextInt(10);
          int to = (from + random.nextInt(1, 10)) % 10;
          return rewrite(tx, from).thenCompose(done -> rewrite(tx, to));
        });
    Result alone = new Run(Duration.ofMillis(roundMillis), transfer).measure(1, 100);
    Result many = new Run(Duration.ofMillis(roundMillis), transfer).measure(64, 500);

    assertTrue(
        many.perSecond > 2 * alone.perSecond && many.attempts < 1.1 && many.entries < alone.entries,
        many + " against " + alone);
    assertTrue(many.failures == 0, many::toString);
  }

  @Test
  void noneOf200BuyersOfOneItemFails() {
    Result result =
        new Run(ROUND, transaction((tx, random) -> rewrite(withOrder(tx, random), 1)))
            .measure(200, 400);

    assertTrue(result.failures == 0 && result.attempts < 1.1, result::toString);
  }

  @Test
  void boundedIncrementsShareEntries() {
    Work transfer =
        transaction((tx, random) -> {
          int from = random.nextInt(10);
          tx.increment(KEYSPACE, KEYS.get(from), -1, Bounds.atLeast(-1_000_000));
          tx.increment(KEYSPACE, KEYS.get((from + random.nextInt(1, 10)) % 10), 1);
          return CompletableFuture.allOf();
        });
    Result result = new Run(ROUND, transfer).measure(64, 600);

    assertTrue(result.failures == 0 && result.entries < 0.2, result::toString);
  }

  @Test
  void batchesOfIncrementsShareEntries() {
    Work batch =
        (client, options, random) -> {
          int from = random.nextInt(10);
          byte[] to = KEYS.get((from + random.nextInt(1, 10)) % 10);
          return client
              .keyspaceAsync(KEYSPACE)
              .with(options)
              .batchWrite(List.of(WriteOp.increment(KEYS.get(from), -1), WriteOp.increment(to, 1)));
        };
    Result result = new Run(ROUND, batch).measure(200, 500);

    assertTrue(result.failures == 0 && result.entries < 0.3, result::toString);
  }

  /** The primary needs no intent, so its row limits nothing, and the batches must not queue. */
  @Test
  void batchesThatShareOnlyTheirFirstRowRunInParallel() {
    Work batch =
        (client, options, random) -> {
          byte[] own = ("own" + random.nextLong()).getBytes(UTF_8);
          return client
              .keyspaceAsync(KEYSPACE)
              .with(options)
              .batchWrite(List.of(WriteOp.increment(KEYS.get(0), 1), WriteOp.increment(own, 1)));
        };
    Result alone = new Run(ROUND, batch).measure(1, 100);
    Result many = new Run(ROUND, batch).measure(64, 600);

    assertTrue(many.perSecond > 30 * alone.perSecond, many + " against " + alone);
  }

  private static Work transaction(
      BiFunction<AsyncTransactionContext, RandomGenerator, CompletionStage<Void>> body) {
    return (client, options, random) -> {
      long seed = random.nextLong();
      return client
          .transactions()
          .with(options)
          .callAsync(tx -> body.apply(tx, new SplittableRandom(seed)), Runnable::run);
    };
  }

  private static AsyncTransactionContext withOrder(
      AsyncTransactionContext tx, RandomGenerator random) {
    tx.put(KEYSPACE, ("order" + random.nextLong()).getBytes(UTF_8), ZERO);
    return tx;
  }

  private static CompletionStage<Void> rewrite(AsyncTransactionContext tx, int key) {
    return tx.get(KEYSPACE, KEYS.get(key)).thenRun(() -> tx.put(KEYSPACE, KEYS.get(key), ZERO));
  }

  private static List<byte[]> keysInAlternatingShards() {
    List<byte[]> keys = new ArrayList<>();
    for (int i = 0; keys.size() < 10; i++) {
      byte[] key = ("k" + i).getBytes(UTF_8);
      if (Shards.shardOfSlice(Token.sliceOf(key), 3) == keys.size() % 3) {
        keys.add(key);
      }
    }
    return keys;
  }

  /** Three healthy nodes with three shards, and callers that each have a client. */
  private static final class Run implements Substitutes {
    private final Events events = new Events();
    private final SplittableRandom random = new SplittableRandom(1);
    private final Verdict verdict = new Verdict(events::nowNanos, null);
    private final History history = new History(verdict, Duration.ZERO);
    private final Map<Integer, ShardReplica> replicas = new HashMap<>();
    private final StrongCluster cluster;
    private final Work work;
    private final Duration deadline;
    private int commits;
    private int decisions;
    private int failures;

    /** Starts a cluster whose entries take about {@code round}. The deadline grows with it. */
    Run(Duration round, Work work) {
      this.work = work;
      this.deadline = Duration.ofSeconds(5).multipliedBy(round.dividedBy(ROUND));
      cluster =
          new StrongCluster(
              MetadataLog.formed(3, 3, true),
              events,
              verdict,
              new CommitOrder(history, verdict),
              this,
              random.split());
      cluster.network().steady(round.dividedBy(10));
      cluster.hosts().forEach(host -> host.delayApplying(round.multipliedBy(3).dividedBy(2)));
      cluster.hosts().forEach(Host::start);
    }

    @Override
    public ShardReplica strongReplica(ShardReplica own) {
      replicas.put(own.shard().getId(), own);
      var log =
          new ForwardingShardLog(own.log()) {
            @Override
            public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
              decisions += command.getTransaction().hasDecide() ? 1 : 0;
              return super.write(command, deadlineNanos);
            }
          };
      return new ShardReplica(own.shard(), log, own.rows());
    }

    /** Measures {@code count} commits, after as many to warm up. */
    Result measure(int callers, int count) {
      events.after(
          Duration.ofSeconds(5).toNanos(),
          () -> IntStream.range(0, callers).forEach(this::connect));
      runUntil(count);
      long start = events.nowNanos();
      long entriesBefore = entries();
      decisions = 0;
      runUntil(2 * count);
      return new Result(
          count * 1e9 / (events.nowNanos() - start),
          (double) decisions / count,
          (double) (entries() - entriesBefore) / count,
          failures);
    }

    private void runUntil(int calls) {
      while (commits + failures < calls) {
        assertTrue(events.runNext(Duration.ofHours(1).toNanos()));
      }
      assertTrue(verdict.violation().isEmpty(), verdict.violation()::toString);
    }

    private long entries() {
      return replicas.values().stream().mapToLong(replica -> replica.log().visibleIndex()).sum();
    }

    private void connect(int number) {
      var process = new SimulatedProcess(events, random.split(), verdict::failed);
      SimulatedClock clock = new SimulatedClock(events);
      repeat(
          CapstanClient.builder()
              .seeds(
                  cluster.metadata().state().nodes().stream()
                      .map(node -> node.getAddress())
                      .toList())
              .clientChannels(new ClientChannels(Application.name(number), process, cluster))
              .ticker(events::nowNanos)
              .timers(Timers.on(process))
              .clock(() -> Instant.ofEpochMilli(clock.millis()))
              .random(random.split())
              .build());
    }

    private void repeat(CapstanClient client) {
      var options =
          RequestOptions.DEFAULT.withDeadline(deadline).withTraceparent(history.begin("c").id());
      Futures.onCompletion(
          work.commit(client, options, random),
          (result, failure) -> {
            commits += failure == null ? 1 : 0;
            failures += failure == null ? 0 : 1;
            events.after(0, () -> repeat(client));
          });
    }
  }
}

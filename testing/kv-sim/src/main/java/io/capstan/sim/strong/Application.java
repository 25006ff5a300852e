package io.capstan.sim.strong;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.Session;
import io.capstan.client.Transactions;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.sim.environment.SimulatedClock;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.strong.cluster.ClientChannels;
import io.capstan.sim.strong.model.Call;
import io.capstan.sim.strong.model.Documents;
import io.capstan.sim.strong.model.SessionCheck;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** One session of a real client, which works through its requests in order. */
final class Application {
  private static final Duration DEADLINE = Duration.ofSeconds(5);

  final StrongRun run;
  final CapstanClient client;
  final SimulatedProcess process;
  final SessionCheck session;

  private final String name;
  private final Session token;
  private CompletableFuture<?> lastRequest = done();
  private @Nullable Call lastCall;
  private int values;

  /** Creates a session with a client of its own. */
  static Application connect(int number, StrongRun run, SplittableRandom random) {
    return connect(number, run, random, CapstanClient.builder());
  }

  static Application connect(
      int number, StrongRun run, SplittableRandom random, CapstanClient.Builder builder) {
    var process = new SimulatedProcess(run.events, random.split(), run.verdict::failed);
    SimulatedClock clock = new SimulatedClock(run.events);
    if (run.plan.hasRegions()) {
      builder.region(StrongPlan.oneOf(run.cluster.hosts(), random).id());
    }
    CapstanClient client =
        builder
            .seeds(
                run.cluster.metadata().state().nodes().stream()
                    .map(node -> node.getAddress())
                    .toList())
            .clientChannels(new ClientChannels(name(number), process, run.cluster))
            .ticker(run.events::nowNanos)
            .timers(Timers.on(process))
            .clock(() -> Instant.ofEpochMilli(clock.millis()))
            .random(random)
            .build();
    return new Application(number, run, client, process);
  }

  private Application(int number, StrongRun run, CapstanClient client, SimulatedProcess process) {
    this.run = run;
    this.name = name(number);
    this.client = client;
    this.process = process;
    this.token = client.newSession();
    this.session = new SessionCheck(run.history, run.verdict);
  }

  /** Creates another session of the same client, like a second thread of a service. */
  Application sharingClient(int number) {
    return new Application(number, run, client, process);
  }

  AsyncKeyspace keyspace(String keyspace) {
    return client.keyspaceAsync(keyspace).in(token);
  }

  Transactions transactions() {
    return client.transactions().in(token);
  }

  static String name(int number) {
    return "c" + number;
  }

  void enqueue(StrongPlan.Request request) {
    enqueue(() -> perform(request.kind(), new SplittableRandom(request.seed())));
  }

  private void enqueue(Supplier<CompletionStage<Void>> request) {
    lastRequest =
        toleratingFaults(lastRequest.thenComposeAsync(previous -> request.get(), process))
            .toCompletableFuture();
  }

  /** Returns a stage that never fails. */
  CompletionStage<Void> toleratingFaults(CompletionStage<Void> calls) {
    return calls.exceptionallyCompose(failure -> {
      requireExpected(failure);
      return done();
    });
  }

  private CompletionStage<Void> perform(Workload kind, RandomGenerator random) {
    Reads reads = new Reads(this, random);
    Writes writes = new Writes(this, random);
    return switch (kind) {
      case PUT -> writes.putOrDelete().thenCompose(first -> writes.putOrDelete());
      case COMPARE_AND_SET -> writes.compareAndSet();
      case INCREMENT -> writes.increment();
      case BATCH -> writes.batch();
      case DELETE_RANGE -> writes.deleteRange();
      case STRONG_GET -> reads.parallelGets();
      case STRONG_MULTI_GET ->
          reads.multiGet(run.keys.inOneKeyspace(random).some(8, random), Level.STRONG);
      case STRONG_SCAN -> reads.scan(Level.STRONG);
      case HELD_SNAPSHOT -> reads.heldSnapshot();
      case SESSION_READ -> reads.any(Level.SESSION).thenCompose(first -> reads.any(Level.SESSION));
      case EVENTUAL_READ ->
          reads.any(Level.EVENTUAL).thenCompose(first -> reads.any(Level.EVENTUAL));
      case READ_MODIFY_WRITE -> writes.transact(TransactionBody::readModifyWrite);
      case TRANSFER -> writes.transact(TransactionBody::transfer);
      case RANGE_TRANSACTION -> writes.transact(TransactionBody::scanAndWrite);
      case MIXED_TRANSACTION -> writes.transact(TransactionBody::mixed);
      case READ_ONLY_TRANSACTION -> writes.transact(TransactionBody::readOnly);
      case PARALLEL_INCREMENTS -> writes.parallelIncrements();
      case PARALLEL_PUTS -> writes.parallelPuts();
      case PARALLEL_SESSION_GETS ->
          writes.putOrDelete().thenCompose(written -> reads.parallelSessionGets());
      case STRONG_QUERY -> Queries.any(this, random).inPages(Level.STRONG);
      case WHOLE_QUERY -> Queries.any(this, random).whole();
      case HELD_QUERY -> Queries.any(this, random).inHeldSnapshot();
      case SESSION_QUERY ->
          writes.putOrDelete().thenCompose(put -> Queries.any(this, random).inPages(Level.SESSION));
      case QUERY_AFTER_TRANSACTION ->
          writes
              .transact(TransactionBody::writeBlindly)
              .thenCompose(ended ->
                  Queries.any(this, random)
                      .inPages(random.nextBoolean() ? Level.STRONG : Level.SESSION));
      case BOUNDED_QUERY -> Queries.any(this, random).bounded();
      case EVENTUAL_QUERY -> Queries.any(this, random).inPages(Level.EVENTUAL);
      case TOUCH -> writes.touch();
      case PAYMENT -> writes.transact(TransactionBody::payment);
    };
  }

  /** Reads and overwrites every row in one transaction, until that succeeds. */
  void audit() {
    enqueue(() ->
        new Writes(this, new SplittableRandom(values++))
            .audit()
            .thenAccept(succeeded -> {
              if (!succeeded) {
                audit();
              }
            }));
  }

  Optional<String> unfinished() {
    return lastRequest.isDone()
        ? Optional.empty()
        : Optional.of("a call has not succeeded: " + lastCall);
  }

  Call begin() {
    lastCall = run.history.begin(name);
    return lastCall;
  }

  /** Returns a value that no other write has, and that names its call. */
  String newValue(Call call) {
    String id = call.id() + "." + values++;
    return Documents.withId(
        id, new SplittableRandom(run.plan.seed() ^ ((long) id.hashCode() << 20)));
  }

  /** Returns the options of a write whose trace context names its call. It is never packed. */
  static RequestOptions options(Call call, RandomGenerator random) {
    return untraced(random).withTraceparent(call.id());
  }

  /** Returns the options of a write. Some deadlines pass while it commits. */
  static RequestOptions untraced(RandomGenerator random) {
    return RequestOptions.DEFAULT.withDeadline(
        random.nextInt(4) == 0 ? Duration.ofMillis(random.nextInt(5, 50)) : DEADLINE);
  }

  /** Reports a failure that no fault explains. */
  void requireExpected(Throwable thrown) {
    if (!(Futures.unwrap(thrown) instanceof CapstanException error
        && isExpected(error.failure()))) {
      run.verdict.failed(thrown);
    }
  }

  private boolean isExpected(Failure failure) {
    return switch (failure) {
      case OUTCOME_UNKNOWN,
          DEADLINE_EXCEEDED,
          TRANSACTION_CONFLICT,
          SESSION_EXPIRED,
          SNAPSHOT_EXPIRED,
          INDEX_UNKNOWN,
          INDEX_BUILDING,
          OUT_OF_BOUNDS ->
          true;
      case LIMIT_EXCEEDED -> true; // a transaction's time limit
      case VERSION_UNSUPPORTED -> !run.plan.isUpgraded();
      case INTERNAL -> false;
      default -> failure.retryable();
    };
  }

  static CompletableFuture<Void> done() {
    return CompletableFuture.allOf();
  }

  /** Returns a stage that completes once all have ended, and fails if one has failed. */
  static CompletionStage<Void> allOf(Collection<? extends CompletionStage<?>> stages) {
    return CompletableFuture.allOf(
        stages.stream()
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Runs a step for each item, one after another. */
  static <T> CompletionStage<Void> sequentially(
      List<T> items, Function<T, CompletionStage<Void>> step) {
    CompletionStage<Void> last = done();
    for (T item : items) {
      last = last.thenCompose(previous -> step.apply(item));
    }
    return last;
  }
}

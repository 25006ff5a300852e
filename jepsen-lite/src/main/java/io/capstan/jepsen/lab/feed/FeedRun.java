package io.capstan.jepsen.lab.feed;

import io.capstan.client.CapstanClient;
import io.capstan.client.NearCache;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.feed.CacheChecker;
import io.capstan.jepsen.checker.feed.Delivery;
import io.capstan.jepsen.checker.feed.DeliveryChecker;
import io.capstan.jepsen.checker.feed.TransferChecker;
import io.capstan.jepsen.checker.run.FailureCodes;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.Recorder;
import io.capstan.jepsen.lab.CheckedRun;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.run.FaultSeries;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.Stores;
import io.capstan.runtime.Randoms;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * One run of writers, mirrors and near caches on a keyspace with a change feed. It injects the
 * plan's faults in order, and also cuts the remote site off once. The history and each mirror's
 * events are saved in the seed's directory. Not thread-safe.
 */
public final class FeedRun {
  static final String KEYSPACE = "watched";

  private static final Duration GAP = Duration.ofSeconds(3);
  private static final Duration CUT_OFF = Duration.ofSeconds(5);
  private static final Duration READ_PAUSE = Duration.ofMillis(20);
  private static final int IDLE_ROUNDS_PER_READ = 10;
  private static final long CACHE_BYTES = 1 << 20;

  /** Extends each phase on a slow machine, so that the evidence does not depend on its speed. */
  private static final int WRITES_PER_PHASE = 150;

  private static final int CACHED_VALUES_MIN = 40;
  private static final int EVENTS_PER_CAUSE_MIN = 5;

  private final Plan plan;
  private final Stores stores;
  private final UnaryOperator<NearCache.PageListener> cacheFault;
  private final LabContext context;
  private final RandomGenerator random;
  private final CheckedRun run;
  private final Recorder recorder;
  private final AtomicBoolean hasWritten = new AtomicBoolean();
  private final AtomicInteger ids = new AtomicInteger();

  /** Creates a run. {@code cacheFault} is the identity, except in tests of the checkers. */
  public FeedRun(
      Plan plan,
      Stores stores,
      UnaryOperator<NearCache.PageListener> cacheFault,
      LabContext context) {
    this.plan = plan;
    this.stores = stores;
    this.cacheFault = cacheFault;
    this.context = context;
    this.run = new CheckedRun(plan, stores, context);
    this.recorder = run.recorder();
    this.random = Randoms.seeded(plan.seed());
  }

  /** Executes the run. The outcome's details have the verdict of each check. */
  public Outcome execute() throws IOException {
    run.onCluster(this::run);
    judgeCaches();
    long hits = Operation.of(recorder.events()).stream().filter(CacheChecker::isHit).count();
    return run.outcome(
        Map.of(
            "cache_hits", Long.toString(hits), "failures", FailureCodes.of(writes()).toString()));
  }

  private void run(FaultSeries faults) throws IOException {
    try (Sites sites = new Sites(faults.start(), stores.timeout())) {
      createKeyspace(sites.client(Sites.REMOTE));
      try (Mirrors mirrors = new Mirrors(sites)) {
        runLoad(faults, sites, mirrors);
        run.report("waiting for the replicas and the mirrors");
        run.add("faults", faults.settle());
        run.addAll(mirrors.judge(context.directory()));
        judgeEvents(mirrors);
      }
      run.judgeLiveness(faults, writes());
    }
  }

  private static void createKeyspace(CapstanClient client) {
    CreateKeyspaceRequest request =
        CreateKeyspaceRequest.newBuilder()
            .setName(KEYSPACE)
            .setMode(Mode.MODE_STRONG)
            .setFeedRetentionMillis(Duration.ofHours(1).toMillis())
            .build();
    Keyspaces.ensure(client, KEYSPACE, () -> client.admin().createKeyspace(request));
  }

  private void runLoad(FaultSeries faults, Sites sites, Mirrors mirrors) {
    List<Runnable> steps = new ArrayList<>();
    plan.steps().forEach(step -> steps.add(() -> faults.inject(step)));
    steps.add(
        random.nextInt(steps.size() + 1), () -> sites.whileRemoteIsCutOff(this::observeCutOff));
    LoadDriver driver = new LoadDriver("feed");
    try {
      mirrors.startFollowing(driver, fork());
      startWriters(sites, driver);
      startReaders(sites, driver);
      serveFor(GAP);
      mirrors.startScanning(driver);
      for (Runnable step : steps) {
        step.run();
        serveFor(GAP);
      }
    } finally {
      driver.stop();
    }
  }

  private void startWriters(Sites sites, LoadDriver driver) {
    Duration pause = Duration.ofSeconds(plan.processes()).dividedBy(plan.ratePerLane());
    for (int i = 0; i < plan.processes(); i++) {
      String node = sites.nodes().get(i % plan.nodes());
      Writer writer = new Writer(node, sites.client(node), recorder, ids, fork());
      driver.startClosedLoop(
          pause,
          round -> {
            writer.writeOnce();
            hasWritten.set(true);
          });
    }
  }

  private void startReaders(Sites sites, LoadDriver driver) {
    List<CachedReader> readers =
        Stream.concat(sites.nodes().stream(), Stream.of(Sites.REMOTE))
            .map(site ->
                new CachedReader(
                    site,
                    sites.client(
                        site,
                        CapstanClient.builder()
                            .onNearCacheWarning(run::report)
                            .nearCache(KEYSPACE, CACHE_BYTES, cacheFault)),
                    recorder,
                    ids,
                    fork()))
            .toList();
    driver.startClosedLoop(
        READ_PAUSE,
        round -> {
          // Reads slow down with the writes, because an open loop would overload a slow machine.
          if (hasWritten.getAndSet(false) || round % IDLE_ROUNDS_PER_READ == 0) {
            readers.forEach(CachedReader::readOnce);
          }
        });
  }

  /** Waits while the remote site is cut off, and checks that its cache could have gone stale. */
  private void observeCutOff() {
    run.report("the remote clients are cut off from all nodes");
    long from = recorder.nanos();
    serveFor(CUT_OFF);
    List<Operation> reads =
        Operation.of(recorder.events()).stream()
            .filter(one -> one.invoke().nanos() > from && one.invoke().node().equals(Sites.REMOTE))
            .toList();
    long hits = reads.stream().filter(CacheChecker::isHit).count();
    long served = reads.stream().filter(Operation::acknowledged).count() - hits;
    long written = writesSince(from);
    boolean tookEffect = !reads.isEmpty() && served == 0 && written >= WRITES_PER_PHASE;
    run.add(
        "client_partition",
        new Verdict(
            tookEffect ? Verdict.Kind.VALID : Verdict.Kind.UNKNOWN,
            "of %d remote reads during %d writes, the cache served %d and the nodes %d"
                .formatted(reads.size(), written, hits, served)));
  }

  private void serveFor(Duration time) {
    long from = recorder.nanos();
    run.serve(
        time,
        () -> writesSince(from) >= WRITES_PER_PHASE,
        "a phase had fewer than " + WRITES_PER_PHASE + " acknowledged writes");
  }

  private long writesSince(long nanos) {
    return writes().stream()
        .filter(one -> one.acknowledged() && one.invoke().nanos() > nanos)
        .count();
  }

  private List<Operation> writes() {
    return Operation.of(
        recorder.events().stream().filter(event -> !event.operation().equals("read")).toList());
  }

  private void judgeEvents(Mirrors mirrors) {
    List<Delivery> events = mirrors.reference();
    run.add(
        "delivery",
        DeliveryChecker.check(
            writes(),
            events.stream()
                .filter(event -> !event.key().startsWith(TransferChecker.ACCOUNT_PREFIX))
                .toList()));
    run.add("transitions", DeliveryChecker.checkTransitions(events));
    run.add("transfers", TransferChecker.check(events));
    Map<Delivery.Cause, Long> counts = new EnumMap<>(Delivery.Cause.class);
    for (Delivery.Cause cause : Delivery.Cause.values()) {
      List<Delivery> source = cause == Delivery.Cause.EXISTING ? mirrors.scannedEvents() : events;
      counts.put(cause, source.stream().filter(event -> event.cause() == cause).count());
    }
    boolean isEnough = Collections.min(counts.values()) >= EVENTS_PER_CAUSE_MIN;
    run.add(
        "causes",
        new Verdict(
            isEnough ? Verdict.Kind.VALID : Verdict.Kind.UNKNOWN,
            counts + ", of which each must reach " + EVENTS_PER_CAUSE_MIN));
  }

  private void judgeCaches() {
    History registers =
        History.recorded(
            recorder.events().stream()
                .filter(event -> event.key().startsWith(Writer.REGISTER_PREFIX))
                .toList());
    run.add("staleness", CacheChecker.check(registers, CachedReader.BOUND, CACHED_VALUES_MIN));
  }

  private RandomGenerator fork() {
    return Randoms.seeded(random.nextLong());
  }
}

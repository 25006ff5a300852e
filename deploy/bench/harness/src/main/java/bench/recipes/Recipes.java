package bench.recipes;

import bench.report.Spread;
import io.capstan.Capstan;
import io.capstan.CapstanException;
import io.capstan.OutcomeUnknownException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntConsumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The program behind {@code deploy/bench/recipes}. Its arguments are the seeds, the admin URLs, the
 * numbers of warm-up and measured rounds, the milliseconds per case, and optionally recipe names.
 */
public final class Recipes {
  private static final int CLIENTS = 16;
  private static final List<Case> CASES =
      List.of(
          new Case("update", 1, 1),
          new Case("update", 100, 1),
          new Case("update", 100, 10),
          new Case("rateLimiter", 1, 1),
          new Case("rateLimiter", 100, 1),
          new Case("getOrLoad", 1, 1),
          new Case("getOrLoad", 100, 1),
          new Case("getAndTouch", 1, 1),
          new Case("getAndTouch", 100, 1),
          new Case("lock", 1, 1),
          new Case("lock", 100, 1),
          new Case("lock", 100, CLIENTS),
          new Case("queue", 1, 1),
          new Case("queue", 16, 1),
          new Case("queue", 16, 4),
          new Case("queue", 16, CLIENTS));

  private final List<Capstan> clients;
  private final List<String> nodes;
  private final Duration duration;
  private final Map<Case, Double> lastRates = new HashMap<>();
  private int trials;

  private record Case(String recipe, int callers, int clients) {}

  private record Sample(double rate, long failures, ServerCounts cost) {}

  private Recipes(List<Capstan> clients, List<String> nodes, Duration duration) {
    this.clients = clients;
    this.nodes = nodes;
    this.duration = duration;
  }

  public static void main(String[] args) throws Exception {
    List<String> names = List.of(args).subList(5, args.length);
    List<Case> cases =
        CASES.stream().filter(each -> names.isEmpty() || names.contains(each.recipe())).toList();
    List<Capstan> clients = Stream.generate(() -> Capstan.open(args[0])).limit(CLIENTS).toList();
    try {
      clients.forEach(client -> client.connect(Duration.ofMinutes(1)));
      Duration duration = Duration.ofMillis(Long.parseLong(args[4]));
      Recipes bench = new Recipes(clients, List.of(args[1].split(",", -1)), duration);
      var unused = bench.rounds("warm-up round", cases, Integer.parseInt(args[2]));
      print(bench.rounds("round", cases, Integer.parseInt(args[3])));
    } finally {
      clients.forEach(Capstan::close);
    }
  }

  private Map<Case, List<Sample>> rounds(String label, List<Case> cases, int rounds)
      throws Exception {
    Map<Case, List<Sample>> samples = new LinkedHashMap<>();
    List<Case> order = new ArrayList<>(cases);
    for (int round = 1; round <= rounds; round++) {
      System.err.printf("%s %d of %d%n", label, round, rounds);
      for (Case each : order) {
        Sample sample = measure(each, prepare(each));
        lastRates.put(each, sample.rate());
        samples.computeIfAbsent(each, first -> new ArrayList<>()).add(sample);
      }
      Collections.reverse(order);
    }
    return samples;
  }

  private Trial prepare(Case next) throws Exception {
    String key = next.recipe() + trials++;
    long backlog = Math.round(lastRates.getOrDefault(next, 100.0) * duration.toMillis() / 1e3);
    return switch (next.recipe()) {
      case "update" -> new Trial.Update(key);
      case "rateLimiter" -> Trial.rateLimiter(key);
      case "getOrLoad" -> Trial.getOrLoad(key);
      case "getAndTouch" -> Trial.getAndTouch(key, clients.get(0));
      case "lock" -> Trial.lock(key);
      case "queue" -> Trial.Drain.of(key, clients.get(0), Math.max(10L * next.callers(), backlog));
      default -> throw new AssertionError(next);
    };
  }

  private Sample measure(Case measured, Trial trial) throws Exception {
    ServerCounts before = ServerCounts.read(nodes);
    Calls calls = new Calls(trial, trial instanceof Trial.Drain ? Trial.TTL : duration);
    inParallel(
        measured.callers(), thread -> calls.repeat(clients.get(thread % measured.clients())));
    double seconds = calls.elapsedNanos() / 1e9;
    long successes = calls.successes.sum();
    ServerCounts cost = ServerCounts.read(nodes).perSuccessSince(before, successes);
    trial.verify(clients.get(0), successes, calls.unknown.sum());
    return new Sample(successes / seconds, calls.failures.get(), cost);
  }

  /** The closed loop of a trial's callers, and its counts. */
  private static final class Calls {
    private final Trial trial;
    private final Duration limit;
    private final long startNanos = System.nanoTime();
    private final LongAdder successes = new LongAdder();
    private final LongAdder unknown = new LongAdder();
    private final AtomicLong failures = new AtomicLong();

    Calls(Trial trial, Duration limit) {
      this.trial = trial;
      this.limit = limit;
    }

    long elapsedNanos() {
      return System.nanoTime() - startNanos;
    }

    void repeat(Capstan client) {
      do {
        try {
          if (!trial.call(client)) {
            return;
          }
          successes.increment();
        } catch (CapstanException e) {
          unknown.add(e instanceof OutcomeUnknownException ? 1 : 0);
          if (failures.getAndIncrement() == 0) {
            System.err.println("first failure of this case: " + e);
          }
        }
      } while (elapsedNanos() < limit.toNanos());
    }
  }

  static void inParallel(int threads, IntConsumer task)
      throws InterruptedException, ExecutionException {
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try {
      var tasks =
          IntStream.range(0, threads).mapToObj(i -> Executors.callable(() -> task.accept(i)));
      for (Future<?> finished : pool.invokeAll(tasks.toList())) {
        finished.get();
      }
    } finally {
      pool.shutdownNow();
    }
  }

  private static void print(Map<Case, List<Sample>> results) {
    System.out.println(
        "| recipe | callers | clients | successes/s | ratio (range) | failures | requests | ratio | log entries | log bytes |");
    System.out.println("| --- |" + " ---: |".repeat(9));
    results.forEach((each, samples) ->
        print(each, samples, Objects.requireNonNull(results.get(new Case(each.recipe(), 1, 1)))));
  }

  private static void print(Case measured, List<Sample> samples, List<Sample> alone) {
    Spread speedup =
        Spread.of(
                IntStream.range(0, samples.size())
                    .mapToDouble(i -> samples.get(i).rate() / alone.get(i).rate()))
            .orElseThrow();
    double requests = median(samples, sample -> sample.cost().requests());
    System.out.printf(
        Locale.ROOT,
        "| %s | %d | %d | %,.0f | %.1f (%.1f-%.1f) | %d | %.2f | %.2f | %.2f | %,.0f |%n",
        measured.recipe(),
        measured.callers(),
        measured.clients(),
        median(samples, Sample::rate),
        speedup.median(),
        speedup.min(),
        speedup.max(),
        samples.stream().mapToLong(Sample::failures).sum(),
        requests,
        requests / median(alone, sample -> sample.cost().requests()),
        median(samples, sample -> sample.cost().entries()),
        median(samples, sample -> sample.cost().entryBytes()));
  }

  private static double median(List<Sample> samples, ToDoubleFunction<Sample> figure) {
    return Spread.of(samples.stream().mapToDouble(figure)).orElseThrow().median();
  }
}

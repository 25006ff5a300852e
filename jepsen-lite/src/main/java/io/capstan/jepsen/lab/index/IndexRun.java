package io.capstan.jepsen.lab.index;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.error.Failure;
import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.index.QueryChecker;
import io.capstan.jepsen.checker.index.Task;
import io.capstan.jepsen.checker.run.FailureCodes;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.Recorder;
import io.capstan.jepsen.lab.CheckedRun;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.run.FaultSeries;
import io.capstan.jepsen.run.Plan;
import io.capstan.jepsen.run.Stores;
import io.capstan.jepsen.store.capstan.CapstanTarget;
import io.capstan.runtime.Randoms;
import io.capstan.v1.IndexDefinition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * One run of transactions and queries on an indexed keyspace, under the faults of a plan. One index
 * exists throughout, and another is dropped and built repeatedly. Not thread-safe.
 */
public final class IndexRun {
  private static final Duration GAP = Duration.ofSeconds(3);
  private static final Duration REBUILD_PAUSE = Duration.ofMillis(200);

  /** Extends each phase on a slow machine, so that the evidence does not depend on its speed. */
  private static final int RESPONSES_PER_PHASE = 300;

  private static final int QUERIES_PER_INDEX_MIN = 50;

  private final Plan plan;
  private final CheckedRun run;
  private final Recorder recorder;
  private final List<CapstanClient> clients = new ArrayList<>();
  private final List<Worker> workers = new ArrayList<>();

  public IndexRun(Plan plan, Stores stores, LabContext context) {
    this.plan = plan;
    this.run = new CheckedRun(plan, stores, context);
    this.recorder = run.recorder();
  }

  /** Executes the run. The outcome's details have the verdict of each check. */
  public Outcome execute() throws IOException {
    run.onCluster(faults -> {
      try {
        run(faults, connect(faults.start()));
      } finally {
        clients.forEach(CapstanClient::close);
      }
    });
    List<Operation> operations = Operation.of(recorder.events());
    run.addAll(QueryChecker.check(operations));
    run.add("errors", checkErrors(operations));
    return run.outcome(Map.of("failures", FailureCodes.of(operations).toString()));
  }

  private TaskKeyspace connect(CapstanTarget target) {
    RandomGenerator random = Randoms.seeded(plan.seed());
    for (int i = 0; i < plan.processes(); i++) {
      String node = target.nodes().get(i % plan.nodes()).id();
      clients.add(target.colocatedClient(node, CapstanClient.builder()));
      workers.add(new Worker(i, node, clients.get(i), recorder, Randoms.seeded(random.nextLong())));
    }
    CapstanClient operator =
        target.colocatedClient(target.nodes().get(0).id(), CapstanClient.builder());
    clients.add(operator);
    return new TaskKeyspace(operator);
  }

  private void run(FaultSeries faults, TaskKeyspace keyspace) {
    keyspace.create();
    runLoad(faults, keyspace);
    run.report("waiting for the replicas");
    run.add("faults", faults.settle());
    run.add("counts", keyspace.checkCounts());
    run.add("coverage", checkCoverage(keyspace.rebuilds()));
    List<Operation> requests =
        Operation.of(recorder.events()).stream().filter(one -> !isRefusedByIndex(one)).toList();
    run.judgeLiveness(faults, requests);
    for (Board board : Board.values()) {
      for (IndexDefinition index : List.of(Board.BY_STATUS, Board.BY_LABEL)) {
        Task.STATUSES.forEach(status -> workers.get(0).query(board, index, status, Level.STRONG));
      }
    }
  }

  private void runLoad(FaultSeries faults, TaskKeyspace keyspace) {
    LoadDriver driver = new LoadDriver("indexes");
    try {
      Duration pause = Duration.ofSeconds(plan.processes()).dividedBy(plan.ratePerLane());
      workers.forEach(worker -> driver.startClosedLoop(pause, round -> worker.work()));
      driver.startClosedLoop(REBUILD_PAUSE, round -> keyspace.rebuildOnce());
      serve(keyspace);
      for (Plan.Step step : plan.steps()) {
        faults.inject(step);
        serve(keyspace);
      }
    } finally {
      driver.stop();
    }
  }

  /** Waits until enough requests have succeeded, and the second index has been dropped again. */
  private void serve(TaskKeyspace keyspace) {
    int due = recorder.count(Event.Type.OK) + RESPONSES_PER_PHASE;
    int rebuilds = keyspace.rebuilds();
    run.serve(
        GAP,
        () -> recorder.count(Event.Type.OK) >= due && keyspace.rebuilds() > rebuilds,
        "a phase had no build, or fewer than " + RESPONSES_PER_PHASE + " responses");
  }

  private Verdict checkCoverage(int rebuilds) {
    long steady = ended(Board.BY_STATUS.getName());
    long rebuilt = ended(Board.BY_LABEL.getName());
    long refused = ended(Failure.INDEX_BUILDING.toString());
    boolean isEnough = Math.min(steady, rebuilt) >= QUERIES_PER_INDEX_MIN && refused > 0;
    return new Verdict(
        isEnough ? Verdict.Kind.VALID : Verdict.Kind.UNKNOWN,
        "the steady index served %d queries; the other was dropped %d times, served %d, and refused %d during builds"
            .formatted(steady, rebuilds, rebuilt, refused));
  }

  private long ended(String receiptPrefix) {
    return recorder.events().stream()
        .filter(event -> event.receipt().startsWith(receiptPrefix))
        .count();
  }

  /** Checks that no request met an internal error, and that the steady index never vanished. */
  private static Verdict checkErrors(List<Operation> operations) {
    Tally requests = new Tally("requests");
    for (Operation one : operations) {
      String error = one.end().receipt();
      requests.record(
          error.startsWith(Failure.INTERNAL.toString())
              || (error.startsWith(Failure.INDEX_UNKNOWN.toString())
                  && !error.contains(Board.BY_LABEL.getName())),
          one + ": " + error);
    }
    return requests.verdict();
  }

  private static boolean isRefusedByIndex(Operation one) {
    return one.end().receipt().startsWith("INDEX_");
  }
}

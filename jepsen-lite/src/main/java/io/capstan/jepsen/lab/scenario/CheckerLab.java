package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.checker.HistoryMutations;
import io.capstan.jepsen.checker.SimulatedStore;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.CrossCheck;
import io.capstan.jepsen.checker.model.Specs;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.HistoryWriter;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.runtime.Randoms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A lab that cross-checks the linearizability checkers on random histories of a simulated
 * linearizable store, both intact and mutated. All checkers must agree, and none may reject an
 * intact history.
 */
public final class CheckerLab implements Lab {
  private static final int ROUNDS = 1_500;
  private static final int ROUNDS_BRIEF = 300;
  private static final int ROUNDS_PER_LINE = 500;
  private static final int CONCURRENCY = 5;
  private static final int OPERATIONS = 40;

  /** Limits for each search. Time is unlimited, so a seed gives the same result on any machine. */
  private static final Bounds BOUNDS = new Bounds(200_000, 1 << 20, () -> 0, Duration.ofDays(1));

  /** At most one in this many histories may exceed the search limits. */
  private static final int HISTORIES_PER_UNKNOWN = 100;

  /** A history length small enough for a brute-force check of every order. */
  private static final int OPERATIONS_SMALL = 7;

  /** A data model, with the initial values used by the checker and by the simulated store. */
  private record Kind(String model, @Nullable String judged, String held, int values) {
    SimulatedStore.Behaviour behaviour() {
      return switch (model) {
        case "register" -> SimulatedStore.register(values);
        case "kv" -> SimulatedStore.key();
        case "set" -> SimulatedStore.set();
        default -> throw new AssertionError(model);
      };
    }
  }

  private static final List<Kind> KINDS =
      List.of(
          new Kind("register", "0", "0", 0),
          new Kind("register", "0", "0", 3),
          new Kind("kv", "", "", 0),
          new Kind("set", null, "[]", 0));

  @Override
  public String name() {
    return "checker";
  }

  @Override
  public String description() {
    return "the zone, search and brute-force checkers agree on valid and mutated histories";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(5);
  }

  @Override
  public Seeds defaultSeeds() {
    return new Seeds(1, 100);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    Run run = new Run(Randoms.seeded(seed), context.directory());
    int rounds = brief ? ROUNDS_BRIEF : ROUNDS;
    for (int round = 1; round <= rounds; round++) {
      run.round();
      if (round % ROUNDS_PER_LINE == 0 && round < rounds) {
        context.progress().accept("round %d of %d".formatted(round, rounds));
      }
    }
    return run.outcome();
  }

  /** The state of one seed. Not thread-safe. */
  private static final class Run {
    private final RandomGenerator random;
    private final Path directory;
    private long operations;
    private long histories;
    private long invalid;
    private long inconclusive;
    private long wrong;

    Run(RandomGenerator random, Path directory) {
      this.random = random;
      this.directory = directory;
    }

    void round() throws IOException {
      for (Kind kind : KINDS) {
        judge(kind, OPERATIONS, false);
        judge(kind, OPERATIONS_SMALL, true);
      }
    }

    private void judge(Kind kind, int length, boolean bruteForce) throws IOException {
      History intact =
          SimulatedStore.history(random, kind.behaviour(), kind.held(), length, CONCURRENCY);
      judge(kind, intact, bruteForce, false);
      judge(kind, HistoryMutations.mutated(intact, random), bruteForce, true);
    }

    private void judge(Kind kind, History history, boolean bruteForce, boolean mutated)
        throws IOException {
      histories++;
      operations += history.operations().size();
      var spec = Specs.named(kind.model(), kind.judged());
      for (CrossCheck found : CrossCheck.of(history, spec, BOUNDS, bruteForce)) {
        boolean falselyRejected = !mutated && found.verdicts().containsValue(Verdict.Kind.INVALID);
        inconclusive += found.verdicts().containsValue(Verdict.Kind.UNKNOWN) ? 1 : 0;
        invalid += found.agreed() == Verdict.Kind.INVALID ? 1 : 0;
        if (falselyRejected || !found.agrees()) {
          wrong++;
          keep(kind.model() + "-" + histories + "-" + found.verdicts(), history);
        }
      }
    }

    private void keep(String name, History history) throws IOException {
      Path file = directory.resolve(name.replaceAll("[^\\w=-]+", "_") + ".jsonl");
      try (HistoryWriter out = new HistoryWriter(Files.newBufferedWriter(file))) {
        for (Event event : history.events()) {
          out.write(event);
        }
      }
    }

    Outcome outcome() {
      boolean conclusive = inconclusive * HISTORIES_PER_UNKNOWN <= histories;
      String verdict = wrong > 0 ? "DISAGREE" : conclusive ? "AGREE" : "UNKNOWN";
      Map<String, String> details =
          Map.of(
              "histories", Long.toString(histories),
              "invalid", Long.toString(invalid),
              "gave_up", Long.toString(inconclusive),
              "wrong", Long.toString(wrong));
      return new Outcome(operations, verdict, verdict.equals("AGREE"), details);
    }
  }
}

package io.capstan.sim.conversion;

import io.capstan.sim.strong.Nemesis;
import io.capstan.sim.strong.StrongPlan;
import io.capstan.sim.strong.cluster.EventualFaults;
import io.capstan.sim.strong.cluster.Host;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** The start of a round's requests and faults when its change reaches their steps. */
final class Triggers {
  /** The number of times that a step which recurs starts its requests. */
  private static final int REPEATS = 3;

  private static final Duration WITHHELD_MIN = Duration.ofSeconds(1);
  private static final List<Nemesis.Kind> BAD_NETWORKS =
      List.of(Nemesis.Kind.LOSSY_NETWORK, Nemesis.Kind.CONGESTION);
  private static final List<Nemesis.Kind> OTHERS =
      List.of(
          Nemesis.Kind.CRASH_ALL,
          Nemesis.Kind.PAUSE,
          Nemesis.Kind.PAUSE,
          Nemesis.Kind.DEPOSE_LEADER,
          Nemesis.Kind.LEADER_CHURN,
          Nemesis.Kind.STARVE_FOLLOWER,
          Nemesis.Kind.STARVE_FOLLOWER,
          Nemesis.Kind.SLOW_APPLY,
          Nemesis.Kind.CLOCK_JUMP,
          Nemesis.Kind.SPLIT,
          Nemesis.Kind.MERGE);

  final Map<ConversionStep, Set<Interruption>> injected = new EnumMap<>(ConversionStep.class);

  private final ConvertingRun run;
  private final Map<ConversionStep, Integer> visits = new EnumMap<>(ConversionStep.class);
  private int round;

  Triggers(ConvertingRun run) {
    this.run = run;
  }

  void beginRound(int number) {
    round = number;
    visits.clear();
    reached(ConversionStep.BEFORE, run.cluster.metadata().leader().host());
  }

  void reached(ConversionStep step, Host driver) {
    run.verdict.trace(() -> "step %s on %s".formatted(step, driver.id()));
    int visit = visits.merge(step, 1, Integer::sum);
    if (visit <= REPEATS) {
      run.plan
          .inRound(round, ConversionPlan.Requests.class)
          .filter(requests -> requests.at() == step)
          .forEach(requests ->
              run.users
                  .get(requests.client())
                  .enqueue(new SplittableRandom(requests.seed() + visit)));
      run.plan
          .inRound(round, ConversionPlan.Fault.class)
          .filter(fault -> fault.at() == step && visit == visitOf(fault))
          .forEach(fault -> inject(fault, driver));
    }
  }

  private static int visitOf(ConversionPlan.Fault fault) {
    return fault.at() == ConversionStep.MID_COPY ? 1 + Math.floorMod(fault.seed(), REPEATS) : 1;
  }

  private void inject(ConversionPlan.Fault fault, Host driver) {
    injected
        .computeIfAbsent(fault.at(), step -> EnumSet.noneOf(Interruption.class))
        .add(fault.kind());
    run.verdict.trace(fault::toString);
    RandomGenerator random = new SplittableRandom(fault.seed());
    List<Host> members = run.cluster.hosts().stream().filter(host -> !host.equals(driver)).toList();
    Host member = StrongPlan.oneOf(members, random);
    Host either = random.nextBoolean() ? driver : member;
    Nemesis nemesis = run.nemesis;
    switch (fault.kind()) {
      case DRIVER_CRASH -> nemesis.inject(Nemesis.Kind.CRASH, driver, random);
      case MEMBER_CRASH -> nemesis.inject(Nemesis.Kind.CRASH, member, random);
      case DRIVER_PARTITION -> nemesis.inject(Nemesis.Kind.PARTITION, driver, random);
      case MEMBER_PARTITION -> nemesis.inject(Nemesis.Kind.PARTITION, member, random);
      case DEPOSED_DRIVER -> run.cluster.metadata().leader().depose(Nemesis.duration(random));
      case BAD_NETWORK -> nemesis.inject(StrongPlan.oneOf(BAD_NETWORKS, random), either, random);
      case UNSENT_ROWS ->
          members.forEach(host -> host.withholdRows(Nemesis.duration(random).plus(WITHHELD_MIN)));
      case STORAGE -> run.events.after(0, () -> disturbStorage(either, random));
      case OTHER -> nemesis.inject(StrongPlan.oneOf(OTHERS, random), either, random);
      case CANCEL -> run.events.after(0, run.operator::cancel);
    }
  }

  private void disturbStorage(Host host, RandomGenerator random) {
    var faults = new EventualFaults(run.cluster);
    if (random.nextBoolean() && faults.moveSlices(run.operator.someSlices(random), random)) {
      run.count(Occurrence.SLICE_MOVES);
    } else if (faults.loseDisk(host, random)) {
      run.count(Occurrence.LOST_DISKS);
    }
  }
}

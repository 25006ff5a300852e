package io.capstan.server.node;

import io.capstan.runtime.Randoms;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The move and the faults that a seed stands for. The interleaving of threads is not part of it.
 *
 * @param leaderLeaves whether the replica that moves is the leader's
 * @param returns whether the receiving node has held the shard before, and deleted it
 * @param purges whether logs are purged throughout, so that the move needs a snapshot
 * @param firstStep where the first fault strikes. Each further fault strikes at the next step
 */
record MoveSchedule(
    boolean leaderLeaves, boolean returns, boolean purges, Step firstStep, List<Fault> faults) {
  /** The steps of a move. A configuration step is the moment at which its entry is first sent. */
  enum Step {
    PLANNED,
    SNAPSHOT,
    FIRST_CONFIGURATION,
    SECOND_CONFIGURATION,
    THIRD_CONFIGURATION,
    FOURTH_CONFIGURATION
  }

  /** The network fault between the victims and the other nodes. */
  enum Network {
    HEALTHY,
    /** The victims get no entries, but vote and stand for election. */
    DROP_APPENDS,
    /** The victims get no entries, and only the leader can win an election. */
    DROP_APPENDS_AND_RIVALS,
    DELAY,
    PARTITION
  }

  /** The action on a node or on the plan. */
  enum Action {
    NONE,
    DEPOSE_LEADER,
    RESTART_LEADER,
    STOP_LEADER,
    RESTART_VICTIM,
    STOP_VICTIM,
    PURGE,
    CANCEL_MOVE
  }

  /** The followers that a fault hits, by their part in the move. */
  enum Victims {
    STAYING,
    LEAVING,
    JOINING,
    OLD_FOLLOWERS,
    NEW_FOLLOWERS,
    MOVING,
    ALL_FOLLOWERS
  }

  record Fault(Network network, Victims victims, Action action) {}

  static MoveSchedule of(long seed) {
    RandomGenerator random = Randoms.seeded(seed);
    Step step = random.nextInt(4) == 0 ? Step.FIRST_CONFIGURATION : any(Step.values(), random);
    Victims victims = any(Victims.values(), random);
    List<Fault> faults = new ArrayList<>();
    if (random.nextInt(3) == 0) {
      // An entry stays uncommitted across an election, and its holders are then split from the
      // rest. That is most dangerous if the rest is a quorum of the old configuration.
      victims = random.nextBoolean() ? Victims.OLD_FOLLOWERS : victims;
      faults.add(
          new Fault(
              Network.DROP_APPENDS_AND_RIVALS,
              victims,
              random.nextBoolean() ? Action.DEPOSE_LEADER : Action.RESTART_LEADER));
      faults.add(new Fault(Network.PARTITION, victims, Action.NONE));
    } else {
      for (int left = 1 + random.nextInt(3); left > 0; left--) {
        faults.add(new Fault(any(Network.values(), random), victims, any(Action.values(), random)));
        victims = random.nextBoolean() ? victims : any(Victims.values(), random);
      }
    }
    return new MoveSchedule(
        random.nextInt(5) == 0,
        random.nextInt(5) == 0,
        step == Step.SNAPSHOT || random.nextBoolean(),
        step,
        faults);
  }

  private static <T> T any(T[] values, RandomGenerator random) {
    return values[random.nextInt(values.length)];
  }
}

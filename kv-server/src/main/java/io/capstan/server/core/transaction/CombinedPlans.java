package io.capstan.server.core.transaction;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Functions that combine batches of increments into one transaction, and divide its outcome
 * (protocols/transactions.md R43). The batches are its members, and take effect in their order.
 */
public final class CombinedPlans {
  private CombinedPlans() {}

  /** Returns true for a plan across shards that only increments rows of one keyspace. */
  public static boolean canCombine(Plan plan) {
    int keyspace = plan.identity().getKeyspaceIncarnation();
    return plan.stepsByShard().size() > 1
        && plan.identity().getReservation() == 0
        && plan.allSteps().stream().allMatch(step -> isPlainIncrement(step, keyspace));
  }

  private static boolean isPlainIncrement(TransactionStep step, int keyspace) {
    return (step.getWrite().hasIncrement() || step.getWrite().hasIncrementOrBegin())
        && !step.hasBounds()
        && step.getKeyspaceIncarnation() == keyspace;
  }

  /** Combines plans that have the same primary, keyspace and feed summary. */
  public static Plan combine(List<Plan> members) {
    Command first = members.get(0).identity();
    var identity = Command.newBuilder().setKeyspaceIncarnation(first.getKeyspaceIncarnation());
    if (first.hasSummary()) {
      identity.setSummary(first.getSummary());
    }
    SortedMap<Integer, List<TransactionStep>> steps = new TreeMap<>();
    int earlierSteps = 0;
    for (Plan member : members) {
      int count = addSteps(member, identity.getMembersCount(), earlierSteps, steps);
      identity
          .addMembersBuilder()
          .setRequest(member.decide(TransactionCommand.newBuilder(), Steps.NONE_YET))
          .setSteps(count);
      earlierSteps += count;
    }
    return new Plan(members.get(0).primary(), identity.build(), steps);
  }

  /** Appends a member's steps to those of each shard, and returns their number. */
  private static int addSteps(
      Plan member, int number, int earlierSteps, SortedMap<Integer, List<TransactionStep>> all) {
    int count = 0;
    for (var shard : member.stepsByShard().entrySet()) {
      List<TransactionStep> steps = all.computeIfAbsent(shard.getKey(), id -> new ArrayList<>());
      for (TransactionStep step : shard.getValue()) {
        int position = earlierSteps + step.getPosition();
        steps.add(step.toBuilder().setPosition(position).setMember(number).build());
        count++;
      }
    }
    return count;
  }

  /** Divides the outcome of a combined transaction that has committed among its members. */
  public static List<WriteOutcome> divide(Command combined, WriteOutcome whole) {
    LogVersion first = (LogVersion) Version.parse(whole.getVersion().toByteArray());
    List<WriteOutcome> outcomes = new ArrayList<>(combined.getMembersCount());
    int start = 0;
    for (Command.Member member : combined.getMembersList()) {
      ByteString version = ByteString.copyFrom(version(first, outcomes.size()).toBytes());
      var outcome = Steps.NONE_YET.toBuilder().setVersion(version);
      for (WriteOutcome part : whole.getPartsList().subList(start, start + member.getSteps())) {
        outcome.addParts(part.toBuilder().setVersion(version));
      }
      outcomes.add(outcome.addAllFloors(whole.getFloorsList()).build());
      start += member.getSteps();
    }
    return outcomes;
  }

  /** Returns the version of a member's writes, given the version of the transaction. */
  public static LogVersion version(LogVersion first, int member) {
    int position = first.position() + member;
    return new LogVersion(
        first.index() + (position >> LogVersion.POSITION_BITS),
        position % (1 << LogVersion.POSITION_BITS));
  }
}

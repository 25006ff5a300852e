package io.capstan.server.core.transaction;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import java.util.List;
import java.util.SortedMap;

/**
 * A transaction, divided among shards. Immutable.
 *
 * @param primary the shard of the first key
 * @param identity a command without a kind, which holds the request id or idempotency key
 * @param stepsByShard the steps of each shard, in the order of the request
 */
public record Plan(
    int primary, Command identity, SortedMap<Integer, List<TransactionStep>> stepsByShard) {
  public List<TransactionStep> steps(int shard) {
    return stepsByShard.getOrDefault(shard, List.of());
  }

  public List<TransactionStep> allSteps() {
    return stepsByShard.values().stream().flatMap(List::stream).toList();
  }

  public boolean writes() {
    return stepsByShard.values().stream().anyMatch(Steps::anyWrites);
  }

  /** Returns the only command of a transaction within one shard. */
  public Command asOneCommand() {
    return decide(TransactionCommand.newBuilder().addAllSteps(steps(primary)), Steps.NONE_YET);
  }

  /** Returns the decision of a transaction whose condition has failed before it took any lock. */
  public Command asFailure(WriteOutcome failure) {
    return decide(TransactionCommand.newBuilder(), failure);
  }

  Command decide(TransactionCommand.Builder command, WriteOutcome prepared) {
    command.getDecideBuilder().setSlice(steps(primary).get(0).getSlice()).setPrepared(prepared);
    return identity.toBuilder().setTransaction(command).build();
  }
}

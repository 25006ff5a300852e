package io.capstan.server.coordinator.transaction;

import io.capstan.limits.Limits;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.server.coordinator.strong.StrongReads;
import io.capstan.server.core.Evaluation;
import io.capstan.server.core.Row;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.v1.GetResult;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The evaluation of steps outside the log. Each keyspace is read from one snapshot. */
record StepReads(RowReader rows, List<TransactionStep> steps) {

  /** The outcome of a read that the coordinator must repeat with locks. */
  private static final WriteOutcome UNUSABLE = WriteOutcome.newBuilder().setNumber(-1).build();

  /** Evaluates the steps as described at {@code TransactionCommand.read}. */
  WriteOutcome withoutLocks(long clockMillis) {
    OwnershipRecord ownership = rows.ownership();
    long removalBefore = rows.transactions().lastRemoval();
    Map<Integer, Row> found = read();
    long removal = rows.transactions().lastRemoval();
    boolean needsTick = found.values().stream().anyMatch(row -> !row.isLiveAt(clockMillis));
    if (needsTick
        || !serves(ownership)
        || !Objects.equals(ownership, rows.ownership())
        || (removal != removalBefore && found.size() < steps.size())) {
      return UNUSABLE;
    }
    WriteOutcome outcome = Evaluation.of(steps, step -> found.get(step.getPosition()), 0).outcome();
    return (outcome.getApplied() ? withRows(outcome, found) : outcome)
        .toBuilder().setNumber(removal).build();
  }

  /** Returns true if a step fails on this replica's current rows, which may be outdated. */
  boolean wouldFail() {
    return !Evaluation.of(steps, this::latestRow, 0).outcome().getApplied();
  }

  /**
   * Returns the committed rows, which may be outdated. A part has no row if that has expired, is
   * migrating or exceeds the limit.
   */
  WriteOutcome.Builder latest(long clockMillis, long valueBytesMax) {
    WriteOutcome.Builder outcome = Steps.NONE_YET.toBuilder();
    long room = serves(rows.ownership()) ? valueBytesMax : -1;
    for (TransactionStep step : steps) {
      WriteOutcome.Builder part = outcome.addPartsBuilder();
      if (room >= 0 && !step.hasRange()) {
        Row row = latestRow(step);
        room -= row == null ? 0 : row.payload().size();
        if (row == null) {
          part.setRow(GetResult.getDefaultInstance());
        } else if (room >= 0 && row.isLiveAt(clockMillis)) {
          part.setRow(StrongReads.found(row));
        }
      }
    }
    return outcome;
  }

  private @Nullable Row latestRow(TransactionStep step) {
    return rows.transactions().locks().latest(rows, Claim.Key.of(step));
  }

  /** Adds the rows to the outcome of a prepare. Its locks keep them unchanged. */
  WriteOutcome underLocks(WriteOutcome vote) {
    return vote.getApplied() ? withRows(vote, read()) : vote;
  }

  private boolean serves(@Nullable OwnershipRecord ownership) {
    return ownership == null
        || steps.stream()
            .map(TransactionStep::getSlice)
            .allMatch(slice ->
                slice == Steps.PINNED_SLICE || SliceRanges.contains(ownership.getServed(), slice));
  }

  private WriteOutcome withRows(WriteOutcome outcome, Map<Integer, Row> found) {
    WriteOutcome.Builder filled = outcome.toBuilder();
    for (int i = 0; i < steps.size(); i++) {
      if (steps.get(i).getWrite().hasGet()) {
        Row row = found.get(steps.get(i).getPosition());
        GetResult result = row == null ? GetResult.getDefaultInstance() : StrongReads.found(row);
        filled.getPartsBuilder(i).setRow(result).setVersion(result.getVersion());
      }
    }
    return filled.build();
  }

  /** Returns the existing rows, by the position of their step. */
  private Map<Integer, Row> read() {
    Map<Integer, Row> found = new HashMap<>();
    steps.stream()
        .collect(Collectors.groupingBy(TransactionStep::getKeyspaceIncarnation))
        .forEach((keyspace, own) -> {
          Iterator<Optional<Row>> stored =
              rows.getAll(keyspace, own.stream().map(step -> step.getWrite().getKey()).toList())
                  .rows()
                  .iterator();
          own.forEach(step -> stored.next().ifPresent(row -> found.put(step.getPosition(), row)));
          Limits.checkBatchAnswer(
              found.values().stream().mapToLong(row -> row.payload().size()).sum());
        });
    return found;
  }
}

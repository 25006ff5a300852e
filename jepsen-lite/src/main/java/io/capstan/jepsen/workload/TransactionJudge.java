package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.transaction.BankChecker;
import io.capstan.jepsen.checker.transaction.DataModel;
import io.capstan.jepsen.checker.transaction.MicroOp;
import io.capstan.jepsen.checker.transaction.Serializability;
import io.capstan.jepsen.checker.transaction.TransactionFindings;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The checks of the transactional workloads. */
final class TransactionJudge {
  /** With fewer commits across shards, a run says too little about two-phase commit to be VALID. */
  static final int CROSS_SHARD_MIN = 50;

  private static final Serializability STRICT = new Serializability(DataModel.LISTS, true);

  private record SessionRow(int process, String group, String row) {}

  private TransactionJudge() {}

  static Judgement judgeBanks(History history) {
    long total = (long) TransactionRequests.OPENING_BALANCE * TransactionRequests.ROWS.size();
    TransactionFindings found =
        new BankChecker(Optional.of(BigInteger.valueOf(total)), false).check(history);
    return new Judgement(
        Map.of(Guarantee.CONSTANT_TOTAL, requireCrossShard(found.verdict(), history)),
        List.of(),
        Optional.empty(),
        found.anomalies());
  }

  static Judgement judgeLists(History history, Bounds bounds) {
    TransactionFindings strong = STRICT.check(withoutWeakReads(history), bounds);
    TransactionFindings all = STRICT.check(history, bounds);
    return new Judgement(
        Map.of(
            Guarantee.STRICT_SERIALIZABLE, requireCrossShard(strong.verdict(), history),
            Guarantee.READ_COMMITTED, readCommitted(history, strong, all),
            Guarantee.READ_YOUR_WRITES, readYourWrites(history)),
        List.of(),
        Optional.empty(),
        (strong.anomalies().isEmpty() ? all : strong).anomalies());
  }

  /**
   * Drops the results of weak reads, but keeps their events so that transactions keep their names.
   */
  private static History withoutWeakReads(History history) {
    return HistoryTransforms.mapResponses(
        history,
        (invoke, end) ->
            Serializability.isWeakRead(invoke) ? end.end(Event.Type.INFO, end.nanos(), null) : end);
  }

  private static Verdict readCommitted(
      History history, TransactionFindings strong, TransactionFindings all) {
    if (!strong.verdict().isValid()) {
      return new Verdict(
          Verdict.Kind.UNKNOWN, "there is no serial order to compare weak reads with");
    }
    long reads = acknowledged(history).filter(Serializability::isWeakRead).count();
    Verdict enough =
        new Verdict(
            reads == 0 ? Verdict.Kind.UNKNOWN : Verdict.Kind.VALID,
            reads + " weak reads returned committed values");
    return Verdict.worst(List.of(enough, all.verdict()));
  }

  private static Verdict readYourWrites(History history) {
    Tally reads = new Tally("SESSION reads of rows that the session wrote");
    Map<SessionRow, String> appended = new HashMap<>();
    for (Event end : acknowledged(history).toList()) {
      for (MicroOp step : MicroOp.parse(end.value())) {
        SessionRow row = new SessionRow(end.process(), end.key(), step.key());
        String own = appended.get(row);
        if (!step.isRead()) {
          appended.put(row, step.value());
        } else if (own != null && end.operation().equals("read-session")) {
          reads.record(
              !step.values().contains(own),
              "process %d read key %s/%s without its own append of %s"
                  .formatted(row.process, row.group, row.row, own));
        }
      }
    }
    return reads.verdict();
  }

  private static Verdict requireCrossShard(Verdict verdict, History history) {
    if (!verdict.isValid()) {
      return verdict;
    }
    long commits =
        acknowledged(history)
            .filter(end -> end.receipt().startsWith(TransactionRequests.CROSS_SHARD))
            .count();
    return commits < CROSS_SHARD_MIN
        ? new Verdict(
            Verdict.Kind.UNKNOWN,
            "%d commits wrote to several shards, fewer than %d; run for longer"
                .formatted(commits, CROSS_SHARD_MIN))
        : new Verdict(
            Verdict.Kind.VALID,
            "%s; %d commits wrote to several shards".formatted(verdict.reason(), commits));
  }

  private static Stream<Event> acknowledged(History history) {
    return history.events().stream().filter(event -> event.type() == Event.Type.OK);
  }
}

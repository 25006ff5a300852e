package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.coordination.GuardChecker;
import io.capstan.jepsen.checker.coordination.LockChecker;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.run.Retries;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The checks of a {@link LibraryWorkload}. Each is UNKNOWN unless its hazard occurred. */
final class LibraryJudge {
  private LibraryJudge() {}

  static Judgement judgeBanks(History history) {
    List<Operation> operations = history.operations();
    Verdict balances = RangeJudge.checkBalances(operations, RangeRequests.READ_ACCOUNTS);
    return TransactionJudge.judgeBanks(history)
        .and(only(Guarantee.NO_LOST_WRITES, retried("transfers", operations).qualify(balances)));
  }

  static Judgement judgeCounters(LaneHistory lane, Bounds bounds) {
    Judgement counters = CounterJudge.judge(lane, bounds);
    Verdict duplicates = counters.verdict(Guarantee.NO_DUPLICATES).orElseThrow();
    Coverage coverage = retried("increments", lane.history().operations());
    return only(Guarantee.NO_DUPLICATES, coverage.qualify(duplicates)).and(counters);
  }

  private static Coverage retried(String writes, List<Operation> operations) {
    String suffix = Retries.receiptSuffix(LibraryRequests.DROPPED);
    return new Coverage(operations)
        .require(
            writes + " retried after a dropped response",
            one -> one.acknowledged() && one.end().receipt().endsWith(suffix));
  }

  static Judgement judgeSessions(History history) {
    List<Operation> operations = history.operations();
    Map<String, Operation> writes = new HashMap<>();
    Tally reads = new Tally("SESSION reads after concurrent writes");
    for (Operation one : operations.stream().filter(Operation::acknowledged).toList()) {
      Operation write = writes.get(one.invoke().key());
      if (one.invoke().operation().equals(LibraryRequests.WRITE_EACH)) {
        writes.put(one.invoke().key(), one);
      } else if (write != null && write.invoke().process() == one.invoke().process()) {
        reads.record(
            !Objects.equals(one.end().value(), write.invoke().value()), one + " misses " + write);
      }
    }
    Coverage coverage =
        new Coverage(operations)
            .requireAcknowledged(
                List.of(LibraryRequests.READ_SESSION, LibraryRequests.READ_RESUMED))
            .require(
                "concurrent writes to several shards",
                one -> one.end().receipt().startsWith(TransactionRequests.CROSS_SHARD))
            .require("reads at another node", one -> followsWriteElsewhere(one, writes));
    return only(Guarantee.READ_YOUR_WRITES, coverage.qualify(reads.verdict()));
  }

  private static boolean followsWriteElsewhere(Operation read, Map<String, Operation> writes) {
    Operation write = writes.get(read.invoke().key());
    return read.acknowledged() && write != null && !write.end().node().equals(read.end().node());
  }

  static Judgement judgeLocks(History history) {
    List<Operation> operations = history.operations();
    GuardChecker guards = new GuardChecker(operations);
    Coverage coverage =
        new Coverage(operations)
            .requireAcknowledged(List.of(GuardChecker.WRITE))
            .require(
                "writes refused after a takeover",
                one ->
                    guards.isLate(one)
                        && one.end().receipt().startsWith(LibraryRequests.LOCK_LOST));
    List<Operation> acquisitions =
        operations.stream()
            .filter(one -> one.invoke().operation().equals(GuardChecker.LOCK))
            .toList();
    Verdict tokens = new LockChecker(acquisitions).tokensRise();
    return only(
        Guarantee.MUTUAL_EXCLUSION,
        Verdict.worst(List.of(coverage.qualify(guards.check()), tokens)));
  }

  private static Judgement only(Guarantee guarantee, Verdict verdict) {
    return new Judgement(Map.of(guarantee, verdict), List.of(), Optional.empty());
  }
}

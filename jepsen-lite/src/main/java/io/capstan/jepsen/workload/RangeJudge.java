package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Elements;
import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.transaction.BankChecker;
import io.capstan.jepsen.checker.transaction.DataModel;
import io.capstan.jepsen.checker.transaction.OrderChecker;
import io.capstan.jepsen.checker.transaction.Orders;
import io.capstan.jepsen.checker.transaction.Serializability;
import io.capstan.jepsen.checker.transaction.TransactionFindings;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The checks of the workloads with range reads. */
final class RangeJudge {
  private RangeJudge() {}

  static Judgement judgeBanks(History history) {
    Judgement totals = TransactionJudge.judgeBanks(history);
    List<Operation> operations = history.operations();
    Coverage coverage =
        new Coverage(operations)
            .requireAcknowledged(ScanMethod.operations(RangeRequests.READ_ACCOUNTS))
            .requireAcknowledged(List.of("transfer", RangeRequests.INCREMENTS))
            .require(
                "increments refused at their bound",
                one ->
                    is(RangeRequests.INCREMENTS, one)
                        && one.end().receipt().startsWith("INSUFFICIENT_FUNDS"));
    return new Judgement(
        Map.of(
            Guarantee.CONSTANT_TOTAL,
                coverage.qualify(totals.verdict(Guarantee.CONSTANT_TOTAL).orElseThrow()),
            Guarantee.NO_LOST_WRITES, checkBalances(operations, RangeRequests.READ_BALANCES)),
        List.of(),
        Optional.empty(),
        totals.anomalies());
  }

  static Judgement judgeOrders(History history) {
    TransactionFindings found = OrderChecker.check(history);
    List<Operation> operations = history.operations();
    Map<String, List<Operation>> placements =
        byKey(operations, one -> is(Orders.PLACE, one) && one.acknowledged());
    Coverage coverage =
        new Coverage(operations)
            .requireAcknowledged(ScanMethod.operations(Orders.READ))
            .requireAcknowledged(List.of(Orders.CANCEL, Orders.DELETE))
            .require(
                "range deletes that removed rows",
                one ->
                    is(Orders.CLEAR, one) && one.acknowledged() && !"0".equals(one.end().value()))
            .require(
                "orders refused at the limit",
                one -> is(Orders.PLACE, one) && one.acknowledged() && !Orders.hasPlaced(one))
            .require(
                "orders across shards",
                one ->
                    Orders.hasPlaced(one)
                        && one.end().receipt().equals(TransactionRequests.CROSS_SHARD))
            .require(
                "orders under a hash tag",
                one -> Orders.hasPlaced(one) && RangeRequests.isTagged(one.invoke().key()))
            .require(
                "contended orders",
                one -> Orders.hasPlaced(one) && overlapsAnother(one, placements));
    return judgement(Guarantee.NO_PHANTOMS, found, coverage);
  }

  static Judgement judgeLists(History history, Bounds bounds) {
    return judgement(
        Guarantee.STRICT_SERIALIZABLE,
        new Serializability(DataModel.LISTS, true).check(history, bounds),
        new Coverage(history.operations())
            .requireAcknowledged(ScanMethod.operations(RangeRequests.READ_LISTS))
            .requireAcknowledged(List.of("txn-cas", RangeRequests.SCANNING_TXN)));
  }

  private static Judgement judgement(
      Guarantee guarantee, TransactionFindings found, Coverage coverage) {
    return new Judgement(
        Map.of(guarantee, coverage.qualify(found.verdict())),
        List.of(),
        Optional.empty(),
        found.anomalies());
  }

  /** Finds transfers that were lost or applied twice as a whole, which preserves the total. */
  static Verdict checkBalances(List<Operation> operations, String readVerb) {
    Map<String, List<Operation>> transfers =
        byKey(
            operations,
            one -> BankChecker.isTransfer(one.invoke()) && one.end().type() != Event.Type.FAIL);
    Tally balances = new Tally("balances");
    for (Operation read : operations) {
      if (is(readVerb, read) && read.acknowledged()) {
        Map<String, Interval> changes =
            changes(read, transfers.getOrDefault(read.invoke().key(), List.of()));
        BankChecker.balances(read)
            .forEach((account, balance) -> {
              Interval allowed =
                  Interval.OPENING.plus(changes.getOrDefault(account, new Interval(0, 0)));
              balances.record(
                  !allowed.contains(balance),
                  "%s, but the transfers leave %s with %d to %d"
                      .formatted(read, account, allowed.min, allowed.max));
            });
      }
    }
    return balances.verdict();
  }

  /** Returns by how much each account may have changed when the read took effect. */
  private static Map<String, Interval> changes(Operation read, List<Operation> transfers) {
    Map<String, Interval> changes = new HashMap<>();
    for (Operation transfer : transfers) {
      List<String> arguments = Elements.of(transfer.invoke().value());
      long amount = Long.parseLong(arguments.get(2));
      long least = transfer.finish() < read.start() ? amount : 0;
      long most = transfer.start() < read.finish() ? amount : 0;
      changes.merge(arguments.get(0), new Interval(-most, -least), Interval::plus);
      changes.merge(arguments.get(1), new Interval(least, most), Interval::plus);
    }
    return changes;
  }

  private record Interval(long min, long max) {
    static final Interval OPENING =
        new Interval(TransactionRequests.OPENING_BALANCE, TransactionRequests.OPENING_BALANCE);

    Interval plus(Interval other) {
      return new Interval(min + other.min, max + other.max);
    }

    boolean contains(BigInteger value) {
      return value.compareTo(BigInteger.valueOf(min)) >= 0
          && value.compareTo(BigInteger.valueOf(max)) <= 0;
    }
  }

  private static boolean overlapsAnother(Operation one, Map<String, List<Operation>> byKey) {
    return byKey.getOrDefault(one.invoke().key(), List.of()).stream()
        .anyMatch(other ->
            other.start() != one.start()
                && other.start() < one.finish()
                && one.start() < other.finish());
  }

  private static Map<String, List<Operation>> byKey(
      List<Operation> operations, Predicate<Operation> wanted) {
    return operations.stream()
        .filter(wanted)
        .collect(Collectors.groupingBy(one -> one.invoke().key()));
  }

  private static boolean is(String verb, Operation operation) {
    return operation.invoke().operation().equals(verb);
  }
}

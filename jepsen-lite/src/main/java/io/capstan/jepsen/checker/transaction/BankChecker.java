package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.foreign.Datum;
import io.capstan.jepsen.history.foreign.EdnReader;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The checker of Jepsen's bank test: transfers move money between accounts, so every read of all
 * accounts must show the same total. Each key of the history is a separate bank.
 *
 * @param total the money in each bank; if empty, the total that most reads show
 * @param allowNegative whether accounts may be overdrawn
 */
public record BankChecker(Optional<BigInteger> total, boolean allowNegative) {
  private record Read(Operation operation, BigInteger sum, boolean negative, boolean nil) {}

  /**
   * Checks a history.
   *
   * @throws io.capstan.jepsen.history.MalformedHistoryException if an operation does not fit the
   *     model
   */
  public TransactionFindings check(History history) {
    Map<String, List<Read>> banks = reads(history);
    Map<String, Anomaly> anomalies = new LinkedHashMap<>();
    for (List<Read> reads : banks.values()) {
      BigInteger expected = total.orElseGet(() -> mostFrequentTotal(reads));
      for (Read read : reads) {
        problems(read, expected)
            .forEach(
                (type, problem) ->
                    anomalies.computeIfAbsent(
                        type, first -> anomaly(history, read.operation, type, problem)));
      }
    }
    int count = banks.values().stream().mapToInt(List::size).sum();
    return TransactionFindings.of(
        List.copyOf(anomalies.values()),
        count == 0
            ? new Verdict(Verdict.Kind.UNKNOWN, "no read of the accounts succeeded")
            : new Verdict(Verdict.Kind.VALID, count + " reads show a constant total"));
  }

  private Map<String, String> problems(Read read, BigInteger expected) {
    Map<String, String> problems = new LinkedHashMap<>();
    if (read.nil) {
      problems.put("nil-balance", "an account without a balance");
    } else if (!read.sum.equals(expected)) {
      problems.put("wrong-total", "a total of " + read.sum + " instead of " + expected);
    }
    if (read.negative && !allowNegative) {
      problems.put("negative-balance", "a negative balance");
    }
    return problems;
  }

  private static Anomaly anomaly(History history, Operation read, String type, String problem) {
    var reader = Anomaly.Participant.of(history, read, List.of("read " + read.end().value()));
    return new Anomaly(type, reader.name() + " read " + problem, List.of(reader), List.of());
  }

  private static BigInteger mostFrequentTotal(List<Read> reads) {
    Map<BigInteger, Integer> counts = new LinkedHashMap<>();
    reads.forEach(read -> counts.merge(read.sum, 1, Integer::sum));
    return Collections.max(counts.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  private static Map<String, List<Read>> reads(History history) {
    Map<String, List<Read>> banks = new LinkedHashMap<>();
    for (Operation operation : history.operations()) {
      String verb = operation.invoke().operation();
      if (!verb.startsWith("read") && !verb.equals("transfer")) {
        throw history.refusal(
            operation.start(),
            "operation \""
                + verb
                + "\" is not supported by the bank model; choose another --model");
      }
      if (verb.startsWith("read") && operation.acknowledged()) {
        try {
          banks
              .computeIfAbsent(operation.invoke().key(), added -> new ArrayList<>())
              .add(read(operation));
        } catch (IllegalArgumentException e) {
          throw history.refusal(
              operation.finish(),
              "a read must return a map of accounts to integers, not " + operation.end().value());
        }
      }
    }
    return banks;
  }

  private static Read read(Operation operation) {
    List<Datum> all =
        balances(EdnReader.parse(Objects.requireNonNullElse(operation.end().value(), "{}")));
    List<BigInteger> numbers =
        all.stream()
            .flatMap(balance -> Stream.ofNullable(balance.plain()))
            .map(
                text ->
                    new BigInteger(
                        text.endsWith("N") ? text.substring(0, text.length() - 1) : text))
            .toList();
    return new Read(
        operation,
        numbers.stream().reduce(BigInteger.ZERO, BigInteger::add),
        numbers.stream().anyMatch(balance -> balance.signum() < 0),
        numbers.size() < all.size());
  }

  private static List<Datum> balances(Datum value) {
    if (value instanceof Datum.Table table) {
      return List.copyOf(table.fields().values());
    } else if (value instanceof Datum.Items items) {
      return items.items();
    }
    throw new IllegalArgumentException("not a collection of balances");
  }
}

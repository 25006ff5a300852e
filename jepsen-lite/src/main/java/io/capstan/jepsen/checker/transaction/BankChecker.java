package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.history.foreign.Datum;
import io.capstan.jepsen.history.foreign.EdnReader;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The checker of Jepsen's bank test: transfers move money between accounts, so every read of all
 * accounts must show the same total. Each key of the history is a separate bank, whose accounts are
 * those that most reads show and those that a transfer names.
 *
 * @param total the money in each bank; if empty, the total that most reads show
 * @param allowNegative whether accounts may be overdrawn
 */
public record BankChecker(Optional<BigInteger> total, boolean allowNegative) {
  private static final Pattern PARTY = Pattern.compile("\\b(?:from|to) [:\"]?([^\\s,\"}]+)");

  private record Read(
      Operation operation, Set<String> accounts, BigInteger sum, boolean negative, boolean nil) {}

  /**
   * Checks a history.
   *
   * @throws io.capstan.jepsen.history.MalformedHistoryException if an operation does not fit the
   *     model
   */
  public TransactionFindings check(History history) {
    Map<String, List<Read>> banks = reads(history);
    Map<String, Anomaly> anomalies = new LinkedHashMap<>();
    Map<String, Set<String>> named = transferAccounts(history);
    for (Map.Entry<String, List<Read>> bank : banks.entrySet()) {
      List<Read> reads = bank.getValue();
      BigInteger expected = total.orElseGet(() -> mostFrequent(reads, Read::sum));
      Set<String> accounts = new HashSet<>(mostFrequent(reads, Read::accounts));
      accounts.addAll(named.getOrDefault(bank.getKey(), Set.of()));
      for (Read read : reads) {
        problems(read, expected, accounts)
            .forEach((type, problem) ->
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

  public static boolean isTransfer(Event event) {
    return event.operation().startsWith("transfer");
  }

  /** Returns the balances of a read that {@link #check} accepts as well formed. */
  public static Map<String, BigInteger> balances(Operation read) {
    return numbers(fields(read));
  }

  private Map<String, String> problems(Read read, BigInteger expected, Set<String> accounts) {
    Map<String, String> problems = new LinkedHashMap<>();
    if (read.nil) {
      problems.put(
          "nil-balance", read.accounts.isEmpty() ? "no balances" : "an account without a balance");
    } else if (!read.sum.equals(expected)) {
      problems.put("wrong-total", "a total of " + read.sum + " instead of " + expected);
    }
    if (read.negative && !allowNegative) {
      problems.put("negative-balance", "a negative balance");
    }
    read.accounts.stream()
        .filter(account -> !accounts.contains(account))
        .sorted()
        .findFirst()
        .ifPresent(account -> problems.put("unexpected-account", "the unknown account " + account));
    return problems;
  }

  private static Anomaly anomaly(History history, Operation read, String type, String problem) {
    var reader =
        Anomaly.Participant.of(
            history, read, List.of(read.invoke().operation() + " " + read.end().value()));
    return new Anomaly(type, reader.name() + " read " + problem, List.of(reader), List.of());
  }

  private static <T> T mostFrequent(List<Read> reads, Function<Read, T> property) {
    Map<T, Integer> counts = new LinkedHashMap<>();
    reads.forEach(read -> counts.merge(property.apply(read), read.nil ? 0 : 1, Integer::sum));
    return Collections.max(counts.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  /** Returns the accounts that transfers name, by bank. Some tests create accounts on demand. */
  private static Map<String, Set<String>> transferAccounts(History history) {
    Map<String, Set<String>> named = new HashMap<>();
    for (Event event : history.events()) {
      if (isTransfer(event)) {
        Set<String> accounts = named.computeIfAbsent(event.key(), added -> new HashSet<>());
        PARTY
            .matcher(String.valueOf(event.value()))
            .results()
            .forEach(party -> accounts.add(party.group(1)));
      }
    }
    return named;
  }

  private static Map<String, List<Read>> reads(History history) {
    Map<String, List<Read>> banks = new LinkedHashMap<>();
    Map<Set<String>, Set<String>> accountSets = new HashMap<>();
    for (Operation operation : history.operations()) {
      String verb = operation.invoke().operation();
      if (!verb.startsWith("read") && !isTransfer(operation.invoke())) {
        throw history.malformedAt(
            operation.start(),
            "operation \""
                + verb
                + "\" is not supported by the bank model; choose another --model");
      }
      if (verb.startsWith("read") && operation.acknowledged()) {
        try {
          banks
              .computeIfAbsent(operation.invoke().key(), added -> new ArrayList<>())
              .add(read(operation, accountSets));
        } catch (IllegalArgumentException e) {
          throw history.malformedAt(
              operation.finish(),
              "a read must return a map of accounts to integers, not " + operation.end().value());
        }
      }
    }
    return banks;
  }

  /** Parses a read. Reads of the same accounts share one set from {@code accountSets}. */
  private static Read read(Operation operation, Map<Set<String>, Set<String>> accountSets) {
    Map<String, Datum> all = fields(operation);
    Collection<BigInteger> numbers = numbers(all).values();
    return new Read(
        operation,
        accountSets.computeIfAbsent(all.keySet(), first -> first),
        numbers.stream().reduce(BigInteger.ZERO, BigInteger::add),
        numbers.stream().anyMatch(balance -> balance.signum() < 0),
        all.isEmpty() || numbers.size() < all.size());
  }

  private static Map<String, BigInteger> numbers(Map<String, Datum> fields) {
    Map<String, BigInteger> numbers = new LinkedHashMap<>();
    fields.forEach((account, balance) -> {
      String text = balance.plain();
      if (text != null) {
        numbers.put(
            account,
            new BigInteger(text.endsWith("N") ? text.substring(0, text.length() - 1) : text));
      }
    });
    return numbers;
  }

  private static Map<String, Datum> fields(Operation read) {
    Datum value = EdnReader.parse(Objects.requireNonNullElse(read.end().value(), "{}"));
    if (value instanceof Datum.Table table) {
      return table.fields();
    } else if (value instanceof Datum.Items items) {
      return IntStream.range(0, items.items().size())
          .boxed()
          .collect(Collectors.toMap(String::valueOf, items.items()::get));
    }
    throw new IllegalArgumentException("not a collection of balances");
  }
}

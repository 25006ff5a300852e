package io.capstan.jepsen.checker.feed;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The check that transfers arrive whole. Each transfer writes a row that describes it, and the
 * events with its transaction id must change exactly those two balances by that amount. Balances
 * start at zero.
 */
public final class TransferChecker {
  public static final String ACCOUNT_PREFIX = "account/";
  public static final String TRANSFER_PREFIX = "transfer/";

  private TransferChecker() {}

  /** Returns the value of the row that describes a transfer. */
  public static String describe(String from, String to, long amount) {
    return describe(List.of(posting(from, -amount), posting(to, amount)));
  }

  private static String describe(List<String> postings) {
    return postings.stream().sorted().toList().toString();
  }

  private static String posting(String account, long amount) {
    return account + " " + amount;
  }

  public static Verdict check(List<Delivery> events) {
    Map<String, Long> balances = new HashMap<>();
    Map<String, List<String>> postings = new LinkedHashMap<>();
    Map<String, Delivery> transfers = new HashMap<>();
    for (Delivery event : events) {
      if (event.key().startsWith(ACCOUNT_PREFIX)) {
        long balance = Long.parseLong(Objects.requireNonNullElse(event.value(), "0"));
        postings
            .computeIfAbsent(event.transaction(), id -> new ArrayList<>())
            .add(posting(event.key(), balance - balances.getOrDefault(event.key(), 0L)));
        balances.put(event.key(), balance);
      } else if (event.key().startsWith(TRANSFER_PREFIX)) {
        postings.putIfAbsent(event.transaction(), new ArrayList<>());
        transfers.put(event.transaction(), event);
      }
    }
    Tally tally = new Tally("transfers");
    postings.forEach((id, found) -> {
      Delivery transfer = transfers.get(id);
      tally.record(
          transfer == null || !describe(found).equals(transfer.value()),
          "transaction %s changed balances by %s, but its description is %s"
              .formatted(id, describe(found), Objects.toString(transfer, "missing")));
    });
    return tally.verdict();
  }
}

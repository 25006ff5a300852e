package io.capstan.jepsen.store.capstan;

import static io.capstan.jepsen.workload.TransactionRequests.OPENING_BALANCE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Answer;
import io.capstan.client.Bounds;
import io.capstan.client.CapstanClient;
import io.capstan.client.CasOutcome;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.OutOfBoundsException;
import io.capstan.client.Receipt;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.Session;
import io.capstan.client.TransactionContext;
import io.capstan.client.Value;
import io.capstan.jepsen.checker.transaction.MicroOp;
import io.capstan.jepsen.checker.transaction.Orders;
import io.capstan.jepsen.workload.RangeRequests;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.jepsen.workload.ScanMethod;
import io.capstan.jepsen.workload.TransactionRequests;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The execution of one of the {@link TransactionRequests} or {@link RangeRequests}.
 *
 * @param options supplies the options of each store call, with the remaining time as deadline
 */
record TransactionCall(
    CapstanClient client,
    Session session,
    Request request,
    Supplier<RequestOptions> options,
    TransactionProbe probe) {
  private static final Map<String, Level> GETS =
      Map.of(
          "read-get",
          Level.STRONG,
          "read-session",
          Level.SESSION,
          "read-bounded",
          Level.bounded(Duration.ofSeconds(1)),
          "read-eventual",
          Level.EVENTUAL);
  private static final Set<String> OTHERS =
      Set.of(
          "txn",
          "txn-cas",
          "read-txn",
          "read-batch",
          "transfer",
          "read-accounts",
          RangeRequests.SCANNING_TXN,
          RangeRequests.INCREMENTS,
          RangeRequests.READ_BALANCES);
  private static final Reply CONFLICT = Reply.fail("TRANSACTION_CONFLICT: the attempt was aborted");
  private static final Reply OVERDRAWN = Reply.fail("INSUFFICIENT_FUNDS: nothing was written");

  static boolean handles(Request request) {
    String operation = request.operation();
    return GETS.containsKey(operation)
        || OTHERS.contains(operation)
        || Orders.isVerb(operation)
        || ScanMethod.of(operation).isPresent();
  }

  Reply perform() {
    if (Orders.isVerb(request.operation())) {
      return OrderCall.of(client, session, request, options, probe).perform();
    }
    String value = CapstanStoreClient.value(request);
    return switch (request.operation()) {
      case "txn", "read-txn", RangeRequests.SCANNING_TXN -> attempt(MicroOp.parse(value));
      case "txn-cas" -> compareAndSet(MicroOp.parse(value).get(1));
      case "read-batch" -> readBatch(MicroOp.parse(value).stream().map(MicroOp::key).toList());
      case "transfer" -> transfer(CapstanStoreClient.parseList(value));
      case RangeRequests.INCREMENTS -> transferByIncrements(CapstanStoreClient.parseList(value));
      case "read-accounts", RangeRequests.READ_BALANCES ->
          readAccounts(CapstanStoreClient.parseList(value));
      default ->
          ScanMethod.of(request.operation())
              .map(method -> scan(method, value))
              .orElseGet(() -> get(MicroOp.parse(value)));
    };
  }

  private Reply scan(ScanMethod method, String wanted) {
    List<Row> found = group().read(method);
    if (request.operation().startsWith(RangeRequests.READ_ACCOUNTS)) {
      List<String> accounts = CapstanStoreClient.parseList(wanted);
      return balances(accounts, accounts.stream().map(account -> find(account, found)).toList());
    }
    return ok(
        MicroOp.parse(wanted).stream()
            .map(read -> MicroOp.read(read.key(), list(find(read.key(), found))))
            .toList());
  }

  private PrefixReader group() {
    return new PrefixReader(client, session, options, "strong", request.key() + "/");
  }

  private Optional<byte[]> find(String row, List<Row> scanned) {
    return scanned.stream()
        .filter(one -> Arrays.equals(one.key(), key(row)))
        .findFirst()
        .map(Row::value);
  }

  /** Leaves a retry empty, so that the history shows the first attempt as aborted. */
  private Reply attempt(List<MicroOp> steps) {
    AtomicBoolean attempted = new AtomicBoolean();
    return transact(tx ->
        attempted.getAndSet(true)
            ? CONFLICT
            : ok(steps.stream().map(step -> apply(tx, step)).toList()));
  }

  private MicroOp apply(TransactionContext tx, MicroOp step) {
    boolean scans = request.operation().equals(RangeRequests.SCANNING_TXN);
    List<String> list =
        list(
            scans
                ? find(step.key(), group().readIn(tx))
                : tx.get(keyspace(step.key()), key(step.key())));
    if (step.isRead()) {
      return MicroOp.read(step.key(), list);
    }
    tx.put(keyspace(step.key()), key(step.key()), appended(list, step));
    return step;
  }

  private Reply compareAndSet(MicroOp append) {
    String row = append.key();
    Optional<Value> held = plain(row, Level.STRONG).get(key(row)).value();
    List<String> list = list(held.map(Value::bytes));
    CasOutcome outcome =
        plain(row, Level.STRONG)
            .compareAndSet(key(row), CapstanStoreClient.expected(held), appended(list, append))
            .value();
    return outcome.applied() ? ok(List.of(MicroOp.read(row, list), append)) : CONFLICT;
  }

  private Reply get(List<MicroOp> reads) {
    Level level = Objects.requireNonNull(GETS.get(request.operation()));
    List<MicroOp> results = new ArrayList<>();
    List<Receipt> receipts = new ArrayList<>();
    for (MicroOp read : reads) {
      Answer<Optional<Value>> answer = plain(read.key(), level).get(key(read.key()));
      results.add(MicroOp.read(read.key(), list(answer.value().map(Value::bytes))));
      receipts.addAll(answer.receipts());
    }
    return CapstanStoreClient.replyToRead(receipts, MicroOp.format(results));
  }

  private Reply readBatch(List<String> rows) {
    List<Optional<byte[]>> values = multiGet(rows);
    return ok(
        IntStream.range(0, rows.size())
            .mapToObj(i -> MicroOp.read(rows.get(i), list(values.get(i))))
            .toList());
  }

  private List<Optional<byte[]>> multiGet(List<String> rows) {
    return plain(rows.get(0), Level.STRONG).batchGet(keys(rows)).value().stream()
        .map(row -> row.map(Value::bytes))
        .toList();
  }

  private Reply transfer(List<String> arguments) {
    String from = arguments.get(0);
    String to = arguments.get(1);
    long amount = Long.parseLong(arguments.get(2));
    return transact(tx -> {
      long left = balance(tx.get(keyspace(from), key(from))) - amount;
      if (left < 0) {
        return OVERDRAWN;
      }
      setBalance(tx, from, left);
      setBalance(tx, to, balance(tx.get(keyspace(to), key(to))) + amount);
      return Reply.ok(request.value(), "", receipt(List.of(from, to)));
    });
  }

  private Reply transferByIncrements(List<String> arguments) {
    String from = arguments.get(0);
    String to = arguments.get(1);
    long amount = Long.parseLong(arguments.get(2));
    try {
      return transact(tx -> {
        tx.increment(keyspace(from), key(from), -amount, Bounds.atLeast(-OPENING_BALANCE));
        tx.increment(keyspace(to), key(to), amount);
        return Reply.ok(request.value(), "", receipt(List.of(from, to)));
      });
    } catch (OutOfBoundsException e) {
      return OVERDRAWN;
    }
  }

  /**
   * Stores the difference from the opening balance. Zero is an absent row, which exercises deletes
   * and conditions on absence.
   */
  private void setBalance(TransactionContext tx, String account, long balance) {
    if (balance == OPENING_BALANCE) {
      tx.delete(keyspace(account), key(account));
    } else {
      tx.put(
          keyspace(account),
          key(account),
          Long.toString(balance - OPENING_BALANCE).getBytes(UTF_8));
    }
  }

  /** Reads accounts, which must be ordered by keyspace. */
  private Reply readAccounts(List<String> accounts) {
    Map<String, List<String>> byKeyspace =
        accounts.stream()
            .collect(
                Collectors.groupingBy(
                    TransactionCall::keyspace, LinkedHashMap::new, Collectors.toList()));
    List<Optional<byte[]>> rows =
        byKeyspace.size() == 1
            ? multiGet(accounts)
            : transact(tx ->
                byKeyspace.entrySet().stream()
                    .flatMap(part -> tx.getAll(part.getKey(), keys(part.getValue())).stream())
                    .toList());
    return balances(accounts, rows);
  }

  private static Reply balances(List<String> accounts, List<Optional<byte[]>> rows) {
    String balances =
        IntStream.range(0, accounts.size())
            .mapToObj(i -> accounts.get(i) + " " + balance(rows.get(i)))
            .collect(Collectors.joining(", ", "{", "}"));
    return Reply.ok(balances, "", "");
  }

  private <T> T transact(Function<TransactionContext, T> body) {
    return client.transactions().in(session).with(options.get()).call(body);
  }

  private Keyspace plain(String row, Level level) {
    return client.keyspace(keyspace(row)).in(session).with(options.get().withLevel(level));
  }

  private Reply ok(List<MicroOp> results) {
    return Reply.ok(
        MicroOp.format(results),
        "",
        receipt(results.stream().filter(step -> !step.isRead()).map(MicroOp::key).toList()));
  }

  private String receipt(List<String> written) {
    return probe.spansShards(keys(written)) ? TransactionRequests.CROSS_SHARD : "";
  }

  static String keyspace(String row) {
    return row.startsWith("a") ? "strong" : TransactionProbe.SECOND_KEYSPACE;
  }

  private byte[] key(String row) {
    return (request.key() + "/" + row).getBytes(UTF_8);
  }

  private List<byte[]> keys(List<String> rows) {
    return rows.stream().map(this::key).toList();
  }

  private static long balance(Optional<byte[]> row) {
    return OPENING_BALANCE + row.map(bytes -> Long.parseLong(new String(bytes, UTF_8))).orElse(0L);
  }

  private static List<String> list(Optional<byte[]> row) {
    return CapstanStoreClient.parseList(row.map(bytes -> new String(bytes, UTF_8)).orElse("[]"));
  }

  private static byte[] appended(List<String> list, MicroOp append) {
    return CapstanStoreClient.formatList(
            Stream.concat(list.stream(), append.values().stream()).toList())
        .getBytes(UTF_8);
  }
}

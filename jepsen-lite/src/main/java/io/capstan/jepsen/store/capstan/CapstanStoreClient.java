package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Answer;
import io.capstan.client.CapstanClient;
import io.capstan.client.CasOutcome;
import io.capstan.client.Expected;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Receipt;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.client.Session;
import io.capstan.client.ShardHistory;
import io.capstan.client.Value;
import io.capstan.client.WriteOp;
import io.capstan.client.WriteResult;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.store.CoordinationRequests;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.limits.Limits;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** One logical process's client. Its session token follows it between nodes. Not thread-safe. */
final class CapstanStoreClient implements StoreClient {

  private static final long DEADLINE_MIN_NANOS = 1_000_000;

  private static final Map<String, Level> LEVELS =
      Map.of(Lane.STRONG, Level.STRONG, Lane.SESSION, Level.SESSION, Lane.EVENTUAL, Level.EVENTUAL);

  private final CapstanLanes.Row row;
  private final Duration timeout;
  private final Ticker ticker;
  private final ClientPool clients;
  private final boolean ownsClients;
  private final TransactionProbe transactions;
  private final CrdtRequests merging = new CrdtRequests();
  private @Nullable Session session;
  private String lastNode = "";
  private @Nullable CoordinationRequests coordination;
  private long endNanos;

  /**
   * Creates a client.
   *
   * @param timeout the timeout of a whole request, including all its store calls
   * @param ownsClients whether to close {@code clients} with this instance
   */
  CapstanStoreClient(
      CapstanLanes.Row row,
      Duration timeout,
      Ticker ticker,
      ClientPool clients,
      boolean ownsClients,
      TransactionProbe transactions) {
    this.row = row;
    this.timeout = timeout;
    this.ticker = ticker;
    this.clients = clients;
    this.ownsClients = ownsClients;
    this.transactions = transactions;
  }

  @Override
  public Reply call(Request request) {
    if (TransactionCall.handles(request)) {
      transactions.beforeRequest();
    }
    endNanos = ticker.nanos() + timeout.toNanos();
    try {
      return clients.withClient(request.node(), client -> send(client, request));
    } catch (CapstanException e) {
      String error = String.valueOf(e.getMessage());
      return CoordinationRequests.failsDefinitely(request) || e.failure().definite()
          ? Reply.fail(error)
          : Reply.info(error);
    }
  }

  private Reply send(CapstanClient client, Request request) {
    Session current = sessionAt(request.node(), client);
    return TransactionCall.handles(request)
        ? new TransactionCall(client, current, request, this::options, transactions).perform()
        : perform(client.keyspace(row.keyspace()).in(current).with(options()), request);
  }

  /** Returns the coordination client, which stays bound to the first node that it is used with. */
  private CoordinationRequests coordination(Keyspace keyspace) {
    if (coordination == null) {
      ShardHistory shard =
          CapstanCoordinator.await(
              keyspace.async().with(options().withDeadline(timeout)).historyOf(new byte[1]));
      coordination = new CoordinationRequests(new CapstanCoordinator(shard, timeout), timeout);
    }
    return coordination;
  }

  private Reply perform(Keyspace keyspace, Request request) {
    if (row.lane().merges()) {
      return merging.perform(keyspace.async(), row.lane().name(), request);
    }
    if (CoordinationRequests.has(request)) {
      return coordination(keyspace).call(request);
    }
    byte[] key = bytes(request.key());
    return switch (request.operation()) {
      case "read" -> read(keyspace, request);
      case "write" -> replyToWrite(keyspace.put(key, bytes(value(request))), null);
      case "delete" -> replyToWrite(keyspace.delete(key), null);
      case "increment" -> {
        Answer<WriteResult.Increment> answer =
            keyspace.increment(key, Long.parseLong(value(request)));
        yield replyToWrite(answer, Long.toString(answer.value().value()));
      }
      case "add" -> replyToWrite(keyspace.put(bytes(elementKey(request)), new byte[0]), null);
      case "append" -> append(keyspace, key, value(request));
      case "write-all" -> replyToWrite(keyspace.batchWrite(writes(request)), null);
      case "read-all" -> readAll(keyspace, request.key());
      case "cas" -> compareAndSet(keyspace, key, parseList(value(request)));
      default -> throw new IllegalArgumentException("no operation " + request.operation());
    };
  }

  /** Returns the options for a read, which may override the lane's consistency level. */
  private RequestOptions readOptions(Request request) {
    return request.value() == null
        ? options().withQuorum(row.readQuorum())
        : options().withLevel(Objects.requireNonNull(LEVELS.get(request.value())));
  }

  private static List<WriteOp> writes(Request request) {
    byte[] value = bytes(value(request));
    return rowsOf(request.key()).stream().<WriteOp>map(row -> WriteOp.put(row, value)).toList();
  }

  private static Reply readAll(Keyspace keyspace, String key) {
    Answer<List<Optional<Value>>> answer = keyspace.batchGet(rowsOf(key));
    List<String> values =
        answer.value().stream()
            .map(row -> row.map(value -> text(value.bytes())).orElse("nil"))
            .toList();
    boolean same = values.stream().distinct().count() == 1;
    String one = answer.value().get(0).isPresent() ? values.get(0) : null;
    return replyToRead(answer.receipts(), same ? one : formatList(values));
  }

  private static List<byte[]> rowsOf(String key) {
    return RelatedRows.ofBatch(key).stream().map(CapstanStoreClient::bytes).toList();
  }

  private String elementKey(Request request) {
    return RelatedRows.ofElement(row.keyspace(), request.key(), value(request));
  }

  private Reply read(Keyspace keyspace, Request request) {
    Answer<Optional<Value>> answer = keyspace.with(readOptions(request)).get(bytes(request.key()));
    Optional<Value> row = answer.value();
    if (row.isEmpty() && this.row.keyspace().equals(CapstanLanes.REGISTERS)) {
      return replyToRead(answer.receipts(), null); // Sets would require a scan.
    }
    return row.isPresent()
        ? replyToRead(answer.receipts(), text(row.get().bytes()))
        : readSet(keyspace.with(readOptions(request)), request.key(), answer.receipts());
  }

  /** Reads a set by scanning its prefix. The reply's value is null if the set is empty. */
  private static Reply readSet(Keyspace keyspace, String key, List<Receipt> before) {
    byte[] prefix = bytes(RelatedRows.setPrefix(key));
    List<Receipt> receipts = new ArrayList<>(before);
    List<String> elements = new ArrayList<>();
    Scanner scanner =
        keyspace
            .async()
            .scan(ScanRange.prefix(prefix).keysOnly(true).pageRows(Limits.SCAN_ROWS_MAX));
    ScanPage page;
    do {
      page = CapstanCoordinator.await(scanner.nextPage());
      page.rows().forEach(row -> elements.add(RelatedRows.element(key, text(row.key()))));
      receipts.addAll(page.receipts());
    } while (!page.last());
    return replyToRead(receipts, elements.isEmpty() ? null : formatList(elements));
  }

  /** Appends with compare-and-set, retrying on conflict until the timeout. */
  private Reply append(Keyspace keyspace, byte[] key, String element) {
    while (ticker.nanos() - endNanos < 0) {
      Optional<Value> row = keyspace.with(strongReadOptions()).get(key).value();
      String held = row.map(value -> text(value.bytes())).orElse("[]");
      if (!held.startsWith("[") || !held.endsWith("]")) {
        return Reply.fail("the row is not a list: " + held);
      }
      List<String> list = new ArrayList<>(parseList(held));
      list.add(element);
      Answer<CasOutcome> answer =
          keyspace.with(options()).compareAndSet(key, expected(row), bytes(formatList(list)));
      if (answer.value().applied()) {
        return replyToWrite(answer, null);
      }
    }
    return Reply.fail("lost to concurrent writes for " + timeout.toMillis() + " ms");
  }

  private static Reply compareAndSet(Keyspace keyspace, byte[] key, List<String> fromTo) {
    Answer<CasOutcome> answer =
        keyspace.compareAndSet(key, Expected.value(bytes(fromTo.get(0))), bytes(fromTo.get(1)));
    return replyToWrite(answer, answer.value().applied() ? null : "false");
  }

  /**
   * Returns the options for the STRONG read that precedes a compare-and-set. If that read fails,
   * the row is unchanged.
   */
  private RequestOptions strongReadOptions() {
    return options().withLevel(Level.STRONG);
  }

  static Expected expected(Optional<Value> row) {
    return row.map(value -> Expected.version(value.version())).orElseGet(Expected::absent);
  }

  /** Returns the process's session, which moves between nodes as text, like a cookie. */
  private Session sessionAt(String node, CapstanClient client) {
    if (session == null) {
      session = client.newSession();
    } else if (!node.equals(lastNode)) {
      session = Session.parse(session.text());
    }
    lastNode = node;
    return session;
  }

  /** Returns the options for one store call, with the request's remaining time as deadline. */
  private RequestOptions options() {
    Duration left = Duration.ofNanos(Math.max(DEADLINE_MIN_NANOS, endNanos - ticker.nanos()));
    return RequestOptions.DEFAULT
        .withLevel(row.level())
        .withQuorum(row.quorum())
        .withReceipt(true)
        .withDeadline(left);
  }

  static Reply replyToWrite(Answer<?> answer, @Nullable String value) {
    String by = answer.receipt().map(receipt -> receipt.served().getServedBy()).orElse("");
    return Reply.ok(value, by, describe(answer.receipts()));
  }

  /**
   * Builds the reply to a read. A read from a single replica is attributed to that replica rather
   * than to the coordinator.
   */
  static Reply replyToRead(List<Receipt> receipts, @Nullable String value) {
    List<String> by =
        receipts.stream()
            .map(Receipt::served)
            .map(one -> one.getReplicasCount() == 1 ? one.getReplicas(0) : one.getServedBy())
            .distinct()
            .toList();
    return Reply.ok(
        value,
        by.size() == 1 ? by.get(0) : "",
        describe(receipts)
            + (receipts.stream().anyMatch(CapstanStoreClient::isFollowerRead)
                ? Regions.FOLLOWER_READ
                : ""));
  }

  private static boolean isFollowerRead(Receipt receipt) {
    var served = receipt.served();
    return served.getPath() == io.capstan.v1.Receipt.Path.PATH_TERM_CHECK && !served.getByLeader();
  }

  private static String describe(List<Receipt> receipts) {
    return receipts.stream()
        .map(receipt -> describe(receipt.served()))
        .collect(Collectors.joining("; "));
  }

  private static String describe(io.capstan.v1.Receipt receipt) {
    StringBuilder words = new StringBuilder(receipt.getServedBy());
    words.append(receipt.getServedIn().isEmpty() ? "" : " in " + receipt.getServedIn());
    words.append(receipt.getByLeader() ? " (leader)" : "");
    words.append(", ").append(receipt.getPath().name().substring("PATH_".length()));
    if (receipt.getLogIndex() > 0) {
      words.append(", index ").append(receipt.getLogIndex());
      words.append(" of term ").append(receipt.getTerm());
    }
    if (receipt.getReplicasCount() > 0) {
      words.append(", based on ").append(String.join(" ", receipt.getReplicasList()));
    }
    return words.toString();
  }

  static String value(Request request) {
    return Objects.requireNonNull(request.value(), request::toString);
  }

  /** Parses a list of the form {@code [a b c]}. */
  static List<String> parseList(String list) {
    String inner = list.substring(1, list.length() - 1);
    return inner.isEmpty() ? List.of() : List.of(inner.split(" ", -1));
  }

  static String formatList(List<String> elements) {
    return "[" + String.join(" ", elements) + "]";
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, UTF_8);
  }

  @Override
  public void close() {
    Optional.ofNullable(coordination).ifPresent(CoordinationRequests::close);
    if (ownsClients) {
      clients.close();
    }
  }
}

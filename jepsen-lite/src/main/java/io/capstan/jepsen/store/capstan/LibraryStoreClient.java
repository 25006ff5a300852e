package io.capstan.jepsen.store.capstan;

import static io.capstan.jepsen.store.capstan.CapstanStoreClient.parseList;
import static io.capstan.jepsen.store.capstan.CapstanStoreClient.value;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.capstan.jepsen.checker.coordination.GuardChecker;
import io.capstan.jepsen.checker.run.Retries;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.workload.LibraryRequests;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.jepsen.workload.TransactionRequests;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One logical process's client in a {@link Driver}. The library does all retrying and failover,
 * through this client's own {@link Relay}. Not thread-safe.
 */
final class LibraryStoreClient implements StoreClient {
  /** Faults rarely lose the response to an applied write, so the relay loses one in this many. */
  private static final int DROPPED_ONE_IN = 8;

  private static final Set<String> NEED_LOCK = Set.of("stall", GuardChecker.WRITE, "unlock");

  private final Driver driver;
  private final int client;
  private final boolean guarded;
  private final TransactionProbe probe;
  private final Relay relay = new Relay();
  private final HttpRelay http;
  private final List<String> nodes;
  private final UnaryOperator<String> addresses;
  private boolean holdsLock;

  /**
   * Creates a client, which must be {@linkplain #open opened}.
   *
   * @param addresses maps a node id to the {@code host:port} of the API that the library uses
   */
  LibraryStoreClient(
      Driver driver,
      String lane,
      List<String> nodes,
      UnaryOperator<String> addresses,
      TransactionProbe probe) {
    RandomGenerator random = Randoms.system();
    boolean rekeyed = lane.endsWith(Library.REKEYED);
    this.driver = driver;
    this.client = driver.newClient();
    this.guarded = !lane.endsWith(Library.UNGUARDED);
    this.probe = probe;
    this.nodes = nodes;
    this.addresses = addresses;
    this.http =
        new HttpRelay(
            relay,
            nodes,
            addresses,
            () -> random.nextInt(DROPPED_ONE_IN) == 0,
            key -> rekeyed ? new UUID(random.nextLong(), random.nextLong()).toString() : key);
  }

  /** Opens the relay's ports, and creates the library's client. */
  LibraryStoreClient open(Library library, Duration timeout) {
    List<String> ports = new ArrayList<>();
    for (String node : nodes) {
      int port = ports.size();
      ports.add(
          library == Library.JAVA
              ? relay.listen(socket -> relay.pipe(socket, addresses.apply(node)))
              : "http://" + relay.listen(socket -> http.serve(socket, port)));
    }
    driver.call(client, Map.of("op", "open", "nodes", ports, "timeout_ms", timeout.toMillis()));
    return this;
  }

  @Override
  public Reply call(Request request) {
    String operation = request.operation();
    if (NEED_LOCK.contains(operation) && !holdsLock) {
      return Reply.fail("NOT_HELD: the lock was not acquired");
    } else if (operation.equals("stall")) {
      relay.stall(LibraryRequests.STALL);
      return Reply.ok(null, "", "");
    }
    probe.beforeRequest();
    http.begin(request.node());
    Map<String, Object> message = new HashMap<>(arguments(request));
    message.put("op", operation);
    JsonNode reply = driver.call(client, message);
    String type = reply.path("type").asText();
    if (operation.endsWith("lock")) {
      holdsLock = operation.equals(GuardChecker.LOCK) && type.equals("ok");
    }
    String note = http.sawRetry() ? Retries.receiptSuffix(LibraryRequests.DROPPED) : "";
    if (type.equals("ok")) {
      return Reply.ok(result(request, reply.path("value")), http.servedBy(), span(request) + note);
    }
    String error = reply.path("error").asText() + note;
    // If one of several concurrent writes is refused, the others may have been applied.
    boolean definite = type.equals("fail") && !operation.equals(LibraryRequests.WRITE_EACH);
    return definite ? Reply.fail(error) : Reply.info(error);
  }

  private Map<String, ?> arguments(Request request) {
    String key = request.key();
    return switch (request.operation()) {
      case "unlock" -> Map.of();
      case "read", GuardChecker.READ -> Map.of("key", key);
      case "increment" -> Map.of("key", key, "by", Long.parseLong(value(request)));
      case "transfer" ->
          Map.of(
              "rows", rows(key, written(request)),
              "amount", Long.parseLong(parseList(value(request)).get(2)),
              "opening", TransactionRequests.OPENING_BALANCE);
      case "read-accounts" ->
          Map.of(
              "rows",
              rows(key, parseList(value(request))),
              "opening",
              TransactionRequests.OPENING_BALANCE);
      case LibraryRequests.WRITE_EACH ->
          Map.of("rows", rows(key, written(request)), "value", value(request));
      case LibraryRequests.READ_SESSION, LibraryRequests.READ_RESUMED ->
          Map.of("key", key + "/" + value(request));
      case GuardChecker.LOCK -> Map.of("key", key, "ttl_ms", LibraryRequests.LOCK_TTL.toMillis());
      case GuardChecker.WRITE -> Map.of("key", key, "value", value(request), "require", guarded);
      default -> throw new IllegalArgumentException("no operation " + request.operation());
    };
  }

  /** Returns the names of the rows that a request on a group of rows writes. */
  private static List<String> written(Request request) {
    return switch (request.operation()) {
      case "transfer" -> parseList(value(request)).subList(0, 2);
      case LibraryRequests.WRITE_EACH -> LibraryRequests.SESSION_ROWS;
      default -> List.of();
    };
  }

  /** Returns the keyspace and the key of each row. */
  private static List<List<String>> rows(String group, List<String> names) {
    return names.stream()
        .map(row -> List.of(TransactionCall.keyspace(row), group + "/" + row))
        .toList();
  }

  private String span(Request request) {
    List<byte[]> keys =
        rows(request.key(), written(request)).stream()
            .map(row -> row.get(1).getBytes(UTF_8))
            .toList();
    return probe.spansShards(keys) ? TransactionRequests.CROSS_SHARD : "";
  }

  private static @Nullable String result(Request request, JsonNode value) {
    if (!request.operation().equals("read-accounts")) {
      return value.textValue();
    }
    List<String> accounts = parseList(value(request));
    return IntStream.range(0, accounts.size())
        .mapToObj(i -> accounts.get(i) + " " + value.path(i))
        .collect(Collectors.joining(", ", "{", "}"));
  }

  @Override
  public void close() {
    try (relay) {
      driver.call(client, Map.of("op", "close"));
    }
  }
}

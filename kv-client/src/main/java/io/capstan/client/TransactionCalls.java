package io.capstan.client;

import io.capstan.client.retry.Completion;
import io.capstan.client.retry.Request;
import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.session.HeldToken;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.v1.Get;
import io.capstan.v1.GetResult;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/** The blocking requests of one transaction, whose attempts share a time limit. Immutable. */
final class TransactionCalls {
  /** Part of the message with which releases 1 and 2 reject a transaction. */
  private static final String UNKNOWN_OPERATION = "no operation that this node knows";

  private final Requests requests;
  private final FreshViews fresh;
  private final RequestOptions options;
  private final Optional<HeldToken> session;
  private final Duration limit;
  private final long endNanos;

  /** Starts the time limit. The deadline in {@code options} also limits each request. */
  TransactionCalls(
      Requests requests,
      FreshViews fresh,
      RequestOptions options,
      Optional<HeldToken> session,
      Duration limit) {
    this.requests = requests;
    this.fresh = fresh;
    this.options = options;
    this.session = session;
    this.limit = limit;
    this.endNanos = requests.endAfter(limit.toNanos());
  }

  long leftNanos() {
    return requests.leftUntil(endNanos);
  }

  void requireTimeLeft() {
    if (TimeUnit.NANOSECONDS.toMillis(leftNanos()) == 0) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "the transaction exceeded its time limit of %d ms, and wrote nothing; move slow work out of it"
              .formatted(limit.toMillis()));
    }
  }

  private long requestNanos() {
    return Math.min(leftNanos(), options.deadline().orElse(limit).toNanos());
  }

  /** Returns a keyspace's incarnation, or throws if the keyspace does not support transactions. */
  int incarnation(String name) {
    Optional<Keyspace> cached = view().keyspace(name).filter(TransactionCalls::isSupported);
    Keyspace keyspace = cached.orElseGet(() -> describe(name));
    if (!isSupported(keyspace)) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          keyspace.hasHistory()
              ? "keyspace '%s' has history; use its own transactions or a batch, which are limited to one shard"
                  .formatted(name)
              : "keyspace '%s' is EVENTUAL; a transaction needs STRONG keyspaces".formatted(name));
    }
    return keyspace.getIncarnation();
  }

  private static boolean isSupported(Keyspace keyspace) {
    return keyspace.getMode() != Mode.MODE_EVENTUAL && !keyspace.hasHistory();
  }

  private Keyspace describe(String name) {
    return freshView()
        .keyspace(name)
        .orElseThrow(
            () ->
                CapstanException.of(
                    Failure.KEYSPACE_UNKNOWN, "there is no keyspace '" + name + "'"));
  }

  /** Throws VERSION_UNSUPPORTED unless the cluster has enabled the feature. */
  void require(Feature feature) {
    if (!feature.isIn(view().toProto()) && !feature.isIn(freshView().toProto())) {
      throw feature.refusal();
    }
  }

  private ClusterView freshView() {
    return Waiting.onRead(() -> fresh.within(Duration.ofNanos(requestNanos())));
  }

  private ClusterView view() {
    return Waiting.onRead(() -> requests.view(requestNanos()));
  }

  /** Reads distinct keys in parallel, each at its own point in time. */
  List<Map<TransactionKey, GetResult>> readEach(List<TransactionKey> keys) {
    return Waiting.onRead(() -> ShardedReads.allOf(keys.stream().map(this::get).toList()));
  }

  private CompletableFuture<Map<TransactionKey, GetResult>> get(TransactionKey key) {
    return requests
        .submit(request(key, Operations.get(key.bytes())))
        .thenApply(done -> Map.of(key, done.outcome().getGet()));
  }

  /**
   * Reads a key at its leader without a leadership confirmation. The row may be stale, and must be
   * validated.
   */
  GetResult readUnconfirmed(TransactionKey key) {
    Request strong = request(key, Operations.get(key.bytes()));
    OperationHeader header =
        strong.header().toBuilder().setLevel(io.capstan.v1.Level.LEVEL_SESSION).build();
    Request local =
        new Request(
            strong.operation(), header, strong.target(), strong.deadlineNanos(), session, true);
    return Waiting.onRead(() -> requests.submit(local)).outcome().getGet();
  }

  /** Reads distinct keys at one point in time. */
  Map<TransactionKey, GetResult> readSnapshot(List<TransactionKey> keys) {
    if (keys.size() == 1) {
      return Waiting.onRead(() -> get(keys.get(0)));
    }
    TransactResult result =
        send(keys, key -> key.newStep().setGet(Get.newBuilder().setKey(key.bytes())).build());
    Map<TransactionKey, GetResult> rows = new HashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      rows.put(keys.get(i), result.getResults(i).getRow());
    }
    return rows;
  }

  /** Executes the steps atomically. Returns a key whose condition failed, or empty on success. */
  Optional<TransactionKey> execute(Map<TransactionKey, Transact.Step> steps) {
    ClusterView view = view();
    List<TransactionKey> keys = new ArrayList<>(steps.keySet());
    // Shards are locked in the order of their ids, and a primary that comes last needs no intent.
    TransactionKey primary =
        Collections.max(
            keys,
            Comparator.comparingInt(key -> view.targetOf(key.keyspace(), key.bytes()).number()));
    Collections.swap(keys, 0, keys.indexOf(primary));
    TransactResult result = send(keys, key -> Objects.requireNonNull(steps.get(key)));
    return result.getApplied() ? Optional.empty() : Optional.of(keys.get(result.getFailedStep()));
  }

  private TransactResult send(
      List<TransactionKey> keys, Function<TransactionKey, Transact.Step> step) {
    Transact transact = Transact.newBuilder().addAllSteps(keys.stream().map(step).toList()).build();
    TransactionBuffer.checkBytes(transact.getSerializedSize());
    Request request = request(keys.get(0), Operation.newBuilder().setTransact(transact).build());
    Supplier<CompletionStage<Completion>> call = () -> requests.submit(request);
    try {
      return (request.isWrite() ? Waiting.onCommit(call) : Waiting.onRead(call))
          .outcome()
          .getTransact();
    } catch (CapstanException e) {
      throw explained(e);
    }
  }

  private static CapstanException explained(CapstanException e) {
    return e.failure() == Failure.INVALID_ARGUMENT
            && e.error().getMessage().contains(UNKNOWN_OPERATION)
        ? CapstanException.of(
            Failure.VERSION_UNSUPPORTED,
            "the node's release has no transactions; upgrade every node, then run kv admin upgrade --finish")
        : e;
  }

  private Request request(TransactionKey first, Operation operation) {
    requireTimeLeft();
    OperationHeader header =
        Operations.header(first.keyspace(), options).toBuilder()
            .setKeyspaceIncarnation(first.incarnation())
            .build();
    return new Request(
        operation,
        header,
        view -> view.targetOf(first.keyspace(), first.bytes()),
        requestNanos(),
        session);
  }
}

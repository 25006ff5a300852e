package io.capstan.client.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Request;
import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.FreshViews;
import io.capstan.client.session.HeldToken;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.protocol.Feature;
import io.capstan.protocol.TransactSteps;
import io.capstan.runtime.Futures;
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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one transaction, whose attempts share a time limit. Requests never block or
 * throw; their futures fail instead. Thread-safe.
 */
public final class TransactionCalls {
  /** Part of the message with which releases 1 and 2 reject a transaction. */
  private static final String UNKNOWN_OPERATION = "no operation that this node knows";

  private static final long CLEANUP_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Requests requests;
  private final FreshViews fresh;
  private final OperationHeader template;
  private final Duration requestLimit;
  private final Optional<HeldToken> session;
  private final Duration limit;
  private final long endNanos;
  private final TransactionTime time;

  /** Fixed at each keyspace's first use, so that a transaction cannot reach a recreated one. */
  private final Map<String, Integer> incarnations = new ConcurrentHashMap<>();

  private @Nullable RuntimeException aborted;
  private boolean mayHaveWritten;
  private volatile long reservation;

  /** Starts the time limit. Each request has the header {@code template}, with its own keyspace. */
  public TransactionCalls(
      Requests requests,
      FreshViews fresh,
      OperationHeader template,
      Duration requestLimit,
      Optional<HeldToken> session,
      Duration limit) {
    this.requests = requests;
    this.fresh = fresh;
    this.template = template;
    this.requestLimit = requestLimit;
    this.session = session;
    this.limit = limit;
    this.endNanos = requests.endAfter(limit.toNanos());
    this.time = new TransactionTime(limit, this::leftNanos);
  }

  TransactionTime time() {
    return time;
  }

  long randomId() {
    return requests.randomId();
  }

  Duration limit() {
    return limit;
  }

  long roundTripNanos() {
    return requests.roundTripNanos();
  }

  long leftNanos() {
    return requests.leftUntil(endNanos);
  }

  void requireTimeLeft() {
    if (TimeUnit.NANOSECONDS.toMillis(leftNanos()) == 0) {
      throw time.overdue();
    }
  }

  private long requestNanos() {
    return Math.min(leftNanos(), requestLimit.toNanos());
  }

  /**
   * Fails all later requests with {@code cause}. Returns false if a commit may still take effect.
   */
  public synchronized boolean abort(RuntimeException cause) {
    aborted = cause;
    return !mayHaveWritten;
  }

  synchronized void requireNotAborted() {
    if (aborted != null) {
      throw aborted;
    }
  }

  private synchronized void beginRequest(boolean writes) {
    requireNotAborted();
    requireTimeLeft();
    mayHaveWritten |= writes;
  }

  private synchronized void wroteNothing() {
    mayHaveWritten = false;
  }

  /**
   * Completes once requests may name the keyspace. Fails if it does not support transactions, or
   * the cluster has not enabled the feature.
   */
  CompletableFuture<?> admit(String name, @Nullable Feature feature) {
    if (incarnations.containsKey(name) && (feature == null || isEnabled(feature))) {
      return CompletableFuture.allOf();
    }
    return time.waitingFor(requests.view(requestNanos()))
        .thenCompose(cached ->
            refusal(cached, name, feature) == null
                ? completedFuture(cached)
                : time.waitingFor(
                    fresh.within(Duration.ofNanos(requestNanos())).toCompletableFuture()))
        .thenAccept(view -> {
          CapstanException refusal = refusal(view, name, feature);
          if (refusal != null) {
            throw refusal;
          }
          incarnations.putIfAbsent(name, view.keyspace(name).orElseThrow().getIncarnation());
        });
  }

  private static @Nullable CapstanException refusal(
      ClusterView view, String name, @Nullable Feature feature) {
    Keyspace keyspace = view.keyspace(name).orElse(null);
    if (keyspace == null) {
      return CapstanException.of(Failure.KEYSPACE_UNKNOWN, "there is no keyspace '" + name + "'");
    }
    if (keyspace.getMode() == Mode.MODE_EVENTUAL || keyspace.hasHistory()) {
      return CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          keyspace.hasHistory()
              ? "keyspace '%s' has history; use its own transactions or a batch, which are limited to one shard"
                  .formatted(name)
              : "keyspace '%s' is EVENTUAL; a transaction needs STRONG keyspaces".formatted(name));
    }
    return feature == null || feature.isIn(view.toProto()) ? null : feature.refusal();
  }

  /** Returns true if the cached view has the feature. */
  boolean isEnabled(Feature feature) {
    ClusterView view = requests.cachedView();
    return view != null && feature.isIn(view.toProto());
  }

  /** Returns true if the cached view allows locking reads in the keyspace. */
  public static boolean canReserve(@Nullable ClusterView view, String keyspace) {
    return view != null && refusal(view, keyspace, Feature.LOCKING_READS) == null;
  }

  /** Sets the reservation that commits name, or 0 for none. */
  void useReservation(long id) {
    reservation = id;
  }

  int shardOf(Transact.Step step) {
    return Objects.requireNonNull(requests.cachedView())
        .targetOf(step.getKeyspace(), TransactSteps.key(step))
        .number();
  }

  /** Returns the keyspaces that any attempt has used. */
  List<String> keyspaces() {
    return incarnations.keySet().stream().sorted().toList();
  }

  /** Lets the next attempt use the current incarnation of each keyspace. */
  void forgetKeyspaces() {
    incarnations.clear();
  }

  /**
   * Reads a key at its leader. An {@code unconfirmed} read skips the leadership confirmation, so
   * the row may be stale, and must be validated.
   */
  CompletableFuture<GetResult> get(TransactionKey key, boolean unconfirmed) {
    try {
      beginRequest(false);
      Operation get = Operation.newBuilder().setGet(Get.newBuilder().setKey(key.bytes())).build();
      Request request = request(key.keyspace(), key.bytes(), get, requestNanos());
      return time.waitingFor(requests.submit(unconfirmed ? unconfirmed(request) : request))
          .thenApply(done -> done.outcome().getGet());
    } catch (RuntimeException e) {
      return failedFuture(e);
    }
  }

  private Request unconfirmed(Request strong) {
    OperationHeader header =
        strong.header().toBuilder().setLevel(io.capstan.v1.Level.LEVEL_SESSION).build();
    Operation.Builder get = strong.operation().toBuilder();
    get.getGetBuilder().setAwaitWriters(isEnabled(Feature.LOCKING_READS));
    return new Request(get.build(), header, strong.target(), strong.deadlineNanos(), session, true);
  }

  /**
   * Executes the steps atomically. Returns a step whose condition failed, or empty on success.
   *
   * <p>The first step's shard is the primary, which usually needs no intent, so a contended or
   * incremented key goes first. Otherwise the shard with the highest id does, because shards are
   * locked in the order of their ids.
   */
  CompletableFuture<Optional<TransactionConflict>> execute(
      List<Transact.Step> steps, @Nullable TransactionKey contended) {
    Comparator<Transact.Step> preference =
        Comparator.comparing((Transact.Step step) -> !step.hasCheckRange())
            .thenComparing(
                step -> !step.hasCheckRange() && TransactionKey.of(step).equals(contended))
            .thenComparing(Transact.Step::hasBoundedIncrement)
            .thenComparingInt(this::shardOf);
    List<Transact.Step> ordered = new ArrayList<>(steps);
    Collections.swap(ordered, 0, steps.indexOf(Collections.max(steps, preference)));
    return send(Transact.newBuilder().addAllSteps(ordered).build())
        .thenApply(result -> TransactionConflict.of(ordered, result));
  }

  CompletableFuture<TransactResult> send(Transact transact) {
    return send(transact, requestNanos());
  }

  CompletableFuture<TransactResult> send(Transact transact, long nanos) {
    try {
      Request request = request(transact, nanos);
      boolean writes = request.isWrite();
      beginRequest(writes);
      return time.waitingFor(requests.submit(request))
          .handle((done, thrown) -> {
            CapstanException failure = thrown == null ? null : CapstanException.from(thrown);
            if (writes
                && (failure == null
                    ? !done.outcome().getTransact().getApplied()
                    : failure.failure().definite())) {
              wroteNothing();
            }
            if (failure != null) {
              throw explained(failure);
            }
            return done.outcome().getTransact();
          });
    } catch (RuntimeException e) {
      return failedFuture(e);
    }
  }

  /** Sends a best-effort request without writes, even after the time limit or an abort. */
  void sendAndForget(Transact cleanup) {
    Futures.ignoreFailure(requests.submit(request(cleanup, CLEANUP_NANOS)));
  }

  private static CapstanException explained(CapstanException e) {
    return e.failure() == Failure.INVALID_ARGUMENT
            && e.error().getMessage().contains(UNKNOWN_OPERATION)
        ? CapstanException.of(
            Failure.VERSION_UNSUPPORTED,
            "the node's release has no transactions; upgrade every node, then run kv admin upgrade --finish")
        : e;
  }

  private Request request(Transact transact, long nanos) {
    Transact.Builder bound = transact.toBuilder();
    bound
        .getStepsBuilderList()
        .forEach(step -> step.setKeyspaceIncarnation(incarnation(step.getKeyspace())));
    Operation operation = Operation.newBuilder().setTransact(bound).build();
    TransactionBuffer.checkAtMost(
        transact.getStepsCount(), "keys and ranges", Limits.BATCH_OPERATIONS_MAX);
    TransactionBuffer.checkAtMost(
        operation.getTransact().getSerializedSize(), "bytes", Limits.FRAME_BYTES_MAX);
    Transact.Step first = transact.getSteps(0);
    return request(first.getKeyspace(), TransactSteps.key(first), operation, nanos);
  }

  private Request request(String keyspace, ByteString key, Operation operation, long nanos) {
    OperationHeader header =
        template.toBuilder()
            .setKeyspace(keyspace)
            .setKeyspaceIncarnation(incarnation(keyspace))
            .setReservation(reservation)
            .build();
    return new Request(operation, header, view -> view.targetOf(keyspace, key), nanos, session);
  }

  int incarnation(String admitted) {
    return Objects.requireNonNull(incarnations.get(admitted));
  }
}

package io.capstan.etcd.store;

import com.google.protobuf.ByteString;
import io.capstan.client.HistoryOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.history.ChangeSource;
import io.capstan.history.HistoryRequests;
import io.capstan.history.PendingPage;
import io.capstan.protocol.Feature;
import io.capstan.protocol.OperationTraits;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Randoms;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Attempts;
import io.capstan.server.core.Attempts.Decision;
import io.capstan.server.core.Attempts.Policy;
import io.capstan.server.security.Caller;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Transaction;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * The history operations of one caller, executed by the node's gateway. Stages fail with {@link
 * CapstanException}, and their dependents must not block. Immutable.
 */
public final class GatewayHistory implements HistoryOperations {
  /** The timeout of a read in a call without a deadline. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * The timeout of a write in a call without a deadline. It allows for a large delete or slow
   * disks.
   */
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(30);

  private static final int OVERLOAD_ATTEMPTS = 40;
  private static final long OVERLOAD_PAUSE_MILLIS = 50;

  private final Store store;
  private final OperationHeader header;
  private final boolean coordinates;

  /**
   * A caller's access to the changes. It has no deadline, because its requests serve others too.
   */
  private record Source(Stores stores, OperationHeader header, Caller caller)
      implements ChangeSource {
    @Override
    public CompletionStage<ChangesResult> send(ReadChanges request) {
      Operation operation = Operation.newBuilder().setReadChanges(request).build();
      return stores.lastBound(caller).history().submit(header, operation, Outcome::getReadChanges);
    }

    @Override
    public void authorize() {
      stores.checkReader(caller);
    }
  }

  GatewayHistory(Store store, OperationHeader header, boolean coordinates) {
    this.store = store;
    this.header = header;
    this.coordinates = coordinates;
  }

  @Override
  public CompletionStage<HistoryResult> transact(Transaction transaction) {
    return write(requests().transact(transaction));
  }

  /** Runs a transaction that has no puts or deletes, if possible without a log entry. */
  public CompletionStage<HistoryResult> evaluate(Transaction transaction) {
    return store.supports(Feature.LARGE_HISTORY_WRITES)
        ? read(requests().evaluate(transaction))
        : transact(transaction);
  }

  /** Grants a lease. If {@code id} is 0, the shard chooses one. */
  public CompletionStage<HistoryResult> grant(long id, Duration ttl) {
    return write(requests().grant(id, ttl));
  }

  public CompletionStage<HistoryResult> keepAlive(long lease) {
    return write(requests().keepAlive(lease));
  }

  public CompletionStage<HistoryResult> revoke(long lease) {
    return write(requests().revoke(lease));
  }

  public CompletionStage<HistoryResult> compact(long revision) {
    return write(requests().compact(revision));
  }

  /** Returns the latest revision and the oldest retained one. */
  public CompletionStage<HistoryResult> revisions() {
    return read(requests().revisions());
  }

  @Override
  public CompletionStage<HistoryResult> range(Range range) {
    return read(requests().range(range));
  }

  public CompletionStage<HistoryResult> lease(HistoryRead.OneLease lease) {
    return read(requests().lease(lease));
  }

  /** Returns one page of leases, starting at the given id. */
  public CompletionStage<HistoryResult> leases(long start) {
    return read(requests().leases(start));
  }

  @Override
  public CompletionStage<ChangesResult> changes(ReadChanges request) {
    if (request.getWaitMillis() != 0) {
      return awaitChanges(request);
    }
    Operation operation = Operation.newBuilder().setReadChanges(inShard(request)).build();
    return submit(header, operation, Outcome::getReadChanges);
  }

  /** Waits for a page of changes. All callers on this node share one long poll. */
  public PendingPage awaitChanges(ReadChanges request) {
    return store.stores.dispatcher.read(
        header, inShard(request), new Source(store.stores, header, store.caller));
  }

  private ReadChanges inShard(ReadChanges request) {
    return request.toBuilder().setShard(store.binding.shard()).build();
  }

  private HistoryRequests requests() {
    return new HistoryRequests(store.binding.shard(), store.supports(Feature.LARGE_HISTORY_WRITES));
  }

  private CompletionStage<HistoryResult> write(Operation operation) {
    return submit(
        coordinates && store.supports(Feature.IDEMPOTENCY_KEYS)
            ? withIdempotencyKey()
            : store.binding.strong(),
        operation,
        Outcome::getHistoryWrite);
  }

  /** Adds a key, which unlike a request id stays the same when a {@link Submission} repeats. */
  private OperationHeader withIdempotencyKey() {
    RandomGenerator random = Randoms.system();
    return header.toBuilder()
        .setIdempotencyKey(new UUID(random.nextLong(), random.nextLong()).toString())
        .build();
  }

  private CompletionStage<HistoryResult> read(Operation operation) {
    if (header.getLevel() == Level.LEVEL_STRONG) {
      // Locks and leases read right after they write, when a follower is still behind.
      boolean anyReplica = !coordinates && OperationTraits.allowsFollowerRead(operation);
      return submit(
          anyReplica ? store.binding.linearizable() : header, operation, Outcome::getHistoryRead);
    }
    if (!store.stores.hasReplica()) {
      return submit(header, operation, Outcome::getHistoryRead);
    }
    return store
        .stores
        .acknowledged
        .applied(this::awaitSession)
        .thenCompose(applied -> submit(header, operation, Outcome::getHistoryRead));
  }

  private CompletionStage<?> awaitSession(ByteString token) {
    var session = header.toBuilder().setLevel(Level.LEVEL_SESSION).setSession(token);

    return submit(
        session.setNoForwarding(true).build(), requests().revisions(), Outcome::getHistoryRead);
  }

  private <T> CompletionStage<T> submit(
      OperationHeader sent, Operation operation, Function<Outcome, T> extract) {
    Submission<T> submission = new Submission<>(sent, operation, extract);
    submission.send();
    return submission.result;
  }

  /** One operation, which is repeated for a short time while the node refuses it transiently. */
  private final class Submission<T> {
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final OperationHeader sent;
    private final Operation operation;
    private final Function<Outcome, T> extract;
    private Attempts attempts;
    private int sends;

    Submission(OperationHeader sent, Operation operation, Function<Outcome, T> extract) {
      this.sent = sent;
      this.operation = operation;
      this.extract = extract;
      this.attempts = Attempts.of(operation.hasHistoryWrite(), isJoin());
    }

    void send() {
      sends++;
      var response =
          operation.hasHistoryWrite() && sent.getIdempotencyKey().isEmpty()
              ? store.stores.sessions.execute(store.caller, sent, operation, this::timeout)
              : store.stores.backend().gateway().execute(store.caller, sent, operation, timeout());
      failOnException(response.thenAccept(this::answered));
    }

    /** Ends the submission if a step throws, without a claim about its outcome. */
    private void failOnException(CompletionStage<?> step) {
      Futures.onCompletion(
          step,
          (done, bug) -> {
            if (bug != null) {
              result.completeExceptionally(new IllegalStateException(Futures.unwrap(bug)));
            }
          });
    }

    private Duration timeout() {
      if (store.deadline != null) {
        return Duration.ofNanos(Math.max(1, store.deadline.timeRemaining(TimeUnit.NANOSECONDS)));
      }
      return operation.hasHistoryWrite() ? WRITE_TIMEOUT : TIMEOUT;
    }

    private void answered(OperationResponse response) {
      Outcome outcome = response.outcome();
      if (outcome.hasHistoryWrite()) {
        store.stores.acknowledged.add(
            store.incarnation(),
            outcome.getHistoryWrite().getRevision(),
            response.header().getSession());
      }
      if (!outcome.hasError()) {
        result.complete(extract.apply(outcome));
      } else {
        failed(response, Failure.of(outcome.getError().getCode()));
      }
    }

    private void failed(OperationResponse response, Failure failure) {
      attempts = attempts.after(failure);
      Policy policy =
          store.supports(Feature.LARGE_HISTORY_WRITES)
              ? Policy.BACKOFF_AFTER_UPGRADE
              : Policy.BACKOFF;
      if (attempts.decide(policy, failure) == Decision.RETRY && hasTime()) {
        failOnException(Calls.pause(OVERLOAD_PAUSE_MILLIS).thenRun(this::send));
      } else {
        OperationResponse last =
            attempts.mayHaveHappened() ? response.afterEarlierAttempt() : response;
        result.completeExceptionally(CapstanException.from(last.outcome().getError()));
      }
    }

    /**
     * Returns true for the put that joins a wait queue. It can be repeated without deduplication,
     * and giving up would leave a row that blocks the queue.
     */
    private boolean isJoin() {
      Transaction transaction = operation.getHistoryWrite().getTransaction();
      return coordinates
          && transaction.getComparisonsCount() == 0
          && transaction.getThenCount() == 1
          && transaction.getThen(0).hasPut();
    }

    private boolean hasTime() {
      return sends < OVERLOAD_ATTEMPTS && timeout().toMillis() > 2 * OVERLOAD_PAUSE_MILLIS;
    }
  }
}

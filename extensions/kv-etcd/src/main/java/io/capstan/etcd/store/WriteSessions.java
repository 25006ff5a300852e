package io.capstan.etcd.store;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Futures;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.node.EtcdProvider.Operations;
import io.capstan.server.security.Caller;
import io.capstan.v1.OpenSession;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestId;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * The deduplication sessions of this node's etcd users (writes.md R6). etcd clients do not retry
 * writes, so each write gets a request id, with which the gateway can repeat it at the next leader.
 * Unlike an idempotency key, an id costs no record of its own. Thread-safe.
 */
final class WriteSessions {
  private static final Duration OPEN_TIMEOUT_MIN = Duration.ofSeconds(5);
  private static final int WAITING_BYTES_MAX = 4 << 20;
  private static final int WRITE_BYTES_MIN = 1 << 10;

  private final Semaphore waitingBytes = new Semaphore(WAITING_BYTES_MAX);
  private final Operations gateway;
  private final Map<String, CompletableFuture<Session>> byUser = new ConcurrentHashMap<>();

  WriteSessions(Operations gateway) {
    this.gateway = gateway;
  }

  /** Executes a history write. After SESSION_EXPIRED or OVERLOADED, the caller should repeat it. */
  CompletionStage<OperationResponse> execute(
      Caller caller, OperationHeader header, Operation write, Supplier<Duration> timeLeft) {
    int shard = write.getHistoryWrite().getShard();
    var opened =
        byUser.computeIfAbsent(caller.name(), user -> open(caller, header, shard, timeLeft.get()));
    if (!opened.isDone() && !mayWait(write, opened)) {
      return gateway.execute(caller, header, write, timeLeft.get());
    }
    return opened.thenCompose(session ->
        send(session, caller, boundTo(shard, header), write, timeLeft.get())
            .thenApply(response -> {
              if (session.endsWith(response.outcome())) {
                byUser.remove(caller.name(), opened);
              }
              return response;
            }));
  }

  /** Names no slices, so that the session does not depend on the shards split off from this one. */
  private static OperationHeader.Builder boundTo(int shard, OperationHeader header) {
    return header.toBuilder().setShard(shard).setSlices(SliceRanges.NONE);
  }

  /** Bounds the writes that wait for a session, which the gateway's limit does not cover. */
  private boolean mayWait(Operation write, CompletionStage<Session> opened) {
    int bytes = Math.max(WRITE_BYTES_MIN, write.getSerializedSize());
    boolean admitted = waitingBytes.tryAcquire(bytes);
    if (admitted) {
      Futures.onCompletion(opened, (value, thrown) -> waitingBytes.release(bytes));
    }
    return admitted;
  }

  private CompletionStage<OperationResponse> send(
      Session session,
      Caller caller,
      OperationHeader.Builder header,
      Operation write,
      Duration timeout) {
    if (session.opening.hasError()) {
      return completedFuture(notOpened(session.opening));
    }
    if (timeout.toMillis() == 0) {
      return completedFuture(
          OperationResponse.refused(
              CapstanException.of(Failure.DEADLINE_EXCEEDED, "the deadline passed").error()));
    }
    RequestId id = session.take();
    return gateway
        .execute(caller, header.setRequestId(id).build(), write, timeout)
        .whenComplete((response, failure) -> session.release(id));
  }

  private CompletableFuture<Session> open(
      Caller caller, OperationHeader header, int shard, Duration timeLeft) {
    Duration timeout = timeLeft.compareTo(OPEN_TIMEOUT_MIN) > 0 ? timeLeft : OPEN_TIMEOUT_MIN;
    var open = Operation.newBuilder().setOpenSession(OpenSession.newBuilder().setShard(shard));
    return gateway
        .execute(caller, boundTo(shard, header).build(), open.build(), timeout)
        .thenApply(response -> new Session(response.outcome()))
        .toCompletableFuture();
  }

  /** Returns a definite error, because the write itself was not sent. */
  private static OperationResponse notOpened(Outcome opening) {
    boolean definite = Failure.of(opening.getError().getCode()).definite();
    return OperationResponse.refused(
        definite
            ? opening.getError()
            : opening.getError().toBuilder().setCode(Failure.UNAVAILABLE.proto()).build());
  }

  private static final class Session {
    final Outcome opening;
    private final NavigableSet<Long> inFlight = new TreeSet<>();
    private long next = 1;

    Session(Outcome opening) {
      this.opening = opening;
    }

    boolean endsWith(Outcome outcome) {
      return opening.hasError() || outcome.getError().getCode() == Failure.SESSION_EXPIRED.proto();
    }

    /** Returns the next id. If the window is full, returns the empty id, which disables retries. */
    synchronized RequestId take() {
      long first = inFlight.isEmpty() ? next : inFlight.first();
      if (next - first >= opening.getOpenSession().getWindow()) {
        return RequestId.getDefaultInstance();
      }
      inFlight.add(next);
      return RequestId.newBuilder()
          .setSession(opening.getOpenSession().getSession())
          .setSequence(next++)
          .setFirstIncomplete(first)
          .build();
    }

    synchronized void release(RequestId id) {
      inFlight.remove(id.getSequence());
    }
  }
}

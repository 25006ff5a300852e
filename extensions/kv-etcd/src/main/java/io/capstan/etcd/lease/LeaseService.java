package io.capstan.etcd.lease;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.etcd.store.Stores;
import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.server.security.Caller;
import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Lease;
import io.etcd.jetcd.api.LeaseGrantRequest;
import io.etcd.jetcd.api.LeaseGrantResponse;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseKeepAliveRequest;
import io.etcd.jetcd.api.LeaseKeepAliveResponse;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.LeaseRevokeResponse;
import io.etcd.jetcd.api.LeaseTimeToLiveRequest;
import io.etcd.jetcd.api.LeaseTimeToLiveResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** etcd's Lease service. TTLs are in whole seconds. */
public final class LeaseService extends LeaseGrpc.LeaseImplBase {
  /** The minimum TTL, as in etcd with its default election timeout. */
  private static final long SECONDS_MIN = 2;

  private static final long MILLIS = 1_000;
  private static final long PAUSE_MILLIS = 100;
  private static final int RENEWALS_IN_FLIGHT_MAX = 64;
  private static final int LOST_RENEWALS_MAX = 3;

  private final Stores stores;

  public LeaseService(Stores stores) {
    this.stores = stores;
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> answer) {
    stores.answer(
        answer,
        store -> {
          if (request.getTTL() > Limits.TTL_MILLIS_MAX / MILLIS) {
            throw EtcdError.LEASE_TTL_TOO_LARGE.exception();
          }
          long seconds = Math.max(SECONDS_MIN, request.getTTL());
          return store
              .coordination()
              .grant(request.getID(), Duration.ofSeconds(seconds))
              .thenApply(granted ->
                  LeaseGrantResponse.newBuilder()
                      .setHeader(store.header(granted.getRevision()))
                      .setID(granted.getLease().getLease().getId())
                      .setTTL(seconds)
                      .build());
        });
  }

  @Override
  public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> answer) {
    stores.answer(
        answer,
        store ->
            store
                .coordination()
                .revoke(request.getID())
                .thenApply(done ->
                    LeaseRevokeResponse.newBuilder()
                        .setHeader(store.header(done.getRevision()))
                        .build()));
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> answer) {
    stores.answerWithinBudget(
        answer,
        (store, account) ->
            account
                .assemble(() ->
                    timeToLive(
                        store,
                        account,
                        request,
                        ByteString.EMPTY,
                        LeaseTimeToLiveResponse.newBuilder().setID(request.getID())))
                .exceptionallyCompose(failure ->
                    recoverUnknownLease(store, failure)
                        .thenApply(now ->
                            LeaseTimeToLiveResponse.newBuilder()
                                .setID(request.getID())
                                .setTTL(-1)
                                .setHeader(store.header(now.getRevision()))
                                .build())));
  }

  private static CompletionStage<LeaseTimeToLiveResponse> timeToLive(
      Store store,
      MemoryAccount account,
      LeaseTimeToLiveRequest request,
      ByteString start,
      LeaseTimeToLiveResponse.Builder response) {
    var query =
        HistoryRead.OneLease.newBuilder().setId(request.getID()).setWantKeys(request.getKeys());
    return store
        .history()
        .lease(query.setStart(start).build())
        .thenCompose(found -> {
          account.charge(
              found.getSerializedSize()
                  + (long) found.getLease().getKeysCount() * MemoryAccount.ROW_BYTES);
          Lease lease = found.getLease().getLease();
          response
              .setHeader(store.header(found.getRevision()))
              .setTTL(lease.getLeftMillis() / MILLIS)
              .setGrantedTTL(lease.getTtlMillis() / MILLIS);
          found.getLease().getKeysList().stream()
              .filter(key -> key.startsWith(store.keys().prefix()))
              .forEach(key -> response.addKeys(store.keys().toEtcd(key)));
          ByteString next = found.getLease().getNext();
          return next.isEmpty()
              ? completedFuture(response.build())
              : timeToLive(store, account, request, next, response);
        });
  }

  /**
   * Recovers from an unknown lease, which etcd does not treat as an error here, with a result that
   * has only the revision.
   */
  private static CompletionStage<HistoryResult> recoverUnknownLease(
      Store store, Throwable failure) {
    return Calls.is(failure, Failure.LEASE_UNKNOWN)
        ? store.local().revisions()
        : failedFuture(failure);
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> answers) {
    return new Renewals((ServerCallStreamObserver<LeaseKeepAliveResponse>) answers);
  }

  private static CompletionStage<LeaseKeepAliveResponse> renew(Store store, long id) {
    return store
        .history()
        .keepAlive(id)
        .exceptionallyCompose(failure -> recoverUnknownLease(store, failure))
        .thenApply(done ->
            LeaseKeepAliveResponse.newBuilder()
                .setHeader(store.header(done.getRevision()))
                .setID(id)
                .setTTL(done.getLease().getLease().getTtlMillis() / MILLIS)
                .build());
  }

  /** One keep-alive stream. It accepts requests only while the client reads the responses. */
  private final class Renewals implements StreamObserver<LeaseKeepAliveRequest> {
    private final ServerCallStreamObserver<LeaseKeepAliveResponse> answers;
    private final Caller caller = Caller.current();

    // Guarded by this.
    private int inFlight;
    private int notRequested = RENEWALS_IN_FLIGHT_MAX;
    private boolean halfClosed;
    private boolean ended;

    Renewals(ServerCallStreamObserver<LeaseKeepAliveResponse> answers) {
      this.answers = answers;
      answers.disableAutoRequest();
      answers.setOnReadyHandler(this::requestMoreOrComplete);
      answers.setOnCancelHandler(this::cancelled);
    }

    @Override
    public synchronized void onNext(LeaseKeepAliveRequest request) {
      inFlight++;
      attempt(request.getID(), 0);
    }

    /**
     * Renews a lease. A renewal is idempotent, so it is repeated after overload and after a leader
     * change: failing the stream would affect its other leases.
     *
     * @param lost the number of earlier attempts whose outcome is unknown
     */
    private synchronized void attempt(long id, int lost) {
      if (ended) {
        return;
      }
      Futures.onCompletion(
          stores.with(caller, store -> renew(store, id)),
          (response, failure) -> {
            if (Calls.is(failure, Failure.OVERLOADED)) {
              Futures.reportFailure(Calls.pause(PAUSE_MILLIS).thenRun(() -> attempt(id, lost)));
            } else if (lost < LOST_RENEWALS_MAX
                && (Calls.is(failure, Failure.OUTCOME_UNKNOWN)
                    || Calls.is(failure, Failure.DEADLINE_EXCEEDED))) {
              Futures.reportFailure(Calls.pause(PAUSE_MILLIS).thenRun(() -> attempt(id, lost + 1)));
            } else {
              renewed(response, failure);
            }
          });
    }

    private synchronized void renewed(
        LeaseKeepAliveResponse response, @Nullable Throwable failure) {
      inFlight--;
      notRequested++;
      if (ended) {
        return;
      }
      if (failure == null) {
        ended = !Calls.send(answers, response);
        requestMoreOrComplete();
      } else {
        ended = true;
        Calls.fail(answers, failure);
      }
    }

    private synchronized void requestMoreOrComplete() {
      if (!ended && halfClosed && inFlight == 0) {
        ended = true;
        answers.onCompleted();
      } else if (!ended && notRequested > 0 && answers.isReady()) {
        int more = notRequested;
        notRequested = 0;
        answers.request(more);
      }
    }

    private synchronized void cancelled() {
      ended = true;
    }

    @Override
    public void onError(Throwable failure) {
      cancelled();
    }

    @Override
    public synchronized void onCompleted() {
      halfClosed = true;
      requestMoreOrComplete();
    }
  }
}

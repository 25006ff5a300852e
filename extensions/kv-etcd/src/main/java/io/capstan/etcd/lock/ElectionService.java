package io.capstan.etcd.lock;

import com.google.protobuf.ByteString;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.error.Failure;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.etcd.store.Stores;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Futures;
import io.capstan.server.frontend.etcd.CallAbort;
import io.capstan.server.transport.budget.CallReservation;
import io.capstan.server.transport.budget.GrpcMemory;
import io.capstan.server.transport.budget.StreamMemory;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Position;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import io.etcd.jetcd.api.CampaignRequest;
import io.etcd.jetcd.api.CampaignResponse;
import io.etcd.jetcd.api.ElectionGrpc;
import io.etcd.jetcd.api.LeaderKey;
import io.etcd.jetcd.api.LeaderRequest;
import io.etcd.jetcd.api.LeaderResponse;
import io.etcd.jetcd.api.ProclaimRequest;
import io.etcd.jetcd.api.ProclaimResponse;
import io.etcd.jetcd.api.ResignRequest;
import io.etcd.jetcd.api.ResignResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** etcd's Election service. */
public final class ElectionService extends ElectionGrpc.ElectionImplBase {
  private static final int WAIT_MILLIS = 1_000;

  /** The number of times that a read starts again because a compaction overtook it. */
  private static final int RESTARTS_MAX = 3;

  private final Stores stores;
  private final GrpcMemory memory;

  public ElectionService(Stores stores, GrpcMemory memory) {
    this.stores = stores;
    this.memory = memory;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> answer) {
    CompletionStage<?> cancelled = Calls.cancelled(answer);
    stores.answer(
        answer,
        store ->
            WaitQueues.await(
                    store, request.getName(), request.getLease(), request.getValue(), cancelled)
                .thenApply(members -> {
                  RowRevision own = members.first().orElseThrow();
                  return CampaignResponse.newBuilder()
                      .setHeader(store.header(members.revision()))
                      .setLeader(
                          LeaderKey.newBuilder()
                              .setName(request.getName())
                              .setKey(store.keys().toEtcd(own.getKey()))
                              .setRev(own.getCreated())
                              .setLease(own.getLease()))
                      .build();
                }));
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> answer) {
    stores.answer(
        answer,
        store -> {
          Transaction.Step.Builder put = Transaction.Step.newBuilder();
          put.getPutBuilder()
              .setKey(key(store, request.getLeader()))
              .setValue(request.getValue())
              .setLease(request.getLeader().getLease());
          return asLeader(store, request.getLeader(), put.build())
              .thenApply(done -> {
                if (!done.getTransaction().getSucceeded()) {
                  throw EtcdError.NOT_ELECTED.exception();
                }
                return ProclaimResponse.newBuilder()
                    .setHeader(store.header(done.getRevision()))
                    .build();
              });
        });
  }

  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> answer) {
    stores.answer(
        answer,
        store ->
            asLeader(store, request.getLeader(), WaitQueue.leaving(key(store, request.getLeader())))
                .thenApply(done ->
                    ResignResponse.newBuilder()
                        .setHeader(store.header(done.getRevision()))
                        .build()));
  }

  private static ByteString key(Store store, LeaderKey leader) {
    if (leader.equals(LeaderKey.getDefaultInstance())) {
      throw EtcdError.LEADER_NOT_PROVIDED.exception();
    }
    return store.keys().stored(leader.getKey());
  }

  private static CompletionStage<HistoryResult> asLeader(
      Store store, LeaderKey leader, Transaction.Step step) {
    return WaitQueues.queue(store, leader.getName())
        .ifMember(key(store, leader), leader.getRev(), step);
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> answer) {
    stores.answerWithinBudget(
        answer,
        (store, account) ->
            account.assemble(() ->
                currentLeader(store, WaitQueues.queue(store, request.getName()), RESTARTS_MAX)
                    .thenApply(response -> charged(account, response))));
  }

  private static LeaderResponse charged(MemoryAccount account, LeaderResponse response) {
    account.charge(response.getSerializedSize());
    return response;
  }

  private static CompletionStage<LeaderResponse> currentLeader(
      Store store, WaitQueue queue, int restarts) {
    return queue
        .members()
        .thenCompose(members ->
            withValue(
                store,
                members.first().orElseThrow(EtcdError.NOBODY_ELECTED::exception),
                members.revision()))
        .exceptionallyCompose(failure ->
            restarts > 0 && Calls.is(failure, Failure.REVISION_COMPACTED)
                ? currentLeader(store, queue, restarts - 1)
                : CompletableFuture.failedFuture(failure));
  }

  /** Reads the value that a leader had at a revision, because queues list only their keys. */
  private static CompletionStage<LeaderResponse> withValue(
      Store store, RowRevision leader, long revision) {
    return store
        .coordination()
        .range(
            Range.newBuilder()
                .setKeys(KeyRanges.one(leader.getKey()))
                .setRevision(revision)
                .build())
        .thenApply(found -> leaderResponse(store, found.getRange().getRows(0), revision));
  }

  private static LeaderResponse leaderResponse(Store store, RowRevision leader, long revision) {
    return LeaderResponse.newBuilder()
        .setHeader(store.header(revision))
        .setKv(store.keys().toEtcd(leader))
        .build();
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> answers) {
    CompletableFuture<?> cancelled = Calls.cancelled(answers);
    Runnable abort = CallAbort.ofCurrentCall();
    StreamMemory stream = memory.openStream();
    var observed =
        stores.with(store -> {
          WaitQueue queue = WaitQueues.queue(store, request.getName());
          var observer =
              new Observer(
                  store,
                  queue,
                  (ServerCallStreamObserver<LeaderResponse>) answers,
                  cancelled,
                  stream.state(),
                  () -> stores.budget().open(abort));
          return queue.members().thenCompose(observer::begin);
        });
    Futures.onCompletion(
        observed,
        (done, failure) -> {
          stream.close();
          if (failure != null) {
            Calls.fail(answers, failure);
          }
        });
  }

  /** A stream of leader changes and proclaimed values. A slow client may miss some of them. */
  private static final class Observer {
    private final Store store;
    private final WaitQueue queue;
    private final ServerCallStreamObserver<LeaderResponse> answers;
    private final CompletableFuture<?> cancelled;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Map<ByteString, RowRevision> members = new HashMap<>();
    private final CallReservation memberMemory;
    private final Supplier<MemoryAccount> accounts;
    private volatile MemoryAccount unsent;
    private @Nullable RowRevision lastSent;
    private final CancelableHistory history;

    /** Whether the client has received the last leader, so that only a change needs a wake-up. */
    private boolean delivered = true;

    /** Completes when the leaders so far have been sent, in order. */
    private CompletionStage<Void> sent = CompletableFuture.completedFuture(null);

    Observer(
        Store store,
        WaitQueue queue,
        ServerCallStreamObserver<LeaderResponse> answers,
        CompletableFuture<?> cancelled,
        CallReservation memberMemory,
        Supplier<MemoryAccount> accounts) {
      this.store = store;
      this.queue = queue;
      this.history = new CancelableHistory(store.history());
      this.answers = answers;
      this.cancelled = cancelled;
      this.memberMemory = memberMemory;
      this.accounts = accounts;
      this.unsent = accounts.get();
    }

    CompletionStage<Void> begin(WaitQueue.Members now) {
      charge(now.rows().stream().mapToLong(Observer::heapBytes).sum());
      now.rows().forEach(row -> members.put(row.getKey(), row));
      sendLeader(now.revision());
      read(Position.newBuilder().setRevision(now.revision() + 1).build());
      Futures.onCompletion(
          cancelled,
          (value, thrown) -> {
            unsent.close();
            history.cancel();
          });
      return ended.whenComplete((done, failure) -> unsent.close());
    }

    private void read(Position from) {
      if (cancelled.isDone()) {
        Futures.onCompletion(sent, (done, failure) -> ended.complete(null));
        return;
      }
      ReadChanges request =
          ReadChanges.newBuilder()
              .setKeys(KeyRanges.prefix(queue.prefix()))
              .setFrom(from)
              .setContinues(true)
              .setWaitMillis(WAIT_MILLIS)
              .build();
      Futures.reportFailure(
          sent.thenCompose(done ->
                  delivered || members.isEmpty()
                      ? history.changes(request)
                      : store.history().changes(request))
              .thenAccept(this::take)
              .exceptionally(this::failed));
    }

    private @Nullable Void failed(Throwable failure) {
      if (cancelled.isDone()) {
        ended.complete(null);
      } else {
        ended.completeExceptionally(failure);
      }
      return null;
    }

    private void take(ChangesResult page) {
      for (int i = 0; i < page.getChangesCount(); i++) {
        Change change = page.getChanges(i);
        if (change.hasAfter()) {
          RowRevision row = change.getAfter().toBuilder().clearValue().build();
          charge(heapBytes(row));
          memberMemory.release(heapBytes(members.put(change.getKey(), row)));
        } else {
          memberMemory.release(heapBytes(members.remove(change.getKey())));
        }
        if (i + 1 < page.getChangesCount()
            && page.getChanges(i + 1).getRevision() > change.getRevision()) {
          sendLeader(change.getRevision());
        }
      }
      if (page.getNext().getChange() == 0) {
        sendLeader(page.getNext().getRevision() - 1);
      }
      read(page.getNext());
    }

    private void charge(long bytes) {
      if (!memberMemory.tryAdd(bytes)) {
        throw memberMemory.shortage();
      }
    }

    private static long heapBytes(@Nullable RowRevision member) {
      return member == null ? 0 : MemoryAccount.ROW_BYTES + 2L * member.getSerializedSize();
    }

    private void sendLeader(long revision) {
      members.values().stream()
          .min(Comparator.comparingLong(RowRevision::getCreated))
          .ifPresent(leader -> sent = sent.thenCompose(done -> send(leader, revision)));
    }

    /** Sends a leader if it has changed. After a compaction, a later revision sends it instead. */
    private CompletionStage<Void> send(RowRevision leader, long revision) {
      delivered = false;
      if (!answers.isReady()) {
        return CompletableFuture.completedFuture(null);
      }
      unsent.close();
      if (leader.equals(lastSent)) {
        delivered = true;
        return CompletableFuture.completedFuture(null);
      }
      MemoryAccount account = accounts.get();
      unsent = account;
      return account
          .assemble(() ->
              withValue(store, leader, revision).thenApply(response -> charged(account, response)))
          .thenAccept(response -> {
            lastSent = leader;
            answers.onNext(response);
          })
          .exceptionallyCompose(failure ->
              Calls.is(failure, Failure.REVISION_COMPACTED)
                  ? CompletableFuture.completedFuture(null)
                  : CompletableFuture.failedFuture(failure));
    }
  }
}

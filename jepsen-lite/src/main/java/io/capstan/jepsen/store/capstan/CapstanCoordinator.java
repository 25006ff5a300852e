package io.capstan.jepsen.store.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.ShardHistory;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.store.Coordinator;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Timers;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Coordinator} that uses the single shard of a keyspace with history.
 *
 * @param shard the shard's client, configured with the request deadline
 * @param limit the timeout for acquiring a lock
 */
record CapstanCoordinator(ShardHistory shard, Duration limit) implements Coordinator {
  @Override
  public Optional<Row> get(String key) {
    Range range = Range.newBuilder().setKeys(KeyRanges.one(bytes(key))).build();
    return await(shard.range(range)).getRange().getRowsList().stream()
        .findFirst()
        .map(CapstanCoordinator::row);
  }

  @Override
  public void put(String key, String value, long lease) {
    Transaction.Builder put = Transaction.newBuilder();
    put.addThenBuilder().getPutBuilder().setKey(bytes(key)).setValue(bytes(value)).setLease(lease);
    var unused = await(shard.transact(put.build()));
  }

  @Override
  public long grant(long id, Duration time) {
    return await(shard.grant(id, time)).getLease().getLease().getId();
  }

  @Override
  public boolean renew(long lease) {
    return hadLease(shard.keepAlive(lease));
  }

  @Override
  public void revoke(long lease) {
    boolean unused = hadLease(shard.revoke(lease));
  }

  private static boolean hadLease(CompletionStage<HistoryResult> request) {
    try {
      var unused = await(request);
      return true;
    } catch (CapstanException e) {
      if (e.failure() != Failure.LEASE_UNKNOWN) {
        throw e;
      }
      return false;
    }
  }

  @Override
  public long lock(String name, long lease) {
    CompletableFuture<WaitQueue.Members> turn =
        new WaitQueue(shard, bytes(name)).awaitTurn(lease, ByteString.EMPTY);
    return await(Timers.system().failAfter(limit, turn)).first().orElseThrow().getCreated();
  }

  @Override
  public OptionalLong holder(String name) {
    return await(new WaitQueue(shard, bytes(name)).members()).first().stream()
        .mapToLong(RowRevision::getCreated)
        .findFirst();
  }

  @Override
  public Watching watch(String prefix, long fromRevision, Consumer<List<Row>> listener) {
    ReadChanges.Builder first = ReadChanges.newBuilder().setKeys(KeyRanges.prefix(bytes(prefix)));
    first.getFromBuilder().setRevision(fromRevision);
    Watcher watcher = new Watcher(listener);
    shard.watch(first.build(), Runnable::run).subscribe(watcher);
    return watcher;
  }

  private static final class Watcher implements Flow.Subscriber<ChangesResult>, Watching {
    private final Consumer<List<Row>> listener;
    private volatile Flow.@Nullable Subscription subscription;
    private volatile boolean failed;

    Watcher(Consumer<List<Row>> listener) {
      this.listener = listener;
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription = given;
      given.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(ChangesResult page) {
      listener.accept(
          page.getChangesList().stream()
              .map(Change::getAfter)
              .map(CapstanCoordinator::row)
              .toList());
    }

    @Override
    public void onError(Throwable failure) {
      failed = true;
    }

    @Override
    public void onComplete() {}

    @Override
    public boolean hasFailed() {
      return failed;
    }

    @Override
    public void cancel() {
      Optional.ofNullable(subscription).ifPresent(Flow.Subscription::cancel);
    }
  }

  /** Blocks for a request's result, and throws any failure as a {@code CapstanException}. */
  static <T> T await(CompletionStage<T> request) {
    try {
      return request.toCompletableFuture().join();
    } catch (CompletionException e) {
      UnknownWrite.of(e).ifPresent(UnknownWrite::forget);
      throw e.getCause() instanceof TimeoutException
          ? CapstanException.of(Failure.DEADLINE_EXCEEDED, "the lock was held by other clients")
          : CapstanException.from(e);
    }
  }

  private static Row row(RowRevision row) {
    return new Row(row.getKey().toStringUtf8(), row.getValue().toStringUtf8(), row.getModified());
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }
}

package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.EtcdProvider.Settings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Looks up the keyspace behind the etcd API, and creates it if necessary. Thread-safe. */
final class Stores {
  /** The hash tag that keeps all keys in one shard, in a keyspace with hash tags. */
  private static final ByteString TAG = ByteString.copyFromUtf8("{etcd}");

  private final CapstanClient client;
  private final Settings settings;
  private volatile @Nullable CompletableFuture<Store> found;

  Stores(CapstanClient client, Settings settings) {
    this.client = client;
    this.settings = settings;
  }

  /** Serves a unary call. */
  <T> void answer(StreamObserver<T> answer, Function<Store, CompletionStage<T>> call) {
    Calls.answer(answer, with(call));
  }

  <T> CompletionStage<T> with(Function<Store, CompletionStage<T>> call) {
    return get()
        .thenCompose(call)
        .whenComplete(
            (result, failure) -> {
              if (failure != null) { // etcd clients cannot retry a write with the same request id
                UnknownWrite.of(failure).ifPresent(UnknownWrite::forget);
              }
              if (Calls.is(failure, Failure.KEYSPACE_UNKNOWN)
                  || Calls.is(failure, Failure.KEYSPACE_GONE)) {
                found = null;
              }
            });
  }

  private CompletionStage<Store> get() {
    CompletableFuture<Store> cached = found;
    return cached == null || cached.isCompletedExceptionally() ? find() : cached;
  }

  private synchronized CompletionStage<Store> find() {
    CompletableFuture<Store> cached = found;
    if (cached == null || cached.isCompletedExceptionally()) {
      cached =
          client
              .cluster()
              .thenCompose(view -> keyspace(view).thenCompose(keyspace -> open(view, keyspace)))
              .toCompletableFuture();
      found = cached;
    }
    return cached;
  }

  private CompletionStage<Keyspace> keyspace(ClusterView view) {
    String name = settings.keyspace();
    if (view.keyspace(name).isPresent()) {
      return completedFuture(view.keyspace(name).orElseThrow());
    }
    return client
        .admin()
        .createHistoryKeyspace(
            name,
            Retention.getDefaultInstance(),
            view.shards().size() > 1,
            KeyspaceOptions.getDefaultInstance())
        .exceptionallyCompose(
            failure ->
                Calls.is(failure, Failure.KEYSPACE_EXISTS) // lost the race to create it
                    ? client
                        .admin()
                        .latestCluster()
                        .thenApply(now -> now.keyspace(name).orElseThrow())
                    : CompletableFuture.failedFuture(
                        Status.UNAVAILABLE
                            .withDescription(
                                "capstan: keyspace '%s' cannot be created now: %s"
                                    .formatted(name, CapstanException.from(failure).getMessage()))
                            .asRuntimeException()));
  }

  private CompletionStage<Store> open(ClusterView view, Keyspace keyspace) {
    if (!keyspace.hasHistory() || (view.shards().size() > 1 && !keyspace.getHashTags())) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              "capstan: keyspace '%s' needs history, and hash tags if there are several shards; set etcd-keyspace to another one"
                  .formatted(keyspace.getName()))
          .asRuntimeException();
    }
    AsyncKeyspace rows = client.keyspaceAsync(keyspace.getName());
    Keys keys = new Keys(keyspace.getHashTags() ? TAG : ByteString.EMPTY);
    return rows.historyOf(TAG.toByteArray())
        .thenApply(
            shard ->
                new Store(
                    shard.at(Level.STRONG),
                    shard.at(Level.EVENTUAL),
                    keys,
                    view.incarnation(),
                    Store.memberId(settings.nodeId())));
  }
}

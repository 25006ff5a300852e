package io.capstan.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.capstan.client.retry.Completion;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.protocol.Feature;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Transact;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rows of some STRONG keyspaces at one instant, which the cluster holds for a stated time. It
 * includes every write that was acknowledged before it was opened, and locks nothing. Thread-safe.
 *
 * <pre>{@code
 * try (Snapshot snapshot = Snapshot.open(Duration.ofMinutes(1), accounts, orders)) {
 *   snapshot.scan(accounts, ScanRange.all()).forEachRemaining(System.out::println);
 * }
 * }</pre>
 *
 * <p>A keyspace argument supplies a read's deadline, session and receipts, but not its level. Reads
 * fail with SNAPSHOT_EXPIRED once the snapshot is closed, has exceeded its time or space, was
 * released by an administrator, or was lost in a node's restart. They fail with INVALID_ARGUMENT
 * for a keyspace that it was not opened with.
 */
public final class Snapshot implements AutoCloseable {
  /** The field of the server's SnapshotHandle that holds the id which administrators see. */
  private static final int ID_FIELD = 1;

  private final ByteString id;

  /** A step in a held shard, whose leader receives the release. */
  private final Transact.Step route;

  private final List<ShardedReads> keyspaces;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  private Snapshot(ByteString id, Transact.Step route, List<ShardedReads> keyspaces) {
    this.id = id;
    this.route = route.toBuilder().clearKeyspace().build();
    this.keyspaces = keyspaces;
  }

  /** Blocks for {@link #openAsync}. */
  public static Snapshot open(Duration lifetime, Keyspace... keyspaces) {
    Waiting.requireMayBlock();
    var opening = openAsync(lifetime, Stream.of(keyspaces).map(Keyspace::async).toList());
    try {
      return Waiting.onRead(() -> opening);
    } catch (RuntimeException e) { // After an interrupt, the snapshot is still being taken.
      Futures.ignoreFailure(opening.thenCompose(Snapshot::closeAsync));
      throw e;
    }
  }

  /**
   * Takes a snapshot, with the first keyspace's deadline and session. Fails with
   * OPERATION_UNSUPPORTED if a keyspace is EVENTUAL or has history, and with VERSION_UNSUPPORTED
   * until an upgrade from release 3 is finished.
   *
   * @throws IllegalArgumentException unless the lifetime is from 1 ms to 24 hours, and there are
   *     one or more keyspaces of one client
   */
  public static CompletionStage<Snapshot> openAsync(
      Duration lifetime, List<AsyncKeyspace> keyspaces) {
    if (lifetime.compareTo(Duration.ofMillis(1)) < 0
        || lifetime.compareTo(Duration.ofMillis(Limits.SNAPSHOT_MILLIS_MAX)) > 0) {
      throw new IllegalArgumentException(
          "a snapshot's lifetime must be from 1 ms to 24 hours, not " + lifetime);
    }
    List<ShardedReads> reads = keyspaces.stream().map(AsyncKeyspace::reads).toList();
    if (reads.isEmpty() || !reads.stream().allMatch(reads.get(0)::hasClientOf)) {
      throw new IllegalArgumentException("a snapshot needs one or more keyspaces of one client");
    }
    return closedIfUnwanted(hold(lifetime, reads));
  }

  /** Closes a snapshot that arrives after its caller has canceled or timed out the future. */
  private static CompletionStage<Snapshot> closedIfUnwanted(CompletionStage<Snapshot> holding) {
    CompletableFuture<Snapshot> result = new CompletableFuture<>();
    Futures.ignoreFailure(
        holding.whenComplete((held, failure) -> {
          if (failure != null) {
            result.completeExceptionally(failure);
          } else if (!result.complete(held)) {
            Futures.ignoreFailure(held.closeAsync());
          }
        }));
    return result;
  }

  /** Holds only the shards that a transaction reads. */
  static CompletionStage<Snapshot> holdShardsOf(
      Duration lifetime, ShardedReads reads, Transact.Builder read) {
    Transact.Builder hold =
        read.setHoldMillis(Math.toIntExact(lifetime.toMillis())).setHoldStepsOnly(true);
    return reads.hold(hold).thenApply(id -> new Snapshot(id, hold.getSteps(0), List.of(reads)));
  }

  private static CompletionStage<Snapshot> hold(Duration lifetime, List<ShardedReads> keyspaces) {
    ShardedReads first = keyspaces.get(0);
    List<String> names = keyspaces.stream().map(ShardedReads::keyspace).distinct().toList();
    Transact.Builder hold = SnapshotRequests.hold(names, Math.toIntExact(lifetime.toMillis()));
    return first
        .viewWhere(view -> allowsSnapshot(view, names))
        .thenCompose(view -> {
          names.forEach(name -> view.keyspace(name).ifPresent(SnapshotRequests::requireSupported));
          if (!Feature.SNAPSHOT_READS.isIn(view.toProto())) {
            throw Feature.SNAPSHOT_READS.refusal();
          }
          return first.hold(hold);
        })
        .thenApply(id -> new Snapshot(id, hold.getSteps(0), keyspaces));
  }

  private static boolean allowsSnapshot(ClusterView view, List<String> names) {
    return Feature.SNAPSHOT_READS.isIn(view.toProto())
        && names.stream()
            .allMatch(name -> view.keyspace(name).filter(SnapshotRequests::supports).isPresent());
  }

  /** Returns a row, or empty if it did not exist. */
  public Answer<Optional<Value>> get(Keyspace keyspace, byte[] key) {
    Answer<List<Optional<Value>>> rows = getAll(keyspace, List.of(key));
    return new Answer<>(rows.value().get(0), rows.receipts());
  }

  /** Blocks for {@link #getAllAsync}. */
  public Answer<List<Optional<Value>>> getAll(Keyspace keyspace, List<byte[]> keys) {
    return Waiting.onRead(() -> getAllAsync(keyspace.async(), keys));
  }

  /** Returns any number of rows in the order of {@code keys}. Each request has its own deadline. */
  public CompletionStage<Answer<List<Optional<Value>>>> getAllAsync(
      AsyncKeyspace keyspace, List<byte[]> keys) {
    List<ByteString> wanted = keys.stream().map(ByteString::copyFrom).toList();
    Map<ByteString, Optional<Value>> found = new HashMap<>();
    List<Receipt> receipts = new ArrayList<>();
    return fetch(keyspace.reads(), wanted.stream().distinct().toList(), found, receipts)
        .thenApply(done -> new Answer<>(wanted.stream().map(found::get).toList(), receipts));
  }

  /** Reads distinct keys one request at a time, and halves a batch that exceeds a limit. */
  private CompletionStage<Void> fetch(
      ShardedReads reads,
      List<ByteString> keys,
      Map<ByteString, Optional<Value>> found,
      List<Receipt> receipts) {
    int middle = keys.size() / 2;
    Supplier<CompletionStage<Void>> inHalves =
        () ->
            fetch(reads, keys.subList(0, middle), found, receipts)
                .thenCompose(
                    first -> fetch(reads, keys.subList(middle, keys.size()), found, receipts));
    if (keys.isEmpty()) {
      return CompletableFuture.allOf();
    }
    if (keys.size() > Limits.BATCH_OPERATIONS_MAX) {
      return inHalves.get();
    }
    return CompletableFuture.completedFuture(keys)
        .thenCompose(batch -> read(reads, gets(batch)))
        .thenAccept(done -> {
          var results = done.outcome().getTransact().getResultsList().iterator();
          keys.forEach(key -> found.put(key, Results.value(results.next().getRow())));
          receipts.addAll(reads.receipts(List.of(done)));
        })
        .exceptionallyCompose(failure ->
            middle > 0 && CapstanException.from(failure).failure() == Failure.LIMIT_EXCEEDED
                ? inHalves.get()
                : CompletableFuture.failedFuture(failure));
  }

  private static Transact.Builder gets(List<ByteString> keys) {
    Transact.Builder gets = Transact.newBuilder();
    keys.forEach(key -> gets.addStepsBuilder().setGet(Operations.get(key).getGet()));
    return gets;
  }

  /** Returns an iterator over the rows of a range, in its order. Pages are fetched lazily. */
  public Iterator<Row> scan(Keyspace keyspace, ScanRange range) {
    return new Keyspace.Rows(scanner(keyspace.async(), range, null));
  }

  /** Returns a paginated scan of the rows in a range that match the filter, if any. */
  public Scanner scanner(AsyncKeyspace keyspace, ScanRange range, @Nullable KeyFilter filter) {
    return new Scanner(keyspace.reads(), range, filter, this);
  }

  /**
   * Returns a paginated query, like {@link AsyncKeyspace#query}. Its pages fail with INDEX_BUILDING
   * if the index was not ready when the snapshot was taken.
   */
  public Scanner scanner(
      AsyncKeyspace keyspace, IndexQuery query, long limit, @Nullable ScanPosition from) {
    return Scanner.ofQuery(keyspace.reads(), query, limit, from, this);
  }

  CompletionStage<Completion> read(ShardedReads reads, Transact.Builder steps) {
    if (closed.get()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.SNAPSHOT_EXPIRED,
              "the snapshot is closed; finish its scans before you close it"));
    }
    if (keyspaces.stream()
        .noneMatch(held -> held.keyspace().equals(reads.keyspace()) && held.hasClientOf(reads))) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.INVALID_ARGUMENT,
              "keyspace '%s' is not in the snapshot; pass it when you open the snapshot"
                  .formatted(reads.keyspace())));
    }
    return reads.read(steps.setSnapshot(id));
  }

  /**
   * Releases the snapshot. The stage never fails: the cluster repeats a release that misses a node.
   */
  public CompletionStage<Void> closeAsync() {
    if (!closed.getAndSet(true)) {
      Futures.onCompletion(releaseThrough(0), (done, failure) -> released.complete(true));
    }
    return CompletableFuture.allOf(released);
  }

  /** Tries the next keyspace after a refusal, because one may have been dropped. */
  private CompletionStage<Void> releaseThrough(int index) {
    return keyspaces
        .get(index)
        .read(SnapshotRequests.release(id).setSteps(0, route))
        .thenRun(() -> {})
        .exceptionallyCompose(thrown -> {
          Failure failure = CapstanException.from(thrown).failure();
          boolean dropped = failure == Failure.KEYSPACE_UNKNOWN || failure == Failure.KEYSPACE_GONE;
          return dropped && index + 1 < keyspaces.size()
              ? releaseThrough(index + 1)
              : CompletableFuture.allOf();
        });
  }

  /** Calls {@link #closeAsync}, and waits for it unless this is one of the client's threads. */
  @Override
  public void close() {
    CompletionStage<Void> closing = closeAsync();
    if (Threads.mayBlock()) {
      closing.toCompletableFuture().join();
    }
  }

  /** Returns a text with the id that {@code kv admin snapshot list} shows. */
  @Override
  public String toString() {
    try {
      List<Long> ids = UnknownFieldSet.parseFrom(id).getField(ID_FIELD).getFixed64List();
      return "Snapshot[" + HexFormat.of().toHexDigits(ids.isEmpty() ? 0 : ids.get(0)) + "]";
    } catch (InvalidProtocolBufferException otherFormat) {
      return "Snapshot[unknown id]";
    }
  }
}

package io.capstan.server.cluster.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ShareCheckpointRequest;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.admin.Pauses;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.PauseTransactionsRequest;
import io.capstan.v1.PauseTransactionsResponse;
import io.capstan.v1.ShardMark;
import io.capstan.v1.Store;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;

/**
 * The creation of checkpoints on several nodes during one pause of transactions, so that any of
 * them can be combined in a backup (protocols/transactions.md R24). Never blocks; each instance
 * runs once.
 */
final class CheckpointRound {
  /** The delivery of a step to a member, which may be this node. */
  interface Members {
    CompletionStage<BeginCheckpointResponse> send(String node, ShareCheckpointRequest.Builder step);
  }

  /** The length of the pause in each pass. */
  private static final List<Integer> PAUSE_MILLIS = List.of(2000, 5000, 5000, 5000);

  /** Slightly more than a node waits for its replicas to catch up. */
  private static final int TRIAL_MILLIS = 12_000;

  private final Set<Integer> shards;
  private final Members members;
  private final Pauses pauses;
  private final Timers timers;
  private final RandomGenerator random;

  /** Creates a round whose checkpoints must together contain all {@code shards}. */
  CheckpointRound(
      Set<Integer> shards, Members members, Pauses pauses, Timers timers, RandomGenerator random) {
    this.shards = shards;
    this.members = members;
    this.pauses = pauses;
    this.timers = timers;
    this.random = random;
  }

  /**
   * Returns consistent checkpoints by node. Nodes that fail or are slow are left out if others have
   * their shards. A trial first flushes the memtables and finds such nodes, to keep the pause
   * short.
   */
  CompletionStage<Map<String, BeginCheckpointResponse>> run(Collection<String> nodes) {
    Batch trial = new Batch();
    Map<String, List<Integer>> sources = new TreeMap<>();
    nodes.forEach(node -> sources.put(node, List.copyOf(shards)));
    return trial
        .take(sources, TRIAL_MILLIS)
        .whenComplete((ready, failure) -> trial.discardExcept(Set.of()))
        .thenCompose(ready -> {
          sources.clear();
          ready.forEach((node, checkpoint) -> sources.put(node, checkpoint.getShardsList()));
          return passes(sources, 0);
        });
  }

  private CompletionStage<Map<String, BeginCheckpointResponse>> passes(
      Map<String, List<Integer>> sources, int pass) {
    return takePaused(sources, PAUSE_MILLIS.get(pass))
        .exceptionallyCompose(failure ->
            pass + 1 < PAUSE_MILLIS.size() && !endsRound(failure)
                ? passes(sources, pass + 1)
                : CompletableFuture.failedFuture(failure));
  }

  private CompletionStage<Map<String, BeginCheckpointResponse>> takePaused(
      Map<String, List<Integer>> sources, int millis) {
    var end = PauseTransactionsRequest.newBuilder().setId(random.nextLong()).build();
    Batch batch = new Batch();
    return pauses
        .apply(end.toBuilder().setMillis(millis).build())
        .thenCompose(start ->
            batch
                .take(sources, millis * 3 / 4)
                .thenCompose(taken -> endPause(end, start).thenApply(ended -> taken)))
        .whenComplete((taken, failure) -> {
          if (failure != null) {
            Futures.ignoreFailure(pauses.apply(end)); // The pause also expires.
          }
          batch.discardExcept(failure == null ? taken.keySet() : Set.of());
        });
  }

  /** Ends a pause, and fails unless the marks prove that it was never interrupted. */
  private CompletionStage<Void> endPause(
      PauseTransactionsRequest end, PauseTransactionsResponse start) {
    return pauses
        .apply(end)
        .thenAccept(marks -> {
          if (marks.getShardsList().stream().anyMatch(ShardMark::getMigrated)) {
            throw Release2Backups.refusalAfterSplit();
          }
          if (!marks.equals(start)) {
            throw CapstanException.of(
                Failure.UNAVAILABLE, "transactions resumed before the checkpoints were complete");
          }
        });
  }

  /**
   * Returns true if a node may have given the backup a checkpoint from outside this round. Release
   * 3, which lacks the call, does so.
   */
  static boolean endsRound(Throwable failure) {
    Failure kind = CapstanException.from(failure).failure();
    return kind == Failure.VERSION_UNSUPPORTED || kind == Failure.EPOCH_STALE;
  }

  /** One checkpoint of each source, taken in parallel. */
  private final class Batch {
    private final Map<String, CompletionStage<BeginCheckpointResponse>> calls =
        new ConcurrentHashMap<>();
    private final Map<String, BeginCheckpointResponse> taken = new ConcurrentHashMap<>();
    private final Map<String, String> failures = new ConcurrentHashMap<>();
    private final CompletableFuture<Boolean> covered = new CompletableFuture<>();
    private final CompletableFuture<Boolean> done = new CompletableFuture<>();

    /** Waits for all sources or, after {@code millis}, only until every shard has a checkpoint. */
    CompletionStage<Map<String, BeginCheckpointResponse>> take(
        Map<String, List<Integer>> sources, int millis) {
      var all =
          CompletableFuture.allOf(
              sources.entrySet().stream()
                  .map(source -> ask(source.getKey(), source.getValue()))
                  .toArray(CompletableFuture<?>[]::new));
      var late = timers.delay(Duration.ofMillis(millis));
      Futures.reportFailure(
          all.runAfterEither(CompletableFuture.allOf(late, covered), () -> done.complete(true)));
      return done.thenApply(ended -> result());
    }

    private CompletableFuture<?> ask(String node, List<Integer> wanted) {
      var step = ShareCheckpointRequest.newBuilder();
      step.getTakeBuilder().setStore(Store.STORE_STRONG).addAllShards(wanted);
      var call = members.send(node, step);
      calls.put(node, call);
      return call.thenAccept(checkpoint -> add(node, checkpoint))
          .exceptionally(failure -> {
            failures.put(node, CapstanException.from(failure).error().getMessage());
            if (endsRound(failure)) {
              done.completeExceptionally(failure);
            }
            return null;
          })
          .toCompletableFuture();
    }

    private void add(String node, BeginCheckpointResponse checkpoint) {
      if (checkpoint.getShardsCount() > 0) {
        taken.put(node, checkpoint);
      }
      if (missing().isEmpty()) {
        covered.complete(true);
      }
    }

    private Set<Integer> missing() {
      Set<Integer> missing = new TreeSet<>(shards);
      taken.values().forEach(checkpoint -> checkpoint.getShardsList().forEach(missing::remove));
      return missing;
    }

    private Map<String, BeginCheckpointResponse> result() {
      if (!missing().isEmpty()) {
        throw CapstanException.of(
            Failure.NOT_CAUGHT_UP,
            "no up-to-date replica of shards %s took a checkpoint%s"
                .formatted(missing(), failures.isEmpty() ? "" : ": " + failures));
      }
      return new TreeMap<>(taken);
    }

    /** Releases the other nodes' checkpoints, including those that are still being created. */
    void discardExcept(Set<String> kept) {
      calls.forEach((node, call) -> {
        if (!kept.contains(node)) {
          Futures.ignoreFailure(
              call.thenCompose(checkpoint ->
                  members.send(
                      node,
                      ShareCheckpointRequest.newBuilder().setDiscard(checkpoint.getCheckpoint()))));
        }
      });
    }
  }
}

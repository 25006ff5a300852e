package io.capstan.server.coordinator.eventual;

import static java.util.Objects.requireNonNull;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.OperationTraits;
import io.capstan.ring.KeySlices;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Placements;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Retries of EVENTUAL operations whose slice changed placement while they ran, which may have
 * invalidated their quorum (repair.md Q6). Retrying is safe because writes are merged by stamp.
 * Thread-safe.
 */
public final class PlacementRetries {
  private final Placements placements;
  private final Ticker ticker;
  private final Executor workers;

  /** One attempt of an operation under a given placement. */
  public interface Attempt {
    CompletionStage<OperationResponse> by(ClusterState state, Keyspace keyspace);
  }

  /** Runs retries on {@code workers}, because they may read from disk. */
  public PlacementRetries(Placements placements, Ticker ticker, Executor workers) {
    this.placements = placements;
    this.ticker = ticker;
    this.workers = workers;
  }

  /** Runs an operation, retrying after placement changes. A write must already have its stamp. */
  public CompletionStage<OperationResponse> run(
      ClusterState state, Keyspace keyspace, OperationRequest request, Attempt attempt) {
    return run(state, keyspace, request, attempt, false);
  }

  /** Makes an attempt. {@code written} is true if an earlier one may have stored the write. */
  private CompletionStage<OperationResponse> run(
      ClusterState state,
      Keyspace keyspace,
      OperationRequest request,
      Attempt attempt,
      boolean written) {
    long refusals = placements.refusals();
    return attempt
        .by(state, keyspace)
        .handle((response, thrown) -> {
          CapstanException failure = thrown == null ? null : CapstanException.from(thrown);
          if (failure == null
              && ReadOnlyFence.isRaised(state, keyspace, placements.now())
              && OperationTraits.isWrite(request.operation())) {
            return failed(ReadOnlyFence.overtaken(keyspace), true);
          }
          boolean placementChanged =
              isPlacementStale(state, keyspace, request.operation(), failure);
          boolean refused = failure != null && placements.refusals() != refusals;
          boolean mayBeWritten =
              written
                  || (OperationTraits.isWrite(request.operation())
                      && (failure == null || !failure.failure().definite()));
          if (!placementChanged && !refused) {
            return failure == null
                ? CompletableFuture.completedFuture(response)
                : failed(failure, written);
          }
          if (request.deadlineNanos() - ticker.nanos() <= 0) {
            return failed(failure == null ? deadlinePassed() : failure, mayBeWritten);
          }
          return placements
              .after(placementChanged ? state.epoch() : placements.now().epoch())
              .thenComposeAsync(
                  later ->
                      run(
                          later,
                          later.eventual(keyspace.getIncarnation()),
                          request,
                          attempt,
                          mayBeWritten),
                  workers)
              .exceptionallyCompose(failed -> failed(CapstanException.from(failed), mayBeWritten));
        })
        .thenCompose(Function.identity());
  }

  /** Fails, with OUTCOME_UNKNOWN instead of a definite error if the write may have been stored. */
  private static CompletableFuture<OperationResponse> failed(
      CapstanException failure, boolean written) {
    return CompletableFuture.failedFuture(
        written ? OperationResponse.afterEarlierAttempt(failure) : failure);
  }

  private static CapstanException deadlinePassed() {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the slice moved to other nodes, and the deadline passed before a retry; try again");
  }

  /** Returns true if the attempt's quorums may not overlap those of the current placement. */
  private boolean isPlacementStale(
      ClusterState state,
      Keyspace keyspace,
      Operation operation,
      @Nullable CapstanException failure) {
    ClusterState now = placements.now();
    return now.slicesChanged() != state.slicesChanged()
        && slices(keyspace, operation).stream()
            .anyMatch(slice ->
                hasChanged(state, now, slice)
                    && !(failure == null
                        && OperationTraits.isWrite(operation)
                        && covers(state, now, slice)));
  }

  static boolean hasChanged(ClusterState state, ClusterState now, int slice) {
    return state.holdersOfSlice(slice).placed().getChangedEpoch()
        != now.holdersOfSlice(slice).placed().getChangedEpoch();
  }

  /** Returns true if a write under {@code state} had a quorum in every set of {@code now}. */
  private static boolean covers(ClusterState state, ClusterState now, int slice) {
    return state.holdersOfSlice(slice).areChanging()
        && sets(state, slice).containsAll(sets(now, slice));
  }

  private static Set<Set<String>> sets(ClusterState state, int slice) {
    return state.holdersOfSlice(slice).written().stream()
        .<Set<String>>map(HashSet::new)
        .collect(Collectors.toSet());
  }

  private static List<Integer> slices(Keyspace keyspace, Operation operation) {
    return switch (OperationTraits.of(operation).rows()) {
      case ONE ->
          List.of(KeySlices.of(keyspace, requireNonNull(OperationTraits.onlyKey(operation))));
      case BATCH ->
          OperationTraits.keys(operation).stream().map(key -> KeySlices.of(keyspace, key)).toList();
      case RANGE -> Scans.of(operation).getSlicesList();
      case INDEXED, STEPS, IN_SHARD, NONE -> throw new AssertionError(operation.getKindCase());
    };
  }
}

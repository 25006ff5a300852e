package io.capstan.server.coordinator.strong;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.FindKey;
import io.capstan.log.v1.Idempotency;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.ShardLayout;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOrigin.Predecessor;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OutcomeHeader;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The search for a keyed write's outcome in the STRONG incarnations that conversions have replaced
 * (conversion.md R39). Their records no longer change, so one read decides. Thread-safe.
 */
public final class EarlierOutcomes {
  private final TransactionRunner shards;
  private final InstantSource clock;

  EarlierOutcomes(TransactionRunner shards, InstantSource clock) {
    this.shards = shards;
    this.clock = clock;
  }

  /**
   * Returns the incarnations that may have applied a keyed write.
   *
   * @param skewMillis how far a client's clock may be ahead
   */
  public List<Predecessor> candidates(ClusterState state, OperationRequest write, long skewMillis) {
    if (!state.hasKeyspace(write.header().getKeyspace())) {
      return List.of();
    }
    Keyspace keyspace = state.keyspace(write.header().getKeyspace(), 0);
    List<Predecessor> candidates = new ArrayList<>();
    if (!isKnownToBeNew(keyspace, write, skewMillis)) {
      long nowMillis = clock.millis();
      keyspace.getOrigin().getPredecessorsList().stream()
          .filter(each -> nowMillis < each.getUntilMillis())
          .forEach(candidates::add);
    }
    if (keyspace.getMode() == Mode.MODE_STRONG && hasRefusedStep(state, write)) {
      candidates.add(
          Predecessor.newBuilder()
              .setIncarnation(keyspace.getIncarnation())
              .setHashTags(keyspace.getHashTags())
              .setPinned(keyspace.getPinned())
              .build());
    }
    return Collections.unmodifiableList(candidates);
  }

  /**
   * Returns true if the key was generated after the swap. A STRONG keyspace does not check the
   * clocks of its clients, so there the write must also name the new incarnation.
   */
  private static boolean isKnownToBeNew(
      Keyspace keyspace, OperationRequest write, long skewMillis) {
    int named = write.header().getKeyspaceIncarnation();
    long keyMillis = IdempotencyKeys.timeMillis(write.header().getIdempotencyKey()).orElse(0);
    return (named == keyspace.getIncarnation()
            || (named == 0 && keyspace.getMode() == Mode.MODE_EVENTUAL))
        && keyMillis - keyspace.getOrigin().getTimeMillis() > skewMillis;
  }

  /** Returns true if a conversion keeps a transaction from reaching its first keyspace's record. */
  private static boolean hasRefusedStep(ClusterState state, OperationRequest write) {
    return write.operation().getTransact().getStepsList().stream()
        .anyMatch(step -> {
          String name = TransactSteps.keyspace(write.header(), step);
          return state.converted().hasReplaced(name, step.getKeyspaceIncarnation())
              || (state.converted().includes(name) && state.isEventual(name));
        });
  }

  /** Returns the response that one of the candidates has recorded, if any. */
  public CompletionStage<Optional<OperationResponse>> find(
      ClusterState state, OperationRequest write, List<Predecessor> candidates) {
    Map<Keyspace, List<Integer>> byPlacement = new LinkedHashMap<>();
    for (Predecessor each : candidates) {
      var placement =
          Keyspace.newBuilder().setHashTags(each.getHashTags()).setPinned(each.getPinned());
      byPlacement
          .computeIfAbsent(placement.build(), unused -> new ArrayList<>())
          .add(each.getIncarnation());
    }
    return byPlacement.entrySet().stream()
        .map(each -> ask(state, write, each.getKey(), each.getValue()))
        .reduce((a, b) -> a.thenCombine(b, (first, second) -> first.or(() -> second)))
        .orElse(completedFuture(Optional.empty()))
        .thenApply(found -> found.map(outcome -> response(write, outcome)));
  }

  private CompletionStage<Optional<WriteOutcome>> ask(
      ClusterState state, OperationRequest write, Keyspace placement, List<Integer> incarnations) {
    ShardLayout layout = state.layout();
    Idempotency identity = IdempotencyKeys.identity(placement, write);
    int slice = identity.hasSlice() ? identity.getSlice() : firstSlice(layout, write);
    int shard = layout.shardOf(placement, slice).getId();
    FindKey.Builder find = FindKey.newBuilder().addAllIncarnations(incarnations);
    if (!placement.getPinned()) {
      find.setSlice(slice).setInitiallyServed(layout.initialShardOf(slice).getId() == shard);
    }
    Command command = Command.newBuilder().setIdempotency(identity).setFindKey(find).build();
    return shards
        .findKey(shard, command, write.deadlineNanos())
        .handle((outcome, failure) -> {
          if (failure != null) {
            throw unavailable(write, CapstanException.from(failure));
          }
          return Optional.of(outcome)
              .filter(found -> found.getError() != Failure.KEYSPACE_GONE.proto());
        });
  }

  /** Returns a slice of a range deletion, all of whose shards have a record. */
  private static int firstSlice(ShardLayout layout, OperationRequest write) {
    int shard = write.operation().getDeleteRange().getShard();
    return write.header().getSlices().getCount() > 0 || !layout.isInitial(shard)
        ? write.header().getSlices().getFirst()
        : layout.initialSlices(shard).getFirst();
  }

  /** The response needs no session token, because all replicas have the rows of the copy. */
  private static OperationResponse response(OperationRequest write, WriteOutcome recorded) {
    Operation operation = write.operation();
    if (operation.hasDeleteRange()) {
      // The shard may now have rows that another one failed to delete.
      throw CapstanException.of(
          Failure.STAMP_TOO_OLD,
          "keyspace '%s' was converted after an earlier attempt of this deletion, which may have been partial; scan the range, or use a new idempotency key"
              .formatted(write.header().getKeyspace()));
    }
    return new OperationResponse(
        OutcomeHeader.getDefaultInstance(), StrongWrites.outcome(operation, recorded));
  }

  private static CapstanException unavailable(OperationRequest write, CapstanException cause) {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "keyspace '%s' was recently converted, so the write must first look for an earlier attempt; try again with the same key: %s"
            .formatted(write.header().getKeyspace(), cause.error().getMessage()));
  }
}

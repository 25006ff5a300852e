package io.capstan.server.coordinator.snapshot;

import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotCommand.Hold;
import io.capstan.log.v1.SnapshotHandle;
import io.capstan.protocol.Feature;
import io.capstan.ring.ShardLayout;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SliceRange;
import io.capstan.v1.Transact;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * The taking, confirmation and release of held snapshots. Thread-safe.
 *
 * <p>Each copy of a request gets its own snapshot point and id. Under a shared id, two shards could
 * keep views of different snapshot points.
 */
record Holds(
    ViewCalls calls, PausedSnapshotPoints paused, HeldReleases releases, LongSupplier randomIds) {
  /** Holds a new snapshot point of all shards, or of the query's if the request says so. */
  CompletionStage<SnapshotHandle> take(
      ClusterState state, SnapshotQuery query, OperationRequest request, long deadline) {
    List<SnapshotHandle.Part> parts = SnapshotHandles.parts(state.layout());
    Set<Integer> shards = query.shards();
    if (!request.operation().getTransact().getHoldStepsOnly()) {
      parts.forEach(part -> shards.add(part.getShard()));
    }
    Hold terms = terms(state, query, request);
    List<Integer> keyspaces =
        query.keyspaces().stream().map(Keyspace::getIncarnation).distinct().toList();
    var search =
        new SnapshotPointSearch<>(
            calls,
            paused,
            shards,
            0,
            deadline,
            (point, readViews) -> holdViews(handle(parts, shards, terms, point), terms, readViews));
    return calls
        .tick(shards, deadline)
        .thenCompose(done -> search.run())
        .thenApply(handle -> handle.toBuilder().addAllKeyspaceIncarnations(keyspaces).build());
  }

  /** A node of release 4 would report a confirmation as done without passing it on. */
  private static Hold terms(ClusterState state, SnapshotQuery query, OperationRequest request) {
    Transact hold = request.operation().getTransact();
    return Hold.newBuilder()
        .setMillis(hold.getHoldMillis())
        .setProvisional(hold.getProvisional() && state.supports(Feature.PROVISIONAL_SNAPSHOTS))
        .setHoldId(hold.getHoldId())
        .setOwner(request.user())
        .addAllKeyspaces(query.keyspaces().stream().map(Keyspace::getName).distinct().toList())
        .build();
  }

  private SnapshotHandle handle(
      List<SnapshotHandle.Part> parts, Set<Integer> shards, Hold terms, SnapshotPoint point) {
    var handle = SnapshotHandle.newBuilder().setId(randomIds.getAsLong());
    for (SnapshotHandle.Part part : parts) {
      int shard = part.getShard();
      handle.addParts(part.toBuilder().setNode(shards.contains(shard) ? point.node(shard) : ""));
    }
    boolean outlastsTheWait = terms.getMillis() > ReadViewTable.PROVISIONAL_LIFETIME.toMillis();
    return handle.setProvisional(terms.getProvisional() && outlastsTheWait).build();
  }

  private CompletionStage<SnapshotHandle> holdViews(
      SnapshotHandle handle, Hold terms, ViewReader readViews) {
    Map<Integer, SliceRange> slices = heldSlices(handle);
    Hold.Builder hold = terms.toBuilder().setId(handle.getId());
    return ViewCalls.each(
            slices.keySet(),
            shard ->
                readViews.send(
                    shard, SnapshotCommand.newBuilder().setHold(hold.setSlices(slices.get(shard)))))
        .whenComplete((done, failure) -> {
          if (failure != null) {
            release(handle);
          }
        })
        .thenApply(done -> handle);
  }

  private static Map<Integer, SliceRange> heldSlices(SnapshotHandle handle) {
    Map<Integer, SliceRange> slices = new TreeMap<>();
    handle.getPartsList().stream()
        .filter(part -> !part.getNode().isEmpty())
        .forEach(part -> slices.put(part.getShard(), part.getSlices()));
    return slices;
  }

  /** Extends all views to their full lifetime, and returns a handle that needs no confirmation. */
  CompletionStage<SnapshotHandle> confirm(SnapshotHandle handle, long deadline) {
    ViewReader readViews = viewsOf(handle, deadline);
    return ViewCalls.each(
            handle.getProvisional() ? heldSlices(handle).keySet() : Set.of(),
            shard -> readViews.send(shard, SnapshotCommand.newBuilder().setKeep(true)))
        .thenApply(done -> handle.toBuilder().clearProvisional().build());
  }

  /** All rows of a held snapshot were validated when it was taken. */
  ViewReader viewsOf(SnapshotHandle handle, long deadline) {
    return (shard, command) ->
        calls.send(
            shard,
            command.setId(handle.getId()).setNode(SnapshotHandles.node(handle, shard)).build(),
            deadline);
  }

  /**
   * Releases a held snapshot on the reachable nodes, and later on the others. The stage never
   * fails.
   */
  CompletionStage<?> release(SnapshotHandle handle) {
    return ViewCalls.each(
        heldSlices(handle).keySet(),
        shard -> releases.release(shard, SnapshotHandles.node(handle, shard), handle.getId()));
  }

  /** Releases the provisional views that the leaders have for a hold id. The stage never fails. */
  CompletionStage<?> abandon(ShardLayout layout, OperationRequest request) {
    long holdId = request.operation().getTransact().getHoldId();
    var hold = Hold.newBuilder().setHoldId(holdId).setOwner(request.user());
    SnapshotCommand abandon = SnapshotCommand.newBuilder().setAbandon(hold).build();
    return ViewCalls.each(
        SnapshotHandles.parts(layout).stream().map(SnapshotHandle.Part::getShard).toList(),
        shard -> calls.release(shard, abandon));
  }
}

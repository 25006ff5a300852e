package io.capstan.server.coordinator.snapshot;

import io.capstan.limits.Limits;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotHandle;
import io.capstan.protocol.TransactSteps;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.ring.SliceRanges;
import io.capstan.server.coordinator.request.Queries;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.coordinator.strong.TransactionRequests;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RangeCheck;
import io.capstan.v1.Scan;
import io.capstan.v1.SliceRange;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The steps of a read-only transaction, divided among the shards of a snapshot. Immutable.
 *
 * @param keyspaces the keyspace of each step
 * @param keys the positions of the single-row steps, by shard
 * @param ranges the slices that each shard contributes to a range, by the position of its step
 */
record SnapshotQuery(
    List<Transact.Step> steps,
    List<Keyspace> keyspaces,
    Map<Integer, List<Integer>> keys,
    Map<Integer, Map<Integer, SliceRange>> ranges) {

  /** Divides the steps. {@code parts} are the shards of the keyspaces that are not pinned. */
  static SnapshotQuery of(
      ClusterState state,
      OperationHeader header,
      List<Transact.Step> steps,
      List<SnapshotHandle.Part> parts) {
    List<Keyspace> keyspaces =
        steps.stream().map(step -> TransactionRequests.resolve(state, header, step)).toList();
    List<SnapshotHandle.Part> initial = SnapshotHandles.parts(state.layout().initialShards());
    SnapshotQuery query = new SnapshotQuery(steps, keyspaces, new TreeMap<>(), new TreeMap<>());
    for (int position = 0; position < steps.size(); position++) {
      query.place(position, keyspaces.get(position).getPinned() ? initial : parts);
    }
    return query;
  }

  /** Returns the query of a plain scan or index query, which covers only the given part. */
  static SnapshotQuery ofScan(
      ClusterState state, OperationHeader header, Operation scan, Part part) {
    Transact.Step step = Scans.asTransaction(scan).getSteps(0);
    return new SnapshotQuery(
        List.of(step),
        List.of(TransactionRequests.resolve(state, header, step)),
        Map.of(),
        Map.of(0, Map.of(part.shard().getId(), part.slices())));
  }

  private void place(int position, List<SnapshotHandle.Part> parts) {
    Transact.Step step = steps.get(position);
    if (TransactSteps.isRange(step)) {
      SliceRange slices =
          step.hasQuery()
              ? ShardLayout.slicesOf(step.getQuery())
              : ShardLayout.slicesOf(keyspaces.get(position), range(position).getKeys());
      for (SnapshotHandle.Part part : parts) {
        SliceRange own = SliceRanges.intersection(part.getSlices(), slices);
        if (own.getCount() > 0) {
          ranges.computeIfAbsent(position, unused -> new TreeMap<>()).put(part.getShard(), own);
        }
      }
    } else {
      int slice = slice(position);
      for (SnapshotHandle.Part part : parts) {
        if (SliceRanges.contains(part.getSlices(), slice)) {
          keys.computeIfAbsent(part.getShard(), unused -> new ArrayList<>()).add(position);
        }
      }
    }
  }

  Set<Integer> shards() {
    Set<Integer> shards = new TreeSet<>(keys.keySet());
    ranges.values().forEach(parts -> shards.addAll(parts.keySet()));
    return shards;
  }

  private int slice(int position) {
    return ShardLayout.sliceOf(
        keyspaces.get(position).getHashTags(),
        TransactSteps.key(steps.get(position)).toByteArray());
  }

  SnapshotCommand.Key key(int position) {
    Transact.Step step = steps.get(position);
    Keyspace keyspace = keyspaces.get(position);
    return SnapshotCommand.Key.newBuilder()
        .setKeyspaceIncarnation(keyspace.getIncarnation())
        .setSlice(keyspace.getPinned() ? Steps.PINNED_SLICE : slice(position))
        .setKey(TransactSteps.key(step))
        .setOmitValue(step.hasCheck() && !step.getCheck().hasExpectedValue())
        .build();
  }

  /** Returns the read of a range step. A check needs one row more than it expects. */
  SnapshotCommand.Range range(int position) {
    Transact.Step step = steps.get(position);
    Keyspace keyspace = keyspaces.get(position);
    var range =
        SnapshotCommand.Range.newBuilder()
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setHashTags(keyspace.getHashTags())
            .setPinned(keyspace.getPinned());
    if (step.hasCheckRange()) {
      RangeCheck check = step.getCheckRange();
      return range
          .setKeys(KeyRanges.of(check.getPrefix(), check.getStart(), check.getEnd()))
          .setKeysOnly(true)
          .setRowsMax(check.getRowsCount() + 1)
          .setBytesMax(check.getSerializedSize() + 1)
          .build();
    }
    if (step.hasQuery()) {
      IndexQuery query = step.getQuery();
      return range
          .setQuery(query)
          .setIndex(Queries.index(keyspace, query))
          .setReverse(query.getReverse())
          .setKeysOnly(query.getKeysOnly())
          .setRowsMax(Scans.rowsMax(query.getLimit()))
          .setBytesMax(Limits.SCAN_BYTES_MAX)
          .build();
    }
    Scan scan = step.getScan().getScan();
    return range
        .setKeys(Scans.keys(scan))
        .setReverse(step.getScan().getReverse())
        .setKeysOnly(scan.getKeysOnly())
        .setRowsMax(Scans.rowsMax(scan.getLimit()))
        .setBytesMax(Limits.SCAN_BYTES_MAX)
        .build();
  }
}

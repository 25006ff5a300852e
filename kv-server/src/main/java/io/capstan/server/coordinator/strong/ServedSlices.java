package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.protocol.OperationTraits;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.ring.SliceRanges;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.SliceRange;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The check that a replica served a read's slices throughout the read (sharding.md R12). Rows of
 * any other slice may be incomplete or outdated.
 *
 * @param routed the shard and slices to which the metadata routed the read
 */
record ServedSlices(ShardLayout layout, Keyspace keyspace, Part routed, RowReader rows) {
  /** Reads rows, or throws UNAVAILABLE if the replica does not serve them before and afterward. */
  <T> T read(Operation operation, Supplier<T> reading) {
    OwnershipRecord before = rows.ownership();
    if (serves(before, operation)) {
      T result = reading.get();
      if (servedSince(before, operation)) {
        return result;
      }
    }
    throw migrating();
  }

  /** Throws UNAVAILABLE unless a snapshot with this record serves all routed slices. */
  void requireAll(AppliedRecord applied) {
    if (!servesAll(applied.hasOwnership() ? applied.getOwnership() : null)) {
      throw migrating();
    }
  }

  private CapstanException migrating() {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the rows are migrating to or from shard %d; try again".formatted(routed.shard().getId()));
  }

  /** Returns true if the replica has served the operation's rows since it had the given state. */
  boolean servedSince(@Nullable OwnershipRecord before, Operation operation) {
    OwnershipRecord after = rows.ownership();
    return serves(before, operation) && serves(after, operation) && isUninterrupted(before, after);
  }

  /** Returns a test for the keys of the routed slices. */
  Predicate<ByteString> keyFilter() {
    return SliceRanges.keyFilter(routed.slices(), keyspace.getHashTags());
  }

  /** Returns true if the replica has served all routed slices since it had the given state. */
  boolean servedAllSince(@Nullable OwnershipRecord before) {
    OwnershipRecord after = rows.ownership();
    return servesAll(before) && servesAll(after) && isUninterrupted(before, after);
  }

  /** Returns false if slices may have left and returned between two states. */
  private boolean isUninterrupted(
      @Nullable OwnershipRecord before, @Nullable OwnershipRecord after) {
    return ShardLayout.isPinned(keyspace)
        || after == null
        || after.getAcquired() <= (before == null ? 0 : before.getMigration());
  }

  private boolean servesAll(@Nullable OwnershipRecord state) {
    return (state == null && !layout.hasChanged())
        || ShardLayout.isPinned(keyspace)
        || SliceRanges.contains(served(state), routed.slices());
  }

  private boolean serves(@Nullable OwnershipRecord state, Operation operation) {
    return servesAll(state)
        || (!Scans.readsPage(operation)
            && OperationTraits.keys(operation).stream()
                .allMatch(SliceRanges.keyFilter(served(state), keyspace.getHashTags())));
  }

  private SliceRange served(@Nullable OwnershipRecord state) {
    return state == null ? layout.initialSlices(routed.shard().getId()) : state.getServed();
  }
}

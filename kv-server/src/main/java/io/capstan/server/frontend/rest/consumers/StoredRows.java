package io.capstan.server.frontend.rest.consumers;

import com.google.protobuf.ByteString;
import io.capstan.consumer.ConsumerCursors;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.consumer.EffectKeyspaces;
import io.capstan.consumer.FailedChange;
import io.capstan.v1.Check;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.ScanResult;
import io.capstan.v1.SliceRange;
import io.capstan.v1.Transact;
import io.capstan.watch.FeedBookmarks;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A consumer's rows as they were read, and the transactions that change them. Each transaction
 * compares the versions of the rows that it depends on, so stale rows only make it fail. Immutable.
 *
 * @param state empty if the consumer does not exist
 */
record StoredRows(
    ConsumerId id, Map<ByteString, ScanResult.Row> rows, Optional<ConsumerState> state) {
  static StoredRows of(ConsumerId id, Map<ByteString, ScanResult.Row> rows) {
    return new StoredRows(
        id,
        rows,
        ConsumerState.decode(
            id,
            rows.values().iterator(),
            row -> row.getKey().toByteArray(),
            row -> row.getValue().toByteArray()));
  }

  boolean isIntact() {
    return state.map(ConsumerState::isIntact).orElse(true);
  }

  /** Returns the version of a row, which is empty if the row is absent. */
  ByteString version(byte[] key) {
    return row(key).getVersion();
  }

  private ScanResult.Row row(byte[] key) {
    return rows.getOrDefault(ByteString.copyFrom(key), ScanResult.Row.getDefaultInstance());
  }

  /** Returns the first keyspaces that the consumer is known to write. */
  List<String> effects() {
    return rows.keySet().stream()
        .flatMap(key -> EffectKeyspaces.nameIn(id, key.toByteArray()).stream())
        .limit(PollPosition.EFFECTS_MAX)
        .toList();
  }

  /** Returns the steps that create the consumer, and remove shares that have lost their record. */
  List<Transact.Step> creation(ConsumerRecord record) {
    ByteString shares = ByteString.copyFrom(id.shareKey(""));
    return Stream.concat(
            Stream.of(replace(id.recordKey(), record.toByteString())),
            rows.keySet().stream().filter(key -> key.startsWith(shares)).map(StoreAccess::delete))
        .toList();
  }

  /**
   * Returns the steps that evict expired instances, release an instance's slices outside a target,
   * and claim the free ones inside. There are none if nothing would change.
   */
  List<Transact.Step> rebalance(String instance, SliceRange target) {
    ConsumerState seen = state.orElseThrow();
    List<Transact.Step> steps = new ArrayList<>();
    FeedBookmark own = seen.assignment(instance).share();
    FeedBookmark free = seen.record().getUnassigned();
    free = own.getCursorsCount() == 0 ? free : FeedBookmarks.update(free, own);
    for (String other : evictable(seen, instance)) {
      free = FeedBookmarks.update(free, seen.assignment(other).share());
      steps.add(replace(id.shareKey(other), ByteString.EMPTY));
      steps.add(replace(id.heartbeatKey(other), ByteString.EMPTY));
    }
    FeedBookmark share = FeedBookmarks.within(free, target);
    if (steps.isEmpty() && share.getCursorsList().equals(own.getCursorsList())) {
      return steps;
    }
    var record = seen.record().toBuilder().setUnassigned(ConsumerCursors.outside(free, target));
    steps.add(replace(id.recordKey(), record.build().toByteString()));
    steps.add(share(instance, share));
    return steps;
  }

  private static List<String> evictable(ConsumerState seen, String instance) {
    return seen.expired().stream()
        .filter(other -> !other.equals(instance))
        .limit(ConsumerState.EVICTIONS_MAX)
        .toList();
  }

  /** Returns the step that stores an instance's share. */
  Transact.Step share(String instance, FeedBookmark share) {
    return replace(
        id.shareKey(instance),
        share.getCursorsCount() == 0 ? ByteString.EMPTY : share.toByteString());
  }

  /** Returns the steps that delete the failures of changes that the consumer has passed. */
  List<Transact.Step> obsoleteFailures() {
    ConsumerState seen = state.orElseThrow();
    List<FailedChange> failing = seen.failing();
    return seen.recorded().stream()
        .filter(failed -> !failing.contains(failed))
        .map(FailedChange::slice)
        .distinct()
        .map(id::failureKey)
        .filter(key -> !version(key).isEmpty())
        .map(key -> replace(key, ByteString.EMPTY))
        .toList();
  }

  /** Returns the step that replaces a row if it is unchanged. An empty value stands for no row. */
  Transact.Step replace(byte[] key, ByteString value) {
    ByteString version = version(key);
    if (version.isEmpty() && value.isEmpty()) {
      var absent = Check.newBuilder().setKey(ByteString.copyFrom(key)).setAbsent(true);
      return Transact.Step.newBuilder().setCheck(absent).build();
    }
    CompareAndSet.Builder write = CompareAndSet.newBuilder().setKey(ByteString.copyFrom(key));
    write = version.isEmpty() ? write.setAbsent(true) : write.setVersion(version);
    return Transact.Step.newBuilder()
        .setCompareAndSet(value.isEmpty() ? write.setDelete(true) : write.setValue(value))
        .build();
  }
}

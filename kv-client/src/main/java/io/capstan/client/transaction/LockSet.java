package io.capstan.client.transaction;

import com.google.protobuf.ByteString;
import io.capstan.protocol.TransactSteps;
import io.capstan.v1.GetResult;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The reads and writes of an attempt, from which the next attempt's reservation is derived.
 *
 * <p>Only reads can conflict, so normally only they are reserved. One exception is a write into a
 * range that was read: ranges are shared, and this key is what makes two such transactions take
 * turns.
 */
record LockSet(
    Map<TransactionKey, GetResult> rows,
    List<TransactionRange> ranges,
    List<TransactionKey> written) {
  /** The identity of a key or range across attempts, between which a range's bounds may move. */
  record Name(String keyspace, ByteString keyOrPrefix) {
    static Name of(TransactionKey key) {
      return new Name(key.keyspace(), key.bytes());
    }

    static Name of(Transact.Step step) {
      return new Name(step.getKeyspace(), TransactSteps.key(step));
    }
  }

  /** Returns the names of everything that was read. */
  List<Name> names() {
    return Stream.concat(
            rows.keySet().stream().map(Name::of),
            ranges.stream().map(range -> new Name(range.keyspace(), range.prefix())))
        .toList();
  }

  /** Returns the part for which the caller must have the write role anyway. */
  LockSet inWrittenKeyspaces() {
    Set<String> keyspaces =
        written.stream().map(TransactionKey::keyspace).collect(Collectors.toSet());
    Map<TransactionKey, GetResult> kept = new LinkedHashMap<>(rows);
    kept.keySet().removeIf(key -> !keyspaces.contains(key.keyspace()));
    return new LockSet(
        kept,
        ranges.stream().filter(range -> keyspaces.contains(range.keyspace())).toList(),
        written);
  }

  /**
   * Adds the blind writes in the given keyspaces, for a reservation that blocks writes. Otherwise a
   * rival could lock one of them, and then wait for the reservation in a later shard.
   */
  LockSet withBlindWrites(List<String> keyspaces) {
    Map<TransactionKey, GetResult> all = new LinkedHashMap<>(rows);
    written.stream()
        .filter(key -> keyspaces.contains(key.keyspace()))
        .forEach(key -> all.putIfAbsent(key, GetResult.getDefaultInstance()));
    return new LockSet(all, ranges, written);
  }

  /** Returns the locking read, addressed to the shard in which it queues first. */
  Transact.Builder request(ToIntFunction<Transact.Step> shard) {
    List<Transact.Step> steps = new ArrayList<>();
    Stream.concat(
            rows.keySet().stream(),
            written.stream().filter(key -> ranges.stream().anyMatch(range -> range.contains(key))))
        .distinct()
        .forEach(key -> steps.add(key.get()));
    ranges.forEach(range -> steps.add(range.check(List.of())));
    steps.sort(Comparator.comparing(Transact.Step::hasCheckRange).thenComparingInt(shard));
    Transact.Builder request = Transact.newBuilder().addAllSteps(steps);
    Set<TransactionKey> exclusive = Set.copyOf(written);
    for (int i = 0; i < steps.size(); i++) {
      if (steps.get(i).hasGet() && exclusive.contains(TransactionKey.of(steps.get(i)))) {
        request.getReserveBuilder().addExclusive(i);
      }
    }
    return request;
  }
}

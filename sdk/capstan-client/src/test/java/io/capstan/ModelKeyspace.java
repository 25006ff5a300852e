package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.ModelInputs.Range;
import io.capstan.ModelRows.Row;
import io.capstan.client.Admin;
import io.capstan.server.testing.Await;
import io.capstan.v1.AlterKeyspaceRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A real keyspace and its model. Each method makes a random call to both, and compares them. */
final class ModelKeyspace {
  private static final long LAST_VALUE = Long.MIN_VALUE;

  final Keyspace<String, Long> real;
  final ModelRows model = new ModelRows();
  private final ModelInputs any;

  /** The latest version that was read of each key, and the number of changes before that read. */
  private final Map<String, Map.Entry<Version, Integer>> versions = new HashMap<>();

  private final Map<String, Integer> changesBeforeFeed = new HashMap<>();

  ModelKeyspace(Keyspace<String, Long> real, ModelInputs any) {
    this.real = real;
    this.any = any;
  }

  void put() {
    String key = any.key();
    long value = any.value();
    Duration ttl = any.ttl();
    versions.put(key, Map.entry(real.put(key, value, ttl), model.changes(key).size() + 1));
    model.put(key, value, ttl);
  }

  void putAll() {
    Map<String, Long> rows =
        any.keys().stream().collect(Collectors.toMap(k -> k, k -> any.value()));
    Duration ttl = any.ttl();
    assertEquals(Map.of(), real.putAll(rows, ttl).failed());
    rows.forEach((key, value) -> model.put(key, value, ttl));
  }

  void conditionalPut() {
    String key = any.key();
    long value = any.value();
    long expected = any.value();
    Duration ttl = any.ttl();
    Optional<Long> before = model.get(key);
    boolean applied =
        switch (any.random().nextInt(versions.containsKey(key) ? 5 : 3)) {
          case 0 -> check(before.isEmpty(), before, real.putIfAbsent(key, value, ttl));
          case 1 -> check(before.isPresent(), before, real.putIfPresent(key, value, ttl));
          case 2 ->
              check(
                  before.equals(Optional.of(expected)),
                  before,
                  real.replaceValue(key, expected, value, ttl));
          default -> replace(key, value, ttl);
        };
    if (applied) {
      model.put(key, value, ttl);
    }
  }

  private boolean replace(String key, long value, Duration ttl) {
    var seen = Objects.requireNonNull(versions.get(key));
    boolean unchanged = seen.getValue() == model.changes(key).size();
    return check(unchanged, model.get(key), real.replace(key, seen.getKey(), value, ttl));
  }

  private static boolean check(boolean holds, Optional<Long> before, Conditional<Long> result) {
    assertEquals(holds, result.applied());
    if (!holds) {
      assertEquals(before, result.present());
    }
    return holds;
  }

  void delete() {
    String key = any.key();
    Optional<Long> before = model.get(key);
    long expected = any.value();
    switch (any.random().nextInt(3)) {
      case 0 -> assertEquals(before.isPresent(), real.delete(key));
      case 1 -> assertEquals(before, real.getAndDelete(key));
      default -> {
        if (!check(before.equals(Optional.of(expected)), before, real.deleteValue(key, expected))) {
          return;
        }
      }
    }
    model.delete(key);
  }

  void deleteRange() {
    Range range = any.range();
    String start = range.start().isEmpty() ? "0" : range.start(); // one bound is required
    String end = range.end();
    List<Row> deleted = model.scan(range, false, Integer.MAX_VALUE);
    assertEquals(
        deleted.size(), end == null ? real.deletePrefix(start) : real.deleteRange(start, end));
    deleted.forEach(row -> model.delete(row.key()));
  }

  void getAndSet() {
    String key = any.key();
    long value = any.value();
    Duration ttl = any.ttl();
    assertEquals(model.get(key), real.getAndSet(key, value, ttl));
    model.put(key, value, ttl);
  }

  void touch() {
    String key = any.key();
    Duration ttl = any.ttl();
    assertEquals(model.get(key).isPresent(), real.touch(key, ttl));
    model.get(key).ifPresent(value -> model.put(key, value, ttl));
  }

  void expire() {
    String key = any.key();
    real.put(key, -1L, Duration.ofMillis(1));
    Await.until("the row expires", () -> !real.at(Level.STRONG).exists(key));
    model.put(key, -1, Duration.ZERO);
    model.delete(key);
  }

  void increment() {
    String key = any.key();
    long delta = any.value() - 1;
    Duration ttl = any.ttl();
    assertEquals(model.increment(key, delta, ttl), real.increment(key, delta, ttl));
  }

  void concurrentUpdates() {
    String key = any.key();
    Duration ttl = any.ttl();
    int calls = 1 + any.random().nextInt(8);
    List<Optional<Long>> results =
        together(calls, () -> real.async().update(key, n -> Optional.of(n.orElse(0L) + 1), ttl));
    assertEquals(
        LongStream.range(0, calls).mapToObj(i -> model.increment(key, 1, ttl)).toList(),
        results.stream().map(Optional::orElseThrow).sorted().toList());
  }

  /** Creates and deletes a row in turn, which leaves no trace if the calls share a write. */
  void concurrentToggles() {
    String key = any.key();
    int calls = 1 + any.random().nextInt(5);
    together(
        calls,
        () -> real.async().update(key, n -> n.isPresent() ? Optional.empty() : Optional.of(0L)));
    for (int i = 0; i < calls; i++) {
      if (!model.delete(key)) {
        model.put(key, 0, Duration.ZERO);
      }
    }
    entry(key);
  }

  void concurrentTouches() {
    String key = any.key();
    Duration ttl = any.ttl();
    for (Optional<Long> result : together(4, () -> real.async().getAndTouch(key, ttl))) {
      assertEquals(model.get(key), result);
      result.ifPresent(value -> model.put(key, value, ttl));
    }
  }

  private static <T> List<T> together(int calls, Supplier<CompletableFuture<T>> call) {
    return Stream.generate(call).limit(calls).toList().stream()
        .map(CompletableFuture::join)
        .toList();
  }

  void batch() {
    Batch<String, Long> batch = real.batch();
    ModelRows after = model.copy();
    boolean holds = true;
    for (String key :
        Stream.concat(Stream.of(any.key()), any.keys().stream()).distinct().toList()) {
      holds &= add(batch, after, key, any.value(), any.ttl());
    }
    assertEquals(holds, batch.commit().applied());
    if (holds) {
      model.commit(after);
    }
  }

  /** Adds a write to a batch, and returns whether its condition holds. */
  private boolean add(
      Batch<String, Long> batch, ModelRows after, String key, long n, Duration ttl) {
    boolean absent = after.get(key).isEmpty();
    int kind = any.random().nextInt(4);
    switch (kind) {
      case 0 -> batch.delete(key);
      case 1 -> batch.increment(key, n, ttl);
      case 2 -> batch.putIfAbsent(key, n, ttl);
      default -> batch.put(key, n, ttl);
    }
    switch (kind) {
      case 0 -> after.delete(key);
      case 1 -> after.increment(key, n, ttl);
      default -> after.put(key, n, ttl);
    }
    return kind != 2 || absent;
  }

  void get() {
    entry(any.key());
    List<String> keys = any.keys();
    assertEquals(model.getAll(keys), atAnyLevel().getAll(keys));
  }

  private void entry(String key) {
    Optional<Entry<String, Long>> found = atAnyLevel().entry(key);
    assertEquals(model.row(key), found.map(Row::of));
    found.ifPresent(row -> versions.put(key, Map.entry(row.version(), model.changes(key).size())));
  }

  private Keyspace<String, Long> atAnyLevel() {
    return real.at(any.oneOf(List.of(Level.STRONG, Level.SESSION)));
  }

  void scan() {
    Range range = any.range();
    compare(range, range.in(atAnyLevel()), model);
  }

  /** Reads a range as a stream and in pages. */
  void compare(Range range, RowRange<String, Long> rows, ModelRows state) {
    List<Row> expected = state.scan(range, range.reverse(), Integer.MAX_VALUE);
    assertEquals(expected, rows.entries().map(Row::of).toList(), range::toString);
    int size = any.limit();
    RowPage<String> page = rows.keyPage(size);
    List<String> keys = new ArrayList<>(page.items());
    while (page.next().isPresent()) {
      page = rows.from(page.next().get()).keyPage(size);
      keys.addAll(page.items());
    }
    assertEquals(expected.stream().map(Row::key).toList(), keys, range::toString);
  }

  /** Turns the feed on through another client, so that this one's description is outdated. */
  void startFeed(Admin operator) {
    // Two earlier changes could otherwise be events or not: the removal of an expired row, and the
    // write of a committed transaction that its shard has yet to resolve. A put follows both.
    for (String key : ModelInputs.KEYS) {
      if (!model.changes(key).isEmpty()) {
        Row row = model.row(key).orElse(new Row(key, 0, 0));
        real.put(key, row.value(), Duration.ofDays(row.ttlDays()));
        model.put(key, row.value(), Duration.ofDays(row.ttlDays()));
      }
      changesBeforeFeed.put(key, model.changes(key).size());
    }
    var change = AlterKeyspaceRequest.newBuilder().setName(real.name());
    Await.result(operator.alterKeyspace(change.setFeedRetentionMillis(3_600_000).build()));
  }

  /** Checks that the feed has exactly the model's changes, up to a last write of each key. */
  void compareFeed() {
    ModelInputs.KEYS.forEach(key -> real.put(key, LAST_VALUE));
    ModelRows delivered = new ModelRows();
    try (WatchCursor<String, Long> feed = real.watch().fromOldest().open()) {
      for (int left = ModelInputs.KEYS.size(); left > 0; ) {
        Change<String, Long> change = feed.poll(Await.LONGEST).orElseThrow();
        if (change.value().equals(Optional.of(LAST_VALUE))) {
          left--;
        } else {
          delivered.changes(change.key()).add(change.value());
        }
      }
    }
    for (String key : ModelInputs.KEYS) {
      var expected = model.changes(key).stream().skip(changesBeforeFeed.getOrDefault(key, 0));
      assertEquals(expected.toList(), delivered.changes(key), "the feed's changes of " + key);
    }
  }
}

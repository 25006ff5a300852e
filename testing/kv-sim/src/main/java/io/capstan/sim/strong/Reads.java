package io.capstan.sim.strong;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Level;
import io.capstan.client.Receipt;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.Scanner;
import io.capstan.client.Snapshot;
import io.capstan.client.Value;
import io.capstan.runtime.Timers;
import io.capstan.sim.strong.model.Action;
import io.capstan.sim.strong.model.Call;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Key;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The reads of one request, and their checks. Weaker levels read no counters, because a shard may
 * resolve increments in another order than they committed in.
 */
final class Reads {
  private final Application application;
  private final StrongRun run;
  private final RandomGenerator random;

  Reads(Application application, RandomGenerator random) {
    this.application = application;
    this.run = application.run;
    this.random = random;
  }

  CompletionStage<Void> any(Level level) {
    Keys registers = run.keys.registers().inOneKeyspace(random);
    return switch (random.nextInt(4)) {
      case 0 -> scan(level);
      case 1 -> multiGet(registers.some(6, random), level);
      default ->
          Application.sequentially(
              registers.some(3, random), key -> get(key, level).thenRun(() -> {}));
    };
  }

  CompletionStage<Action.Read> get(Key key, Level level) {
    Call call = application.begin();
    return keyspace(key.keyspace(), level)
        .get(key.bytes())
        .thenApply(answer -> {
          Action.Read read = read(key, answer.value());
          check(call, level, List.of(read));
          if (level.equals(Level.SESSION)) {
            application.session.get(call, read);
          }
          return read;
        });
  }

  /** Sends STRONG gets together, so that those for one node are packed. */
  CompletionStage<Void> parallelGets() {
    return Application.allOf(
        run.keys.inOneKeyspace(random).some(3, random).stream()
            .map(key -> get(key, Level.STRONG))
            .toList());
  }

  /** Sends SESSION gets together with those of a new session, so that a pack has several floors. */
  CompletionStage<Void> parallelSessionGets() {
    Reads newcomer = new Reads(application.sharingClient(run.plan.clients()), random);
    List<CompletionStage<?>> gets = new ArrayList<>();
    for (Key key : run.keys.registers().inOneKeyspace(random).some(6, random)) {
      gets.add(newcomer.concurrentGet(key));
      gets.add(concurrentGet(key));
    }
    return Application.allOf(gets);
  }

  /** Reads at level SESSION, without ordering the session's gets of other keys. */
  private CompletionStage<Void> concurrentGet(Key key) {
    Call call = application.begin();
    return keyspace(key.keyspace(), Level.SESSION)
        .get(key.bytes())
        .thenAccept(answer -> check(call, Level.SESSION, List.of(read(key, answer.value()))));
  }

  CompletionStage<Void> multiGet(List<Key> keys, Level level) {
    Call call = application.begin();
    return keyspace(keys.get(0).keyspace(), level)
        .batchGet(Keys.bytes(keys))
        .thenAccept(answer -> check(call, level, reads(keys, answer.value())));
  }

  /** Checks a BOUNDED read against its bound, and against the one in a near cache's receipt. */
  CompletionStage<Void> bounded(List<Key> keys, Duration bound, boolean withReceipt) {
    Call call = application.begin();
    return application
        .keyspace(keys.get(0).keyspace())
        .with(RequestOptions.DEFAULT.withLevel(Level.bounded(bound)).withReceipt(withReceipt))
        .batchGet(Keys.bytes(keys))
        .thenAccept(answer -> {
          run.verdict.count(Count.BOUNDED_READS);
          Duration claimed =
              answer
                  .receipt()
                  .filter(Receipt::fromCache)
                  .map(hit -> Duration.ofMillis(hit.served().getStalenessBoundMillis()))
                  .orElse(bound);
          run.verdict.require(
              claimed.compareTo(bound) <= 0, () -> "a receipt exceeds the bound of " + call);
          reads(keys, answer.value())
              .forEach(read -> run.history.observedWithin(bound, claimed, call, read));
        });
  }

  CompletionStage<Void> scan(Level level) {
    Keys allowed = level.equals(Level.STRONG) ? run.keys : run.keys.registers();
    KeyInterval interval = KeyInterval.around(allowed.one(random), run.keys, random).varied(random);
    Call call = application.begin();
    return keyspace(interval.keyspace(), level)
        .scan(interval.range())
        .nextPage()
        .thenAccept(page -> {
          List<Action.Read> reads = interval.reads(page.rows(), page.last(), run.verdict);
          if (run.plan.isUpgraded()) {
            check(call, level, reads);
          } else {
            reads.forEach(read -> check(call, level, List.of(read)));
          }
        });
  }

  /** Reads all rows of a keyspace, which fit in one page, without checking them. */
  CompletionStage<List<Action.Read>> scanAll(String keyspace) {
    KeyInterval interval = KeyInterval.whole(keyspace, run.allKeys);
    return keyspace(keyspace, Level.STRONG)
        .scan(interval.range())
        .nextPage()
        .thenApply(page -> interval.reads(page.rows(), page.last(), run.verdict));
  }

  /** Reads both keyspaces slowly. All rows together must fit one state during the opening call. */
  CompletionStage<Void> heldSnapshot() {
    Call call = application.begin();
    return Snapshot.openAsync(
            Duration.ofMillis(random.nextInt(200, 8_000)),
            Keys.KEYSPACES.stream().map(application::keyspace).toList())
        .thenCompose(snapshot -> {
          int openedAt = run.history.position();
          long openedNanos = run.events.nowNanos();
          return Application.sequentially(
                  Keys.KEYSPACES,
                  name ->
                      scanHeld(snapshot, name)
                          .thenAccept(reads -> {
                            call.actions().addAll(reads);
                            run.history.observed(call, call.actions(), openedAt, openedNanos);
                          }))
              .thenCompose(
                  read -> random.nextBoolean() ? snapshot.closeAsync() : Application.done());
        });
  }

  private CompletionStage<List<Action.Read>> scanHeld(Snapshot snapshot, String keyspace) {
    KeyInterval interval = KeyInterval.whole(keyspace, run.allKeys).varied(random);
    List<Row> rows = new ArrayList<>();
    return readPages(
            snapshot.scanner(
                application.keyspace(keyspace),
                interval.range().pageRows(random.nextInt(2, 8)),
                null),
            rows)
        .thenApply(done -> interval.reads(rows, true, run.verdict));
  }

  private CompletionStage<Void> readPages(Scanner scanner, List<Row> rows) {
    return Timers.on(application.process)
        .delay(Duration.ofMillis(random.nextInt(40)))
        .thenCompose(due -> scanner.nextPage())
        .thenCompose(page -> {
          run.verdict.count(Count.HELD_SNAPSHOT_PAGES);
          rows.addAll(page.rows());
          return page.last() ? Application.done() : readPages(scanner, rows);
        });
  }

  /** Reads the rows of a write of unknown outcome twice, as an application would to learn it. */
  CompletionStage<Void> inDoubt(Call write) {
    List<Key> keys = new Keys(write.writtenKeys()).registers().all();
    List<Action.Read> reads = new ArrayList<>();
    return Application.sequentially(
        Collections.nCopies(2, keys).stream().flatMap(List::stream).toList(),
        key ->
            get(key, Level.SESSION)
                .thenAccept(read -> {
                  run.verdict.count(Count.READS_IN_DOUBT);
                  reads.add(read);
                  application.session.readInDoubt(write, reads);
                }));
  }

  private void check(Call call, Level level, List<Action.Read> reads) {
    call.actions().addAll(reads);
    if (level.equals(Level.EVENTUAL)) {
      run.verdict.count(Count.EVENTUAL_READS);
      reads.forEach(read -> run.history.observedSince(0, call, read));
      return;
    }
    if (level.equals(Level.STRONG)) {
      run.verdict.count(reads.size() == 1 ? Count.STRONG_GETS : Count.SNAPSHOT_READS);
      run.history.observed(call, reads);
    } else {
      run.verdict.count(Count.SESSION_READS);
    }
    application.session.read(call, reads);
  }

  private List<Action.Read> reads(List<Key> keys, List<Optional<Value>> rows) {
    return IntStream.range(0, keys.size()).mapToObj(i -> read(keys.get(i), rows.get(i))).toList();
  }

  private Action.Read read(Key key, Optional<Value> row) {
    if (row.isEmpty()) {
      return new Action.Read(key, null);
    }
    String value = new String(row.get().bytes(), UTF_8);
    if (run.plan.isUpgraded() && !key.isCounter() && !run.history.wasTouched(key, value)) {
      row.get()
          .expiresAt()
          .ifPresent(expiry -> run.history.expiries().reported(Call.writerOf(value), expiry));
    }
    return new Action.Read(key, value);
  }

  private AsyncKeyspace keyspace(String name, Level level) {
    return application.keyspace(name).with(RequestOptions.DEFAULT.withLevel(level));
  }
}

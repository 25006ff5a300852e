package io.capstan.server.core.transaction;

import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.transaction.Plans.bounded;
import static io.capstan.server.core.transaction.Plans.step;
import static io.capstan.server.core.transaction.TestShard.kind;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Bounds;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Effect;
import io.capstan.server.core.IntentEffects;
import io.capstan.server.core.Row;
import io.capstan.server.core.ShardTime;
import io.capstan.version.LogVersion;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random concurrent transactions on real shards, compared with their serial execution in the order
 * of their decisions. Commands share entries, prepares are repeated, and replicas restart.
 */
class SerialOracleTest {
  private static final int SHARDS = 3;

  @Test
  void transactionsMatchTheSerialExecution() {
    run(4);
  }

  @Tag("slow")
  @Test
  void manySeedsMatchTheSerialExecution() {
    run(300);
  }

  private static void run(int seeds) {
    Set<String> seen = new HashSet<>();
    for (int seed = 0; seed < seeds; seed++) {
      try {
        new Model(seed, seen).run();
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
    assertTrue(
        seen.containsAll(
            List.of("applied", "failed", "conflict", "escalate", "range", "several sums")),
        seen::toString);
  }

  /**
   * An attempt, with the values that its client read. Keys start with the number of their shard.
   */
  private static final class Attempt {
    final Map<Integer, WriteOutcome> replies = new HashMap<>();
    final SortedMap<String, Long> read;
    CommitRun run;

    Attempt(CommitRun run, SortedMap<String, Long> read) {
      this.run = run;
      this.read = new TreeMap<>(read);
    }
  }

  private record Message(Command command, @Nullable Attempt sender) {}

  private static final class Model {
    private final Random random;
    private final Set<String> seen;
    // Odd seeds count in large units, so that sums overflow.
    private final long unit;
    private final List<TestShard> shards = Stream.generate(TestShard::new).limit(SHARDS).toList();
    private final List<List<Message>> network =
        Stream.<List<Message>>generate(ArrayList::new).limit(SHARDS).toList();
    private final SortedMap<String, Long> oracle = new TreeMap<>();
    private final Map<String, ByteString> valueOfVersion = new HashMap<>();
    private final Map<String, Long> latestVersion = new HashMap<>();
    private final SortedMap<String, Row> snapshot = new TreeMap<>();

    Model(int seed, Set<String> seen) {
      this.random = new Random(seed);
      this.seen = seen;
      this.unit = seed % 2 == 0 ? 1 : 1L << 60;
    }

    void run() {
      for (int round = 0; round < 500; round++) {
        int shard = random.nextInt(SHARDS);
        begin(round, shard);
        disturb(shard);
        deliver(random.nextInt(SHARDS));
        readSnapshot();
      }
    }

    private void begin(int nonce, int primary) {
      SortedMap<Integer, List<TransactionStep>> parts = new TreeMap<>();
      int position = 0;
      for (int shard = 0; shard < SHARDS; shard++) {
        List<TransactionStep> steps = new ArrayList<>();
        if (random.nextInt(15) == 0) {
          steps.add(
              Plans.range(KeyRanges.ALL, in(snapshot, shard)).toBuilder()
                  .setPosition(position++)
                  .build());
        }
        if (shard == primary || random.nextBoolean()) {
          steps.add(randomWrite(shard).toBuilder().setPosition(position++).build());
        }
        if (!steps.isEmpty()) {
          parts.put(shard, steps);
        }
      }
      var id =
          AttemptId.newBuilder()
              .setPrimary(primary)
              .setNonce(nonce)
              .setBegun(Math.max(0, shards.get(primary).replica.index()));
      Plan plan = new Plan(primary, Command.getDefaultInstance(), parts);
      send(new Attempt(CommitRun.start(id.build(), plan, random.nextBoolean()), oracle));
    }

    private TransactionStep randomWrite(int shard) {
      String key = shard + (random.nextInt(4) == 0 ? "cold" : "hot");
      Row row = snapshot.get(key);
      String value = Long.toString(unit * random.nextInt(6));
      Bounds.Builder bounds =
          random.nextBoolean() ? Bounds.newBuilder().setMin(0) : Bounds.newBuilder();
      return switch (random.nextInt(16)) {
        case 0 -> step(put(key, value));
        case 1 ->
            step(
                row == null
                    ? Commands.putIfAbsent(key, value)
                    : Commands.putIfVersion(
                        key, ByteString.copyFrom(row.version().toBytes()), value));
        default ->
            bounded(
                key,
                unit * random.nextInt(-2, 3),
                random.nextBoolean() ? bounds.setMax(6 * unit) : bounds);
      };
    }

    private void disturb(int shard) {
      switch (random.nextInt(30)) {
        case 0 -> shards.get(shard).restart();
        case 1 ->
            network
                .get(shard)
                .add(new Message(Commands.deleteRangeIn(KEYSPACE, DeleteRange.newBuilder()), null));
        case 2, 3 ->
            shards.get(shard).intents().stream()
                .map(Intent::getAttempt)
                .min(Comparator.comparingLong(AttemptId::getNonce))
                .ifPresent(oldest -> send(new Attempt(CommitRun.recover(oldest, shard), oracle)));
        default -> {}
      }
    }

    private void send(Attempt attempt) {
      while (attempt.run.stage() != CommitRun.Stage.DONE && attempt.run.commands().isEmpty()) {
        attempt.run = attempt.run.next(Map.of());
      }
      attempt
          .run
          .commands()
          .forEach((shard, command) -> network.get(shard).add(new Message(command, attempt)));
    }

    private void deliver(int shard) {
      List<Message> queue = network.get(shard);
      Collections.shuffle(queue, random);
      List<Message> taken = queue.subList(random.nextInt(queue.size() / 2 + 1), queue.size());
      List<Message> entry = List.copyOf(taken);
      taken.clear();
      List<WriteOutcome> outcomes =
          shards.get(shard).entry(entry.stream().map(Message::command).toList());
      for (int i = 0; i < entry.size(); i++) {
        receive(shard, entry.get(i), outcomes.get(i));
      }
    }

    private void receive(int shard, Message message, WriteOutcome outcome) {
      seen.add(kind(outcome));
      TransactionCommand command = message.command.getTransaction();
      if (message.command.hasDeleteRange() && outcome.getApplied()) {
        in(oracle, shard).clear();
      }
      if (Steps.failedOnRows(outcome)
          && command.getStepsCount() == 1
          && command.getSteps(0).hasBounds()) {
        assertNull(sum(command.getSteps(0)), "a bound failed although it holds");
      }
      Attempt attempt = message.sender;
      if (attempt == null) {
        return;
      }
      if (command.hasDecide() && outcome.getApplied()) {
        attempt
            .run
            .plan()
            .stepsByShard()
            .forEach((id, steps) -> steps.forEach(step -> commit(id, step, attempt.read)));
      } else if (command.hasPrepare() && random.nextInt(50) == 0) {
        network.get(shard).add(new Message(message.command, null));
      }
      attempt.replies.put(shard, outcome);
      if (attempt.replies.size() == attempt.run.commands().size()) {
        attempt.run = attempt.run.next(attempt.replies);
        attempt.replies.clear();
        send(attempt);
      }
    }

    private void commit(int shard, TransactionStep step, SortedMap<String, Long> read) {
      Write write = step.getWrite();
      String key = write.getKey().toStringUtf8();
      if (step.hasRange()) {
        seen.add("range");
        assertEquals(in(read, shard), in(oracle, shard), "a range has changed");
      } else if (step.hasBounds()) {
        assertTrue(sum(step) != null, "a sum is out of bounds");
        oracle.put(key, sum(step));
      } else if (write.hasPut()) {
        oracle.put(key, number(write.getPut()));
      } else {
        assertEquals(
            read.get(key),
            oracle.put(key, number(write.getCompareAndSet().getValue())),
            "an update was lost");
      }
    }

    /** Returns the sum in the serial execution, or null if it is not allowed. */
    private @Nullable Long sum(TransactionStep step) {
      long before = oracle.getOrDefault(step.getWrite().getKey().toStringUtf8(), 0L);
      BigInteger sum =
          BigInteger.valueOf(before).add(BigInteger.valueOf(step.getWrite().getIncrement()));
      Bounds bounds = step.getBounds();
      boolean allowed =
          sum.bitLength() < Long.SIZE
              && (!bounds.hasMin() || sum.longValue() >= bounds.getMin())
              && (!bounds.hasMax() || sum.longValue() <= bounds.getMax());
      return allowed ? sum.longValue() : null;
    }

    private void readSnapshot() {
      snapshot.clear();
      shards.forEach(shard -> snapshot.putAll(shard.rows("")));
      checkVersions("stored ");
      IntStream.range(0, SHARDS).forEach(this::overlayCommitted);
      checkVersions("read ");
      assertEquals(oracle.keySet(), snapshot.keySet());
      snapshot.forEach((key, row) -> assertEquals(oracle.get(key), number(row.payload()), key));
    }

    private void overlayCommitted(int shard) {
      Set<String> changed = new HashSet<>();
      for (Intent intent : shards.get(shard).intents()) {
        var primary = shards.get(intent.getAttempt().getPrimary()).replica.applier.transactions();
        CommitRecord commit = CommitModel.commitOf(intent, shard, primary).orElse(null);
        for (Intent.Lock lock : intent.getLocksList()) {
          String key = lock.getKey().toStringUtf8();
          if (commit != null
              && IntentEffects.of(lock, snapshot.get(key), commit, ShardTime.ZERO)
                  instanceof Effect.Store store) {
            snapshot.put(key, store.row());
            seen.add(changed.add(key) ? "overlay" : "several sums");
          }
        }
      }
    }

    private void checkVersions(String view) {
      snapshot.forEach((key, row) -> {
        long version = ((LogVersion) row.version()).number();
        assertEquals(
            valueOfVersion.computeIfAbsent(key + version, unused -> row.payload()),
            row.payload(),
            "a version has two values");
        assertEquals(
            version,
            latestVersion.merge(view + key, version, Math::max),
            "a version has decreased");
      });
    }

    private static <T> SortedMap<String, T> in(SortedMap<String, T> rows, int shard) {
      return rows.subMap(Integer.toString(shard), Integer.toString(shard + 1));
    }

    private static long number(ByteString value) {
      return Long.parseLong(value.toStringUtf8());
    }
  }
}

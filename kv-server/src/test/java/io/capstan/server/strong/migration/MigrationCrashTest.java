package io.capstan.server.strong.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardChange;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Row;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The real driver and shards under writes, with a crash before and after every step. */
class MigrationCrashTest {
  private static final SliceRange SLICES = SliceRanges.between(64, 128);

  private static final class Crash extends RuntimeException {}

  @Test
  void aSplitResumesAfterACrashAtAnyStep() {
    aCrashAtAnyStepResumesOrRollsBack(2, false);
  }

  /** Shard 1 has rows and sessions of its own, and shard 2 is new. */
  @ParameterizedTest
  @Tag("slow")
  @CsvSource({"1,false", "1,true", "2,true"})
  void aCrashAtAnyStepResumesOrRollsBack(int target, boolean cancel) {
    everyCrashPointIsSafe(9, true, target, cancel);
  }

  @Test
  void aNewLeaderContinuesASplitFromAnyStep() {
    everyCrashPointIsSafe(Feature.LATEST_FORMAT, false, 2, false);
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({"10,false,1,false", "10,false,1,true", "10,true,1,false", "10,true,2,true"})
  void everyCrashPointIsSafe(int format, boolean restart, int target, boolean cancel) {
    int point = 1;
    while (crashesAt(point, format, restart, target, cancel)) {
      point++;
    }
    assertTrue(point > 20, "only " + point + " crash points");
  }

  private static boolean crashesAt(
      int point, int format, boolean restart, int target, boolean cancel) {
    MemoryCluster cluster = new MemoryCluster(2, format);
    Writer writer = new Writer(cluster, point);
    AtomicInteger steps = new AtomicInteger();
    cluster.betweenSteps =
        () -> {
          writer.writeSome();
          if (steps.incrementAndGet() == point) {
            throw new Crash();
          }
        };
    try {
      cluster.migrate(0, target, SLICES);
      writer.verify();
      return false;
    } catch (Crash crash) {
      if (restart) {
        cluster.restart();
      }
    }
    if (cancel) {
      cluster.propose(ShardChange.newBuilder().setCancel(true).build());
    }
    cluster.drive();
    writer.verify();
    if (cluster.latest().shard(0).getSlices() == 64) {
      cluster.migrate(target, 0, SLICES);
      writer.verify();
    }
    return true;
  }

  /** A client that increments and deletes counters, and remembers every acknowledged write. */
  private static final class Writer {
    private static final int KEYS = 24;

    private final MemoryCluster cluster;
    private final Random random;
    private final Map<String, Long> counters = new HashMap<>();
    private final Map<String, Long> versions = new HashMap<>();
    private final Map<Command, WriteOutcome> acknowledged = new LinkedHashMap<>();

    Writer(MemoryCluster cluster, long seed) {
      this.cluster = cluster;
      this.random = new Random(seed);
    }

    void writeSome() {
      for (int i = 0; i < 5; i++) {
        write("k" + random.nextInt(KEYS), random.nextInt(4) == 0);
      }
    }

    private void write(String key, boolean delete) {
      Command command =
          identified(
              key,
              Commands.in(
                  MemoryCluster.KEYSPACE,
                  delete ? Commands.delete(key) : Commands.increment(key, 1)));
      WriteOutcome outcome = send(command);
      if (outcome.getError() == Failure.UNAVAILABLE.proto()) {
        assertTrue(
            SliceRanges.keyFilter(SLICES, false).test(Commands.text(key)), "another slice paused");
        return;
      }
      counters.put(key, delete ? 0 : counters.getOrDefault(key, 0L) + 1);
      assertEquals(counters.get(key), outcome.getNumber());
      long version = ((LogVersion) Version.parse(outcome.getVersion().toByteArray())).number();
      assertTrue(version > versions.getOrDefault(key, 0L), "a version went backward");
      versions.put(key, version);
      acknowledged.put(command, outcome);
    }

    private Command identified(String key, Command command) {
      if (random.nextBoolean()) {
        var keyed = command.toBuilder();
        keyed
            .getIdempotencyBuilder()
            .setId(Commands.text("id" + random.nextLong()))
            .setRetentionMillis(1000)
            .setSlice(Token.sliceOf(key.getBytes(UTF_8)));
        return keyed.build();
      }
      int owner = cluster.ownerOf(key);
      long session = cluster.apply(owner, Commands.openSession()).getNumber();
      return Commands.by(session, 1, 1, command).toBuilder().setSessionShard(owner).build();
    }

    private WriteOutcome send(Command command) {
      int owner = cluster.ownerOf(command.getWrite().getKey().toStringUtf8());
      return cluster.apply(
          owner,
          command.getSessionShard() == owner
              ? command.toBuilder().clearSessionShard().build()
              : command);
    }

    /** Retries every write, and expects each row in its owner and nowhere else. */
    void verify() {
      assertEquals(List.of(), cluster.latest().migrations());
      acknowledged.forEach((command, outcome) -> assertEquals(outcome, send(command)));
      for (Shard shard : cluster.latest().shards()) {
        counters.forEach((key, count) -> {
          Row row = cluster.stored(shard.getId(), MemoryCluster.KEYSPACE, key);
          long stored = row == null ? 0 : Long.parseLong(row.payload().toStringUtf8());
          assertEquals(shard.getId() == cluster.ownerOf(key) ? count : 0, stored, key);
        });
      }
    }
  }
}

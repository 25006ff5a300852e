package io.capstan.server.strong.raft.host;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.strong.log.RaftSettings;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.server.storage.StorageImplUtils;
import org.apache.ratis.util.ConcurrentUtils;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The safety-critical Ratis settings, checked by their property names. */
class RatisPropertiesTest {
  private static final RaftSettings SETTINGS = RaftSettings.defaults();

  private final RaftProperties properties = RatisProperties.of(SETTINGS, Path.of("raft"));

  /** A setting that must be explicit, so that a changed Ratis default cannot affect it. */
  private record Explicit(String key, @Nullable String value, String why) {}

  @Test
  void safetyCriticalSettingsAreExplicit() {
    Stream<Explicit> explicit =
        Stream.of(
            new Explicit(
                "raft.server.log.unsafe-flush.enabled",
                "false",
                "an entry would be acknowledged before its fsync"),
            new Explicit(
                "raft.server.log.async-flush.enabled",
                "false",
                "what is written while an fsync runs would count as on disk, and so would a failed one"),
            new Explicit("raft.server.log.use.memory", null, "the log would not be on disk at all"),
            new Explicit(
                "raft.server.log.append-entries.compose.enabled",
                "false",
                "R3: an append would return before its entries are in the log"),
            new Explicit(
                "raft.server.log.corruption.policy",
                "EXCEPTION",
                "acknowledged entries after a corrupt one would be silently dropped"),
            new Explicit(
                "raft.server.read.option", "DEFAULT", "R1: its ReadIndex serves a deposed leader"),
            new Explicit(
                "raft.server.read.leader.lease.enabled",
                "false",
                "R11: voters can elect inside a live lease"),
            new Explicit(
                "raft.server.leaderelection.pre-vote",
                "true",
                "R11: a node that comes back must not depose a working leader"),
            new Explicit(
                "raft.server.snapshot.auto.trigger.enabled",
                "false",
                "entries that other replicas need would be purged"),
            new Explicit(
                "raft.server.snapshot.trigger-when-stop.enabled",
                "false",
                "entries that other replicas need would be purged"),
            new Explicit(
                "raft.server.log.purge.preservation.log.num",
                "1",
                "without its last entry a voter considers a stale candidate up to date"),
            new Explicit(
                "raft.server.log.appender.install.snapshot.enabled",
                "false",
                "leaders would send snapshot files, which do not exist"));
    assertAll(explicit.map(each -> () -> assertExplicit(each)));
  }

  private void assertExplicit(Explicit explicit) {
    String why = explicit.key() + ": " + explicit.why();
    if (explicit.value() == null) {
      assertNull(properties.get(explicit.key()), why);
    } else {
      assertEquals(explicit.value(), properties.get(explicit.key()), why);
    }
  }

  @Test
  void aLeaderThatStepsDownWaitsTwoElectionTimeouts() {
    TimeDuration wait = RaftServerConfigKeys.LeaderElection.leaderStepDownWaitTime(properties);
    assertEquals(
        SETTINGS.elections().max().multipliedBy(2).toMillis(),
        wait.toLong(TimeUnit.MILLISECONDS),
        "a follower notices the silence in its first or its second sleep");
  }

  @Test
  void theLargestEntryFitsEveryBufferThatItPasses() {
    int entry = SETTINGS.log().entryBytesMax();
    assertTrue(bytes("raft.server.log.write.buffer.size") >= entry + 8);
    assertEquals(entry, bytes("raft.server.log.appender.buffer.byte-limit"));
  }

  private long bytes(String key) {
    String value = properties.get(key);
    assertFalse(value == null, key);
    return SizeInBytes.valueOf(value).getSize();
  }

  /** Listing can fail when the process has run out of file descriptors. */
  @Test
  void aGroupWhoseFilesCannotBeListedIsNotReformatted(@TempDir Path directory) {
    RaftProperties unlisted = RatisProperties.of(SETTINGS, directory.resolve("gone"));
    IOException refusal =
        assertThrows(
            IOException.class,
            () -> StorageImplUtils.initRaftStorage("group", StartupOption.RECOVER, unlisted));
    assertTrue(refusal.toString().contains("not found"), refusal::toString);
  }

  @Test
  void aGroupAnswersFourAdministrativeRequestsAtOnce() {
    assertRunsFourAtOnce(
        RaftServerConfigKeys.ThreadPool.clientCached(properties),
        RaftServerConfigKeys.ThreadPool.clientSize(properties));
  }

  private static void assertRunsFourAtOnce(boolean cached, int size) {
    ExecutorService pool = ConcurrentUtils.newThreadPoolWithMax(cached, size, "test");
    try {
      CountDownLatch running = new CountDownLatch(4);
      for (int i = 0; i < 4; i++) {
        pool.execute(() -> {
          running.countDown();
          awaitAll(running);
        });
      }
      Await.until("all four run", () -> running.getCount() == 0);
    } finally {
      pool.shutdownNow();
    }
  }

  private static void awaitAll(CountDownLatch running) {
    try {
      running.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}

package io.capstan.client.shell.data;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.error.Failure;
import io.capstan.v1.Outcome;
import io.capstan.v1.Transact;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kv scan} and {@code kv export} with a snapshot, against a scripted node. */
final class SnapshotFlagsTest {
  private static final ByteString ID = ByteString.copyFromUtf8("held");

  @TempDir private Path directory;
  private FakeCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = FakeCluster.overTcp(1);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void anExportWhoseSnapshotExpiresLeavesNoFile() throws IOException, InterruptedException {
    cluster.formatIs(10);
    cluster.node(1).next(page(""), page("b"), Behaviour.refuse(Failure.SNAPSHOT_EXPIRED), page(""));

    var terminal =
        kv(3, "export", directory.resolve("rows.csv").toString(), "--snapshot-lifetime=2m");

    assertTrue(terminal.err().contains("raise --snapshot-lifetime"), terminal.err());
    try (Stream<Path> files = Files.list(directory)) {
      assertEquals(List.of(), files.toList());
    }
    assertEquals(120_000, received().getHoldMillis());
    assertEquals(List.of(ID, ID), List.of(received().getSnapshot(), received().getSnapshot()));
    assertTrue(received().getRelease());
  }

  @Test
  void aScanThatStopsAtItsLimitReleasesItsSnapshot() throws InterruptedException {
    cluster.formatIs(10);
    cluster.node(1).next(page(""), page("b"), page(""));

    assertEquals("a\t\n", kv(0, "scan", "--session=none", "--snapshot", "--limit=1").out());

    assertEquals(3_600_000, received().getHoldMillis());
    assertEquals(ID, received().getSnapshot());
    assertTrue(received().getRelease());
  }

  @Test
  void anUnfinishedUpgradeAndAWeakLevelAreRefused() {
    cluster.formatIs(9);
    assertTrue(
        kv(Failure.VERSION_UNSUPPORTED.exitCode(), "export", "--format=csv", "--snapshot")
            .err()
            .contains("upgrade --server " + cluster.address("n1") + " --finish"));
    assertTrue(
        kv(2, "export", "--format=csv", "--snapshot", "--level=eventual")
            .err()
            .contains("level strong"));
    assertEquals(0, cluster.node(1).receivedCount());
  }

  private CapturedTerminal kv(int exit, String... words) {
    var terminal = CapturedTerminal.piped();
    Stream<String> target = Stream.of("--server", cluster.address("n1"), "-k", "k");
    assertEquals(
        exit,
        terminal.kv(Stream.concat(Stream.of(words), target).toArray(String[]::new)),
        terminal::err);
    return terminal;
  }

  private Transact received() throws InterruptedException {
    return cluster.node(1).received().getOperation().getTransact();
  }

  private static Behaviour page(String next) {
    Outcome.Builder outcome = Outcome.newBuilder();
    var page =
        outcome
            .getTransactBuilder()
            .setApplied(true)
            .setSnapshot(ID)
            .addResultsBuilder()
            .getPageBuilder();
    page.setNext(ByteString.copyFromUtf8(next))
        .addRowsBuilder()
        .setKey(ByteString.copyFromUtf8("a"));
    return Behaviour.answer(outcome.build());
  }
}

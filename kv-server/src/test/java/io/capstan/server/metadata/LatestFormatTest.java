package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.upgrade.Upgrade;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.files.DowngradeGuard;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.Identity;
import io.capstan.server.storage.files.NodeDirectory;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The upgrade to the latest metadata format from the formats of earlier releases. */
class LatestFormatTest {
  private final FileOps files = FileOps.system();
  private final MembershipView view = new MembershipView();
  private final FakePeers peers = new FakePeers();
  private final MetadataApplier applier = new MetadataApplier(new MemoryRowStore(), view::advance);
  private final Log log = new Log();
  @TempDir private Path root;
  private NodeDirectory directory;
  private Upgrade upgrade;

  private final class Log implements MetadataGroup.Log {
    final List<Integer> formats = new ArrayList<>();

    @Override
    public CompletionStage<Object> submit(byte[] entry) {
      formats.add((int) entry[0]);
      return CompletableFuture.completedFuture(
          applier.apply(new LogPosition(1, formats.size()), ByteBuffer.wrap(entry)));
    }

    @Override
    public String leader() {
      return "n1";
    }
  }

  @BeforeEach
  void open() throws IOException {
    Identity identity = Identity.create("demo", "n1", new SplittableRandom(1));
    directory = NodeDirectory.open(files, root, "demo", "n1", () -> identity, 1);
    MetadataGroup group = new MetadataGroup(view, peers, Await.LONGEST, Timers.system());
    group.open(log);
    upgrade =
        new Upgrade(DowngradeGuard.of(files, directory), directory, group, view, Runnable::run);
    List.of(1, 2, 3).forEach(node -> runs(node, 11));
  }

  @AfterEach
  void close() throws IOException {
    directory.close();
  }

  @ParameterizedTest
  @CsvSource({"0, 1, 1", "9, 9, 2", "10, 10, 3"})
  void aClusterKeepsItsFormatsUntilTheUpgradeIsFinished(int cluster, int entry, int disk)
      throws IOException {
    form(cluster);
    assertFalse(upgrade.isFinished());
    assertEquals(disk, diskFormat());
    assertEquals(cluster >= 9, view.get().supports(Feature.TRANSACTIONS));
    assertEquals(cluster == 10, view.get().supports(Feature.KEEP_EXPIRY));
    assertFalse(view.get().supports(Feature.SHARED_EXPIRING_CHECKS));

    Await.result(upgrade.finish(List.of()));

    assertTrue(upgrade.isFinished());
    assertEquals(4, diskFormat());
    assertEquals(List.of(entry, 11), log.formats);
    List.of(Feature.values()).forEach(view.get()::require);
  }

  @ParameterizedTest
  @CsvSource({"9, 2", "10, 3"})
  void aMemberOfAnEarlierReleasePreventsTheFinish(int cluster, int disk) throws IOException {
    form(cluster);
    runs(3, cluster);
    assertEquals(Failure.VERSION_UNSUPPORTED, Await.code(upgrade.finish(List.of())));
    assertEquals(disk, diskFormat());
    assertEquals(List.of(cluster), log.formats);
  }

  @Test
  void aNewClusterNeedsNoFinish() throws IOException {
    form(11);
    assertTrue(upgrade.isFinished());
    assertEquals(4, diskFormat());
    assertEquals(List.of(11), log.formats);
  }

  private void form(int format) {
    MetadataCommand.Builder command = Clusters.bootstrap().toBuilder();
    command.getBootstrapBuilder().setFormat(format);
    Await.result(log.submit(MetadataApplier.entry(command.build())));
    upgrade.follow();
  }

  private void runs(int node, int format) {
    var hello = HelloResponse.newBuilder().setNode(Clusters.node(node)).setMetadataFormat(format);
    peers.answers(Clusters.node(node).getAddress(), request -> hello.build());
  }

  private int diskFormat() throws IOException {
    return NodeDirectory.identity(files, root).format();
  }
}

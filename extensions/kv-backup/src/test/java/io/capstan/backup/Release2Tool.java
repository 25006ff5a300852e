package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.NodeCheckpoint;
import io.capstan.client.routing.ClusterView;
import io.capstan.v1.CheckpointFile;
import io.capstan.v1.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;

/**
 * A backup of STRONG shards that sends release 2's requests, one step at a time. {@code
 * .ci/scenarios/old-backup-tools} runs the real tool.
 */
final class Release2Tool implements AutoCloseable {
  private final Bank bank;
  private final ClusterView view;
  private final BackupRepository repository;
  private final BackupManifest.Builder manifest = BackupManifest.newBuilder();

  Release2Tool(Bank bank, Path directory) throws IOException {
    this.bank = bank;
    this.view = new ClusterView(bank.cluster().toProto().toBuilder().clearFormat().build());
    this.repository = BackupRepository.openOrMake(new DirectoryStorage(directory));
  }

  /** Copies a shard from its first replica other than {@code lost}, and returns that node. */
  String copy(int shard, String lost) throws IOException {
    String node =
        view.shards().get(shard).getReplicasList().stream()
            .filter(id -> !id.equals(lost))
            .findFirst()
            .orElseThrow();
    copy(node, List.of(shard));
    return node;
  }

  void copy(String node, List<Integer> shards) throws IOException {
    NodeCheckpoint from = await(bank.admin().checkpoint(view, node, Store.STORE_STRONG, shards));
    assertEquals(shards, from.shards());
    var stored =
        manifest
            .addCheckpointsBuilder()
            .setNode(node)
            .setStore(Store.STORE_STRONG)
            .addAllShards(shards);
    try (Copy copy = new Copy(from, repository.storage(), bytes -> {})) {
      for (CheckpointFile file : from.files()) {
        stored.addFiles(copy.file(file));
      }
    }
  }

  /** Completes the backup. */
  @Override
  public void close() throws IOException {
    String time = Instant.EPOCH.toString();
    manifest
        .setFormat(Manifests.FORMAT)
        .setId(BackupIds.of(Instant.EPOCH))
        .setCluster(view.toProto());
    repository.write(manifest.setBegun(time).setEnded(time).build());
    repository.storage().close();
  }
}

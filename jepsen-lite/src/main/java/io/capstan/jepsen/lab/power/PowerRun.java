package io.capstan.jepsen.lab.power;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.power.LoopDisk;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The steps of one seed on a cluster that has formed, and the rows they need. Not thread-safe. */
final class PowerRun {
  private static final String LARGE = "large";

  /** A restore uses files from 16 MiB on. */
  private final LargeRows strongRows = LargeRows.of(20, slice -> true);

  /** A slice is copied as a file from 256 KiB on. */
  private final LargeRows eventualRows = LargeRows.of(12, slice -> slice < 16);

  private final Map<String, LargeRows> written = new HashMap<>();
  private final LabCluster cluster;
  private final CapstanClient client;
  private final Inserts inserts;
  private final Failures failures;
  private final NodeSteps nodes;
  private final BackupSteps backups;

  PowerRun(LabCluster cluster, LoopDisk backupDisk, Inserts inserts, Failures failures) {
    this.cluster = cluster;
    this.client = cluster.client();
    this.inserts = inserts;
    this.failures = failures;
    this.nodes = new NodeSteps(cluster, inserts, failures);
    this.backups = new BackupSteps(cluster, backupDisk, inserts, failures);
  }

  void perform(Step step) throws IOException, InterruptedException {
    if (List.of(Step.SPLIT, Step.BACKUP, Step.RESTORE).contains(step)) {
      Keyspaces.ensure(
          client,
          LARGE,
          () ->
              client
                  .admin()
                  .createKeyspace(LARGE, Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
      if (writeOnce(LARGE, strongRows)) {
        backups.outdate();
      }
    } else if (step == Step.SLICES) {
      boolean unused = writeOnce(Inserts.EVENTUAL, eventualRows);
    }
    inserts.awaitProgress();
    switch (step) {
      case FORMATION -> throw new IllegalArgumentException("the cluster has already formed");
      case LOAD -> nodes.underLoad();
      case LEADER -> nodes.onLeader();
      case ELECTION -> nodes.duringElection();
      case SPLIT -> nodes.duringSplit();
      case BACKUP -> backups.duringBackup();
      case AFTER_BACKUP -> backups.afterBackup();
      case RESTORE -> backups.duringRestore(LARGE, strongRows);
      case AFTER_ARCHIVE -> backups.afterArchive();
      case SLICES -> nodes.duringSliceIngestion();
    }
  }

  /** Writes the rows and returns true, unless the keyspace has already got them. */
  private boolean writeOnce(String keyspace, LargeRows rows) throws InterruptedException {
    boolean isNew = written.putIfAbsent(keyspace, rows) == null;
    if (isNew) {
      rows.write(client.keyspace(keyspace));
    }
    return isNew;
  }

  /** Stops the clients, reads every row, and waits until the replicas are equal. */
  void check() {
    inserts.awaitProgress();
    inserts.stop();
    for (String keyspace : List.of(Inserts.STRONG, Inserts.EVENTUAL)) {
      failures.expectNone(keyspace, inserts.lost(keyspace));
    }
    written.forEach((name, rows) -> failures.expectNone(name, rows.lost(client.keyspace(name))));
    cluster.awaitEqual();
    failures.requireNoExit();
  }
}

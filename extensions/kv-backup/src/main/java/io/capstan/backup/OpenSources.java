package io.capstan.backup;

import io.capstan.backup.archive.Window;
import io.capstan.backup.consumer.ConsumerRestore;
import io.capstan.backup.consumer.RestoredKeyspace;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The sources of a restore, opened for reading. Those of one backup and time share their stores.
 */
final class OpenSources implements AutoCloseable {
  private final List<OpenBackup> opened = new ArrayList<>();
  private final Map<Integer, OpenBackup> byIncarnation = new HashMap<>();

  /** Opens intact backups, and replays the archived changes. */
  void open(
      List<RestoreSource> sources,
      BackupRepository repository,
      Path temporary,
      Progress progress,
      BooleanSupplier stopped)
      throws IOException {
    var groups =
        sources.stream()
            .collect(
                Collectors.groupingBy(source -> source.backup().getId() + source.replayedUntil()));
    for (List<RestoreSource> group : groups.values()) {
      RestoreSource first = group.get(0);
      var backup = new OpenBackup(repository.storage(), first.backup(), temporary);
      opened.add(backup);
      group.forEach(source -> byIncarnation.put(source.keyspace().getIncarnation(), backup));
      if (first.window() != null) {
        List<Window> windows =
            group.stream().map(source -> Objects.requireNonNull(source.window())).toList();
        backup.advanceTo(
            new RestorePoint(first.millis(), windows), repository.archive(), progress, stopped);
      }
    }
  }

  OpenBackup of(Keyspace source) {
    return Objects.requireNonNull(byIncarnation.get(source.getIncarnation()));
  }

  /** Returns the keyspaces of a plan that consumers can read, write or be stored in. */
  List<RestoredKeyspace> withConsumers(RestorePlan plan) {
    return plan.sources().stream()
        .filter(source -> ConsumerRestore.mayStoreConsumers(source.keyspace()))
        .map(source ->
            new RestoredKeyspace(
                source.keyspace(),
                plan.target(source),
                source.backup(),
                source.window(),
                source.millis(),
                of(source.keyspace())))
        .toList();
  }

  @Override
  public void close() throws IOException {
    for (OpenBackup backup : opened) {
      backup.close();
    }
  }
}

package io.capstan.backup;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.load.RowLoad;
import io.capstan.client.shell.bulk.load.RowLoad.Loaded;
import io.capstan.protocol.Feature;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The step of a restore that writes the rows, into the target keyspaces or their replacements. */
final class RowRestore {
  private final CapstanClient client;
  private final OpenBackup open;
  private final Terminal terminal;
  private final Duration timeout;
  private final boolean json;

  RowRestore(
      CapstanClient client, OpenBackup open, Terminal terminal, Duration timeout, boolean json) {
    this.client = client;
    this.open = open;
    this.terminal = terminal;
    this.timeout = timeout;
    this.json = json;
  }

  /** The number of rows written to a keyspace, and the number skipped because they had expired. */
  private record Restored(long rows, long expired) {}

  /** Writes the rows directly into the target keyspaces. Returns false if interrupted. */
  boolean merge(Map<Keyspace, String> names, boolean sameCluster)
      throws IOException, InterruptedException {
    names.forEach((keyspace, name) -> TargetKeyspaces.make(client, keyspace, name));
    String retry = "run the same command again with --overwrite";
    for (Map.Entry<Keyspace, String> each : names.entrySet()) {
      String name = each.getValue();
      int incarnation =
          client
              .cluster()
              .toCompletableFuture()
              .join()
              .keyspace(name)
              .map(Keyspace::getIncarnation)
              .orElse(0);
      // In the same keyspace that was backed up, versions and watches continue without being
      // raised.
      if (!sameCluster || incarnation != each.getKey().getIncarnation()) {
        new VersionRestore(client, open, terminal).raise(each.getKey(), name);
      }
      terminal.say("restoring " + name);
      Optional<Restored> restored = load(each.getKey(), name, retry);
      if (restored.isEmpty()) {
        terminal.say("kv: interrupted: keyspace \"%s\" is partially restored".formatted(name));
        terminal.say("    " + retry);
        return false;
      }
      print(name, restored.get().rows(), restored.get().expired());
    }
    return true;
  }

  /**
   * Loads all keyspaces under temporary names, then swaps them in. Returns false if interrupted.
   */
  boolean replace(Map<Keyspace, String> names) throws IOException, InterruptedException {
    List<String> temporary = names.values().stream().map(TargetKeyspaces::temporaryName).toList();
    TargetKeyspaces.dropTemporary(client, temporary, terminal); // left by a restore that was killed
    VersionRestore versions = new VersionRestore(client, open, terminal);
    try {
      Map<String, Restored> loaded = new LinkedHashMap<>();
      Map<String, Keyspace> replacements = new LinkedHashMap<>();
      for (Map.Entry<Keyspace, String> each : names.entrySet()) {
        String staging = TargetKeyspaces.temporaryName(each.getValue());
        terminal.say("restoring %s as %s".formatted(each.getValue(), staging));
        TargetKeyspaces.makeReplacement(client, each.getKey(), staging, each.getValue());
        versions.raiseReplacement(each.getKey(), staging, each.getValue());
        replacements.put(
            each.getValue(),
            client
                .admin()
                .latestCluster()
                .toCompletableFuture()
                .join()
                .keyspace(staging)
                .orElseThrow());
        Optional<Restored> restored = load(each.getKey(), staging, "run the same command again");
        if (restored.isEmpty()) {
          terminal.say("kv: interrupted: no keyspace was replaced");
          return false;
        }
        loaded.put(each.getValue(), restored.get());
      }
      names.forEach(
          (keyspace, name) -> {
            // Raise the versions again, above any that the live keyspace issued during the load.
            versions.raiseReplacement(keyspace, TargetKeyspaces.temporaryName(name), name);
            var unused =
                client
                    .admin()
                    .replaceKeyspace(name, Objects.requireNonNull(replacements.get(name)))
                    .toCompletableFuture()
                    .join();
            Restored restored = Objects.requireNonNull(loaded.get(name));
            print(name, restored.rows(), restored.expired());
          });
      return true;
    } finally {
      TargetKeyspaces.dropTemporary(client, temporary, terminal);
    }
  }

  private Optional<Restored> load(Keyspace keyspace, String name, String retry)
      throws IOException, InterruptedException {
    int format = client.cluster().toCompletableFuture().join().toProto().getFormat();
    KeyspaceRows rows =
        open.rows(
            keyspace,
            client.keyspaceAsync(name).clusterClock().toCompletableFuture().join(),
            Feature.CRDT_STATES.isIn(format));
    Loaded loaded = new RowLoad(terminal, timeout, retry).run(client.keyspaceAsync(name), rows);
    if (!loaded.complete()) {
      return Optional.empty();
    }
    TargetKeyspaces.alter(client, name, keyspace.getOptions());
    return Optional.of(new Restored(loaded.rows(), rows.expired()));
  }

  private void print(String name, long rows, long expired) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields -> fields.field("keyspace", name).field("rows", rows).field("expired", expired));
      return;
    }
    String also = expired == 0 ? "" : String.format(Locale.ROOT, "; %,d have expired", expired);
    terminal.out().println(String.format(Locale.ROOT, "keyspace %s: %,d rows%s", name, rows, also));
  }
}

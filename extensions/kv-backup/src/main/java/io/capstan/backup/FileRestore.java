package io.capstan.backup;

import io.capstan.backup.storage.ScratchDirectory;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import io.capstan.v1.LoadRequest;
import io.capstan.v1.LoadResponse;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The restore of keyspaces by ingesting SST files (decision 035). It closes the keyspaces to
 * clients, fills them, and opens them again. The cluster keeps all progress, so a later command
 * resumes. Not thread-safe.
 */
final class FileRestore implements AutoCloseable {
  /** Smaller restores take only seconds with puts, and leave their keyspaces available. */
  private static final long BYTES_MIN = 16 << 20;

  private final LoadCalls calls;
  private final Function<Keyspace, OpenBackup> backups;
  private final Path uploads;
  private final Terminal terminal;
  private final long startNanos;

  /** The closed keyspaces, by their name in the cluster. */
  private final Map<String, Load> loads = new LinkedHashMap<>();

  /**
   * Creates the step for a command that started at {@code startNanos}. Later writes prevail over
   * its rows.
   */
  FileRestore(
      LoadCalls calls,
      Function<Keyspace, OpenBackup> backups,
      Path uploads,
      Terminal terminal,
      long startNanos) {
    this.calls = calls;
    this.backups = backups;
    this.uploads = uploads;
    this.terminal = terminal;
    this.startNanos = startNanos;
  }

  /** Returns the text that identifies a keyspace of a backup in the cluster's metadata. */
  static String sourceOf(BackupManifest backup, Keyspace keyspace, Optional<Instant> time) {
    return "keyspace %s in backup %s of cluster %s"
            .formatted(keyspace.getName(), backup.getId(), Manifests.cluster(backup))
        + time.map(at -> " at " + at).orElse("");
  }

  /** Returns true if a keyspace is closed for a restore from this backup. */
  static boolean isSourceOf(BackupManifest backup, Keyspace target) {
    return target.hasLoad()
        && backup.getCluster().getKeyspacesList().stream()
            .anyMatch(source ->
                target
                    .getLoad()
                    .getSource()
                    .startsWith(sourceOf(backup, source, Optional.empty())));
  }

  /** Returns true if an earlier command began to restore {@code source} under this name. */
  boolean resumes(Keyspace source, String name) {
    return calls.view().keyspace(name).filter(target -> isLoading(source, target)).isPresent();
  }

  /** Returns true if a keyspace is closed for a restore of exactly this state of {@code source}. */
  boolean isLoading(Keyspace source, Keyspace target) {
    return target.getLoad().getSource().equals(describe(source));
  }

  private String describe(Keyspace source) {
    OpenBackup backup = backups.apply(source);
    return sourceOf(backup.manifest(), source, backup.time());
  }

  /**
   * Returns the keyspaces that are worth ingesting. Small ones accompany large ones, so that all
   * resume alike.
   */
  Set<Keyspace> candidates(Collection<Keyspace> sources) {
    Set<Keyspace> possible =
        sources.stream()
            .filter(source -> !source.hasHistory() && backups.apply(source).hasRows(source))
            .collect(Collectors.toSet());
    boolean pays =
        possible.stream().anyMatch(source -> backups.apply(source).bytes(source) >= BYTES_MIN);
    return pays && Feature.LOADS.isIn(calls.view().toProto()) ? possible : Set.of();
  }

  /** Closes a keyspace for ingestion, or warns if the cluster does not allow that. */
  void begin(Keyspace source, Keyspace target) throws IOException {
    String name = target.getName();
    var unused = calls.retrying(stale -> calls.refresh());
    boolean resumes = resumes(source, name);
    try {
      LoadResponse begun = calls.retrying(stale -> requestBegin(source, target));
      Duration offset = Duration.ofMillis(begun.getClockMillis() - Clocks.system().millis());
      loads.put(
          name,
          new Load(
              source,
              begun.getKeyspace(),
              begun.getStamp(),
              InstantSource.offset(Clocks.system(), offset)));
    } catch (CapstanException e) {
      if (resumes
          || (e.failure() != Failure.PERMISSION_DENIED
              && e.failure() != Failure.OPERATION_UNSUPPORTED)) {
        throw e;
      }
      terminal.warn(
          "keyspace \"%s\" is restored row by row, which is slower: %s"
              .formatted(name, e.error().getMessage()));
    }
    if (resumes) {
      terminal.say("resuming the restore of " + name);
    }
  }

  private LoadResponse requestBegin(Keyspace source, Keyspace target) {
    ClusterView view = calls.refresh();
    var request = LoadRequest.newBuilder();
    request.getFileBuilder().setKeyspaceIncarnation(target.getIncarnation());
    request.getBeginBuilder().setSource(describe(source));
    // The node that has just responded is asked, because a timeout would make the elapsed time too
    // short.
    request
        .getBeginBuilder()
        .setElapsedMillis(Duration.ofNanos(Ticker.system().nanos() - startNanos).toMillis());
    return calls.askAny(view, List.of(view.answeredBy()), request.build());
  }

  boolean isClosed(String name) {
    return loads.containsKey(name);
  }

  /** Sends the rows that a closed keyspace lacks. */
  Restored fill(String name) throws IOException {
    return fill(name, name);
  }

  /** Fills a keyspace, and shows the progress under the name that it will finally have. */
  Restored fill(String name, String finalName) throws IOException {
    Load load = Objects.requireNonNull(loads.get(name));
    OpenBackup backup = backups.apply(load.source());
    var unused = calls.retrying(stale -> calls.refresh());
    try (var scratch = new ScratchDirectory(uploads);
        Progress progress = Progress.logging(terminal, Ticker.system())) {
      progress.begin("restoring " + finalName, backup.bytes(load.source()));
      return load.source().getMode() == Mode.MODE_STRONG
          ? new ShardUpload(calls, load, progress).run(backup, scratch.path())
          : new SliceUpload(calls, load, progress, backup, scratch.path()).run();
    }
  }

  /** Opens the closed keyspaces, which must all be filled. */
  void finish() throws IOException {
    for (Load load : List.copyOf(loads.values())) {
      LoadRequest finish = LoadRequest.newBuilder().setFile(load.file()).setFinish(true).build();
      var unused = calls.retrying(view -> calls.askAny(view, finish));
      loads.remove(load.target().getName());
    }
  }

  /** Forgets the closed keyspaces that the caller has dropped. */
  void forget(Predicate<Keyspace> dropped) {
    loads.values().removeIf(load -> dropped.test(load.target()));
  }

  /** Warns of the keyspaces that remain closed. */
  @Override
  public void close() {
    if (!loads.isEmpty()) {
      terminal.warn(
          "these keyspaces serve no requests until you resume the restore or drop them: "
              + String.join(", ", loads.keySet()));
    }
  }
}

package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.backup.consumer.ConsumerRestore;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.load.RowLoad;
import io.capstan.client.shell.bulk.load.RowLoad.Loaded;
import io.capstan.error.CapstanException;
import io.capstan.protocol.Feature;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The step of a restore that writes the rows, into the target keyspaces or their replacements. */
final class RowRestore {
  private final CapstanClient client;
  private final RestorePlan plan;
  private final OpenSources open;
  private final FileRestore files;
  private final ConsumerRestore consumers;
  private final VersionRestore versions;
  private final IndexRestore indexes;
  private final Terminal terminal;
  private final Retries retries;
  private final boolean json;

  /**
   * The keyspaces that this run writes to, by name. Rows go only to these incarnations, so that a
   * run that was overtaken cannot add rows to the result of another.
   */
  private final Map<String, Keyspace> bound = new HashMap<>();

  RowRestore(
      CapstanClient client,
      RestorePlan plan,
      OpenSources open,
      FileRestore files,
      ConsumerRestore consumers,
      Retries retries,
      boolean json) {
    this.client = client;
    this.plan = plan;
    this.open = open;
    this.files = files;
    this.consumers = consumers;
    this.terminal = retries.terminal();
    this.retries = retries;
    this.json = json;
    this.versions = new VersionRestore(client, open, terminal);
    this.indexes = new IndexRestore(client, retries);
  }

  /** Writes the rows directly into the target keyspaces. Returns false if interrupted. */
  boolean merge(boolean sameCluster, boolean overwrite) throws IOException, InterruptedException {
    return whileBound(() -> mergeRows(sameCluster, overwrite));
  }

  private interface Step {
    boolean run() throws IOException, InterruptedException;
  }

  /** Runs a step. If it fails because its keyspace is gone, reports that as the cause. */
  private boolean whileBound(Step step) throws IOException, InterruptedException {
    try {
      return step.run();
    } catch (CapstanException | CompletionException | CommandFailed failure) {
      try {
        bound.values().forEach(target -> TargetKeyspaces.requireUnchanged(client, target));
      } catch (CapstanException unavailable) {
        failure.addSuppressed(unavailable);
      }
      throw failure;
    }
  }

  /** Throws if this run was interrupted, or another one has taken over. */
  private void requireCurrent() {
    if (retries.stopped().getAsBoolean()) {
      throw CommandFailed.unavailable(
          "interrupted before the restore was complete",
          "run the same command again; unless it has --replace, add --overwrite");
    }
    ClusterView cluster = await(client.admin().latestCluster());
    bound.values().stream()
        .filter(target ->
            cluster.keyspace(target.getName()).map(Keyspace::getIncarnation).orElse(0)
                != target.getIncarnation())
        .forEach(target -> TargetKeyspaces.requireUnchanged(client, target));
  }

  private Keyspace bind(String name) {
    Keyspace target = retries.get(() -> TargetKeyspaces.require(client, name));
    bound.put(name, target);
    return target;
  }

  private Keyspace target(String name) {
    return Objects.requireNonNull(bound.get(name));
  }

  private boolean mergeRows(boolean sameCluster, boolean overwrite)
      throws IOException, InterruptedException {
    Map<Keyspace, String> names = plan.targets();
    Set<Keyspace> candidates = files.candidates(names.keySet());
    for (Map.Entry<Keyspace, String> each : names.entrySet()) {
      Keyspace source = each.getKey();
      String name = each.getValue();
      boolean ingests =
          files.resumes(source, name)
              || (candidates.contains(source)
                  && retries.get(() -> mayClose(source, name, sameCluster, overwrite)));
      retries.run(() -> prepare(source, name, sameCluster));
      Keyspace target = bind(name);
      if (ingests) {
        files.begin(source, target);
      }
    }
    Map<String, Restored> ingested = new LinkedHashMap<>();
    for (Map.Entry<Keyspace, String> each : names.entrySet()) {
      if (files.isClosed(each.getValue())) {
        terminal.say("restoring " + each.getValue());
        ingested.put(each.getValue(), ingest(each.getKey(), each.getValue(), each.getValue()));
      }
    }
    // Puts come last, because only --overwrite resumes a restore once they have begun.
    for (Map.Entry<Keyspace, String> each : names.entrySet()) {
      if (!files.isClosed(each.getValue())
          && !putAndPrint(each.getKey(), each.getValue(), overwrite)) {
        return false;
      }
    }
    files.finish();
    consumers.apply(name -> name, this::requireCurrent);
    names.forEach((source, name) -> setLimits(source, name, name));
    ingested.forEach(this::print);
    return true;
  }

  /**
   * Returns false if applications may be using the target, or if the rows must be merged with
   * existing ones or with the states of deleted CRDTs.
   */
  private boolean mayClose(Keyspace source, String name, boolean sameCluster, boolean overwrite) {
    Optional<Keyspace> target = await(client.cluster()).keyspace(name);
    // The clients of a dropped keyspace continue as soon as its name exists again.
    boolean hasClients = sameCluster && (target.isPresent() || name.equals(source.getName()));
    if (overwrite
        || hasClients
        || target
            .filter(present -> present.getSiblings() || TargetKeyspaces.hasRows(client, name))
            .isPresent()) {
      terminal.say(
          "keyspace \"%s\" stays open and is restored row by row; --replace is faster, but discards its writes"
              .formatted(name));
      return false;
    }
    return true;
  }

  private void prepare(Keyspace source, String name, boolean sameCluster) {
    TargetKeyspaces.make(client, source, name);
    int incarnation =
        await(client.cluster()).keyspace(name).map(Keyspace::getIncarnation).orElse(0);
    // In the same keyspace that was backed up, versions and watches continue without being raised.
    if (!sameCluster || incarnation != source.getIncarnation()) {
      versions.raise(source, name);
    }
  }

  private boolean putAndPrint(Keyspace source, String name, boolean overwrite)
      throws IOException, InterruptedException {
    String retry =
        "run the same command again with --overwrite"
            + plan.repetition().map(same -> ", and with the source " + same).orElse("");
    terminal.say("restoring " + name);
    if (!overwrite) {
      // Another restore may have filled the keyspace since the first check.
      retries.run(() -> RestoreChecks.requireEmpty(client, name));
    }
    Optional<Restored> restored = put(source, name, name, retry);
    if (restored.isEmpty()) {
      terminal.say("kv: interrupted: keyspace \"%s\" is partially restored".formatted(name));
      terminal.say("    " + retry);
      return false;
    }
    print(name, restored.get());
    return true;
  }

  /** A filled keyspace that will take the name of a live one. */
  private record Replacement(Keyspace source, Keyspace staging, String name, Restored restored) {}

  /**
   * Loads all keyspaces under temporary names, then swaps them in. Returns false if interrupted.
   */
  boolean replace() throws IOException, InterruptedException {
    List<String> temporary = new ArrayList<>();
    try {
      return whileBound(() -> replaceRows(temporary));
    } finally {
      TargetKeyspaces.dropTemporary(client, temporary, left -> !isResumable(left), terminal);
      files.forget(left -> !isResumable(left));
    }
  }

  private boolean replaceRows(List<String> temporary) throws IOException, InterruptedException {
    Map<Keyspace, String> names = plan.targets();
    Set<Keyspace> candidates = files.candidates(names.keySet());
    Map<Keyspace, String> stagingNames = new HashMap<>();
    names.forEach(
        (source, name) -> stagingNames.put(source, retries.get(() -> takeOver(source, name))));
    List<Replacement> replacements = new ArrayList<>();
    for (Map.Entry<Keyspace, String> each : names.entrySet()) {
      String staging = Objects.requireNonNull(stagingNames.get(each.getKey()));
      temporary.add(staging);
      Optional<Replacement> filled =
          fillReplacement(
              each.getKey(), each.getValue(), staging, candidates.contains(each.getKey()));
      if (filled.isEmpty()) {
        terminal.say("kv: interrupted: no keyspace was replaced");
        return false;
      }
      replacements.add(filled.get());
    }
    files.finish();
    // Running applications must find the indexes ready from the moment of the swap.
    if (!replacements.stream()
        .allMatch(each -> indexes.awaitBuilds(each.staging().getName(), each.name()))) {
      terminal.say("kv: interrupted: no keyspace was replaced");
      return false;
    }
    Map<String, String> filled = new HashMap<>();
    replacements.forEach(each -> filled.put(each.name(), each.staging().getName()));
    consumers.apply(name -> Objects.requireNonNull(filled.get(name)), this::requireCurrent);
    replacements.forEach(each -> setLimits(each.source(), each.staging().getName(), each.name()));
    retries.run(this::requireCurrent);
    swap(replacements);
    return true;
  }

  /**
   * Drops the replacements of other runs, which stops those that are still running. Returns the
   * name of this run's replacement, which is an existing one only if it has the same source.
   */
  private String takeOver(Keyspace source, String name) {
    List<Keyspace> earlier =
        await(client.admin().latestCluster()).keyspaces().stream()
            .filter(candidate -> TargetKeyspaces.isTemporaryOf(name, candidate.getName()))
            .toList();
    String own =
        earlier.stream()
            .filter(left -> isResumable(left) && files.isLoading(source, left))
            .map(Keyspace::getName)
            .findFirst()
            .orElseGet(() -> TargetKeyspaces.stagingName(name));
    TargetKeyspaces.drop(
        client,
        earlier.stream().map(Keyspace::getName).toList(),
        left -> !left.getName().equals(own));
    return own;
  }

  /**
   * A STRONG replacement starts over, because its rows must exceed the versions that the live
   * keyspace has issued since.
   */
  private static boolean isResumable(Keyspace replacement) {
    return replacement.hasLoad() && replacement.getMode() == Mode.MODE_EVENTUAL;
  }

  private Optional<Replacement> fillReplacement(
      Keyspace source, String name, String staging, boolean ingests)
      throws IOException, InterruptedException {
    terminal.say("restoring %s as %s".formatted(name, staging));
    retries.run(() -> TargetKeyspaces.makeReplacement(client, source, staging, name));
    retries.run(() -> versions.raiseReplacement(source, staging, name));
    Keyspace made = bind(staging);
    if (ingests || made.hasLoad()) {
      files.begin(source, made);
    }
    Optional<Restored> restored =
        files.isClosed(staging)
            ? Optional.of(ingest(source, staging, name))
            : put(source, staging, name, "run the same command again");
    return restored.map(rows -> new Replacement(source, made, name, rows));
  }

  /** Swaps all keyspaces in at once or, until an upgrade from release 3 is finished, one by one. */
  private void swap(List<Replacement> replacements) {
    if (replacements.size() > 1
        && Feature.FENCED_REPLACEMENT.isIn(
            retries.get(() -> await(client.admin().latestCluster())).toProto())) {
      Map<String, Keyspace> staged = new LinkedHashMap<>();
      replacements.forEach(each -> staged.put(each.name(), each.staging()));
      swap(replacements, () -> client.admin().replaceKeyspaces(staged));
      return;
    }
    if (replacements.size() > 1) {
      terminal.warn("keyspaces are swapped in one by one until you run: kv admin upgrade --finish");
    }
    for (Replacement each : replacements) {
      swap(List.of(each), () -> client.admin().replaceKeyspace(each.name(), each.staging()));
    }
  }

  private void swap(List<Replacement> replacements, Supplier<CompletionStage<?>> request) {
    // The swap renames them, and checks their incarnations itself.
    replacements.forEach(each -> bound.remove(each.staging().getName()));
    // Raise the versions again, above any that the live keyspaces issued during the load.
    // A retry repeats that, unless the swap that timed out has taken effect.
    retries.run(() -> {
      ClusterView cluster = await(client.admin().latestCluster());
      for (Replacement each : replacements) {
        String staging = each.staging().getName();
        if (cluster.keyspace(staging).isPresent()) {
          versions.raiseReplacement(each.source(), staging, each.name());
        }
      }
      var unused = await(request.get());
    });
    replacements.forEach(each -> print(each.name(), each.restored()));
  }

  /** Applies the settings that must wait for the rows. */
  private void configure(Keyspace source, String name, String finalName) {
    retries.run(() -> TargetKeyspaces.requireUnchanged(client, target(name)));
    retries.run(() -> TargetKeyspaces.alter(client, name, source.getOptions()));
    retries.run(() -> TargetKeyspaces.startFeed(client, source, name, finalName, terminal));
    indexes.create(source, name, finalName);
  }

  /**
   * Sets the limits and the fence last, because they could refuse the rows of a repeated restore.
   */
  private void setLimits(Keyspace source, String name, String finalName) {
    retries.run(() -> TargetKeyspaces.setLimits(client, source, name, finalName, terminal));
    retries.run(() -> TargetKeyspaces.setReadOnly(client, source, name, finalName, terminal));
  }

  private Restored ingest(Keyspace source, String name, String finalName) throws IOException {
    Restored restored = files.fill(name, finalName);
    configure(source, name, finalName);
    return restored;
  }

  private Optional<Restored> put(Keyspace keyspace, String name, String finalName, String retry)
      throws IOException, InterruptedException {
    int format = retries.get(() -> await(client.cluster()).toProto().getFormat());
    KeyspaceRows rows =
        open.of(keyspace)
            .rows(
                keyspace,
                retries.get(() -> await(client.keyspaceAsync(name).clusterClock())),
                Feature.CRDT_STATES.isIn(format));
    Loaded loaded =
        new RowLoad(terminal, retries.timeout(), retry)
            .run(client.keyspaceAsync(name).boundTo(target(name).getIncarnation()), rows);
    if (!loaded.complete()) {
      return Optional.empty();
    }
    configure(keyspace, name, finalName);
    return Optional.of(new Restored(loaded.rows(), rows.expired()));
  }

  private void print(String name, Restored restored) {
    long rows = restored.rows();
    long expired = restored.expired();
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

package io.capstan.backup.consumer;

import io.capstan.backup.archive.Archive;
import io.capstan.backup.consumer.Outcome.Kind;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.ScanRange;
import io.capstan.client.consumer.Rebinding;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.KeyRanges;
import io.capstan.util.JsonWriter;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The steps of a restore for named consumers: {@link #plan} before any row is written, and {@link
 * #apply} once all are. Not thread-safe; calls block.
 */
public final class ConsumerRestore {
  /** The way in which rows reach their keyspaces. */
  public enum Method {
    /** In new keyspaces, which are then swapped in together. */
    REPLACE,
    /** In keyspaces that are empty, and possibly open. */
    FILL,
    OVERWRITE
  }

  /** The repetition of idempotent steps after transient failures. */
  public interface Retrying {
    <T> T get(Supplier<T> step);

    void run(Runnable step);
  }

  private static final int PROBE_ROWS = 32;

  private final CapstanClient client;
  private final Terminal terminal;
  private final Retrying retries;
  private final Method method;
  private final List<RestoredKeyspace> restored;
  private final Map<String, Boolean> leftovers = new HashMap<>();
  private List<Outcome> outcomes = List.of();
  private long startMillis;

  /** Creates the steps for the keyspaces of a restore that {@link #mayStoreConsumers}. */
  public ConsumerRestore(
      CapstanClient client,
      Terminal terminal,
      Retrying retries,
      Method method,
      List<RestoredKeyspace> restored) {
    this.client = client;
    this.terminal = terminal;
    this.retries = retries;
    this.method = method;
    this.restored = restored;
  }

  /** Returns true if a keyspace is of the kind that has feeds, bookmarks and effects. */
  public static boolean mayStoreConsumers(Keyspace keyspace) {
    return keyspace.getMode() == Mode.MODE_STRONG && !keyspace.hasHistory();
  }

  /**
   * Decides what happens to each consumer.
   *
   * @param live the cluster's keyspaces, without those that restores are filling
   */
  public void plan(Archive archive, List<Keyspace> live) throws IOException {
    Set<String> sources = new TreeSet<>();
    Stream.concat(
            live.stream(), restored.stream().flatMap(each -> each.cluster().keyspaces().stream()))
        .filter(Keyspace::hasFeed)
        .forEach(keyspace -> sources.add(keyspace.getName()));
    if (sources.isEmpty() || restored.isEmpty()) {
      return;
    }
    startMillis = clockMillis(restored.get(0).target());
    outcomes =
        new ConsumerPlan(client, latestCluster(), archive, method, restored)
            .outcomes(sources, liveConsumers(live, sources));
  }

  /** Returns a line for each consumer in the plan. */
  public List<String> lines() {
    return outcomes.stream()
        .map(each -> (each.kind() == Kind.CONTINUES ? "" : "warning: ") + each)
        .toList();
  }

  /** Prints an object for each consumer in the plan. */
  public void printJson(PrintStream out) {
    outcomes.forEach(each -> JsonWriter.print(out, each::write));
  }

  private List<StoredConsumer> liveConsumers(List<Keyspace> live, Set<String> sources) {
    List<StoredConsumer> found = new ArrayList<>();
    for (Keyspace store : live.stream().filter(ConsumerRestore::mayStoreConsumers).toList()) {
      Function<byte[], Iterator<Row>> rows =
          start -> rows(store.getName()).scan(ScanRange.all().from(start).pageRows(PROBE_ROWS));
      try {
        found.addAll(StoredConsumer.find(store.getName(), sources, rows));
      } catch (CapstanException e) {
        if (e.failure() != Failure.PERMISSION_DENIED) {
          terminal.warn(
              "consumers in the cluster may be missing from this plan: " + e.error().getMessage());
          break;
        }
      }
    }
    return found;
  }

  /**
   * Rewrites the restored consumers. The keyspaces must be filled, and have their feeds.
   *
   * @param filled returns the keyspace that has the rows for a target name, until any swap
   * @param guard precedes each write, and throws if the restore must not continue
   */
  public void apply(Function<String, String> filled, Runnable guard) throws IOException {
    Consumer<Runnable> writes =
        write -> {
          retries.run(guard);
          retries.run(write);
        };
    Map<RestoredKeyspace, Map<Outcome, Rebinding>> bySource = new LinkedHashMap<>();
    for (Outcome planned : outcomes) {
      RestoredKeyspace store = planned.store();
      Outcome outcome = store == null ? planned : confirmed(planned, filled);
      Outcome.Move move = outcome.move();
      if (store != null && (move != null || outcome.kind() == Kind.NEEDS_RESET)) {
        Rebinding rebinding =
            new Rebinding(
                client,
                described(filled.apply(store.target())),
                outcome.consumer().state(),
                writes);
        rebinding.unbind();
        if (move != null) {
          var unused = move.changes().read(rebinding::add);
          bySource
              .computeIfAbsent(move.source(), none -> new LinkedHashMap<>())
              .put(outcome, rebinding);
        }
      }
    }
    bySource.forEach((source, moves) -> bind(source, filled.apply(source.target()), moves));
  }

  /** Returns a planned outcome, or prints and returns another one if its conditions are unmet. */
  private Outcome confirmed(Outcome planned, Function<String, String> filled) {
    Outcome.Move move = planned.move();
    Optional<String> problem = Optional.empty();
    if (move != null && !FeedOptions.isOn(described(filled.apply(move.source().target())))) {
      problem =
          Optional.of("its source was restored without a feed; restore it with the admin role");
    } else if (method == Method.OVERWRITE && planned.kind() != Kind.NEEDS_RESET) {
      problem =
          withLeftovers(planned.consumer())
              .map(
                  "\"%s\" has rows that the backup lacks; to let it continue, restore again with --replace"
                      ::formatted);
    }
    Optional<Outcome> changed =
        problem.map(reason -> Outcome.needsReset(planned.consumer(), planned.store(), reason));
    changed.ifPresent(outcome -> terminal.warn(outcome.toString()));
    return changed.orElse(planned);
  }

  /** Returns a keyspace that the consumer may read or write, and that differs from the backup. */
  private Optional<String> withLeftovers(StoredConsumer consumer) {
    return restored.stream()
        .filter(each ->
            consumer.effects().isEmpty()
                ? !each.target().equals(consumer.store())
                : consumer.effects().contains(each.name())
                    || each.target().equals(consumer.id().keyspace()))
        .filter(each ->
            leftovers.computeIfAbsent(each.target(), name -> retries.get(() -> hasLeftovers(each))))
        .map(RestoredKeyspace::target)
        .findFirst();
  }

  private boolean hasLeftovers(RestoredKeyspace keyspace) {
    Iterator<Row> expected = keyspace.rowsFrom(new byte[0]);
    Iterator<Row> actual = rows(keyspace.target()).scan(ScanRange.all().keysOnly(true));
    while (actual.hasNext()) {
      byte[] key = actual.next().key();
      Row same;
      do {
        same = expected.hasNext() ? expected.next() : null;
      } while (same != null && Arrays.compareUnsigned(same.key(), key) < 0);
      if (same == null
          || !Arrays.equals(same.key(), key)
          || same.expiresAt().filter(time -> time.toEpochMilli() < startMillis).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** Starts consumers after the restore's own puts, which a feed that already ran has recorded. */
  private void bind(RestoredKeyspace source, String filled, Map<Outcome, Rebinding> moves) {
    int incarnation = described(filled).getIncarnation();
    io.capstan.client.Keyspace rows = rows(filled);
    FeedBookmark resume = ask(() -> rows.async().feed().boundTo(incarnation).now(KeyRanges.ALL));
    new MissedExpiries(source, rows, startMillis, retries::run)
        .read(
            resume,
            clockMillis(filled),
            expiry ->
                moves.forEach((outcome, rebinding) -> {
                  if (outcome.move() != null && outcome.move().changes().concerns(expiry)) {
                    rebinding.add(expiry);
                  }
                }));
    long cluster = latestCluster().incarnation();
    moves.values().forEach(rebinding -> rebinding.bind(cluster, incarnation, resume));
  }

  private io.capstan.client.Keyspace rows(String name) {
    return client.keyspace(name).with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
  }

  private Keyspace described(String name) {
    return latestCluster()
        .keyspace(name)
        .orElseThrow(() ->
            CapstanException.of(
                Failure.KEYSPACE_GONE,
                "keyspace '%s' was dropped during the restore".formatted(name)));
  }

  private ClusterView latestCluster() {
    return ask(() -> client.admin().latestCluster());
  }

  private long clockMillis(String keyspace) {
    return ask(() -> client.keyspaceAsync(keyspace).clusterClock()).millis();
  }

  private <T> T ask(Supplier<CompletionStage<T>> request) {
    return retries.get(() -> request.get().toCompletableFuture().join());
  }
}

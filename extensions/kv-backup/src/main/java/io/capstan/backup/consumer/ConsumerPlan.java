package io.capstan.backup.consumer;

import io.capstan.backup.archive.Archive;
import io.capstan.backup.consumer.ConsumerRestore.Method;
import io.capstan.backup.consumer.Outcome.Kind;
import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.routing.ClusterView;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/** The decision about each consumer that a restore affects. It writes nothing. */
final class ConsumerPlan {
  private final CapstanClient client;
  private final ClusterView cluster;
  private final Archive archive;
  private final Method method;

  /** The restored keyspaces by their names in the backup, and in the cluster. */
  private final Map<String, RestoredKeyspace> byName = new LinkedHashMap<>();

  private final Map<String, RestoredKeyspace> byTarget = new LinkedHashMap<>();

  ConsumerPlan(
      CapstanClient client,
      ClusterView cluster,
      Archive archive,
      Method method,
      List<RestoredKeyspace> restored) {
    this.client = client;
    this.cluster = cluster;
    this.archive = archive;
    this.method = method;
    restored.forEach(each -> byName.put(each.name(), each));
    restored.forEach(each -> byTarget.put(each.target(), each));
  }

  /**
   * Returns the outcomes of the restored consumers, and then of the affected ones in the cluster.
   *
   * @param sources the names of the keyspaces that may have consumers
   */
  List<Outcome> outcomes(Set<String> sources, List<StoredConsumer> live) throws IOException {
    List<Outcome> outcomes = new ArrayList<>();
    for (RestoredKeyspace store : byName.values()) {
      List<StoredConsumer> stored = StoredConsumer.find(store.target(), sources, store::rowsFrom);
      EffectCheck effects = new EffectCheck(store, stored, byName, archive);
      for (StoredConsumer consumer : stored) {
        outcomes.add(ofRestored(consumer, store, effects, live));
      }
    }
    List<StoredConsumer> restored = outcomes.stream().map(Outcome::consumer).toList();
    live.stream()
        .filter(consumer -> restored.stream().noneMatch(other -> isSame(consumer, other)))
        .forEach(consumer -> ofLive(consumer).ifPresent(outcomes::add));
    return outcomes;
  }

  private static boolean isSame(StoredConsumer a, StoredConsumer b) {
    return a.store().equals(b.store()) && a.id().equals(b.id());
  }

  private Outcome ofRestored(
      StoredConsumer stored, RestoredKeyspace store, EffectCheck effects, List<StoredConsumer> live)
      throws IOException {
    // Bookmarks that keep their keyspace's name stay with the source that keeps its own.
    RestoredKeyspace source =
        Optional.ofNullable(byName.get(stored.id().keyspace()))
            .filter(found -> store.isCopy() || !found.isCopy())
            .orElse(null);
    StoredConsumer consumer = source == null ? stored : following(source.target(), stored);
    Optional<StoredConsumer> current =
        live.stream().filter(other -> isSame(consumer, other)).findFirst();
    Optional<String> problem =
        effects
            .problem(stored, current.map(StoredConsumer::effects).orElse(Set.of()))
            .or(() -> obstacle(consumer, current));
    if (problem.isPresent()) {
      return Outcome.needsReset(consumer, store, problem.get());
    }
    return source == null
        ? withLiveSource(consumer, store)
        : withSource(
            consumer, store, source, new UnhandledChanges(stored.state(), store, source, archive));
  }

  private static StoredConsumer following(String source, StoredConsumer consumer) {
    ConsumerState state = consumer.state();
    return new StoredConsumer(
        consumer.store(),
        state.withId(new ConsumerId(source, state.id().name())),
        consumer.effects());
  }

  private Optional<String> obstacle(StoredConsumer consumer, Optional<StoredConsumer> current) {
    if (!consumer.state().isIntact()) {
      return Optional.of("some of its rows had been deleted or overwritten");
    }
    if (!Feature.CHANGE_FEEDS.isIn(cluster.toProto())) {
      return Optional.of(
          "this cluster has no change feeds yet; to let it continue, first run: kv admin upgrade --finish");
    }
    boolean runs = current.filter(live -> !live.state().alive().isEmpty()).isPresent();
    return runs && method != Method.REPLACE
        ? Optional.of(
            "its instances run while rows are restored; to let it continue, use --replace")
        : Optional.empty();
  }

  private Outcome withSource(
      StoredConsumer consumer,
      RestoredKeyspace store,
      RestoredKeyspace source,
      UnhandledChanges changes)
      throws IOException {
    AtomicLong count = new AtomicLong();
    Optional<Boolean> ahead = tryRead(changes, count);
    if (ahead.isEmpty()) {
      return Outcome.needsReset(
          consumer,
          store,
          "it had missed changes by the restored time; to let it continue, restore an earlier one");
    }
    String text =
        String.format(Locale.ROOT, "continues with %,d unhandled changes", count.get())
            + conditions(consumer, store)
            + (ahead.get()
                ? "; it had also handled changes after the source's restored time, and their effects remain"
                : "");
    Kind kind = ahead.get() ? Kind.DIVERGES : Kind.CONTINUES;
    return new Outcome(consumer, kind, text, store, new Outcome.Move(source, changes));
  }

  /** Returns the result of {@link UnhandledChanges#read}, or empty if changes are missing. */
  private static Optional<Boolean> tryRead(UnhandledChanges changes, AtomicLong count)
      throws IOException {
    try {
      return changes.areRetained()
          ? Optional.of(changes.read(change -> count.incrementAndGet()))
          : Optional.empty();
    } catch (CapstanException backlogIsIncomplete) {
      return Optional.empty();
    }
  }

  private String conditions(StoredConsumer consumer, RestoredKeyspace store) {
    boolean omitsAny =
        store.cluster().keyspaces().stream()
            .filter(ConsumerRestore::mayStoreConsumers)
            .map(Keyspace::getName)
            .anyMatch(name -> !byName.containsKey(name));
    return switch (method) {
          case REPLACE -> "";
          case FILL -> ", if no client writes during the restore";
          case OVERWRITE ->
              ", if no client writes during the restore, and no rows remain that the backup lacks";
        }
        + (omitsAny && consumer.effects().isEmpty()
            ? "; restore any keyspaces that its handler writes too"
            : "");
  }

  private Outcome withLiveSource(StoredConsumer consumer, RestoredKeyspace store) {
    String source = consumer.id().keyspace();
    return !byTarget.containsKey(source) && isInLiveFeed(consumer)
        ? new Outcome(
            consumer,
            Kind.CONTINUES,
            "returns to its restored bookmark, and handles the live keyspace's changes since then again"
                + conditions(consumer, store),
            store,
            null)
        : Outcome.needsReset(
            consumer,
            store,
            "no live feed has the changes after its restored bookmark; to let it continue, add: -k "
                + source);
  }

  /** Returns true also if the feed cannot be read now. The consumer itself detects any gap. */
  private boolean isInLiveFeed(StoredConsumer consumer) {
    ConsumerState state = consumer.state();
    try {
      var unused =
          new ConsumerFeed(
                  client, new ConsumerStore(client, consumer.store()), state.id(), state.record())
              .lag(
                  new Backlog(state.id(), state.record().getBacklog(), key -> Optional.empty())
                      .skip(state.bookmark()));
      return true;
    } catch (CapstanException e) {
      return e.failure() != Failure.REVISION_COMPACTED && e.failure() != Failure.KEYSPACE_UNKNOWN;
    }
  }

  /** Returns the outcome of a consumer in the cluster whose bookmark is not restored. */
  private Optional<Outcome> ofLive(StoredConsumer consumer) {
    String source = consumer.id().keyspace();
    boolean hasStore = byTarget.containsKey(consumer.store());
    String remedy =
        hasStore
            ? "it is not in the backup"
            : "to restore its bookmark, add: -k " + consumer.store();
    if (hasStore && method == Method.REPLACE) {
      return diverges(
          consumer,
          "is deleted, because it did not exist at the restored time; its instances fail, and a new one creates it again");
    }
    if (byTarget.containsKey(source)) {
      return method == Method.REPLACE || cluster.keyspace(source).isEmpty()
          ? Optional.of(
              Outcome.needsReset(
                  consumer, null, "its source is restored without its bookmark; " + remedy))
          : diverges(
              consumer,
              "keeps its bookmark: rows that are put reach it as new changes, and ingested ones make it fail until a reset; "
                  + remedy);
    }
    List<String> effects = consumer.effects().stream().filter(byTarget::containsKey).toList();
    if (!effects.isEmpty()) {
      return diverges(
          consumer,
          "keeps its bookmark, and does not repeat the effects that \"%s\" loses; %s"
              .formatted(effects.get(0), remedy));
    }
    return Optional.ofNullable(byName.get(source))
        .map(copy ->
            new Outcome(
                consumer,
                Kind.CONTINUES,
                "is not affected, and does not follow the copy \"%s\"".formatted(copy.target()),
                null,
                null));
  }

  private static Optional<Outcome> diverges(StoredConsumer consumer, String text) {
    return Optional.of(new Outcome(consumer, Kind.DIVERGES, text, null, null));
  }
}

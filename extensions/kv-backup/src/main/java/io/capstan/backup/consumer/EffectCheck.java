package io.capstan.backup.consumer;

import io.capstan.backup.archive.Archive;
import io.capstan.backup.archive.Chain;
import io.capstan.backup.archive.ChainReader;
import io.capstan.backup.archive.Window;
import io.capstan.client.routing.ClusterView;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The check that the keyspaces which the consumers of one store write return to the same time as
 * their bookmarks. Otherwise, effects would be lost or repeated. Not thread-safe.
 */
final class EffectCheck {
  private final RestoredKeyspace store;
  private final Map<String, RestoredKeyspace> restored;
  private final Archive archive;
  private final Map<String, Optional<String>> problems = new HashMap<>();

  /** The keyspaces that were written with the store, but by no consumer that has recorded it. */
  private final Set<String> unclaimed;

  /** Creates the check for a store, given all restored keyspaces by their names in the backup. */
  EffectCheck(
      RestoredKeyspace store,
      List<StoredConsumer> consumers,
      Map<String, RestoredKeyspace> restored,
      Archive archive)
      throws IOException {
    this.store = store;
    this.restored = restored;
    this.archive = archive;
    this.unclaimed =
        consumers.stream().anyMatch(each -> each.effects().isEmpty())
            ? writtenWithStore()
            : new TreeSet<>();
    consumers.forEach(each -> unclaimed.removeAll(each.effects()));
  }

  private Set<String> writtenWithStore() throws IOException {
    Set<Integer> byStore = writtenWith(store.keyspace());
    Set<String> names = new TreeSet<>();
    for (Keyspace other : store.cluster().keyspaces()) {
      if (byStore.contains(other.getIncarnation())
          || writtenWith(other).contains(store.keyspace().getIncarnation())) {
        names.add(other.getName());
      }
    }
    return names;
  }

  private Set<Integer> writtenWith(Keyspace keyspace) throws IOException {
    Set<Integer> written = new HashSet<>();
    if (keyspace.hasFeed()) {
      ClusterView cluster = store.cluster();
      for (Chain chain : archive.chains(Chain.prefix(cluster, keyspace.getIncarnation()))) {
        written.addAll(chain.state().getWrittenKeyspacesList());
      }
    }
    return written;
  }

  /**
   * Returns why a consumer's effects would not match its bookmark, and how to avoid that.
   *
   * @param current the keyspaces that it writes in the cluster, possibly only since the restored
   *     time
   */
  Optional<String> problem(StoredConsumer consumer, Set<String> current) throws IOException {
    Set<String> names = new TreeSet<>(current);
    names.addAll(consumer.effects().isEmpty() ? unclaimed : consumer.effects());
    for (String name : names) {
      Optional<String> problem = problems.get(name);
      if (problem == null) {
        problem = problemOf(name);
        problems.put(name, problem);
      }
      if (problem.isPresent()) {
        return problem;
      }
    }
    return Optional.empty();
  }

  private Optional<String> problemOf(String name) throws IOException {
    RestoredKeyspace effects = restored.get(name);
    if (effects == null || (effects.isCopy() && !store.isCopy())) {
      return store
          .cluster()
          .keyspace(name)
          .map(omitted ->
              "its effects in \"%s\" are not restored with its bookmark; to let it continue, add: -k %s"
                  .formatted(name, name));
    }
    return effects.hasSameTime(store)
            || (effects.hasSameBackup(store) && !wereWrittenInBetween(effects))
        ? Optional.empty()
        : Optional.of(
            "its effects in \"%s\" and its bookmark in \"%s\" return to different times; to let it continue, omit --at, and for the future give both a feed"
                .formatted(name, store.name()));
  }

  /** Returns true if a transaction wrote the store and a keyspace between their two times. */
  private boolean wereWrittenInBetween(RestoredKeyspace effects) throws IOException {
    boolean storeIsLater = store.archivedMillis() > effects.archivedMillis();
    RestoredKeyspace later = storeIsLater ? store : effects;
    RestoredKeyspace earlier = storeIsLater ? effects : store;
    Window window = later.window();
    if (window == null) {
      return false;
    }
    AtomicBoolean found = new AtomicBoolean();
    ChainReader reader = new ChainReader(archive, window);
    while (!found.get() && reader.completeMillis() <= later.millis()) {
      boolean continued =
          reader.advance(change -> {
            long millis = change.getEvent().getTimeMillis();
            if (millis > earlier.archivedMillis()
                && millis <= later.millis()
                && change
                    .getEvent()
                    .getTransaction()
                    .getKeyspaceIncarnationsList()
                    .contains(earlier.keyspace().getIncarnation())) {
              found.set(true);
            }
          });
      if (!continued) {
        return true;
      }
    }
    return found.get();
  }
}

package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.IndexDefinitions;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Feature;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexSettings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOrBuilder;
import io.capstan.v1.Mode;
import java.util.List;
import java.util.function.Function;

/** The metadata transitions that create and drop secondary indexes (indexes.md R35). Pure. */
public final class IndexTransition {
  private IndexTransition() {}

  /** Adds a definition, unless the keyspace has it. Idempotent. */
  static MetadataResult create(ClusterMetadata state, CreateIndexRequest request) {
    return change(
        state,
        request.getKeyspace(),
        request.getKeyspaceIncarnation(),
        keyspace -> with(keyspace, request));
  }

  /** Removes a definition. A request with an id is safe to repeat or delay. */
  static MetadataResult drop(ClusterMetadata state, DropIndexRequest request) {
    return change(
        state,
        request.getKeyspace(),
        request.getKeyspaceIncarnation(),
        keyspace -> without(keyspace, request));
  }

  /**
   * Raises the versions above those that shards can have received from lost metadata. The shards
   * then adopt these definitions, and no id gets a second meaning.
   */
  public static ClusterMetadata afterMetadataLoss(ClusterMetadata state) {
    if (!Feature.INDEXES.isIn(state.getFormat())) {
      return state;
    }
    ClusterMetadata.Builder after = state.toBuilder();
    after.getKeyspacesBuilderList().stream()
        .filter(IndexTransition::isIndexable)
        .map(Keyspace.Builder::getIndexesBuilder)
        .forEach(indexes -> indexes.setVersion(indexes.getVersion() + SingleNodeRecovery.GAP));
    return after.build();
  }

  /**
   * Gives a replacement the missing indexes of the keyspace whose name it takes, as far as it has
   * room. A restore builds them beforehand, unless its release lacks indexes or they are brand new.
   */
  static void inherit(Keyspace.Builder replacement, Keyspace replaced) {
    for (IndexDefinition index : replaced.getIndexes().getIndexesList()) {
      IndexSettings own = replacement.getIndexes();
      if (isIndexable(replacement)
          && own.getIndexesCount() < IndexDefinitions.INDEXES_MAX
          && own.getIndexesList().stream().noneMatch(it -> it.getName().equals(index.getName()))) {
        replacement.setIndexes(added(own, index.getName(), index.getFieldsList()));
      }
    }
  }

  private static boolean isIndexable(KeyspaceOrBuilder keyspace) {
    return keyspace.getMode() == Mode.MODE_STRONG && !keyspace.hasHistory();
  }

  private static IndexSettings with(Keyspace keyspace, CreateIndexRequest request) {
    IndexDefinitions.requireSupported(keyspace);
    IndexSettings before = keyspace.getIndexes();
    if (IndexDefinitions.has(keyspace, request.getName(), request.getFieldsList())) {
      return before;
    }
    if (before.getIndexesCount() >= IndexDefinitions.INDEXES_MAX) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "keyspace '%s' already has %d indexes, which is the limit; drop one first"
              .formatted(keyspace.getName(), before.getIndexesCount()));
    }
    return added(before, request.getName(), request.getFieldsList());
  }

  private static IndexSettings added(IndexSettings before, String name, List<String> fields) {
    int version = before.getVersion() + 1;
    return before.toBuilder()
        .setVersion(version)
        .addIndexes(IndexDefinition.newBuilder().setName(name).setId(version).addAllFields(fields))
        .build();
  }

  private static IndexSettings without(Keyspace keyspace, DropIndexRequest request) {
    IndexSettings before = keyspace.getIndexes();
    int id = request.getId();
    boolean wasDropped =
        id > 0
            && id <= before.getVersion()
            && before.getIndexesList().stream().noneMatch(index -> index.getId() == id);
    if (wasDropped) {
      return before;
    }
    IndexDefinition index = IndexDefinitions.require(keyspace, request.getName());
    if (id != 0 && id != index.getId()) {
      throw CapstanException.of(
          Failure.INDEX_UNKNOWN,
          "index '%s' of keyspace '%s' has the id %d, not %s; nothing was dropped"
              .formatted(
                  index.getName(),
                  keyspace.getName(),
                  index.getId(),
                  Integer.toUnsignedString(id)));
    }
    return before.toBuilder()
        .setVersion(before.getVersion() + 1)
        .removeIndexes(before.getIndexesList().indexOf(index))
        .build();
  }

  private static MetadataResult change(
      ClusterMetadata state, String name, int incarnation, Function<Keyspace, IndexSettings> plan) {
    Keyspace before;
    IndexSettings settings;
    try {
      before = new ClusterState(state).keyspace(name, incarnation);
      settings = plan.apply(before);
    } catch (CapstanException refusal) {
      return MetadataTransition.refused(state, refusal.failure(), refusal.error().getMessage());
    }
    if (settings.equals(before.getIndexes())) {
      return MetadataResult.newBuilder().setMetadata(state).setKeyspace(before).build();
    }
    Keyspace changed = before.toBuilder().setIndexes(settings).build();
    return MetadataResult.newBuilder()
        .setMetadata(
            MetadataTransition.nextEpoch(state)
                .setKeyspaces(MetadataTransition.indexOf(state, name), changed))
        .setKeyspace(changed)
        .build();
  }
}

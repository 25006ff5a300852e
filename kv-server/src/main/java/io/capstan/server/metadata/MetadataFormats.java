package io.capstan.server.metadata;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.UserChange;
import io.capstan.protocol.Feature;
import io.capstan.protocol.FeedOptions;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import org.jspecify.annotations.Nullable;

/**
 * The formats of metadata log entries. An entry has the format of the newest feature that it uses,
 * so a replica that lacks the feature halts instead of applying the entry differently.
 */
final class MetadataFormats {
  private MetadataFormats() {}

  static byte of(MetadataCommand command) {
    Feature feature = featureOf(command);
    int entered = Math.max(command.getRaiseFormat(), command.getBootstrap().getFormat());
    return (byte) Math.max(entered, feature == null ? MetadataApplier.FORMAT : feature.format());
  }

  /** Returns the feature of a command that needs the cluster-wide format, or else null. */
  static @Nullable Feature clusterWide(MetadataCommand command) {
    if (command.getAlterKeyspace().getFeedAtLeast()) {
      return Feature.FEED_MINIMUMS;
    }
    if (usesRegions(command)) {
      return Feature.REGIONS;
    }
    CreateKeyspaceRequest created = command.getCreateKeyspace();
    if (created.getHashTags() && created.getMode() == Mode.MODE_EVENTUAL) {
      return Feature.EVENTUAL_HASH_TAGS;
    }
    if (FeedOptions.areIn(FeedOptions.of(created))
        || FeedOptions.areIn(command.getAlterKeyspace())) {
      return Feature.CHANGE_FEEDS;
    }
    if (command.hasReplaceKeyspaces()) {
      return Feature.FENCED_REPLACEMENT;
    }
    if (command.hasChangeShards()) {
      return Feature.RESHARDING;
    }
    if (created.getPinned() || command.getAlterKeyspace().getPin()) {
      return Feature.PINS;
    }
    return command.getPlanReplicas().getReplication() == 0 ? null : Feature.REPLICATION_CHANGES;
  }

  private static boolean usesRegions(MetadataCommand command) {
    return QuorumOptions.areRegional(QuorumOptions.in(command))
        || command.hasSetLeaderRegions()
        || !command.getAddNode().getRegion().isEmpty()
        || command.getPlanReplicas().getRegionsCount() > 0
        || command.getPlanReplicas().getNodesList().stream()
            .anyMatch(node -> !node.getRegion().isEmpty());
  }

  /** Returns the newest feature that a command uses, or null if release 1 can apply it. */
  static @Nullable Feature featureOf(MetadataCommand command) {
    Feature clusterWide = clusterWide(command);
    if (clusterWide != null) {
      return clusterWide;
    }
    return switch (command.getKindCase()) {
      case PLAN_REPLICAS, REPORT_VOTERS, REMOVE_NODE, ADVANCE_SLICES -> Feature.REPLICA_MOVES;
      case MOVE_NODE -> Feature.ADDRESS_CHANGES;
      case CHANGE_USER -> featureOf(command.getChangeUser());
      case REMOVE_USER -> Feature.USERS;
      case PURGE_DELETED ->
          command.getPurgeDeleted().getPartialCount() == 0
              ? Feature.TOMBSTONE_GC
              : Feature.PARTIAL_TOMBSTONE_GC;
      case CREATE_KEYSPACE -> featureOf(command.getCreateKeyspace());
      case ALTER_KEYSPACE ->
          command.getAlterKeyspace().hasConflictJournal() ? Feature.CONFLICT_JOURNALS : null;
      case RAISE_FORMAT -> Feature.CLUSTER_FORMAT;
      case REPLACE_KEYSPACE -> Feature.KEYSPACE_REPLACEMENT;
      case REPLACE_KEYSPACES, FINISH_REPLACEMENT -> Feature.FENCED_REPLACEMENT;
      case ALLOW_REJOIN, REJOIN_NODE -> Feature.REJOIN;
      case PLAN_RECOVERY, FINISH_RECOVERY -> Feature.SHARD_RECOVERY;
      case SET_LEADER_REGIONS -> Feature.REGIONS;
      case CHANGE_LOAD -> Feature.LOADS;
      case CHANGE_SHARDS -> Feature.RESHARDING;
      case BOOTSTRAP -> command.getBootstrap().getFormat() == 0 ? null : Feature.CLUSTER_FORMAT;
      case ADD_NODE, DROP_KEYSPACE, KIND_NOT_SET -> null;
    };
  }

  private static Feature featureOf(UserChange change) {
    boolean overlaps = change.hasOverlap() || change.getRestoredPreviousTokensCount() > 0;
    return overlaps ? Feature.TOKEN_OVERLAP : Feature.USERS;
  }

  private static @Nullable Feature featureOf(CreateKeyspaceRequest request) {
    if (request.hasHistory()) {
      return Feature.HISTORY;
    }
    if (request.getSiblings()) {
      return Feature.SIBLINGS;
    }
    if (request.getLinearizableRegister()) {
      return Feature.REGISTERS;
    }
    if (request.getOptions().getConflictJournal() != 0) {
      return Feature.CONFLICT_JOURNALS;
    }
    return request.getHashTags() ? Feature.HASH_TAGS : null;
  }

  /**
   * Removes the options that an entry's format lacks. An earlier release may have logged them as
   * unknown fields, and ignored them.
   */
  static MetadataCommand asOf(byte format, MetadataCommand command) {
    MetadataCommand.Builder known = command.toBuilder();
    if (command.hasCreateKeyspace()) {
      removeNewerOptions(format, known.getCreateKeyspaceBuilder());
    } else if (command.hasAlterKeyspace()) {
      removeNewerOptions(format, known.getAlterKeyspaceBuilder());
    }
    return known.build();
  }

  private static void removeNewerOptions(byte format, CreateKeyspaceRequest.Builder request) {
    if (!Feature.HASH_TAGS.isIn(format)) {
      request.clearHashTags();
    }
    if (!Feature.REGISTERS.isIn(format)) {
      request.clearLinearizableRegister();
    }
    if (!Feature.SIBLINGS.isIn(format)) {
      request.clearSiblings();
    }
    if (!Feature.HISTORY.isIn(format)) {
      request.clearHistory();
    }
    if (!Feature.PINS.isIn(format)) {
      request.clearPinned();
    }
    if (!Feature.CHANGE_FEEDS.isIn(format)) {
      request.clearFeedRetentionMillis().clearFeedMaxBytes();
    }
  }

  private static void removeNewerOptions(byte format, AlterKeyspaceRequest.Builder request) {
    if (!Feature.CONFLICT_JOURNALS.isIn(format)) {
      request.clearConflictJournal();
    }
    if (!Feature.PINS.isIn(format)) {
      request.clearPin();
    }
    if (!Feature.FEED_MINIMUMS.isIn(format)) {
      request.clearFeedAtLeast();
    }
    if (!Feature.CHANGE_FEEDS.isIn(format)) {
      request.clearFeedRetentionMillis().clearFeedMaxBytes();
    }
  }
}

package io.capstan.server.metadata;

import com.google.protobuf.MessageOrBuilder;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.ClusterMetadataOrBuilder;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.EventualTags;
import io.capstan.protocol.Feature;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionValues;
import io.capstan.ring.KeyspaceIncarnations;
import io.capstan.ring.Token;
import io.capstan.session.ClusterIncarnation;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Error;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * The transition function of the cluster metadata, which applies a command to a state.
 *
 * <p>The function is pure, so every metadata replica computes the same result. An invalid command
 * leaves the state unchanged and returns an error. Commands are validated here rather than when
 * they are proposed, because their order is known only here.
 */
public final class MetadataTransition {
  /** The name of the STRONG keyspace that is created at bootstrap. */
  public static final String FIRST_KEYSPACE = "strong";

  /** The name of the EVENTUAL keyspace that is created at bootstrap. */
  public static final String FIRST_EVENTUAL_KEYSPACE = "eventual";

  static final String INCARNATIONS_EXHAUSTED =
      "this cluster has used all keyspace incarnations; restore a backup into a new cluster";

  private static final KeyspaceOptions NO_OPTIONS = KeyspaceOptions.getDefaultInstance();

  /** The options that share one error message in a STRONG keyspace. */
  private static final Set<KeyspaceOption> QUORUM_SETTINGS =
      EnumSet.range(KeyspaceOption.READ_QUORUM, KeyspaceOption.CONFLICT_JOURNAL);

  private MetadataTransition() {}

  /** Applies a command. The result's {@code metadata} is the new state. */
  public static MetadataResult apply(ClusterMetadata state, MetadataCommand command) {
    if (state.getClusterId().isEmpty() != command.hasBootstrap()) {
      return command.hasBootstrap()
          ? done(state)
          : refused(state, Failure.UNAVAILABLE, "the cluster is still forming; try again");
    }
    return switch (command.getKindCase()) {
      case BOOTSTRAP -> done(bootstrap(command.getBootstrap()));
      case ADD_NODE -> addNode(state, command.getAddNode());
      case MOVE_NODE -> moveNode(state, command.getMoveNode());
      case CREATE_KEYSPACE -> create(state, command.getCreateKeyspace());
      case ALTER_KEYSPACE -> alter(state, command.getAlterKeyspace());
      case DROP_KEYSPACE -> drop(state, command.getDropKeyspace().getName());
      case PLAN_REPLICAS -> GroupTransition.plan(state, command.getPlanReplicas());
      case REPORT_VOTERS -> GroupTransition.report(state, command.getReportVoters());
      case ADVANCE_SLICES -> SliceTransition.advance(state, command.getAdvanceSlices());
      case REMOVE_NODE -> GroupTransition.remove(state, command.getRemoveNode());
      case CHANGE_USER -> UserTransition.change(state, command.getChangeUser());
      case REMOVE_USER -> UserTransition.remove(state, command.getRemoveUser().getName());
      case PURGE_DELETED -> PurgeTransition.decide(state, command.getPurgeDeleted());
      case RAISE_FORMAT -> raiseFormat(state, command.getRaiseFormat());
      case REPLACE_KEYSPACE -> ReplacementTransition.unfenced(state, command.getReplaceKeyspace());
      case REPLACE_KEYSPACES -> ReplacementTransition.fenced(state, command.getReplaceKeyspaces());
      case FINISH_REPLACEMENT ->
          ReplacementTransition.finish(state, command.getFinishReplacement());
      case ALLOW_REJOIN -> RejoinTransition.allow(state, command.getAllowRejoin().getId());
      case REJOIN_NODE -> RejoinTransition.rejoin(state, command.getRejoinNode());
      case PLAN_RECOVERY -> RecoveryTransition.plan(state, command.getPlanRecovery());
      case FINISH_RECOVERY -> RecoveryTransition.finish(state, command.getFinishRecovery());
      case CHANGE_LOAD -> LoadTransition.apply(state, command.getChangeLoad());
      case CHANGE_SHARDS -> ShardTransition.apply(state, command.getChangeShards());
      case SET_LEADER_REGIONS ->
          LeaderRegionsTransition.apply(state, command.getSetLeaderRegions().getRegionsList());
      case SET_OVER_LIMIT -> SizeLimitTransition.apply(state, command.getSetOverLimit());
      case CREATE_INDEX -> IndexTransition.create(state, command.getCreateIndex());
      case DROP_INDEX -> IndexTransition.drop(state, command.getDropIndex());
      case CHANGE_CONVERSION -> ConversionTransition.apply(state, command.getChangeConversion());
      case RENAME_KEYSPACE -> RenameTransition.apply(state, command.getRenameKeyspace());
      case KIND_NOT_SET ->
          refused(
              state,
              Failure.OPERATION_UNSUPPORTED,
              "this release does not support the command's kind");
    };
  }

  public static long metadataLineage(String clusterId) {
    return lineage(clusterId, "metadata");
  }

  /** Returns the lineage that identifies a STRONG shard in session tokens and as a Raft group. */
  public static long shardLineage(String clusterId, int shard) {
    return lineage(clusterId, "shard/" + shard);
  }

  private static long lineage(String clusterId, String group) {
    return Token.of((clusterId + "/" + group).getBytes(StandardCharsets.UTF_8));
  }

  private static ClusterMetadata bootstrap(Bootstrap command) {
    var state =
        ClusterMetadata.newBuilder()
            .setClusterId(command.getClusterId())
            .setEpoch(1)
            .addAllNodes(command.getNodesList())
            .setReplication(command.getReplication())
            .setFormat(command.getFormat())
            .setNextIncarnation(3)
            .setIncarnation(ClusterIncarnation.of(command.getNodes(0).getIncarnation()))
            .addKeyspaces(keyspace(FIRST_KEYSPACE, 1, Mode.MODE_STRONG, NO_OPTIONS))
            .addKeyspaces(keyspace(FIRST_EVENTUAL_KEYSPACE, 2, Mode.MODE_EVENTUAL, NO_OPTIONS));
    int shards = command.getStrongShards();
    if (Feature.RESHARDING.isIn(command.getFormat())) {
      state.setShardPolicy(ShardPolicyTransition.initial(shards));
    }
    InitialPlacement.apply(state, shards);
    return state.build();
  }

  private static MetadataResult raiseFormat(ClusterMetadata state, int format) {
    return done(format > state.getFormat() ? nextEpoch(state).setFormat(format).build() : state);
  }

  private static MetadataResult addNode(ClusterMetadata state, Node node) {
    try {
      IdentityChecks.checkKnown(state.getNodesList(), node);
    } catch (CapstanException refusal) {
      return refused(state, refusal.failure(), refusal.error().getMessage());
    }
    if (state.getNodesList().stream().anyMatch(known -> known.getId().equals(node.getId()))) {
      return done(state);
    }
    return done(nextEpoch(state).addNodes(node).build());
  }

  private static MetadataResult moveNode(ClusterMetadata state, Node moved) {
    for (int i = 0; i < state.getNodesCount(); i++) {
      Node known = state.getNodes(i);
      if (known.getId().equals(moved.getId())) {
        if (!known.getIncarnation().equals(moved.getIncarnation())) {
          CapstanException refusal = IdentityChecks.taken(known, moved);
          return refused(state, refusal.failure(), refusal.error().getMessage());
        }
        Node now = IdentityChecks.withAddressesOf(known, moved);
        return known.equals(now) ? done(state) : done(nextEpoch(state).setNodes(i, now).build());
      }
    }
    return refused(
        state, Failure.INVALID_ARGUMENT, "node '%s' is not a member".formatted(moved.getId()));
  }

  private static MetadataResult create(ClusterMetadata state, CreateKeyspaceRequest request) {
    String name = request.getName();
    try {
      KeyspaceHolds.requireFreeName(state, name);
    } catch (CapstanException refusal) {
      return refused(state, refusal.failure(), refusal.error().getMessage());
    }
    boolean registers = request.getLinearizableRegister();
    Optional<String> problem =
        RegisterOptions.validationError(
            registers,
            request.getMode(),
            request.getOptions(),
            options -> validationError(state, request.getMode(), registers, options));
    if (problem.isPresent()) {
      return refused(state, Failure.INVALID_ARGUMENT, problem.get());
    }
    // Releases 2 and 3 log such a request, and refuse it only when they apply the entry.
    if (request.getHashTags()
        && request.getMode() != Mode.MODE_STRONG
        && !Feature.EVENTUAL_HASH_TAGS.isIn(state.getFormat())) {
      CapstanException refusal = Feature.EVENTUAL_HASH_TAGS.refusal();
      return refused(state, refusal.failure(), refusal.error().getMessage());
    }
    if (KeyspaceIncarnations.areExhausted(state.getNextIncarnation())) {
      return refused(state, Failure.LIMIT_EXCEEDED, INCARNATIONS_EXHAUSTED);
    }
    if (request.getSiblings() && (request.getMode() != Mode.MODE_EVENTUAL || registers)) {
      return refused(
          state,
          Failure.INVALID_ARGUMENT,
          registers
              ? "writes to linearizable registers are ordered and leave no siblings; choose"
                  + " one of the two"
              : "siblings are for EVENTUAL keyspaces; in a STRONG one every write has seen the one"
                  + " before it");
    }
    if (request.hasHistory() && request.getMode() != Mode.MODE_STRONG) {
      return refused(
          state,
          Failure.INVALID_ARGUMENT,
          "history requires a total order of writes, which EVENTUAL keyspaces do not have");
    }
    if (request.getPinned() && request.getMode() != Mode.MODE_STRONG) {
      return refused(state, Failure.INVALID_ARGUMENT, ShardTransition.ONLY_STRONG_IS_PINNED);
    }
    int incarnation = KeyspaceIncarnations.of(state.getNextIncarnation(), request);
    Keyspace.Builder created =
        keyspace(name, incarnation, request.getMode(), request.getOptions()).toBuilder();
    OptionValues.copy(request, created);
    problem =
        FeedTransition.validationError(created, FeedOptions.of(request))
            .or(() -> modeError(request.getMode(), created));
    if (problem.isPresent()) {
      return refused(state, Failure.INVALID_ARGUMENT, problem.get());
    }
    FeedTransition.apply(created, FeedOptions.of(request), state.getEpoch() + 1);
    ClusterMetadata after =
        nextEpoch(state).setNextIncarnation(incarnation + 1).addKeyspaces(created).build();
    return MetadataResult.newBuilder().setMetadata(after).setKeyspace(created).build();
  }

  private static MetadataResult alter(ClusterMetadata state, AlterKeyspaceRequest request) {
    int index = indexOf(state, request.getName());
    if (index < 0 || Conversions.isHidden(request.getName())) {
      return unknown(state, request.getName());
    }
    Keyspace before = Conversions.withoutOwnFeed(state.getKeyspaces(index));
    KeyspaceOptions.Builder options = before.getOptions().toBuilder();
    OptionValues.copy(request, options);
    Mode mode = before.getMode();
    boolean registers = before.getLinearizableRegister();
    Optional<String> problem =
        RegisterOptions.validationError(
                registers,
                mode,
                options.build(),
                others -> validationError(state, mode, registers, others))
            .or(() -> FeedTransition.validationError(before, request));
    if (problem.isEmpty() && request.getPin()) {
      problem = ShardTransition.pinProblem(state, before);
    }
    if (problem.isPresent()) {
      return refused(state, Failure.INVALID_ARGUMENT, problem.get());
    }
    Keyspace.Builder altered = before.toBuilder().setOptions(options);
    altered.setPinned(altered.getPinned() || request.getPin());
    altered.setOverLimit(SizeLimitTransition.staysOver(before, options));
    FeedTransition.apply(altered, request, state.getEpoch() + 1);
    if (options.getReadOnly() != before.getOptions().getReadOnly()) {
      altered.setFenceEpoch(state.getEpoch() + 1);
    }
    if (!Conversions.isRunning(before)) {
      return changed(state, altered);
    }
    // An application that restarts during a conversion may repeat its settings.
    return KeyspaceDefinition.of(altered.build()).equals(KeyspaceDefinition.of(before))
        ? done(state, state.getKeyspaces(index))
        : refused(state, Failure.OPERATION_UNSUPPORTED, Conversions.describe(before));
  }

  /** Returns an error if a message sets an option of the other mode. */
  private static Optional<String> modeError(Mode mode, MessageOrBuilder options) {
    return OptionValues.setIn(options).stream()
        .filter(option -> !option.appliesTo(mode))
        .findFirst()
        .map(option ->
            QUORUM_SETTINGS.contains(option)
                ? "quorums, min_write, sync_interval and conflict_journal are for EVENTUAL keyspaces; a STRONG one writes to a majority, always syncs, and has no conflicts"
                : option.modeRule(option.jsonName()));
  }

  /** Returns why the options are invalid for a keyspace of this mode, or empty if valid. */
  private static Optional<String> validationError(
      ClusterMetadata state, Mode mode, boolean registers, KeyspaceOptions options) {
    Optional<String> otherMode = modeError(mode, options);
    if (otherMode.isPresent() || mode == Mode.MODE_STRONG) {
      return otherMode;
    }
    if (EventualTags.isMarked(options)) {
      return Optional.of(
          "min_write %d marks the backup of an EVENTUAL keyspace with hash tags, which releases 2 and 3 cannot restore; upgrade the client, or select other keyspaces with --keyspace"
              .formatted(options.getMinWrite()));
    }
    Optional<String> problem = QuorumOptions.validationError(state, registers, options);
    if (problem.isPresent()) {
      return problem;
    }
    return options.getDefaultLevel() == Level.LEVEL_STRONG
        ? Optional.of("an EVENTUAL keyspace has no STRONG reads; choose another default level")
        : Optional.empty();
  }

  private static MetadataResult drop(ClusterMetadata state, String name) {
    int index = indexOf(state, name);
    if (index < 0 || Conversions.isHidden(name)) {
      return unknown(state, name);
    }
    ClusterMetadata.Builder after = nextEpoch(state);
    ConversionTransition.beforeDrop(after, state.getKeyspaces(index));
    remove(after, indexOf(after, name));
    // Before this format a drop kept the grants, and replaying it must have the same effect.
    if (Feature.ATOMIC_GRANT_REVOCATION.isIn(state.getFormat())) {
      UserTransition.revoke(after, name);
    }
    return done(after.build());
  }

  static void remove(ClusterMetadata.Builder state, int index) {
    Keyspace dropped = state.getKeyspaces(index);
    state.removeKeyspaces(index);
    PurgeTransition.forget(state, dropped.getIncarnation());
    if (dropped.getMode() == Mode.MODE_STRONG) {
      state.addDropped(dropped.getIncarnation());
    }
  }

  private static Keyspace keyspace(
      String name, int incarnation, Mode mode, KeyspaceOptions options) {
    return Keyspace.newBuilder()
        .setName(name)
        .setIncarnation(incarnation)
        .setMode(mode)
        .setOptions(options)
        .build();
  }

  static int indexOf(ClusterMetadataOrBuilder state, String name) {
    for (int i = 0; i < state.getKeyspacesCount(); i++) {
      if (state.getKeyspaces(i).getName().equals(name)) {
        return i;
      }
    }
    return -1;
  }

  static ClusterMetadata.Builder nextEpoch(ClusterMetadata state) {
    // Store the incarnation explicitly, so that it survives the removal of the first member.
    return state.toBuilder()
        .setEpoch(state.getEpoch() + 1)
        .setIncarnation(ClusterState.incarnation(state));
  }

  static MetadataResult done(ClusterMetadata state) {
    return MetadataResult.newBuilder().setMetadata(state).build();
  }

  static MetadataResult done(ClusterMetadata state, Keyspace keyspace) {
    return MetadataResult.newBuilder().setMetadata(state).setKeyspace(keyspace).build();
  }

  /** Stores a keyspace in the next epoch, in place of the one with its name. */
  static MetadataResult changed(ClusterMetadata state, Keyspace.Builder keyspace) {
    int index = indexOf(state, keyspace.getName());
    return done(nextEpoch(state).setKeyspaces(index, keyspace).build(), keyspace.build());
  }

  private static MetadataResult unknown(ClusterMetadata state, String name) {
    return refused(state, Failure.KEYSPACE_UNKNOWN, MissingKeyspaces.unknown(state, name));
  }

  static MetadataResult refused(ClusterMetadata state, Failure failure, String message) {
    return MetadataResult.newBuilder()
        .setMetadata(state)
        .setError(Error.newBuilder().setCode(failure.proto()).setMessage(message))
        .build();
  }
}

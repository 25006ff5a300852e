package io.capstan.server.frontend.grpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.IndexDefinitions;
import io.capstan.limits.Limits;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.Feature;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionValues;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.IndexSurvey;
import io.capstan.server.metadata.KeyspaceRollout;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.KeyspaceAdministration;
import io.capstan.server.security.Need;
import io.capstan.server.security.UserAccounts;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.ListIndexesRequest;
import io.capstan.v1.Mode;
import io.capstan.v1.ReplaceKeyspaceRequest;
import io.capstan.v1.ReplaceKeyspacesRequest;
import io.capstan.v1.Role;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The handler that authorizes, validates and proposes changes to keyspaces, on the workers. */
public record KeyspaceChanges(
    Supplier<ClusterState> cluster,
    MetadataGroup metadata,
    KeyspaceRollout rollout,
    IndexSurvey survey,
    Access access,
    UserAccounts users,
    DropWaits drops,
    Executor workers)
    implements KeyspaceAdministration {
  @Override
  public CompletionStage<ClusterState> latest() {
    return completedFuture(metadata).thenComposeAsync(MetadataGroup::latest, workers);
  }

  @Override
  public CompletionStage<Keyspace> create(Caller caller, CreateKeyspaceRequest request) {
    Need need = Need.admin("create keyspace " + request.getName());
    return perform(caller, need.withDetails(AuditDetails.fields(request)), () -> propose(request));
  }

  @Override
  public CompletionStage<Keyspace> alter(Caller caller, AlterKeyspaceRequest request) {
    Need need = new Need(Role.ROLE_ADMIN, request.getName(), "alter keyspace " + request.getName());
    boolean endsFeed = request.hasFeedRetentionMillis() && request.getFeedRetentionMillis() == 0;
    List<String> discarded = endsFeed ? List.of(request.getName()) : List.of();
    return perform(
        caller,
        need.withDetails(AuditDetails.fields(request)),
        () ->
            afterFollowers(discarded, () -> propose(request))
                .thenApply(Conversions::withoutOwnFeed));
  }

  @Override
  public CompletionStage<Void> drop(Caller caller, DropKeyspaceRequest request) {
    Need need = new Need(Role.ROLE_ADMIN, request.getName(), "drop keyspace " + request.getName());
    String revoked = AuditDetails.dropKeyspace(request.getName(), cluster.get());
    return perform(
        caller,
        need.withDetails(revoked),
        () -> afterFollowers(List.of(request.getName()), () -> users.dropKeyspace(request)));
  }

  @Override
  public CompletionStage<IndexStatus> createIndex(Caller caller, CreateIndexRequest request) {
    return perform(
        caller,
        indexChange("create", request.getName(), request.getKeyspace())
            .withDetails(
                "fields="
                    + request.getFieldsList().stream()
                        .limit(IndexDefinitions.FIELDS_MAX)
                        .map(AuditDetails::value)
                        .toList()),
        () -> indexes().create(request));
  }

  @Override
  public CompletionStage<Void> dropIndex(Caller caller, DropIndexRequest request) {
    return perform(
        caller,
        indexChange("drop", request.getName(), request.getKeyspace()),
        () -> indexes().drop(request));
  }

  @Override
  public CompletionStage<List<IndexStatus>> listIndexes(Caller caller, ListIndexesRequest request) {
    String name = request.getKeyspace();
    return perform(
        caller,
        name.isEmpty() ? Need.KNOWN : Need.of(Role.ROLE_READ, name),
        () ->
            indexes().list(request, each -> access.permits(caller, Need.of(Role.ROLE_READ, each))));
  }

  private IndexChanges indexes() {
    return new IndexChanges(metadata, rollout, survey, workers);
  }

  private static Need indexChange(String verb, String index, String keyspace) {
    return new Need(
        Role.ROLE_ADMIN, keyspace, "%s index %s of keyspace %s".formatted(verb, index, keyspace));
  }

  CompletionStage<Keyspace> replace(Caller caller, ReplaceKeyspaceRequest request) {
    Need need = Need.admin("replace keyspace " + request.getName());
    return perform(
        caller,
        need.withDetails(AuditDetails.fields(request)),
        () -> afterFollowers(List.of(request.getName()), () -> propose(request)));
  }

  CompletionStage<List<Keyspace>> replaceAll(Caller caller, ReplaceKeyspacesRequest request) {
    Need need = Need.admin("replace keyspaces").withDetails(AuditDetails.replaceKeyspaces(request));
    List<String> names =
        request.getReplacementsList().stream().map(ReplaceKeyspaceRequest::getName).toList();
    return perform(caller, need, () -> afterFollowers(names, () -> propose(request)));
  }

  /** Makes a change that discards keyspaces' change feeds, once followers have archived them. */
  private <R> CompletionStage<R> afterFollowers(
      List<String> names, Supplier<CompletionStage<R>> change) {
    List<String> feeds =
        cluster.get().visibleKeyspaces().stream()
            .filter(FeedOptions::isOn)
            .map(Keyspace::getName)
            .filter(names::contains)
            .toList();
    return feeds.isEmpty()
        ? change.get()
        : drops.awaitFollowers(feeds).thenComposeAsync(archived -> change.get(), workers);
  }

  private <R> CompletionStage<R> perform(
      Caller caller, Need need, Supplier<CompletionStage<R>> work) {
    return completedFuture(need)
        .thenComposeAsync(it -> access.perform(caller, it, workers, work), workers);
  }

  private CompletionStage<Keyspace> propose(CreateKeyspaceRequest request) {
    Proposals.checkCreate(request);
    if (request.getMode() == Mode.MODE_UNSPECIFIED || request.getMode() == Mode.UNRECOGNIZED) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "a keyspace needs a mode: STRONG or EVENTUAL");
    }
    checkOptions(request.getOptions().getDefaultLevel(), request.getOptions().getMaxValueBytes());
    MetadataCommand create = MetadataCommand.newBuilder().setCreateKeyspace(request).build();
    return metadata.propose(create).thenCompose(rollout::configureFeed);
  }

  private CompletionStage<Keyspace> propose(AlterKeyspaceRequest request) {
    if (request.equals(AlterKeyspaceRequest.newBuilder().setName(request.getName()).build())) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "nothing to alter; specify at least one option to change");
    }
    checkOptions(request.getDefaultLevel(), request.getMaxValueBytes());
    Limits.checkConflicts(request.getConflictJournal());
    checkRanges(request);
    MetadataCommand alter = MetadataCommand.newBuilder().setAlterKeyspace(request).build();
    return metadata
        .propose(alter)
        .thenCompose(request.hasReadOnly() ? rollout::configureFence : rollout::configureFeed);
  }

  private CompletionStage<Keyspace> propose(ReplaceKeyspaceRequest request) {
    Limits.checkKeyspaceName(request.getName());
    MetadataCommand replace = MetadataCommand.newBuilder().setReplaceKeyspace(request).build();
    return metadata
        .latestWith(Feature.KEYSPACE_REPLACEMENT)
        .thenCompose(state ->
            state.supports(Feature.FENCED_REPLACEMENT)
                ? propose(ReplaceKeyspacesRequest.newBuilder().addReplacements(request).build())
                    .thenApply(all -> all.get(0))
                : metadata.propose(replace).thenApply(MetadataResult::getKeyspace));
  }

  private CompletionStage<List<Keyspace>> propose(ReplaceKeyspacesRequest request) {
    MetadataCommand replace = MetadataCommand.newBuilder().setReplaceKeyspaces(request).build();
    Proposals.check(replace);
    return metadata
        .propose(replace)
        .thenApply(MetadataResult::getMetadata)
        .thenCompose(swapped ->
            rollout
                .finishReplacements(swapped)
                .thenApply(done -> opened(new ClusterState(swapped), request)));
  }

  private static List<Keyspace> opened(ClusterState swapped, ReplaceKeyspacesRequest request) {
    return request.getReplacementsList().stream()
        .map(each -> swapped.keyspace(each.getName(), 0).toBuilder().clearReplacingEpoch().build())
        .toList();
  }

  private static void checkOptions(Level level, int maxValueBytes) {
    if (level == Level.UNRECOGNIZED || level == Level.LEVEL_BOUNDED) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "default_level must be STRONG, SESSION or EVENTUAL (BOUNDED needs a bound with each"
              + " request)");
    }
    if (maxValueBytes < 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "max_value_bytes is above 2^31; 0 means the cluster's limit");
    }
    Limits.checkValue(maxValueBytes);
  }

  /** Checks the options that only an alteration can set. */
  private static void checkRanges(AlterKeyspaceRequest request) {
    for (KeyspaceOption option : KeyspaceOption.where(KeyspaceOption::isSetAfterCreation)) {
      long value = OptionValues.get(option, request);
      if (value < 0 || value > option.max()) {
        throw CapstanException.of(
            Failure.INVALID_ARGUMENT,
            "%s is %s; it must be at most %s"
                .formatted(
                    option.jsonName(),
                    option.type().text(value),
                    option.type().text(option.max())));
      }
    }
  }
}

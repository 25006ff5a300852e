package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.index.IndexDefinitions;
import io.capstan.protocol.Feature;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListIndexesRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * One call that creates, awaits or drops indexes. It resolves names once, and then repeats requests
 * that name the keyspace's incarnation and the index's id.
 */
public final class IndexRun {
  /** The longest wait for one node, after which another is tried. */
  private static final Duration REQUEST_MAX = Duration.ofSeconds(10);

  private static final Duration POLL_MIN = Duration.ofMillis(50);
  private static final Duration POLL_MAX = Duration.ofMillis(500);

  private final MetadataSurvey survey;
  private final KeyspaceRun run;

  public IndexRun(MetadataSurvey survey, Duration limit) {
    this.survey = survey;
    this.run = new KeyspaceRun(survey, limit);
  }

  public CompletableFuture<IndexStatus> create(String keyspace, String name, List<String> fields) {
    return resolve(keyspace).thenCompose(found -> create(found, name, fields));
  }

  private CompletableFuture<IndexStatus> create(
      Keyspace keyspace, String name, List<String> fields) {
    CreateIndexRequest request =
        CreateIndexRequest.newBuilder()
            .setKeyspace(keyspace.getName())
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setName(name)
            .addAllFields(fields)
            .build();
    return change(
        "index '%s' may or may not have been created".formatted(name),
        (address, limit) -> survey.calls().createIndex(address, request, limit));
  }

  public CompletableFuture<Void> drop(String keyspace, String name) {
    return resolve(keyspace)
        .thenApply(found ->
            DropIndexRequest.newBuilder()
                .setKeyspace(keyspace)
                .setKeyspaceIncarnation(found.getIncarnation())
                .setName(name)
                .setId(IndexDefinitions.require(found, name).getId())
                .build())
        .thenCompose(request ->
            change(
                "index '%s' may or may not have been dropped".formatted(name),
                (address, limit) -> survey.calls().dropIndex(address, request, limit)));
  }

  /** Creates the missing indexes, and returns all once they are ready or the time is up. */
  public CompletableFuture<List<IndexStatus>> provide(
      String keyspace, List<IndexDefinition> required) {
    if (required.isEmpty()) {
      return CompletableFuture.completedFuture(List.of());
    }
    return resolve(keyspace).thenCompose(found -> provide(found, required));
  }

  private CompletableFuture<List<IndexStatus>> provide(
      Keyspace keyspace, List<IndexDefinition> required) {
    required.forEach(each -> IndexDefinitions.check(each.getName(), each.getFieldsList()));
    List<IndexDefinition> missing =
        required.stream()
            .filter(each -> !IndexDefinitions.has(keyspace, each.getName(), each.getFieldsList()))
            .toList();
    // A shard that is down must not delay every start of an application whose indexes exist.
    Predicate<IndexStatus> isSettled =
        missing.isEmpty()
            ? index -> index.getReadyShards() + index.getSilentShardsCount() >= index.getShards()
            : IndexStatus::getReady;
    return createAll(keyspace, missing)
        .thenCompose(done -> await(keyspace, required, isSettled, POLL_MIN));
  }

  private CompletableFuture<?> createAll(Keyspace keyspace, List<IndexDefinition> missing) {
    CompletableFuture<?> created = CompletableFuture.allOf();
    for (IndexDefinition each : missing) {
      created =
          created.thenCompose(done ->
              create(keyspace, each.getName(), each.getFieldsList())
                  .exceptionally(thrown -> {
                    throw notCreated(keyspace, each, GrpcErrors.fromStatus(thrown));
                  }));
    }
    return created;
  }

  private static CapstanException notCreated(
      Keyspace keyspace, IndexDefinition index, CapstanException cause) {
    return CapstanException.of(
        cause.failure(),
        "while creating the missing index '%s' of keyspace '%s': %s"
            .formatted(index.getName(), keyspace.getName(), cause.error().getMessage()));
  }

  private CompletableFuture<List<IndexStatus>> await(
      Keyspace keyspace,
      List<IndexDefinition> required,
      Predicate<IndexStatus> isSettled,
      Duration pause) {
    return list(keyspace, required)
        .thenCompose(states ->
            states.stream().allMatch(isSettled)
                    || run.left().compareTo(POLL_MAX.multipliedBy(2)) <= 0
                ? CompletableFuture.completedFuture(states)
                : survey
                    .timers()
                    .delay(pause)
                    .thenCompose(due -> await(keyspace, required, isSettled, longer(pause)))
                    .exceptionally(thrown -> lastKnown(states, GrpcErrors.fromStatus(thrown))));
  }

  private static Duration longer(Duration pause) {
    return Collections.min(List.of(POLL_MAX, pause.multipliedBy(2)));
  }

  /** Keeps a poll that the end of the time has cut short from failing the call. */
  private static List<IndexStatus> lastKnown(List<IndexStatus> states, CapstanException cause) {
    if (!cause.failure().retryable()) {
      throw cause;
    }
    return states;
  }

  private CompletableFuture<List<IndexStatus>> list(
      Keyspace keyspace, List<IndexDefinition> required) {
    ListIndexesRequest request =
        ListIndexesRequest.newBuilder()
            .setKeyspace(keyspace.getName())
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .build();
    return list(request)
        .thenApply(all -> required.stream().map(each -> find(keyspace, each, all)).toList());
  }

  /** Lists the indexes of a keyspace, or of all if the name is empty. */
  public CompletableFuture<List<IndexStatus>> list(String keyspace) {
    return list(ListIndexesRequest.newBuilder().setKeyspace(keyspace).build());
  }

  private CompletableFuture<List<IndexStatus>> list(ListIndexesRequest request) {
    return run.attempt(
        Failure::retryable,
        (found, address) ->
            AdminRetries.asRead(survey.calls().listIndexes(address, request, requestLimit()))
                .exceptionally(
                    thrown -> noneIfTooOld(found.newest(), GrpcErrors.fromStatus(thrown)))
                .toCompletableFuture());
  }

  /** Answers for a node of an earlier release, whose cluster cannot have indexes yet. */
  private static List<IndexStatus> noneIfTooOld(ClusterView view, CapstanException cause) {
    if (cause.failure() != Failure.VERSION_UNSUPPORTED || Feature.INDEXES.isIn(view.toProto())) {
      throw cause;
    }
    return List.of();
  }

  private static IndexStatus find(Keyspace keyspace, IndexDefinition index, List<IndexStatus> all) {
    return all.stream()
        .filter(each -> each.getDefinition().getName().equals(index.getName()))
        .filter(each -> each.getDefinition().getFieldsList().equals(index.getFieldsList()))
        .findFirst()
        .orElseThrow(() ->
            CapstanException.of(
                Failure.INDEX_UNKNOWN,
                "index '%s' of keyspace '%s' was dropped during the call"
                    .formatted(index.getName(), keyspace.getName())));
  }

  private CompletableFuture<Keyspace> resolve(String name) {
    return run.attempt(
        Failure::retryable,
        (found, address) -> CompletableFuture.completedFuture(keyspace(found.newest(), name)));
  }

  private static Keyspace keyspace(ClusterView view, String name) {
    if (!Feature.INDEXES.isIn(view.toProto())) {
      throw Feature.INDEXES.refusal();
    }
    return view.keyspace(name).orElseThrow(() -> KeyspaceAlterations.missing(name));
  }

  /** Sends a change that is safe to repeat, and waits briefly until all members know it. */
  private <T> CompletableFuture<T> change(
      String doubt, BiFunction<String, Duration, CompletableFuture<T>> call) {
    AtomicBoolean unknown = new AtomicBoolean();
    return run.attempt(
            Failure::retryable,
            (found, address) ->
                KeyspaceAlterations.repeatable(call.apply(address, requestLimit()), unknown))
        .exceptionally(thrown -> {
          throw KeyspaceAlterations.finalFailure(
              doubt, GrpcErrors.fromStatus(thrown), unknown.get());
        })
        .thenCompose(result -> survey.spread(run.left()).thenApply(done -> result));
  }

  private Duration requestLimit() {
    return Collections.min(List.of(REQUEST_MAX, run.left()));
  }
}

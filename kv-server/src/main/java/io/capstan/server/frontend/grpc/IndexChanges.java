package io.capstan.server.frontend.grpc;

import io.capstan.index.IndexDefinitions;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.metadata.IndexSurvey;
import io.capstan.server.metadata.KeyspaceRollout;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListIndexesRequest;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The execution of authorized requests that create, drop and list indexes. Thread-safe. */
record IndexChanges(
    MetadataGroup metadata, KeyspaceRollout rollout, IndexSurvey survey, Executor workers) {
  CompletionStage<IndexStatus> create(CreateIndexRequest request) {
    return change(MetadataCommand.newBuilder().setCreateIndex(request).build())
        .thenCompose(keyspace ->
            survey
                .take(keyspace.getName())
                .thenApply(found ->
                    found.of(keyspace, IndexDefinitions.require(keyspace, request.getName()))));
  }

  CompletionStage<Void> drop(DropIndexRequest request) {
    return change(MetadataCommand.newBuilder().setDropIndex(request).build())
        .thenAccept(keyspace -> {});
  }

  /** Lists the indexes of the request's keyspace, or of all whose name is {@code readable}. */
  CompletionStage<List<IndexStatus>> list(ListIndexesRequest request, Predicate<String> readable) {
    String name = request.getKeyspace();
    return survey
        .take(name)
        .thenApplyAsync(
            found -> {
              Stream<Keyspace> keyspaces =
                  name.isEmpty()
                      ? found.state().visibleKeyspaces().stream()
                          .filter(keyspace -> readable.test(keyspace.getName()))
                          .sorted(Comparator.comparing(Keyspace::getName))
                      : Stream.of(found.state().keyspace(name, request.getKeyspaceIncarnation()));
              return keyspaces.flatMap(keyspace -> found.of(keyspace).stream()).toList();
            },
            workers);
  }

  private CompletionStage<Keyspace> change(MetadataCommand command) {
    Proposals.check(command);
    return metadata.propose(command).thenCompose(rollout::configureIndexes);
  }
}

package io.capstan.server.frontend.rest.keyspaces;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.IndexDefinitions;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.security.KeyspaceAdministration;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListIndexesRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The routes that list, describe, create and drop indexes. Thread-safe. */
public record IndexRoutes(KeyspaceAdministration administration) {
  public CompletionStage<WebResponse> list(Call call) {
    return statuses(call)
        .thenApply(
            all -> Json.response(200, json -> json.objects("indexes", all, IndexJson::status)));
  }

  public CompletionStage<WebResponse> get(Call call) {
    String name = call.indexName();
    return statuses(call).thenApply(all -> describe(select(call.keyspaceName(), all, name)));
  }

  /** Creates an index unless it exists, without waiting for its build. */
  public CompletionStage<WebResponse> create(Call call) {
    IndexDefinition index = IndexJson.parse(call.indexName(), call.request.body());
    return Deadlines.ofChange(call, create(call, incarnation(call), index))
        .thenApply(IndexRoutes::describe);
  }

  /** Drops an index. With an id, the request is safe to repeat, and spares a newer index. */
  public CompletionStage<WebResponse> drop(Call call) {
    int id = (int) call.query.integer("id", 1, Integer.MAX_VALUE, 0);
    var request =
        DropIndexRequest.newBuilder()
            .setKeyspace(call.keyspaceName())
            .setKeyspaceIncarnation(id == 0 ? incarnation(call) : call.keyspace().getIncarnation())
            .setName(call.indexName())
            .setId(id)
            .build();
    return Deadlines.ofChange(call, administration.dropIndex(call.caller, request))
        .handle((done, failure) -> failure == null ? dropped(true) : notDropped(call, id, failure));
  }

  private static WebResponse notDropped(Call call, int id, Throwable thrown) {
    Failure failure = CapstanException.from(thrown).failure();
    if (id == 0 && failure == Failure.INDEX_UNKNOWN) {
      return dropped(false);
    }
    return failure.definite() ? call.failed(thrown) : Errors.of(thrown, id != 0);
  }

  private static WebResponse dropped(boolean existed) {
    return Json.response(200, json -> json.field("existed", existed));
  }

  /**
   * Creates those of the indexes that a keyspace lacks, and returns the keyspace with them. Fails
   * with INDEX_EXISTS, before any change, if an existing index has other fields.
   */
  CompletionStage<Keyspace> provide(Call call, Keyspace keyspace, List<IndexDefinition> wanted) {
    List<IndexDefinition> missing =
        wanted.stream()
            .filter(it -> !IndexDefinitions.has(keyspace, it.getName(), it.getFieldsList()))
            .toList();
    IndexDefinitions.checkCount(keyspace.getIndexes().getIndexesCount() + missing.size());
    CompletionStage<Keyspace> result = completedFuture(keyspace);
    for (IndexDefinition index : missing) {
      result =
          result.thenCompose(before ->
              create(call, keyspace.getIncarnation(), index)
                  .thenApply(created -> with(before, List.of(created))));
    }
    return result;
  }

  private CompletionStage<IndexStatus> create(Call call, int incarnation, IndexDefinition index) {
    return administration.createIndex(
        call.caller,
        CreateIndexRequest.newBuilder()
            .setKeyspace(call.keyspaceName())
            .setKeyspaceIncarnation(incarnation)
            .setName(index.getName())
            .addAllFields(index.getFieldsList())
            .build());
  }

  private CompletionStage<List<IndexStatus>> statuses(Call call) {
    var request =
        ListIndexesRequest.newBuilder()
            .setKeyspace(call.keyspaceName())
            .setKeyspaceIncarnation(incarnation(call))
            .build();
    return Deadlines.ofRead(call, administration.listIndexes(call.caller, request));
  }

  /** Looks among the reported indexes, which can be newer than this node's metadata. */
  private static IndexStatus select(String keyspace, List<IndexStatus> all, String name) {
    Keyspace reported = with(Keyspace.newBuilder().setName(keyspace).build(), all);
    IndexDefinition index = IndexDefinitions.require(reported, name);
    return all.get(reported.getIndexes().getIndexesList().indexOf(index));
  }

  private static Keyspace with(Keyspace keyspace, List<IndexStatus> indexes) {
    Keyspace.Builder extended = keyspace.toBuilder();
    indexes.forEach(index -> extended.getIndexesBuilder().addIndexes(index.getDefinition()));
    return extended.build();
  }

  private static int incarnation(Call call) {
    return call.incarnationOf(call.keyspaceName());
  }

  private static WebResponse describe(IndexStatus status) {
    return Json.response(200, json -> IndexJson.status(json, status));
  }
}

package io.capstan.server.frontend.rest.rows;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.protocol.Feature;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.metadata.ClusterState;
import io.capstan.util.JsonWriter;
import io.capstan.v1.BatchGet;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.BatchWriteResult;
import io.capstan.v1.GetResult;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Atomic writes and multi-gets in one keyspace. */
public record BatchRoute(Call call, BulkWork work) {
  public CompletionStage<WebResponse> serve() {
    return work.compute(call, () -> BatchParser.batch(call))
        .thenCompose(batch ->
            batch.hasBatchWrite()
                ? write(batch)
                : work.read(call, () -> get(batch.getBatchGet().getKeysList())));
  }

  private CompletionStage<WebResponse> write(Operation batch) {
    Errors.require(!call.query.has("level"), "a level applies only to reads");
    call.reserve(batch.getSerializedSize());
    return call.write(batch)
        .thenApply(outcome -> written(batch.getBatchWrite(), outcome.getBatchWrite()));
  }

  private static WebResponse written(BatchWrite batch, BatchWriteResult result) {
    if (!result.getApplied()) {
      return Errors.conditionFailed("writes", result.getResultsCount() - 1);
    }
    List<JsonWriter.Fields> results =
        IntStream.range(0, batch.getWritesCount())
            .mapToObj(i -> WriteResultJson.of(batch.getWrites(i), result.getResults(i)))
            .toList();
    return Json.response(200, json -> json.objects("results", results, JsonWriter::include));
  }

  /**
   * Reads one subrequest after another, so that an oversized result is refused before it is
   * complete.
   */
  private CompletionStage<JsonWriter.Fields> get(List<ByteString> keys) {
    Map<ByteString, GetResult> rows = new HashMap<>();
    CompletionStage<Long> bytes = completedFuture(0L);
    for (List<ByteString> subrequest : subrequests(keys)) {
      bytes = bytes.thenCompose(before -> readInto(rows, subrequest, before));
    }
    BiConsumer<JsonWriter, ByteString> row =
        (json, key) -> Json.row(json, call.keyForm, key, Objects.requireNonNull(rows.get(key)));
    return bytes.thenApply(total -> json -> json.objects("rows", keys, row));
  }

  /** Adds the rows of one subrequest, and returns the size of all rows so far. */
  private CompletionStage<Long> readInto(
      Map<ByteString, GetResult> rows, List<ByteString> keys, long bytesBefore) {
    Operation get =
        Operation.newBuilder().setBatchGet(BatchGet.newBuilder().addAllKeys(keys)).build();
    return call.execute(get)
        .thenApply(outcome -> {
          long bytes = bytesBefore;
          for (int i = 0; i < keys.size(); i++) {
            GetResult row = outcome.getBatchGet().getResults(i);
            rows.put(keys.get(i), row);
            bytes += keys.get(i).size() + row.getValue().size();
          }
          Limits.checkBatchAnswer(bytes);
          return bytes;
        });
  }

  /**
   * Divides the keys into requests. A request that spans shards is always a STRONG snapshot, so
   * weaker levels read each shard separately and need no leader. So do keyspaces and clusters that
   * cannot take such a snapshot.
   */
  private Collection<List<ByteString>> subrequests(List<ByteString> keys) {
    Keyspace keyspace = call.keyspace();
    if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
      return List.of(keys); // The gateway splits these by replica.
    }
    ClusterState state = call.backend.state();
    if (call.readsAreStrong() && !keyspace.hasHistory() && state.supports(Feature.TRANSACTIONS)) {
      return List.of(keys);
    }
    return keys.stream()
        .collect(Collectors.groupingBy(key -> state.shardOf(keyspace, key.toByteArray()).getId()))
        .values();
  }
}

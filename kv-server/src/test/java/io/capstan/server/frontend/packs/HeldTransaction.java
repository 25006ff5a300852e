package io.capstan.server.frontend.packs;

import io.capstan.server.frontend.packs.Request.Write;
import io.capstan.server.testing.Await;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.BatchWriteResult;
import io.capstan.v1.Operation;
import io.capstan.v1.RequestFrame;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A batch across shards that keeps its locks until the test commits it. Not thread-safe. */
final class HeldTransaction {
  private final ModelCluster cluster;
  private final MapModel model;
  private final List<Write> puts;
  private final RequestFrame.Item item;
  private List<FrameCall> attempts = List.of();

  HeldTransaction(ModelCluster cluster, MapModel model, List<Write> puts) {
    this.cluster = cluster;
    this.model = model;
    this.puts = puts;
    var batch = BatchWrite.newBuilder();
    puts.forEach(write -> batch.addWritesBuilder().setPut(write.put()));
    item =
        RequestFrame.Item.newBuilder()
            .setHeader(puts.get(0).header())
            .setOperation(Operation.newBuilder().setBatchWrite(batch))
            .build();
  }

  /** Blocks until a shard has locked its rows. */
  void prepare() {
    puts.forEach(model::sent);
    CompletableFuture<?> prepared = cluster.probes().holdVotes();
    Await.until(
        "a shard has prepared",
        () -> {
          if (attempts.stream().allMatch(FrameCall::isAnswered)) {
            attempts.forEach(FrameCall::cancel);
            sendToAll();
          }
          return prepared.isDone();
        });
  }

  void commit() {
    cluster.probes().releaseVotes();
    Await.untilPollingSlowly("the transaction commits", this::hasCommitted);
    puts.get(0).caller().forget(puts);
  }

  private boolean hasCommitted() {
    List<BatchWriteResult> results =
        attempts.stream()
            .map(call -> call.awaitAll().get(0).outcome().getBatchWrite())
            .filter(BatchWriteResult::getApplied)
            .toList();
    for (BatchWriteResult result : results) {
      for (int i = 0; i < puts.size(); i++) {
        model.observed(puts.get(i).put().getValue(), result.getResults(i).getPut().getVersion());
      }
    }
    if (results.isEmpty()) {
      sendToAll();
    }
    return !results.isEmpty();
  }

  private void sendToAll() {
    attempts =
        cluster.running().stream().map(node -> cluster.send(node, List.of(item), 1)).toList();
  }
}

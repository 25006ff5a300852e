package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.get;

import io.capstan.client.CapstanClient;
import io.capstan.v1.ChangeShardsRequest;
import java.time.Duration;

/** Splits and merges that return once they have finished. */
record Resharding(CapstanClient operator) {
  /** Splits a shard in half, and returns the id of the new one. */
  int split(int shard) {
    int target = startSplit(shard);
    awaitEnd();
    return target;
  }

  int startSplit(int shard) {
    var request = ChangeShardsRequest.newBuilder();
    request.getSplitBuilder().setShard(shard);
    return get(operator.admin().changeShards(request.build())).getMigrations(0).getTarget();
  }

  void merge(int shard, int other) {
    var request = ChangeShardsRequest.newBuilder();
    request.getMergeBuilder().setShard(shard).setOther(other);
    get(operator.admin().changeShards(request.build()));
    awaitEnd();
  }

  void awaitEnd() {
    Lab.AWAIT.until(
        () -> "the migrations have finished",
        Duration.ofMinutes(1),
        () -> get(operator.admin().latestCluster()).movesLeft().none());
  }
}

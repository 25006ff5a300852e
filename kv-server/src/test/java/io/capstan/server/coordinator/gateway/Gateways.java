package io.capstan.server.coordinator.gateway;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.config.Timeouts;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.strong.migration.ShardWriter;
import io.capstan.server.strong.shard.LeaderCache;
import io.capstan.server.transport.Forwarder;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/** Gateways for the tests of front ends. */
public final class Gateways {
  static final ShardWriter NO_MIGRATIONS =
      (shard, command) -> {
        throw new AssertionError(command);
      };

  static final MergeReads NO_FEEDS = (node, read) -> new CompletableFuture<>();
  static final Timeouts TIMEOUTS =
      ServerConfig.ofFlags(List.of("--node-id=n1", "--cluster-id=demo", "--initial-nodes=n1=h:1"))
          .timeouts();
  static final ScheduledExecutorService TIMER = Threads.scheduler("test-gateway-timer");

  private Gateways() {}

  /** Returns the gateway of a node n1 that leads every shard and cannot reach other nodes. */
  public static Gateway isolated(
      Supplier<ClusterState> cluster, LocalOperations local, Executor workers, Ticker ticker) {
    Dispatcher nodes =
        new Dispatcher(
            "n1",
            local,
            workers,
            new Unreachable(),
            new LeaderCache(shard -> "n1"),
            new MembershipView());
    return new Gateway(cluster, nodes, NO_MIGRATIONS, NO_FEEDS, TIMEOUTS, 64 << 20, ticker, TIMER);
  }

  /** Returns a cluster of two nodes and two shards, with the given metadata format. */
  static ClusterState cluster(int format) {
    return new ClusterState(new OneNode().state().metadata().toBuilder().setFormat(format).build());
  }

  private static final class Unreachable implements Forwarder {
    @Override
    public CompletionStage<ResponseFrame.Item> forward(
        String nodeId, RequestFrame.Item.Builder item, long deadlineNanos) {
      return CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "isolated"));
    }

    @Override
    public boolean isSuspected(String nodeId) {
      return !nodeId.equals("n1");
    }
  }
}

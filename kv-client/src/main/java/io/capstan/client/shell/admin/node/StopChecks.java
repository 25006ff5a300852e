package io.capstan.client.shell.admin.node;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.runtime.Timers;
import io.capstan.stopping.StopSurvey;
import io.capstan.stopping.StopVerdict;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The check of whether nodes can stop, made by a client. */
public final class StopChecks {
  private static final Duration LATEST_TIMEOUT = Duration.ofSeconds(2);

  private StopChecks() {}

  /**
   * Blocks for the verdict.
   *
   * @throws java.util.concurrent.CompletionException if no node responds, or an id is wrong
   */
  public static StopVerdict run(CapstanClient client, List<String> nodes) {
    return new StopSurvey(
            () -> client.cluster().thenApply(ClusterView::toProto),
            () -> latest(client).thenApply(ClusterView::toProto),
            client.admin()::probe,
            Timers.pooled())
        .check(nodes)
        .toCompletableFuture()
        .join();
  }

  /** Without a metadata leader, an earlier view still shows which replicas are missing. */
  private static CompletionStage<ClusterView> latest(CapstanClient client) {
    return Timers.pooled()
        .failAfter(LATEST_TIMEOUT, client.admin().latestCluster().toCompletableFuture())
        .exceptionallyCompose(failure -> client.cluster());
  }
}

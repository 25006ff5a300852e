package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.transport.AdminCalls;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Creations and alterations that send the caller's own request, and never repeat one of unknown
 * outcome. {@link KeyspaceRun} and {@link KeyspaceAlterations} derive theirs from a definition
 * instead. Thread-safe.
 */
public record KeyspaceRequests(
    AdminCalls calls, AdminRetries retries, MetadataSurvey survey, Duration deadline) {

  /** Creates a keyspace, and fails if a node has ignored its pin or its feed. */
  public CompletionStage<Keyspace> createChecked(CreateKeyspaceRequest request) {
    return create(request)
        .thenApply(made -> request.getPinned() ? EarlierReleases.requirePinned(made) : made)
        .thenApply(made -> EarlierReleases.requireFeed(FeedOptions.of(request), made));
  }

  /** Creates a pinned keyspace, and fails if a node has ignored the pin. */
  public CompletionStage<Keyspace> createPinned(CreateKeyspaceRequest request) {
    return create(request).thenApply(EarlierReleases::requirePinned);
  }

  /** Creates a keyspace, and waits briefly for it to appear in this client's view. */
  public CompletionStage<Keyspace> create(CreateKeyspaceRequest request) {
    return requireRegionalQuorumsIf(RegionalQuorums.areIn(request.getOptions()))
        .thenCompose(supported ->
            retries.change(
                (address, limit) -> calls.createKeyspace(address, request, limit),
                KeyspaceRequests::shows));
  }

  private static boolean shows(ClusterView view, Keyspace made) {
    return view.keyspaces().stream()
        .anyMatch(keyspace -> keyspace.getIncarnation() >= made.getIncarnation());
  }

  /** Changes the options that are set in {@code request}. */
  public CompletionStage<Keyspace> alter(AlterKeyspaceRequest request) {
    return requireRegionalQuorumsIf(RegionalQuorums.areIn(request))
        .thenCompose(supported ->
            retries.change(
                (address, limit) -> calls.alterKeyspace(address, request, limit),
                (view, changed) -> view.epoch() >= changed.getFeed().getVersion()))
        .thenApply(changed -> request.getPin() ? EarlierReleases.requirePinned(changed) : changed)
        .thenApply(changed -> EarlierReleases.requireFeed(request, changed))
        // Clients learn of a feed from the nodes that they use, and then stop combining updates.
        .thenCompose(changed ->
            request.getFeedRetentionMillis() == 0
                ? CompletableFuture.completedFuture(changed)
                : survey.spread(deadline).thenApply(done -> changed));
  }

  private CompletionStage<Void> requireRegionalQuorumsIf(boolean needed) {
    return needed
        ? retries
            .idempotent(calls::latestCluster)
            .thenApply(ClusterView::new)
            .thenAccept(EarlierReleases::requireRegionalQuorums)
        : CompletableFuture.allOf();
  }
}

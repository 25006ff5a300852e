package io.capstan.client.routing;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.session.ClusterIncarnation;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the latest cluster view. At most one refresh runs at a time. It tries the node that
 * responded last, then the seeds, then the other members, until one responds. Thread-safe.
 */
public final class ClusterViews {
  /** gRPC error texts that indicate a server other than a node's client port. */
  private static final List<String> OTHER_SERVICES =
      List.of("not SETTINGS", "Method not found", "HTTP status code");

  /** The gRPC error text when a node closes a connection that lacks the required TLS. */
  private static final String CLOSED = "Network closed for unknown reason";

  /** The TLS engine's error text for a plaintext response. */
  private static final String NO_TLS = "not an SSL/TLS record";

  private final List<String> seeds;
  private final Function<String, CompletableFuture<GetClusterResponse>> fetch;
  private final Consumer<ClusterView> beforeUse;
  private final AtomicReference<@Nullable CompletableFuture<ClusterView>> refreshInFlight =
      new AtomicReference<>();
  private volatile @Nullable ClusterView current;
  private volatile @Nullable String answeredLast;

  /**
   * Creates an empty cache.
   *
   * @param seeds one or more {@code host:port} addresses
   * @param fetch fetches the view from one address, with its own timeout
   * @param beforeUse called before each view is installed; throws a {@link CapstanException} to
   *     reject it
   */
  public ClusterViews(
      List<String> seeds,
      Function<String, CompletableFuture<GetClusterResponse>> fetch,
      Consumer<ClusterView> beforeUse) {
    this.seeds = List.copyOf(seeds);
    this.fetch = fetch;
    this.beforeUse = beforeUse;
  }

  /** Returns the latest view, or null before the first response. */
  public @Nullable ClusterView current() {
    return current;
  }

  /** Fetches the current view, or joins the refresh in progress. */
  public CompletableFuture<ClusterView> refresh() {
    return refresh(answeredLast);
  }

  private CompletableFuture<ClusterView> refresh(@Nullable String first) {
    CompletableFuture<ClusterView> mine = new CompletableFuture<>();
    CompletableFuture<ClusterView> others = refreshInFlight.compareAndExchange(null, mine);
    if (others != null) {
      return others.copy();
    }
    CompletableFuture<ClusterView> unused =
        ask(candidates(first), 0).whenComplete((view, failure) -> told(mine, view, failure));
    return mine.copy();
  }

  private void told(
      CompletableFuture<ClusterView> asked,
      @Nullable ClusterView view,
      @Nullable Throwable failure) {
    refreshInFlight.set(null);
    if (view != null) {
      asked.complete(view);
    } else if (failure != null) {
      asked.completeExceptionally(GrpcErrors.fromStatus(failure));
    }
  }

  /**
   * Handles the epoch in a node's response frame. If it is newer than the cached view, refreshes
   * from that node, because others may lag behind. Later frames trigger this again until the view
   * has caught up.
   */
  public void epochSeen(long epoch, String address) {
    ClusterView view = current;
    if (view != null && epoch > view.epoch() && refreshInFlight.get() == null) {
      CompletableFuture<ClusterView> unused = refresh(address);
    }
  }

  private CompletableFuture<ClusterView> ask(List<String> addresses, int next) {
    return CompletableFuture.completedFuture(addresses.get(next))
        .thenCompose(fetch)
        .thenApply(response -> install(addresses.get(next), new ClusterView(response)))
        .exceptionallyCompose(failure -> askNext(addresses, next, GrpcErrors.fromStatus(failure)));
  }

  private CompletableFuture<ClusterView> askNext(
      List<String> addresses, int failed, CapstanException failure) {
    if (isFinal(failure)) {
      return CompletableFuture.failedFuture(failure);
    }
    return failed + 1 < addresses.size()
        ? ask(addresses, failed + 1)
        : CompletableFuture.failedFuture(nobody(addresses, failure));
  }

  private ClusterView install(String address, ClusterView view) {
    if (view.shards().isEmpty()) {
      throw CapstanException.of(Failure.UNAVAILABLE, address + " knows of no shards yet");
    }
    ClusterView known = current;
    if (known != null && !known.clusterId().equals(view.clusterId())) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          address + " belongs to cluster " + view.clusterId() + ", not to " + known.clusterId());
    }
    if (known != null && ClusterIncarnation.differ(known.incarnation(), view.incarnation())) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          address
              + " belongs to a different cluster that is also named "
              + view.clusterId()
              + "; create a new client to connect to it");
    }
    beforeUse.accept(view);
    if (known == null || view.epoch() >= known.epoch()) {
      current = view;
      answeredLast = address;
      return view;
    }
    return known;
  }

  private List<String> candidates(@Nullable String first) {
    Set<String> addresses = new LinkedHashSet<>();
    if (first != null) {
      addresses.add(first);
    }
    addresses.addAll(seeds);
    ClusterView view = current;
    if (view != null) {
      view.nodes().stream().map(Node::getAddress).forEach(addresses::add);
    }
    return new ArrayList<>(addresses);
  }

  private static boolean isFinal(CapstanException failure) {
    return failure.failure() == Failure.TOKEN_FOREIGN || failure.failure() == Failure.WRONG_CLUSTER;
  }

  private static CapstanException nobody(List<String> addresses, CapstanException last) {
    if (last.failure() == Failure.UNAUTHENTICATED) {
      // reported only after trying every node, because some may not know a new user yet
      return last;
    }
    // Fetching the view has no side effects, so its outcome is never unknown.
    String said = String.valueOf(last.getMessage()).replaceFirst("^OUTCOME_UNKNOWN: ", "");
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "none of "
            + addresses
            + " returned the cluster view; last error: "
            + explanation(said)
            + said);
  }

  private static String explanation(String said) {
    if (OTHER_SERVICES.stream().anyMatch(said::contains)) {
      return "this is not the client port of a node: ";
    }
    if (said.contains(CLOSED)) {
      return "the node may require TLS or a different certificate: ";
    }
    return said.contains(NO_TLS) ? "the node does not use TLS: " : "";
  }
}

package io.capstan.client.routing;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.session.ClusterIncarnation;
import io.capstan.util.TlsFailures;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A cache of the latest cluster view. At most one refresh runs at a time. It tries the node that
 * responded last, then the seeds, then the other members, until one responds. Thread-safe.
 *
 * <p>A partition between regions silences many nodes at once. A client with a region therefore asks
 * all seeds at once for its first view, and later prefers the nodes of its region.
 */
public final class ClusterViews {
  /** gRPC error texts that indicate a server other than a node's client port. */
  private static final List<String> OTHER_SERVICES =
      List.of("not SETTINGS", "Method not found", "HTTP status code");

  /** The gRPC error text when a node closes a connection that lacks the required TLS. */
  private static final String CLOSED = "Network closed for unknown reason";

  private final List<String> seeds;
  private final Locality locality;
  private final Function<String, CompletableFuture<GetClusterResponse>> fetch;
  private final Consumer<ClusterView> beforeUse;
  private final AtomicReference<@Nullable CompletableFuture<ClusterView>> refreshInFlight =
      new AtomicReference<>();
  private final AtomicLong announcedEpoch = new AtomicLong();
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
      Locality locality,
      Function<String, CompletableFuture<GetClusterResponse>> fetch,
      Consumer<ClusterView> beforeUse) {
    this.seeds = List.copyOf(seeds);
    this.locality = locality;
    this.fetch = fetch;
    this.beforeUse = beforeUse;
  }

  public Locality locality() {
    return locality;
  }

  /** Returns the latest view, or null before the first response. */
  public @Nullable ClusterView current() {
    return current;
  }

  /** Returns true if the view is as new as every response that has arrived. */
  public boolean isCurrent() {
    ClusterView view = current;
    return view != null && view.epoch() >= announcedEpoch.get();
  }

  /** Fetches the current view, or joins the refresh in progress. */
  public CompletableFuture<ClusterView> refresh() {
    String last = answeredLast;
    boolean isDistant =
        !locality.region().isEmpty()
            && members()
                .anyMatch(
                    node ->
                        node.getAddress().equals(last)
                            && !node.getRegion().isEmpty()
                            && !locality.isLocal(node));
    return refresh(isDistant ? null : last);
  }

  private CompletableFuture<ClusterView> refresh(@Nullable String first) {
    CompletableFuture<ClusterView> started = new CompletableFuture<>();
    CompletableFuture<ClusterView> running = refreshInFlight.compareAndExchange(null, started);
    if (running != null) {
      return running.copy();
    }
    boolean races = current == null && !locality.region().isEmpty();
    Futures.onCompletion(
        races ? raceSeeds() : fetchFrom(candidates(first), 0, fetch),
        (view, failure) -> finishRefresh(started, view, failure));
    return started.copy();
  }

  private void finishRefresh(
      CompletableFuture<ClusterView> refresh,
      @Nullable ClusterView view,
      @Nullable Throwable failure) {
    refreshInFlight.set(null);
    if (view != null) {
      refresh.complete(view);
    } else if (failure != null) {
      CapstanException cause = GrpcErrors.fromStatus(failure);
      if (cause.failure() == Failure.WRONG_CLUSTER) {
        announcedEpoch.set(0); // the view may never reach another cluster's epoch
      }
      refresh.completeExceptionally(cause);
    }
  }

  /**
   * Handles the epoch in a node's response frame. If it is newer than the cached view, refreshes
   * from that node, because others may lag behind. Later frames trigger this again until the view
   * has caught up.
   */
  public void epochSeen(long epoch, String address) {
    ClusterView view = current;
    if (view != null && epoch > view.epoch()) {
      announcedEpoch.accumulateAndGet(epoch, Math::max);
      if (refreshInFlight.get() == null) {
        Futures.ignoreFailure(refresh(address));
      }
    }
  }

  /** Asks all seeds, and then goes through their responses, starting with the first success. */
  private CompletableFuture<ClusterView> raceSeeds() {
    Map<String, CompletableFuture<GetClusterResponse>> responses = new HashMap<>();
    CompletableFuture<String> fastest = new CompletableFuture<>();
    for (String seed : candidates(null)) {
      responses.put(
          seed,
          CompletableFuture.completedFuture(seed)
              .thenCompose(fetch)
              .thenApply(
                  response -> {
                    fastest.complete(seed);
                    return response;
                  }));
    }
    Futures.onCompletion(
        CompletableFuture.allOf(responses.values().toArray(CompletableFuture<?>[]::new)),
        (all, failure) -> fastest.complete(seeds.get(0)));
    return fastest.thenCompose(
        seed ->
            fetchFrom(candidates(seed), 0, each -> Objects.requireNonNull(responses.get(each))));
  }

  private CompletableFuture<ClusterView> fetchFrom(
      List<String> addresses,
      int next,
      Function<String, CompletableFuture<GetClusterResponse>> source) {
    return CompletableFuture.completedFuture(addresses.get(next))
        .thenCompose(source)
        .thenApply(response -> install(addresses.get(next), new ClusterView(response)))
        .exceptionallyCompose(
            failure -> tryNext(addresses, next, GrpcErrors.fromStatus(failure), source));
  }

  private CompletableFuture<ClusterView> tryNext(
      List<String> addresses,
      int failed,
      CapstanException failure,
      Function<String, CompletableFuture<GetClusterResponse>> source) {
    if (isFinal(failure)) {
      return CompletableFuture.failedFuture(failure);
    }
    return failed + 1 < addresses.size()
        ? fetchFrom(addresses, failed + 1, source)
            .exceptionallyCompose(
                later ->
                    CompletableFuture.failedFuture(
                        withTlsCause(GrpcErrors.fromStatus(later), addresses.get(failed), failure)))
        : CompletableFuture.failedFuture(allFailed(addresses, failure));
  }

  /** Keeps a node that is merely down from hiding the failed handshake with an earlier one. */
  private static CapstanException withTlsCause(
      CapstanException last, String address, CapstanException earlier) {
    String message = last.error().getMessage();
    if (last.failure() != Failure.UNAVAILABLE || TlsFailures.within(message).isPresent()) {
      return last;
    }
    return TlsFailures.within(earlier.error().getMessage())
        .map(
            cause ->
                CapstanException.of(Failure.UNAVAILABLE, message + "; " + address + ": " + cause))
        .orElse(last);
  }

  private ClusterView install(String address, ClusterView view) {
    if (view.shards().isEmpty()) {
      throw CapstanException.of(Failure.UNAVAILABLE, address + " knows of no shards yet");
    }
    ClusterView cached = current;
    if (cached != null && !cached.clusterId().equals(view.clusterId())) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          address + " belongs to cluster " + view.clusterId() + ", not to " + cached.clusterId());
    }
    if (cached != null && ClusterIncarnation.differ(cached.incarnation(), view.incarnation())) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          address
              + " belongs to a different cluster that is also named "
              + view.clusterId()
              + "; create a new client to connect to it");
    }
    beforeUse.accept(view);
    if (cached == null || view.epoch() >= cached.epoch()) {
      current = view;
      answeredLast = address;
      return view;
    }
    return cached;
  }

  private List<String> candidates(@Nullable String first) {
    Set<String> addresses = new LinkedHashSet<>();
    if (first != null) {
      addresses.add(first);
    }
    members().filter(locality::isLocal).map(Node::getAddress).forEach(addresses::add);
    addresses.addAll(seeds);
    members().map(Node::getAddress).forEach(addresses::add);
    List<String> silent = members().filter(locality::isSilent).map(Node::getAddress).toList();
    return addresses.stream().sorted(Comparator.comparing(silent::contains)).toList();
  }

  private Stream<Node> members() {
    ClusterView view = current;
    return view == null ? Stream.empty() : view.nodes().stream();
  }

  private static boolean isFinal(CapstanException failure) {
    return failure.failure() == Failure.TOKEN_FOREIGN || failure.failure() == Failure.WRONG_CLUSTER;
  }

  private static CapstanException allFailed(List<String> addresses, CapstanException last) {
    if (last.failure() == Failure.UNAUTHENTICATED) {
      // reported only after trying every node, because some may not know a new user yet
      return last;
    }
    // Fetching the view has no side effects, so its outcome is never unknown.
    String message = String.valueOf(last.getMessage()).replaceFirst("^OUTCOME_UNKNOWN: ", "");
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "none of "
            + addresses
            + " returned the cluster view; last error: "
            + explanation(message)
            + message);
  }

  private static String explanation(String message) {
    if (OTHER_SERVICES.stream().anyMatch(message::contains)) {
      return "this is not the client port of a node: ";
    }
    if (message.contains(CLOSED)) {
      return "the node may require TLS or a different certificate: ";
    }
    return "";
  }
}

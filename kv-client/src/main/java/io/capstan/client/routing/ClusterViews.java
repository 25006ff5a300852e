package io.capstan.client.routing;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.session.ClusterIncarnation;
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
  /** The failures after which no other address is tried. */
  private static final Set<Failure> FINAL =
      Set.of(Failure.TOKEN_FOREIGN, Failure.WRONG_CLUSTER, Failure.CLIENT_CLOSED);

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
                .anyMatch(node ->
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
        races ? raceSeeds() : fetchFrom(candidates(first), List.of(), fetch),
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
              .thenApply(response -> {
                fastest.complete(seed);
                return response;
              }));
    }
    Futures.onCompletion(
        CompletableFuture.allOf(responses.values().toArray(CompletableFuture<?>[]::new)),
        (all, failure) -> fastest.complete(seeds.get(0)));
    return fastest.thenCompose(seed ->
        fetchFrom(
            candidates(seed), List.of(), each -> Objects.requireNonNull(responses.get(each))));
  }

  /** Tries the addresses in order, after those that have already failed with {@code errors}. */
  private CompletableFuture<ClusterView> fetchFrom(
      List<String> addresses,
      List<CapstanException> errors,
      Function<String, CompletableFuture<GetClusterResponse>> source) {
    if (errors.size() == addresses.size()) {
      return CompletableFuture.failedFuture(
          new ViewFailures(addresses, errors).summary(current != null));
    }
    String address = addresses.get(errors.size());
    return CompletableFuture.completedFuture(address)
        .thenCompose(source)
        .thenApply(response -> install(address, new ClusterView(response)))
        .exceptionallyCompose(failure -> {
          CapstanException error = GrpcErrors.fromStatus(failure);
          return FINAL.contains(error.failure())
              ? CompletableFuture.failedFuture(error)
              : fetchFrom(
                  addresses, Stream.concat(errors.stream(), Stream.of(error)).toList(), source);
        });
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
}

package io.capstan.server.metadata;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataResult;
import io.capstan.peer.v1.ProposeRequest;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The component that keeps the cluster state current on a node whose metadata replica is absent or
 * lagging. It fetches the state from other members and persists it for the next start.
 *
 * <p>Thread safety: {@link #poll} is called by one thread at a time; the other methods are safe for
 * concurrent use.
 */
public final class MetadataFollower {
  /** Minimum interval between fetches of the same epoch. */
  private static final Duration REFETCH_INTERVAL = Duration.ofMillis(100);

  private static final int NEIGHBORS_MAX = 4;

  private static final Logger LOG = LoggerFactory.getLogger(MetadataFollower.class);

  private final String clusterId;
  private final Node self;
  private final MembershipView view;
  private final PeerClient peers;
  private final Supplier<RowStore> store;
  private final RandomGenerator random;
  private final Timers timers;
  private final Executor background;
  private final AtomicReference<ClusterMetadata> latest =
      new AtomicReference<>(ClusterMetadata.getDefaultInstance());
  private final AtomicReference<@Nullable Fetch> lastFetch = new AtomicReference<>();

  /**
   * The most recent fetch, which completes when the epoch is known or all replicas have been
   * queried. The epoch comes from a caller and may not exist.
   */
  private record Fetch(long epoch, CompletableFuture<Void> answered) {}

  /**
   * Creates a follower and registers it as the view's fetcher.
   *
   * @param store supplies the most recently opened row store
   * @param background persists responses, one task at a time
   */
  public MetadataFollower(
      String clusterId,
      Node self,
      MembershipView view,
      PeerClient peers,
      Supplier<RowStore> store,
      RandomGenerator random,
      Timers timers,
      Executor background) {
    this.clusterId = clusterId;
    this.self = self;
    this.view = view;
    this.peers = peers;
    this.store = store;
    this.random = random;
    this.timers = timers;
    this.background = background;
    view.fetchBy(this::fetch);
  }

  /** Restores the state that this node knew when it stopped. */
  public void restore() {
    // Either record may hold the state: earlier releases stored both under one key.
    var unused = new MetadataApplier(store.get(), view::advance).restore();
  }

  /** Adopts a state received from a member. The disk write happens on the background executor. */
  public void adopt(ClusterMetadata metadata) {
    if (metadata.getEpoch() > view.get().epoch()) {
      receive(metadata);
      background.execute(this::adoptLatest);
    }
  }

  /** Queries the {@link #sources}. Concurrent callers for the same epoch share one fetch. */
  private CompletionStage<?> fetch(long epoch) {
    Fetch last = lastFetch.get();
    if (last != null && last.epoch() >= epoch) {
      return last.answered();
    }
    Fetch next = new Fetch(epoch, new CompletableFuture<>());
    if (!lastFetch.compareAndSet(last, next)) {
      return fetch(epoch);
    }
    List<CompletableFuture<?>> answers = new ArrayList<>();
    for (String holder : sources(view.get())) {
      if (!holder.equals(self.getId())) {
        answers.add(fetchFrom(holder).thenRun(() -> end(next, false)).toCompletableFuture());
      }
    }
    Futures.reportFailure(
        CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
            .thenRun(() -> end(next, true)));
    timers.schedule(REFETCH_INTERVAL, () -> lastFetch.compareAndSet(next, null));
    return next.answered();
  }

  /** Returns the metadata replicas and some neighbors, which may be ahead of them during a cut. */
  private Set<String> sources(ClusterState state) {
    Set<String> sources = new LinkedHashSet<>(state.metadataGroup().getReplicasList());
    if (state.metadata().getRegionsCount() > 1) {
      view.others(self.getId()).stream()
          .filter(node -> state.regionOf(node).equals(state.regionOf(self.getId())))
          .limit(NEIGHBORS_MAX)
          .forEach(sources::add);
    }
    return sources;
  }

  private void end(Fetch pending, boolean allAnswered) {
    if (allAnswered || view.get().epoch() >= pending.epoch()) {
      pending.answered().complete(null);
    }
  }

  private void receive(ClusterMetadata metadata) {
    latest.accumulateAndGet(metadata, (a, b) -> a.getEpoch() >= b.getEpoch() ? a : b);
  }

  /**
   * Adopts the latest state received, even if it cannot be persisted; the next poll then tries that
   * again. Skipping the earlier states saves a sync each.
   */
  private void adoptLatest() {
    ClusterMetadata metadata = Objects.requireNonNull(latest.get());
    if (metadata.getEpoch() <= view.storedEpoch()) {
      return;
    }
    try {
      MetadataApplier.storeReceived(store.get(), metadata);
    } catch (StoreException | StoreClosedException e) {
      if (metadata.getEpoch() > view.get().epoch()) {
        LOG.warn("Cannot persist the cluster state; it will be fetched again after a restart", e);
      }
      view.advanceUnstored(metadata);
      return;
    }
    view.advance(metadata);
  }

  /** Fetches the state from one randomly chosen member. */
  public void poll() {
    List<Node> others =
        view.members().stream().filter(node -> !node.getId().equals(self.getId())).toList();
    if (others.isEmpty()) {
      return;
    }
    Futures.reportFailure(fetchFrom(others.get(random.nextInt(others.size())).getId()));
  }

  /** Fetches and adopts a member's state. The stage never fails. */
  private CompletionStage<Void> fetchFrom(String member) {
    ProposeRequest emptyProposal =
        ProposeRequest.newBuilder()
            .setClusterId(clusterId)
            .setKnownEpoch(view.get().epoch())
            .build();
    return peers
        .propose(member, emptyProposal)
        .thenAccept(answer -> receive(metadata(answer.getResult())))
        .thenRunAsync(this::adoptLatest, background)
        .exceptionally(failure -> {
          LOG.debug("Cannot fetch the metadata from {}", member, failure);
          return null;
        });
  }

  /** Returns the response to another node's poll, which is empty if that node is up to date. */
  public static MetadataResult response(ClusterState state, ProposeRequest poll) {
    return state.epoch() > poll.getKnownEpoch()
        ? MetadataResult.newBuilder().setMetadata(state.metadata()).build()
        : MetadataResult.getDefaultInstance();
  }

  private static ClusterMetadata metadata(com.google.protobuf.ByteString result) {
    try {
      return MetadataResult.parseFrom(result).getMetadata();
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      throw new IllegalArgumentException("corrupt metadata response", e);
    }
  }
}

package io.capstan.server.coordinator.gateway;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.v1.Change;
import io.capstan.v1.FeedPosition;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.Region;
import io.capstan.v1.SliceRange;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.MergeCursor;
import io.capstan.watch.WatchedReplicas;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A thin client's watch of an EVENTUAL keyspace, which reads the merge feed of every watched
 * replica (conflicts.md Q12). Its position changes only while the watch opens and while a page is
 * consumed. Thread-safe.
 */
final class EventualWatch implements KeyspaceWatch {
  private static final int WAIT_MILLIS = 1000;

  private final Environment environment;
  private final Runnable authorization;
  private final EventualOptions options;
  private final ReadMergesRequest request;
  private final Map<String, FeedPosition> next = new ConcurrentHashMap<>();
  private final Set<String> unreportedFailures = ConcurrentHashMap.newKeySet();
  private volatile WatchPosition reached;

  // Guarded by this.
  private final Set<String> failedNodes = new HashSet<>();
  private MergeCursor cursor;
  private WatchedReplicas watched = WatchedReplicas.ALL;
  private List<List<String>> replicaSets = List.of();
  private long epoch = -1;
  private boolean started;

  /**
   * The collaborators and state that all watches of a node share.
   *
   * @param suspects the nodes whose latest read, by any watch, has failed
   */
  record Environment(
      Supplier<ClusterState> cluster, MergeReads merges, Timers timers, Set<String> suspects) {
    Environment(Supplier<ClusterState> cluster, MergeReads merges, Timers timers) {
      this(cluster, merges, timers, ConcurrentHashMap.newKeySet());
    }
  }

  /**
   * Creates a watch that must be opened.
   *
   * @param authorization throws if the caller may no longer read the keyspace
   * @param from the position to resume from, or one without nodes to start at the present
   */
  EventualWatch(
      Environment environment,
      Runnable authorization,
      EventualOptions options,
      Keyspace keyspace,
      KeyRange keys,
      WatchPosition from) {
    this.environment = environment;
    this.authorization = authorization;
    this.options = options;
    this.request =
        ReadMergesRequest.newBuilder()
            .setKeyspace(keyspace.getName())
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setKeys(keys)
            .setKnowsEventualTags(true)
            .build();
    this.cursor = new MergeCursor(from);
    this.reached = from;
  }

  /** Reads each watched replica once. Fails if changes may have been missed, or would be. */
  CompletionStage<KeyspaceWatch> open() {
    boolean resumes = reached.getNodesCount() > 0;
    List<Region> regions = environment.cluster().get().metadata().getRegionsList();
    // A bookmark has no position in the feeds of other regions, so it cannot fall back to them.
    return probe(WatchedReplicas.of(options.region(), regions, reached), resumes)
        .thenCompose(probed ->
            !resumes && lacksReplicas() ? probe(WatchedReplicas.ALL, false) : completedFuture(null))
        .thenApply(probed -> start());
  }

  /** Watches the given replicas, and probes those that have not been probed yet. */
  private CompletableFuture<@Nullable Void> probe(WatchedReplicas replicas, boolean resumes) {
    return CompletableFuture.allOf(
        watch(replicas).stream()
            .map(node ->
                fetch(node, resumes ? readOf(node).setMaxBytes(1).build() : request)
                    .thenAccept(reply -> probed(node, reply, resumes)))
            .toArray(CompletableFuture[]::new));
  }

  /** Changes the watched replicas, and returns the nodes that this adds. */
  private synchronized List<String> watch(WatchedReplicas replicas) {
    watched = replicas;
    epoch = -1;
    List<String> added =
        replicaSets().stream()
            .flatMap(List::stream)
            .distinct()
            .filter(node -> !next.containsKey(node))
            .toList();
    added.forEach(node -> next.put(node, cursor.start(node)));
    return added;
  }

  private synchronized void probed(
      String node, Optional<ReadMergesResponse> reply, boolean resumes) {
    if (reply.isEmpty()) {
      failedNodes.add(node);
    } else if (reply.get().getGap()) {
      reached = reached.toBuilder().removeNodes(node).build();
    } else if (!resumes) {
      reached = reached.toBuilder().putNodes(node, reply.get().getNext()).build();
    }
  }

  private synchronized KeyspaceWatch start() {
    cursor = new MergeCursor(reached);
    next.replaceAll((node, probed) -> cursor.start(node));
    requireCovered();
    return this;
  }

  @Override
  public synchronized List<Reader> newReaders() {
    if (started) {
      return List.of();
    }
    started = true;
    return next.keySet().stream().<Reader>map(node -> maxBytes -> read(node, maxBytes)).toList();
  }

  @Override
  public WatchPosition position() {
    return reached;
  }

  @Override
  public Optional<SessionToken> session() {
    return Optional.empty();
  }

  @Override
  public boolean isEventual() {
    return true;
  }

  /** Does nothing, because each read ends within a second or the timeout of a call to a peer. */
  @Override
  public void close() {}

  private ReadMergesRequest.Builder readOf(String node) {
    return request.toBuilder().setFrom(Objects.requireNonNull(next.get(node)));
  }

  private CompletionStage<Page> read(String node, int maxBytes) {
    if (unreportedFailures.remove(node)) {
      return failureAfterPause(node);
    }
    if (maxBytes == 0 && environment.suspects().contains(node)) {
      return completedFuture(new SkippedPage());
    }
    int waitMillis = maxBytes == 0 ? 0 : WAIT_MILLIS;
    ReadMergesRequest read = readOf(node).setMaxBytes(maxBytes).setWaitMillis(waitMillis).build();
    return fetch(node, read)
        .thenCompose(reply ->
            reply.isPresent()
                ? completedFuture(new ReplicaPage(this, node, reply))
                : failed(node, maxBytes));
  }

  /**
   * Reports a failed read. A front end fetches a withheld page with memory that other watches wait
   * for, so that read ends at once, and the next one reports the failure.
   */
  private CompletionStage<Page> failed(String node, int maxBytes) {
    if (maxBytes > 0) {
      return failureAfterPause(node);
    }
    unreportedFailures.add(node);
    return completedFuture(new ReplicaPage(this, node, Optional.empty()));
  }

  private CompletionStage<Page> failureAfterPause(String node) {
    return environment
        .timers()
        .delay(Duration.ofMillis(WAIT_MILLIS))
        .thenApply(elapsed -> new ReplicaPage(this, node, Optional.empty()));
  }

  /** Returns a node's page, or empty if the node does not deliver one. */
  private CompletableFuture<Optional<ReadMergesResponse>> fetch(
      String node, ReadMergesRequest read) {
    return completedFuture(node)
        .thenCompose(id -> environment.merges().read(id, read))
        .handle((page, failure) -> {
          if (failure == null) {
            environment.suspects().remove(node);
          } else {
            environment.suspects().add(node);
          }
          return Optional.ofNullable(page);
        });
  }

  /**
   * The substitute for a withheld page of a suspect. If that node hangs, each watch that has such a
   * page would in turn hold a front end's memory until a timeout. After this page, the watch polls
   * the node again, which needs none.
   */
  private record SkippedPage() implements Page {
    @Override
    public List<Change> changes() {
      return List.of();
    }

    @Override
    public boolean isWithheld() {
      return false;
    }

    @Override
    public int shard() {
      return 0;
    }

    @Override
    public List<Change> consume() {
      return List.of();
    }

    @Override
    public List<Group> consumeGroups() {
      return List.of();
    }
  }

  /** A node's page, or without a reply, the news that the node has failed. */
  private record ReplicaPage(EventualWatch watch, String node, Optional<ReadMergesResponse> reply)
      implements Page {
    @Override
    public List<Change> changes() {
      return reply.map(ReadMergesResponse::getChangesList).orElse(List.of());
    }

    @Override
    public boolean isWithheld() {
      return reply.isPresent() && reply.get().getWithheld();
    }

    @Override
    public int shard() {
      return 0;
    }

    @Override
    public List<Change> consume() {
      return watch.consume(node, reply).changes();
    }

    @Override
    public List<Group> consumeGroups() {
      Group group = watch.consume(node, reply);
      return group.changes().isEmpty() ? List.of() : List.of(group);
    }
  }

  private synchronized Group consume(String node, Optional<ReadMergesResponse> reply) {
    authorization.run(); // the replicas have authorized only this node
    if (reply.isEmpty()) {
      if (!unreportedFailures.contains(node)) {
        failedNodes.add(node);
        requireCovered();
      }
      return new Group(List.of(), reached);
    }
    ReadMergesResponse page = reply.get();
    failedNodes.remove(node);
    next.put(node, page.getNext());
    cursor.advance(node, page);
    requireCovered();
    reached = cursor.position();
    long bytesMax =
        Math.min(MergeCursor.REMEMBERED_BYTES_MAX, options.rememberedBytesMax().getAsLong());
    return new Group(cursor.deliver(page.getChangesList(), bytesMax), reached);
  }

  /** Returns true if some slice has no watched replica that responds. */
  private synchronized boolean lacksReplicas() {
    return replicaSets().stream().anyMatch(failedNodes::containsAll);
  }

  private void requireCovered() {
    for (List<String> replicas : replicaSets()) {
      if (failedNodes.containsAll(replicas)) {
        throw CapstanException.of(
            Failure.UNAVAILABLE,
            "none of the replicas " + replicas + " responds; try another node");
      }
      cursor.requireCovered(replicas, failedNodes);
    }
  }

  /**
   * Returns the distinct replica sets of the watched slices. Throws if the keyspace was dropped.
   */
  private List<List<String>> replicaSets() {
    ClusterState state = environment.cluster().get();
    Keyspace keyspace = state.keyspace(request.getKeyspace(), request.getKeyspaceIncarnation());
    if (state.epoch() != epoch) {
      epoch = state.epoch();
      SliceRange range = ShardLayout.slicesOf(keyspace, request.getKeys());
      IntStream slices = IntStream.range(range.getFirst(), SliceRanges.end(range));
      replicaSets =
          slices
              .mapToObj(slice -> watched.among(state.replicasOfSlice(slice), state::regionOf))
              .distinct()
              .toList();
    }
    return replicaSets;
  }
}

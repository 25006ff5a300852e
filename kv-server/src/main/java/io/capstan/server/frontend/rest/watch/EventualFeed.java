package io.capstan.server.frontend.rest.watch;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Change;
import io.capstan.v1.FeedPosition;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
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
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * The changes of an EVENTUAL keyspace, read from the merge feed of every watched replica
 * (conflicts.md Q12). The state changes only while the feed opens and while a page is consumed.
 */
final class EventualFeed implements ChangeFeed {
  private static final int WAIT_MILLIS = 1000;

  private final Backend backend;
  private final KeyForm keyForm;
  private final ReadMergesRequest request;
  private final LongSupplier rememberedBytesMax;
  private final Map<String, FeedPosition> next = new ConcurrentHashMap<>();
  private final Set<String> failedNodes = new HashSet<>();
  private MergeCursor cursor;
  private WatchedReplicas watched = WatchedReplicas.ALL;
  private List<List<String>> replicaSets = List.of();
  private long epoch = -1;
  private int idBytes;
  private boolean started;

  EventualFeed(
      Backend backend,
      Keyspace keyspace,
      KeyRange keys,
      KeyForm keyForm,
      WatchPosition origin,
      LongSupplier rememberedBytesMax) {
    this.backend = backend;
    this.keyForm = keyForm;
    this.request =
        ReadMergesRequest.newBuilder()
            .setKeyspace(keyspace.getName())
            .setKeyspaceIncarnation(keyspace.getIncarnation())
            .setKeys(keys)
            .setKnowsEventualTags(true)
            .build();
    this.cursor = new MergeCursor(origin);
    this.rememberedBytesMax = rememberedBytesMax;
  }

  /** Starts at {@code resume} or at the present. Fails if changes may have been missed. */
  CompletionStage<ChangeFeed> open(Optional<WatchPosition> resume, String region) {
    watched =
        WatchedReplicas.of(
            region, backend.state().metadata().getRegionsList(), resume.orElse(position()));
    List<String> nodes = replicaSets().stream().flatMap(List::stream).distinct().toList();
    resume.ifPresent(position -> cursor = new MergeCursor(position));
    Map<String, ReadMergesResponse> probes = new ConcurrentHashMap<>();
    return CompletableFuture.allOf(
            nodes.stream()
                .map(node -> probe(node, resume.isPresent(), probes))
                .toArray(CompletableFuture[]::new))
        .thenApply(all -> start(nodes, resume.isPresent(), probes));
  }

  private CompletableFuture<Void> probe(
      String node, boolean resumes, Map<String, ReadMergesResponse> probes) {
    return fetch(
            node,
            resumes
                ? request.toBuilder().setFrom(cursor.start(node)).setMaxBytes(1).build()
                : request)
        .thenAccept(
            reply ->
                reply.ifPresent(page -> probes.put(node, page.toBuilder().clearChanges().build())));
  }

  private ChangeFeed start(
      List<String> nodes, boolean resumes, Map<String, ReadMergesResponse> probes) {
    WatchPosition.Builder position = position().toBuilder();
    for (String node : nodes) {
      ReadMergesResponse probe = probes.get(node);
      if (probe == null) {
        failedNodes.add(node);
      } else if (probe.getGap()) {
        position.removeNodes(node);
      } else if (!resumes) {
        position.putNodes(node, probe.getNext());
      }
    }
    cursor = new MergeCursor(position.build());
    nodes.forEach(node -> next.put(node, cursor.start(node)));
    requireCovered();
    idBytes = 2 * position().getSerializedSize();
    return this;
  }

  @Override
  public List<Source> newSources() {
    if (started) {
      return List.of();
    }
    started = true;
    return next.keySet().stream().<Source>map(node -> maxBytes -> read(node, maxBytes)).toList();
  }

  @Override
  public WatchPosition position() {
    return cursor.position();
  }

  private CompletionStage<Page> read(String node, int maxBytes) {
    ReadMergesRequest read =
        request.toBuilder()
            .setFrom(Objects.requireNonNull(next.get(node)))
            .setMaxBytes(maxBytes)
            .setWaitMillis(maxBytes == 0 ? 0 : WAIT_MILLIS)
            .build();
    return fetch(node, read)
        .thenCompose(
            reply ->
                reply.isPresent()
                    ? completedFuture(page(node, reply.get()))
                    : failedAfterBackoff(node));
  }

  private Page page(String node, ReadMergesResponse reply) {
    return new Page(
        reply.getChangesList(), reply.getWithheld(), idBytes, () -> consume(node, reply));
  }

  /** Returns a node's page, or empty if the node does not deliver one. */
  private CompletableFuture<Optional<ReadMergesResponse>> fetch(
      String node, ReadMergesRequest read) {
    return completedFuture(node)
        .thenCompose(id -> backend.merges().apply(id, read))
        .handle((page, failure) -> Optional.ofNullable(page));
  }

  private CompletableFuture<Page> failedAfterBackoff(String node) {
    Page failure =
        new Page(
            List.of(),
            false,
            0,
            () -> {
              failedNodes.add(node);
              requireCovered();
              return ByteString.EMPTY;
            });
    return backend.timers().delay(Duration.ofMillis(WAIT_MILLIS)).thenApply(elapsed -> failure);
  }

  private ByteString consume(String node, ReadMergesResponse page) {
    failedNodes.remove(node);
    next.put(node, page.getNext());
    cursor.advance(node, page);
    requireCovered();
    List<Change> changes = cursor.deliver(page.getChangesList(), rememberedBytesMax.getAsLong());
    return changes.isEmpty()
        ? ByteString.EMPTY
        : Events.change(position(), json -> {}, keyForm, changes);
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
    ClusterState state = backend.state();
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

package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.transport.AdminCalls;
import io.capstan.client.transport.DigestStream;
import io.capstan.client.util.Stages;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.v1.Node;
import io.capstan.v1.ShardDigest;
import io.capstan.v1.SliceDigest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * One digest of the whole cluster: arms every node, marks every shard, and collects the hashes.
 *
 * <p>Marks are sent only after all nodes are armed, because a node armed later would miss the mark.
 * The first failure cancels the digest on all nodes, so that abandoned digests do not occupy a
 * node's few digest slots.
 */
public final class DigestRun {
  private final AdminCalls calls;
  private final ClusterView view;
  private final Duration deadline;

  /** The constructor of one node's result. */
  public interface NodeResult<T> {
    T of(String nodeId, List<ShardDigest> shards, List<SliceDigest> slices);
  }

  public DigestRun(AdminCalls calls, ClusterView view, Duration deadline) {
    this.calls = calls;
    this.view = view;
    this.deadline = deadline;
  }

  /** Starts the digest, which fails as soon as {@code abandoned} does. */
  public <T> CompletableFuture<List<T>> run(CompletableFuture<?> abandoned, NodeResult<T> result) {
    long nonce = calls.newNonce();
    List<DigestStream> streams =
        view.nodes().stream()
            .map(node -> calls.digest(node.getAddress(), nonce, deadline))
            .toList();
    CompletableFuture<List<DigestStream.Digests>> digests =
        allOrFirstFailure(streams.stream().map(DigestStream::digests).toList());
    CompletableFuture<List<T>> run =
        allOrFirstFailure(streams.stream().map(DigestStream::armed).toList())
            .thenCompose(
                armed -> digests.isDone() ? digests : markAll(nonce).thenCompose(marked -> digests))
            .thenApply(all -> byNode(all, result));
    forwardFailure(digests, run);
    forwardFailure(abandoned, run);
    return run.whenComplete((done, failure) -> streams.forEach(DigestStream::cancel));
  }

  private static <T> CompletableFuture<List<T>> allOrFirstFailure(
      List<CompletableFuture<T>> parts) {
    CompletableFuture<List<T>> all = Stages.allOf(parts);
    parts.forEach(part -> forwardFailure(part, all));
    return all;
  }

  private static void forwardFailure(CompletableFuture<?> from, CompletableFuture<?> to) {
    Futures.onCompletion(
        from,
        (done, failure) -> {
          if (failure != null) {
            to.completeExceptionally(failure);
          }
        });
  }

  /** Marks every shard. Fails if one has no leader, since its replicas would never see the mark. */
  private CompletableFuture<Boolean> markAll(long nonce) {
    List<CompletableFuture<List<Integer>>> marks =
        view.nodes().stream().map(node -> calls.mark(node.getAddress(), nonce, deadline)).toList();
    return allOrFirstFailure(marks)
        .thenApply(marked -> {
          Set<Integer> unmarked = new TreeSet<>();
          view.shards().stream()
              .filter(view.layout()::isServing)
              .forEach(shard -> unmarked.add(shard.getId()));
          marked.forEach(unmarked::removeAll);
          if (!unmarked.isEmpty()) {
            throw CapstanException.of(
                Failure.UNAVAILABLE,
                "shards %s currently have no leader; try again".formatted(unmarked));
          }
          return true;
        });
  }

  private <T> List<T> byNode(List<DigestStream.Digests> digests, NodeResult<T> result) {
    List<Node> nodes = view.nodes();
    return IntStream.range(0, nodes.size())
        .mapToObj(
            i -> result.of(nodes.get(i).getId(), digests.get(i).shards(), digests.get(i).slices()))
        .toList();
  }
}

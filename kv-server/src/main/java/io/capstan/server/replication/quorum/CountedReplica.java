package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.tracing.Span;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * This node's own replicas as coordinators meet them, this node's too. While they may lack rows
 * (protocols.md Q5) they serve no read, and take writes without counting: a row is stored, and the
 * answer is a refusal, {@link Failure#NOT_CAUGHT_UP}, which every coordinator takes for a replica
 * that has not answered.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class CountedReplica extends ForwardingReplica {
  private final Completeness completeness;

  public CountedReplica(Replica own, Completeness completeness) {
    super(own);
    this.completeness = completeness;
  }

  /** Whether a failed store means that the row is there all the same, on the replica's disk. */
  static boolean isStoredUncounted(Throwable failure) {
    return CapstanException.from(failure).failure() == Failure.NOT_CAUGHT_UP;
  }

  @Override
  public Replica under(Span question) {
    return question.isTraced() ? TracedReplica.answering(this, question) : this;
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    return super.store(key, row).thenApply(this::counted);
  }

  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    return whole(() -> super.read(key));
  }

  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    return whole(() -> super.page(request));
  }

  /** Two nodes that have lost the same rows have equal sums, and must not count as merged. */
  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    return whole(() -> super.sum(keyspaceIncarnation, slice));
  }

  @Override
  public CompletionStage<TreeAnswer> tree(TreeQuestion question) {
    return whole(() -> super.tree(question));
  }

  @Override
  public CompletionStage<KnownRows.Others> others(KnownRows known) {
    return whole(() -> super.others(known));
  }

  /** Looks before the read and after it: rows may come back meanwhile, or go with a repair. */
  private <T> CompletionStage<T> whole(Supplier<CompletionStage<T>> read) {
    return completeness.loss().isPresent()
        ? CompletableFuture.failedFuture(refusal())
        : read.get().thenApply(this::counted);
  }

  private <T> T counted(T answer) {
    if (completeness.loss().isPresent()) {
      throw refusal();
    }
    return answer;
  }

  private static CapstanException refusal() {
    return CapstanException.of(
        Failure.NOT_CAUGHT_UP,
        "this node has lost rows and counts in no quorum until it has them from the others");
  }
}

package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.util.Stages;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.v1.CrdtRemoval;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A stepwise deletion of all rows in a range, one shard at a time.
 *
 * <p>Each step has its own request deadline and atomically deletes up to 1,000 rows of one shard.
 * In an EVENTUAL keyspace or with a {@link KeyFilter}, a step deletes the rows of one scan page
 * individually. Stopping between steps leaves the range partly deleted, and the deletion can safely
 * be started again.
 *
 * <p>Thread safety: run one step at a time. Different threads may run successive steps.
 */
public final class RangeDeletion {
  private final AsyncKeyspace rows;
  private final ScanRange range;
  private final ShardedReads reads;
  private final @Nullable KeyFilter filter;
  private final Deque<Remainder> left = new ArrayDeque<>();
  private ShardedReads.@Nullable Plan plan;
  private @Nullable Scanner scanner;
  private @Nullable ScanPage page;
  private int done;

  private long deleted;
  private long superseded;

  RangeDeletion(
      AsyncKeyspace rows, ShardedReads reads, ScanRange range, @Nullable KeyFilter filter) {
    if (range.limit() != 0) {
      throw new IllegalArgumentException("a range deletion cannot have a limit");
    }
    if (range.prefix().isEmpty() && range.start().isEmpty() && range.end().isEmpty()) {
      throw new IllegalArgumentException(
          "a range without a prefix, start or end matches every row; to delete all rows, drop the"
              + " keyspace");
    }
    this.rows = rows;
    this.range = range;
    this.reads = reads;
    this.filter = filter;
  }

  /** The rows of a target from {@code start} on, which remain to be deleted. */
  private record Remainder(Target target, ByteString start) {}

  /**
   * The progress of a deletion.
   *
   * @param deleted the number of rows deleted so far
   * @param shards the number of shards involved, which a split may increase; 1 in an EVENTUAL
   *     keyspace
   * @param shardsDone the number of shards with no rows left in the range
   * @param receipts the receipts of the last step
   */
  public record Progress(long deleted, int shards, int shardsDone, List<Receipt> receipts) {
    public boolean isDone() {
      return shardsDone == shards;
    }
  }

  /** Returns the number of rows deleted by acknowledged steps. */
  public long deleted() {
    return deleted;
  }

  /**
   * Returns the number of deletes in acknowledged steps that lost to later writes. EVENTUAL
   * keyspaces only.
   */
  public long superseded() {
    return superseded;
  }

  /** Runs the next step. After a failure, call this again to retry the step. */
  public CompletionStage<Progress> nextStep() {
    return rows.view().thenCompose(this::nextStep);
  }

  private CompletionStage<Progress> nextStep(ClusterView view) {
    if (filter != null || view.isEventual(rows.name())) {
      ScanPage unfinished = page;
      return unfinished == null
          ? nextKeys(view).thenCompose(this::deleteAll)
          : deleteAll(unfinished);
    }
    if (plan == null) {
      plan = reads.plan(view, range);
      left.clear();
      plan.targets().forEach(target -> left.add(new Remainder(target, range.start())));
    }
    if (left.isEmpty()) {
      return CompletableFuture.completedStage(new Progress(deleted, done, done, List.of()));
    }
    Remainder next = left.pop();
    view.divide(rows.name(), next.target())
        .forEach(target -> left.push(new Remainder(target, next.start())));
    Target target = left.element().target();
    return rows.deleteRange(target, reads.within(plan.incarnation(), target), range, next.start())
        .thenApply(this::advance)
        .exceptionallyCompose(this::stepFailed);
  }

  /** Lists a STRONG keyspace at level STRONG, because a stale replica would miss rows. */
  private CompletionStage<ScanPage> nextKeys(ClusterView view) {
    if (scanner == null) {
      AsyncKeyspace listed =
          view.isEventual(rows.name()) ? rows : rows.with(rows.options().withLevel(Level.STRONG));
      scanner = Scanner.perShard(listed.reads(), range.keysOnly(true), filter);
    }
    return scanner.nextPage();
  }

  private Progress advance(Answer<WriteResult.DeleteRange> answer) {
    deleted += answer.value().deleted();
    Target target = left.pop().target();
    ByteString next = ByteString.copyFrom(answer.value().next());
    if (next.isEmpty()) {
      done++;
    } else {
      left.push(new Remainder(target, next));
    }
    if (plan != null && reads.isOutdated(plan)) {
      plan = null;
    }
    int shardsLeft = plan == null ? 1 : left.size();
    return new Progress(deleted, done + shardsLeft, done, answer.receipts());
  }

  private CompletionStage<Progress> stepFailed(Throwable failure) {
    forget(failure);
    if (plan != null
        && reads.isOutdated(plan)
        && CapstanException.from(failure).failure().definite()) {
      plan = null;
      return nextStep();
    }
    return CapstanException.from(failure).failure() == Failure.EPOCH_STALE
        ? nextStep()
        : CompletableFuture.failedStage(failure);
  }

  /** Releases a write of unknown outcome, because a retry uses a new request id. */
  private static void forget(@Nullable Throwable failure) {
    if (failure != null) {
      UnknownWrite.of(failure).ifPresent(UnknownWrite::forget);
    }
  }

  /** Deletes the rows of a page, keeping the page for a retry until all deletes have succeeded. */
  private CompletionStage<Progress> deleteAll(ScanPage found) {
    page = found;
    return rows.view()
        .thenCompose(view -> Stages.allOf(deletes(view, found)))
        .thenApply(answers -> {
          page = null;
          deleted +=
              answers.stream()
                  .filter(answer -> answer.value().existed() && !answer.value().superseded())
                  .count();
          superseded += answers.stream().filter(answer -> answer.value().superseded()).count();
          List<Receipt> receipts =
              answers.stream().flatMap(answer -> answer.receipts().stream()).toList();
          return new Progress(deleted, 1, found.last() ? 1 : 0, receipts);
        });
  }

  /**
   * Returns a result per row. The rows of one CRDT are removed together, and a counter entirely.
   */
  private List<CompletableFuture<Answer<WriteResult.Delete>>> deletes(
      ClusterView view, ScanPage found) {
    boolean hasCrdts = CrdtRow.isSupported(view, rows.name());
    List<CompletionStage<Answer<WriteResult.Delete>>> deletes = new ArrayList<>();
    Map<CrdtKey, List<Long>> entries = new LinkedHashMap<>();
    for (Row row : found.rows()) {
      PartKey part = hasCrdts ? PartKey.parse(ByteString.copyFrom(row.key())).orElse(null) : null;
      if (part == null) {
        deletes.add(rows.delete(row.key()).whenComplete((answer, failure) -> forget(failure)));
      } else {
        entries
            .computeIfAbsent(new CrdtKey(part.key(), part.kind()), unused -> new ArrayList<>())
            .add(part.id());
      }
    }
    entries.forEach((crdt, ids) -> {
      var removed =
          crdt.isCounter()
              ? rows.crdt(crdt).reset()
              : rows.crdt(crdt).remove(CrdtRemoval.newBuilder().addAllIds(ids).build());
      deletes.addAll(Collections.nCopies(ids.size(), removed));
    });
    return deletes.stream().map(CompletionStage::toCompletableFuture).toList();
  }
}

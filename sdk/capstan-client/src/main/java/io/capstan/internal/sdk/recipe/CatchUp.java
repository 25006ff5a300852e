package io.capstan.internal.sdk.recipe;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.client.HistoryOperations;
import io.capstan.error.Failure;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A read of the changes that bring a cached range of keys up to date. Used once. */
public final class CatchUp {
  /** The page size above which changes carry so many values that listing the keys is cheaper. */
  public static final int SMALL_PAGE_BYTES = 32 << 10;

  private static final int PAGES_MAX = 8;

  private final HistoryOperations shard;
  private final ReadChanges.Builder request;
  private final List<Change> changes = new ArrayList<>();
  private long target = Long.MAX_VALUE;

  /** The changes up to and including a revision, in order. */
  record Delta(List<Change> changes, long revision) {}

  /** Creates a read that is linearizable if the reads of {@code shard} are. */
  CatchUp(HistoryOperations shard, KeyRange keys) {
    this.shard = shard;
    this.request = ReadChanges.newBuilder().setKeys(keys);
  }

  /** Stops at a revision instead of the latest one. */
  CatchUp through(long revision) {
    target = revision;
    return this;
  }

  /** Limits the page size, so that large changes are not transferred. */
  CatchUp ifSmall() {
    request.setMaxBytes(SMALL_PAGE_BYTES);
    return this;
  }

  /** Returns the changes after a revision, or empty if they are compacted or too many. */
  CompletionStage<Optional<Delta>> after(long revision) {
    if (target == revision) {
      return completedFuture(Optional.of(new Delta(changes, revision)));
    }
    return read(Position.newBuilder().setRevision(revision + 1).build(), PAGES_MAX)
        .thenApply(delta -> delta.filter(found -> found.revision() >= revision));
  }

  private CompletionStage<Optional<Delta>> read(Position from, int pagesLeft) {
    return RawFailures.unless(
            Failure.REVISION_COMPACTED, shard.changes(request.setFrom(from).build()))
        .thenCompose(page ->
            page.isEmpty() || page.get().getWithheld()
                ? completedFuture(Optional.empty())
                : add(page.get(), pagesLeft - 1));
  }

  private CompletionStage<Optional<Delta>> add(ChangesResult page, int pagesLeft) {
    target = Math.min(target, page.getRevision());
    for (Change change : page.getChangesList()) {
      if (change.getRevision() <= target) {
        changes.add(change);
      }
    }
    if (page.getNext().getRevision() > target) {
      return completedFuture(Optional.of(new Delta(changes, target)));
    }
    return pagesLeft == 0 ? completedFuture(Optional.empty()) : read(page.getNext(), pagesLeft);
  }
}

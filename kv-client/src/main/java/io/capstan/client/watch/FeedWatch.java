package io.capstan.client.watch;

import io.capstan.client.routing.ClusterView;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One subscriber's progress through a change feed. Each slice belongs to exactly one reader, and
 * there is normally one reader per shard. After a split or merge, the affected readers are
 * replaced, and their undelivered pages are discarded.
 *
 * <p>Confined to the steps of its {@link Watch}.
 */
public final class FeedWatch<T> {
  /** The division of a bookmark among the shards of a view, in slice order. */
  public interface Divider {
    List<FeedBookmark> divide(ClusterView view, FeedBookmark bookmark);
  }

  /** The constructor of the pages that the subscriber receives. */
  public interface Pages<T> {
    /**
     * Returns the page for one shard's response.
     *
     * @param from the bookmark from which the page was read, for only the slices that it covers
     * @param next the bookmark after this page and all earlier ones, for all followed slices
     * @param sentNanos the time on the client's ticker before the request was sent
     */
    T page(FeedBookmark from, ChangesResult result, FeedBookmark next, long sentNanos);
  }

  private final WatchedKeyspace keyspace;
  private final Divider divider;
  private final ChangeReader pages;
  private final ReadChanges template;
  private final Pages<T> toPage;
  private final List<Reader> readers = new ArrayList<>();
  private FeedBookmark reached;
  private long plannedEpoch;

  public FeedWatch(
      WatchedKeyspace keyspace,
      Divider divider,
      ChangeReader pages,
      ReadChanges template,
      Pages<T> toPage) {
    this.keyspace = keyspace;
    this.divider = divider;
    this.pages = pages;
    this.template = template;
    this.toPage = toPage;
    this.reached = template.getFeed().getFrom();
  }

  /** Returns the step that assigns readers to the current shards. */
  public Watch.Arrival<T> plan() {
    return next -> {
      assignReaders(next);
      return null;
    };
  }

  public void assignReaders(Consumer<Watch.Source<T>> next) {
    ClusterView view = keyspace.cachedView();
    plannedEpoch = view.epoch();
    List<SliceRange> parts =
        divider.divide(view, reached).stream().map(FeedBookmarks::span).toList();
    readers.forEach(reader -> reader.replaced = !parts.contains(reader.slices));
    readers.removeIf(Reader::isReplaced);
    for (SliceRange part : parts) {
      if (readers.stream().noneMatch(reader -> reader.slices.equals(part))) {
        startReader(part, next);
      }
    }
  }

  private void startReader(SliceRange slices, Consumer<Watch.Source<T>> next) {
    Reader reader = new Reader(FeedBookmarks.span(FeedBookmarks.within(reached, slices)));
    readers.add(reader);
    next.accept(reader);
  }

  private final class Reader implements Watch.Source<T> {
    private SliceRange slices;
    private boolean continues;
    private volatile boolean replaced;

    Reader(SliceRange slices) {
      this.slices = slices;
    }

    @Override
    public CompletionStage<Watch.Arrival<T>> read() {
      if (replaced) {
        return CompletableFuture.completedFuture(next -> null);
      }
      if (keyspace.cachedView().epoch() != plannedEpoch) {
        return CompletableFuture.completedFuture(next -> {
          next.accept(this);
          return plan().page(next);
        });
      }
      ReadChanges.Builder request = template.toBuilder().clearMaxBytes().setContinues(continues);
      request.getFeedBuilder().clearNow().setFrom(FeedBookmarks.within(reached, slices));
      long sentNanos = keyspace.calls().ticker().nanos();
      return pages.read(request.build(), page -> next -> accept(page, sentNanos, next));
    }

    /** A request in flight keeps its old position, which may be trimmed before a retry. */
    @Override
    public boolean isReplaced() {
      return replaced;
    }

    private @Nullable T accept(ChangesResult page, long sentNanos, Consumer<Watch.Source<T>> next) {
      if (replaced) {
        return null;
      }
      continues = true;
      SliceRange covered = FeedBookmarks.span(page.getFeed().getNext());
      FeedBookmark from = FeedBookmarks.within(reached, covered);
      reached = FeedBookmarks.update(reached, page.getFeed().getNext());
      if (!covered.equals(slices)) { // a split that the client has yet to learn of
        startReader(SliceRanges.remove(slices, covered), next);
        slices = covered;
      }
      next.accept(this);
      return toPage.page(from, page, reached, sentNanos);
    }
  }
}

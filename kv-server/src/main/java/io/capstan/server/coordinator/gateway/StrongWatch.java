package io.capstan.server.coordinator.gateway;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.history.PendingPage;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import io.capstan.v1.WatchPosition;
import io.capstan.v1.WatchRequest;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.WatchPositions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A thin client's watch of a STRONG keyspace with history or a change feed. It has one reader per
 * shard, and gains readers when shards split. Thread-safe.
 */
final class StrongWatch implements KeyspaceWatch {
  /** The interval at which an idle reader reports its position, for the heartbeats. */
  private static final int WAIT_MILLIS = 5_000;

  private final WatchSource source;
  private final List<ShardReader> readers = new CopyOnWriteArrayList<>();
  private volatile boolean closed;

  // Guarded by this.
  private WatchPosition reached;
  private int readersTaken;

  private StrongWatch(WatchSource source, WatchPosition origin) {
    this.source = source;
    this.reached = origin;
  }

  /** Opens a watch. It reads each shard once, so that a stale bookmark fails the request itself. */
  static CompletionStage<KeyspaceWatch> open(
      WatchSource source, ClusterState state, Keyspace keyspace, WatchRequest request) {
    WatchPosition origin = WatchStarts.origin(state, keyspace);
    StrongWatch watch = new StrongWatch(source, origin);
    return CompletableFuture.allOf(
            WatchStarts.plan(state.layout(), keyspace, request, origin).stream()
                .map(read -> watch.openReader(read, request.getStart()).toCompletableFuture())
                .toArray(CompletableFuture[]::new))
        .thenApply(all -> watch);
  }

  private CompletionStage<StrongWatch> openReader(ReadChanges planned, WatchRequest.Start start) {
    return source
        .send(WatchStarts.probe(planned))
        .thenCompose(probe -> {
          ReadChanges first = WatchStarts.resolve(planned, probe, start);
          CompletionStage<StrongWatch> others =
              uncovered(planned, probe)
                  .map(rest -> openReader(rest, start))
                  .orElse(completedFuture(this));
          if (planned.getFeed().getNow() && start == WatchRequest.Start.START_OLDEST) {
            // With the feed's id, a second probe finds the position of the oldest change.
            return others.thenCompose(opened -> openReader(first, start));
          }
          add(first);
          return others;
        });
  }

  private synchronized void add(ReadChanges first) {
    if (reached.hasFeed() && reached.getFeed().getId() != first.getFeed().getFrom().getId()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "the change feed is restarting; try again");
    }
    readers.add(new ShardReader(first));
    reached = positionAt(first);
  }

  /** Returns the watch's position with one reader at the start of a read. */
  private WatchPosition positionAt(ReadChanges read) {
    return read.hasFeed()
        ? WatchPositions.inFeed(
            reached,
            read.getKeys(),
            FeedBookmarks.update(reached.getFeed(), read.getFeed().getFrom()))
        : reached.toBuilder().putShards(read.getShard(), read.getFrom()).build();
  }

  /** Returns the read of the slices that a page omits, because their shard has split. */
  private static Optional<ReadChanges> uncovered(ReadChanges read, ChangesResult page) {
    int end = SliceRanges.end(FeedBookmarks.span(page.getFeed().getNext()));
    FeedBookmark rest =
        FeedBookmarks.within(read.getFeed().getFrom(), SliceRanges.between(end, Token.SLICES));
    return rest.getCursorsCount() == 0 ? Optional.empty() : Optional.of(from(read, rest));
  }

  private static ReadChanges from(ReadChanges read, FeedBookmark bookmark) {
    return read.toBuilder().setFeed(read.getFeed().toBuilder().setFrom(bookmark)).build();
  }

  @Override
  public synchronized WatchPosition position() {
    return reached;
  }

  @Override
  public synchronized List<Reader> newReaders() {
    List<Reader> added = List.copyOf(readers.subList(readersTaken, readers.size()));
    readersTaken = readers.size();
    return added;
  }

  @Override
  public Optional<SessionToken> session() {
    return source.session().token();
  }

  @Override
  public boolean isEventual() {
    return false;
  }

  @Override
  public void close() {
    closed = true;
    readers.forEach(reader -> reader.pending.cancel(false));
  }

  /** The changes of one shard, or of some of its slices. */
  private final class ShardReader implements Reader {
    private volatile ReadChanges request;
    private volatile CompletableFuture<?> pending = completedFuture(true);

    private ShardReader(ReadChanges first) {
      this.request = first.toBuilder().setContinues(true).setWaitMillis(WAIT_MILLIS).build();
    }

    @Override
    public CompletionStage<Page> read(int maxBytes) {
      PendingPage read = source.await(request.toBuilder().setMaxBytes(maxBytes).build());
      pending = read;
      if (closed) {
        read.cancel(false);
      }
      return read.thenApply(page -> {
        // The page may be dropped for lack of memory. By the time that it is read again, the
        // old position may be gone, both for the slices that it omits and for its own.
        uncovered(request, page).ifPresent(StrongWatch.this::add);
        request = before(page);
        return new ShardPage(this, page);
      });
    }

    /** Advances the watch past a page. */
    void consume(ChangesResult page) {
      synchronized (StrongWatch.this) {
        request = after(page);
        reached = positionAt(request);
      }
    }

    /**
     * Consumes a page, and returns its groups. During a scan, the page is one group, because
     * positions then contain keys and can be large.
     */
    List<Group> consumeGroups(ChangesResult page) {
      synchronized (StrongWatch.this) {
        List<Change> changes = page.getChangesList();
        List<Group> groups = new ArrayList<>();
        boolean scanning = WatchPositions.isScanning(reached);
        int first = 0;
        for (int i = 1; i < changes.size() && !scanning; i++) {
          if (!belongTogether(changes.get(i - 1), changes.get(i))) {
            groups.add(
                new Group(changes.subList(first, i), positionAt(after(page, changes.get(i - 1)))));
            first = i;
          }
        }
        consume(page);
        if (!changes.isEmpty()) {
          groups.add(new Group(changes.subList(first, changes.size()), reached));
        }
        return groups;
      }
    }

    /** Returns a request that omits the positions which a page has skipped before its changes. */
    private ReadChanges before(ChangesResult page) {
      if (page.getWithheld()) {
        return after(page);
      } else if (page.hasFeed()) {
        return from(request, FeedBookmarks.before(request.getFeed().getFrom(), page));
      }
      long first = page.getChangesCount() == 0 ? 0 : page.getChanges(0).getRevision();
      return first > request.getFrom().getRevision()
          ? request.toBuilder().setFrom(Position.newBuilder().setRevision(first)).build()
          : request;
    }

    private ReadChanges after(ChangesResult page) {
      return page.hasFeed()
          ? from(request, page.getFeed().getNext())
          : request.toBuilder().setFrom(page.getNext()).build();
    }

    private ReadChanges after(ChangesResult page, Change last) {
      if (!page.hasFeed()) {
        return request.toBuilder()
            .setFrom(Position.newBuilder().setRevision(last.getRevision() + 1))
            .build();
      }
      SliceRange covered = FeedBookmarks.span(page.getFeed().getNext());
      return from(
          request,
          FeedBookmarks.after(FeedBookmarks.within(request.getFeed().getFrom(), covered), last));
    }
  }

  private record ShardPage(ShardReader reader, ChangesResult result) implements Page {
    @Override
    public List<Change> changes() {
      return result.getChangesList();
    }

    @Override
    public boolean isWithheld() {
      return result.getWithheld();
    }

    @Override
    public int shard() {
      return reader.request.getShard();
    }

    @Override
    public List<Change> consume() {
      reader.consume(result);
      return changes();
    }

    @Override
    public List<Group> consumeGroups() {
      return reader.consumeGroups(result);
    }
  }

  private static boolean belongTogether(Change a, Change b) {
    return a.hasEvent()
        ? a.getEvent().hasTransaction()
            && a.getEvent().getTransaction().equals(b.getEvent().getTransaction())
        : a.getRevision() == b.getRevision();
  }
}

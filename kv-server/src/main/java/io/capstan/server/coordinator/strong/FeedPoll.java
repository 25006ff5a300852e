package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.FeedHead;
import io.capstan.protocol.FeedOptions;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.feed.FeedCommands;
import io.capstan.server.core.feed.FeedView;
import io.capstan.server.core.feed.FeedWriter;
import io.capstan.server.core.feed.Positions;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.strong.apply.FeedSnapshot;
import io.capstan.server.strong.request.LockWaits;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedPage;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.ReadChanges;
import io.capstan.watch.FeedBookmarks;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One long poll of a change feed on the local replica, performed after the consistency level is
 * satisfied (protocols/feed.md R28). Its stages run one at a time.
 */
final class FeedPoll {
  /** The collaborators of all polls. Polls that have waited resume on {@code readers}. */
  record Environment(LockWaits waits, Ticker ticker, Timers timers, Executor readers) {}

  // The head start of a reader from the oldest change, unless it exceeds a tenth of the feed.
  private static final long EXPIRING_MILLIS = 5_000;
  private static final long EXPIRING_BYTES = 16 << 20;

  /** Bounds the work of skipping small batches. It is many times what one entry trims. */
  private static final int EXPIRING_BATCHES_MAX = 20_000;

  private final Environment environment;
  private final ShardReplica replica;
  private final ServedSlices served;
  private final Keyspace keyspace;
  private final ReadChanges request;
  private final long deadlineNanos;
  private final boolean isStrong;
  private final FeedBookmark from;
  private boolean awaitedTransactions;

  /** The last migration that had given the shard slices, as of the first page. */
  private long acquired = -1;

  FeedPoll(
      Environment environment,
      ShardReplica replica,
      ServedSlices served,
      OperationRequest request,
      Level given) {
    this.environment = environment;
    this.replica = replica;
    this.served = served;
    this.keyspace = served.keyspace();
    this.request = request.operation().getReadChanges();
    this.deadlineNanos = request.deadlineNanos();
    this.isStrong = given == Level.LEVEL_STRONG;
    this.from = FeedBookmarks.within(this.request.getFeed().getFrom(), served.routed().slices());
  }

  /**
   * Rejects a read that the metadata alone rules out. A bookmark can be newer than this node's
   * metadata, so the shard decides about an unknown id.
   */
  static void check(Keyspace keyspace, FeedRead read) {
    long id = read.getNow() ? 0 : read.getFrom().getId();
    boolean canHaveFeed = keyspace.getMode() == Mode.MODE_STRONG && !keyspace.hasHistory();
    if (!FeedOptions.isOn(keyspace) && (id == 0 || !canHaveFeed)) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' has no change feed; if it is STRONG and has no history, turn one on with kv keyspace alter %s --feed 24h"
              .formatted(keyspace.getName(), keyspace.getName()));
    }
    long current = keyspace.getFeed().getId();
    if (!read.getNow() && (id < current || (id == current && !FeedOptions.isOn(keyspace)))) {
      throw interrupted(keyspace);
    }
  }

  CompletionStage<ChangesResult> run() {
    CompletionStage<?> ticked =
        request.getFeed().getTick()
            ? replica.log().tick(deadlineNanos, keyspace.getIncarnation())
            : CompletableFuture.completedFuture(true);
    return after(ticked, () -> after(awaitTransactions(), this::configuredPage))
        .thenCompose(this::awaitChange)
        .thenApply(this::withinMaxBytes);
  }

  private <T> CompletionStage<T> after(
      CompletionStage<?> stage, Supplier<CompletionStage<T>> next) {
    return stage.toCompletableFuture().isDone()
        ? stage.thenCompose(done -> next.get())
        : stage.thenComposeAsync(done -> next.get(), environment.readers);
  }

  /** Waits for the intents that may have been acknowledged. Their changes follow in any case. */
  private CompletionStage<?> awaitTransactions() {
    if (!request.getFeed().getAwaitTransactions() && !request.getFeed().getNow()) {
      return CompletableFuture.completedFuture(true);
    }
    KeyRange keys = request.getKeys();
    Claim claim =
        Claim.range(
            keyspace.getIncarnation(), ByteString.EMPTY, keys.getStart(), keys.getEnd(), false);
    return environment
        .waits
        .awaitResolved(replica.rows().transactions().locks(), claim, Long.MAX_VALUE, deadlineNanos)
        .handle((resolved, stillLocked) -> awaitedTransactions = stillLocked == null);
  }

  /** Reads a page, after starting the feed if the shard has not done so yet. */
  private CompletionStage<ChangesResult> configuredPage() {
    Optional<ChangesResult> page =
        read(snapshot ->
            snapshot.feed().id() < keyspace.getFeed().getId()
                ? Optional.empty()
                : Optional.of(page(snapshot, from)));
    if (page.isPresent()) {
      return CompletableFuture.completedFuture(page.get());
    }
    // If the write fails, the read reports that the feed has not started.
    return replica
        .log()
        .write(FeedCommands.configure(keyspace), deadlineNanos)
        .handleAsync(
            (written, failure) -> read(snapshot -> page(snapshot, from)), environment.readers);
  }

  private CompletionStage<ChangesResult> awaitChange(ChangesResult page) {
    long nanos = HistoryReads.waitNanos(request, deadlineNanos, environment.ticker);
    boolean isNews =
        page.getChangesCount() > 0
            || request.getFeed().getNow()
            || FeedBookmarks.isScanning(from)
            || !FeedBookmarks.span(from).equals(FeedBookmarks.span(request.getFeed().getFrom()));
    if (isNews || !page.getFeed().getCaughtUp() || nanos <= 0) {
      return CompletableFuture.completedFuture(page);
    }
    FeedBookmark next = page.getFeed().getNext();
    return replica
        .rows()
        .history()
        .waiters()
        .await(
            keyspace.getIncarnation(),
            request.getKeys(),
            next.getCursors(0).getPosition(),
            nanos,
            environment.timers)
        .thenApplyAsync(
            unchangedBelow ->
                read(snapshot -> {
                  // Waiters do not see the changes that slices bring back from another shard.
                  boolean stayed = snapshot.applied().getOwnership().getAcquired() == acquired;
                  return page(
                      snapshot, stayed ? FeedBookmarks.advance(next, unchangedBelow) : next);
                }),
            environment.readers);
  }

  private <T> T read(Function<FeedSnapshot, T> reading) {
    return replica.rows().history().readFeed(keyspace.getIncarnation(), reading);
  }

  private ChangesResult page(FeedSnapshot snapshot, FeedBookmark bookmark) {
    served.requireAll(snapshot.applied());
    acquired = snapshot.applied().getOwnership().getAcquired();
    ChangesResult.Builder page =
        new FeedPages(snapshot, keyspace.getIncarnation(), request)
            .read(pastExpiring(snapshot, start(snapshot.feed(), bookmark)));
    page.getFeedBuilder()
        .setCurrent(isStrong && awaitedTransactions && page.getFeed().getCaughtUp());
    return page.build();
  }

  /** Returns the bookmark to read from, or throws unless the replica has everything before it. */
  private FeedBookmark start(FeedView feed, FeedBookmark bookmark) {
    boolean now = request.getFeed().getNow();
    long end = feed.head().getEnd();
    if (feed.id() < keyspace.getFeed().getId() || (now && !feed.head().getRunning())) {
      throw behind("has not started the change feed yet");
    }
    if (now) {
      return FeedBookmarks.advance(
          FeedBookmarks.oldest(feed.id(), FeedBookmarks.span(bookmark)), end);
    }
    boolean isAhead =
        feed.id() == bookmark.getId()
            ? bookmark.getCursorsList().stream().anyMatch(cursor -> cursor.getPosition() > end)
            : feed.id() < bookmark.getId();
    if (isAhead && !isStrong) {
      throw behind("is behind the bookmark");
    }
    if (isAhead || feed.id() != bookmark.getId() || !feed.head().getRunning()) {
      throw interrupted(keyspace);
    }
    return bookmark;
  }

  /**
   * Advances a bookmark for the oldest change past the changes that are about to be trimmed. A busy
   * feed is trimmed every second, and a full one in large steps. Either would otherwise overtake
   * the reader's next request.
   */
  static FeedBookmark pastExpiring(FeedSnapshot snapshot, FeedBookmark bookmark) {
    if (bookmark.getCursorsCount() != 1 || bookmark.getCursors(0).getPosition() != 0) {
      return bookmark;
    }
    long position = Math.max(pastTimeLimit(snapshot), pastSizeLimit(snapshot.feed()));
    return position > snapshot.feed().head().getFloor()
        ? FeedBookmarks.advance(bookmark, position)
        : bookmark;
  }

  private static long pastTimeLimit(FeedSnapshot snapshot) {
    FeedHead head = snapshot.feed().head();
    long retention = head.getConfig().getSettings().getRetentionMillis();
    ShardTime time = ShardTime.of(snapshot.applied());
    long sinceMillis =
        time.toWall(time.millis()) - retention + Math.min(EXPIRING_MILLIS, retention / 10);
    return Math.min(Positions.ofTime(Math.max(0, sinceMillis)), head.getEnd());
  }

  /** Skips nothing in a feed that was never trimmed, whose reader can expect every change. */
  private static long pastSizeLimit(FeedView feed) {
    long limit = feed.head().getConfig().getSettings().getMaxBytes();
    long safeBytes = FeedWriter.bytesAfterTrimming(limit) - Math.min(EXPIRING_BYTES, limit / 10);
    return feed.head().getFloor() == 0 || feed.head().getBytes() <= safeBytes
        ? 0
        : feed.positionAfter(feed.head().getBytes() - safeBytes, EXPIRING_BATCHES_MAX);
  }

  private ChangesResult withinMaxBytes(ChangesResult page) {
    return HistoryReads.exceedsMaxBytes(request, page)
        ? ChangesResult.newBuilder()
            .setWithheld(true)
            .setFeed(FeedPage.newBuilder().setNext(from))
            .build()
        : page;
  }

  private CapstanException behind(String reason) {
    return CapstanException.of(
        isStrong ? Failure.UNAVAILABLE : Failure.NOT_CAUGHT_UP,
        "this replica of shard %d %s; try again".formatted(replica.shard().getId(), reason));
  }

  private static CapstanException interrupted(Keyspace keyspace) {
    return CapstanException.of(
        Failure.REVISION_COMPACTED,
        "since the bookmark, keyspace '%s' was restored or recovered, or its change feed was turned off; read the rows again and start a new watch"
            .formatted(keyspace.getName()));
  }
}

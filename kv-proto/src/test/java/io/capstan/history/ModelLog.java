package io.capstan.history;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Position;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RowRevision;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A history or a sharded feed in memory, whose requests and time advance only when told to. */
final class ModelLog implements ChangeSource, Ticker, Timers {
  final boolean feed;
  final List<Change> changes = new ArrayList<>();
  final List<Call> calls = new ArrayList<>();
  final List<Runnable> timers = new ArrayList<>();
  int requests;
  int returned;
  int pageSize = 1000;
  int shards = 1;
  int knownShards = 1;
  long end = 1;
  long compacted;
  private long nanos;

  record Call(ReadChanges request, long dueNanos, CompletableFuture<ChangesResult> result) {}

  ModelLog(boolean feed) {
    this.feed = feed;
  }

  static int slice(ByteString key) {
    return Math.floorMod(key.toStringUtf8().hashCode() * 67, Token.SLICES);
  }

  /** Writes keys, which share one revision in a history. */
  void put(String... keys) {
    for (String key : keys) {
      var row = RowRevision.newBuilder().setValue(copyFromUtf8("v" + changes.size()));
      Change.Builder change = Change.newBuilder().setKey(copyFromUtf8(key)).setAfter(row);
      if (feed) {
        change.getEventBuilder().setPosition(end++).setSlice(slice(change.getKey()));
      } else {
        change.setRevision(end).setBefore(row);
      }
      changes.add(change.build());
    }
    end += feed ? 0 : 1;
  }

  ReadChanges.Builder request(KeyRange keys, long from) {
    ReadChanges.Builder request =
        ReadChanges.newBuilder().setKeys(keys).setWaitMillis(ChangeDispatcher.UNTIL_CHANGED);
    if (!feed) {
      return request.setFrom(Position.newBuilder().setRevision(from));
    }
    int slice = slice(keys.getStart());
    SliceRange slices =
        KeyRanges.isOne(keys) ? SliceRanges.between(slice, slice + 1) : SliceRanges.ALL;
    return request.setFeed(
        FeedRead.newBuilder()
            .setFrom(FeedBookmarks.advance(FeedBookmarks.oldest(7, slices), from)));
  }

  /** Answers requests until all that remain are waiting. */
  void settle() {
    for (int i = 0; i < calls.size(); ) {
      i = answer(i) ? 0 : i + 1;
    }
  }

  /** Answers a request, unless it is waiting for a change. */
  boolean answer(int index) {
    Call call = calls.get(index);
    if (ChangePages.start(call.request) < compacted) {
      fail(index, Failure.REVISION_COMPACTED);
      return true;
    }
    ChangesResult page = page(call.request, pageSize, shards);
    if (page.getChangesCount() == 0 && nanos < call.dueNanos) {
      return false;
    }
    returned += page.getChangesCount();
    return calls.remove(index).result.complete(page);
  }

  void fail(int index, Failure failure) {
    calls.remove(index).result.completeExceptionally(CapstanException.of(failure, "injected"));
  }

  void passSecond() {
    nanos += 1_000_000_000;
    List<Runnable> due = List.copyOf(timers);
    timers.clear();
    due.forEach(Runnable::run);
  }

  ChangesResult page(ReadChanges request, int limit, int shardCount) {
    return feed ? feedPage(request, limit, shardCount) : historyPage(request, limit);
  }

  private ChangesResult feedPage(ReadChanges request, int limit, int shardCount) {
    FeedBookmark whole = request.getFeed().getFrom();
    FeedBookmark from =
        FeedBookmarks.within(whole, shard(whole.getCursors(0).getFirstSlice(), shardCount));
    ChangesResult.Builder page = ChangesResult.newBuilder();
    long next = end;
    for (Change change : changes) {
      if (FeedBookmarks.wants(from, change)
          && KeyRanges.contains(request.getKeys(), change.getKey())) {
        if (page.getChangesCount() == limit) {
          next = change.getEvent().getPosition();
          break;
        }
        var after =
            request.getFeed().getKeysOnly() ? RowRevision.getDefaultInstance() : change.getAfter();
        page.addChanges(change.toBuilder().setAfter(after));
      }
    }
    page.getFeedBuilder().setNext(FeedBookmarks.advance(from, next)).setCaughtUp(next == end);
    return page.build();
  }

  private ChangesResult historyPage(ReadChanges request, int limit) {
    Position from = request.getFrom();
    Position.Builder next = Position.newBuilder().setRevision(Math.max(end, from.getRevision()));
    List<Change> found = new ArrayList<>();
    int index = 0;
    for (Change change : changes) {
      long revision = change.getRevision();
      if (revision < from.getRevision()
          || (revision == from.getRevision() && index++ < from.getChange())
          || !KeyRanges.contains(request.getKeys(), change.getKey())) {
        continue;
      }
      if (found.size() == limit) {
        next.setRevision(revision).setChange(revision == from.getRevision() ? index - 1 : 0);
        found.removeIf(each -> next.getChange() == 0 && each.getRevision() == revision);
        break;
      }
      found.add(request.getWantBefore() ? change : change.toBuilder().clearBefore().build());
    }
    return ChangesResult.newBuilder()
        .addAllChanges(found)
        .setNext(next)
        .setRevision(end - 1)
        .build();
  }

  private static SliceRange shard(int slice, int shardCount) {
    int size = Token.SLICES / shardCount;
    return SliceRanges.between(slice / size * size, slice / size * size + size);
  }

  @Override
  public CompletionStage<ChangesResult> send(ReadChanges request) {
    requests++;
    Call call =
        new Call(request, nanos + request.getWaitMillis() * 1_000_000L, new CompletableFuture<>());
    calls.add(call);
    return call.result;
  }

  @Override
  public SliceRange slicesOfShard(int slice) {
    return shard(slice, knownShards);
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public Timers.Timer schedule(Duration delay, Runnable task) {
    timers.add(task);
    return () -> timers.remove(task);
  }
}

package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.client.CapstanClient;
import io.capstan.client.Feed;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedPage;
import io.capstan.v1.FeedRead;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.SliceRange;
import io.capstan.watch.FeedBookmarks;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Finite passes over all shards of one keyspace's change feed. Unlike {@link Feed#follow}, they let
 * the caller choose when to tick, and report the failures of a shard. All methods block.
 */
final class FeedSource {
  /** The number of pages in memory at once. */
  private static final int READS_MAX = 8;

  private final Feed feed;
  private final long id;

  /** The end of a feed, a time that no change before it exceeds, and its last clock reset or 0. */
  record End(FeedBookmark bookmark, long clockMillis, long resetMillis) {}

  interface Reader {
    /** Takes a page, and returns true to get the next one of the same slices. */
    boolean accept(ChangesResult page) throws IOException;
  }

  FeedSource(CapstanClient client, Keyspace keyspace) {
    this.feed = client.keyspaceAsync(keyspace.getName()).feed().boundTo(keyspace.getIncarnation());
    this.id = keyspace.getFeed().getId();
  }

  /** Returns true if the keyspace has a feed, and is not being restored. */
  static boolean isReadable(Keyspace keyspace) {
    return FeedOptions.isOn(keyspace)
        && !keyspace.hasLoad()
        && keyspace.getReplacingEpoch() == 0
        && !TargetKeyspaces.isTemporary(keyspace.getName());
  }

  /** Returns the reason why a keyspace has no feed, as a clause that names it. */
  static String whyMissing(Keyspace keyspace) {
    String reason =
        keyspace.getMode() == Mode.MODE_EVENTUAL
            ? "is EVENTUAL"
            : keyspace.hasHistory() ? "has history instead of a change feed" : "has no change feed";
    return "keyspace \"%s\" %s".formatted(keyspace.getName(), reason);
  }

  End end() throws IOException {
    FeedBookmark end = FeedBookmarks.oldest(id, SliceRanges.ALL);
    List<FeedPage> pages = new ArrayList<>();
    pass(
        FeedRead.newBuilder().setFrom(end).setNow(true).setTick(true),
        page -> {
          pages.add(page.getFeed());
          return false;
        });
    for (FeedPage page : pages) {
      if (page.getNext().getId() != id) {
        throw CapstanException.of(Failure.UNAVAILABLE, "its change feed has just restarted");
      }
      end = FeedBookmarks.update(end, page.getNext());
    }
    return new End(
        end,
        pages.stream().mapToLong(FeedPage::getClockMillis).max().orElseThrow(),
        pages.stream().flatMap(page -> page.getResetMillisList().stream()).reduce(0L, Math::max));
  }

  /** Returns true if the feed still has all changes after a bookmark. */
  boolean retains(FeedBookmark bookmark) throws IOException {
    try {
      pass(FeedRead.newBuilder().setFrom(bookmark).setLimit(1).setKeysOnly(true), page -> false);
      return true;
    } catch (CapstanException e) {
      if (e.failure() != Failure.REVISION_COMPACTED) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Reads at least one page of every slice. A shard's failure is thrown after the others are read.
   */
  void pass(FeedRead.Builder first, Reader reader) throws IOException {
    Deque<FeedRead> left = new ArrayDeque<>();
    await(feed.divide(first.getFrom())).forEach(part -> left.add(first.setFrom(part).build()));
    Deque<Map.Entry<FeedRead, CompletionStage<ChangesResult>>> sent = new ArrayDeque<>();
    CapstanException failure = null;
    while (!left.isEmpty() || !sent.isEmpty()) {
      while (!left.isEmpty() && sent.size() < READS_MAX) {
        FeedRead read = left.remove();
        sent.add(Map.entry(read, feed.read(ReadChanges.newBuilder().setFeed(read).build())));
      }
      var oldest = sent.remove();
      try {
        deliver(oldest.getKey(), await(oldest.getValue()), reader, left);
      } catch (CapstanException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private static void deliver(
      FeedRead read, ChangesResult page, Reader reader, Deque<FeedRead> left) throws IOException {
    FeedBookmark next = page.getFeed().getNext();
    SliceRange splitOff =
        SliceRanges.remove(FeedBookmarks.span(read.getFrom()), FeedBookmarks.span(next));
    if (splitOff.getCount() > 0) {
      left.add(read.toBuilder().setFrom(FeedBookmarks.within(read.getFrom(), splitOff)).build());
    }
    if (reader.accept(page)) {
      left.add(read.toBuilder().setFrom(next).clearTick().build());
    }
  }
}

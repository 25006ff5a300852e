package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.StartPosition;
import io.capstan.consumer.Backlog;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.ConsumerState;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/**
 * A transactional consumer that runs in steps, and appends each change to its key's row in another
 * keyspace. It stores what capstan-client does, on which this module cannot depend.
 */
record ListConsumer(Bank bank, String source, String name, String store, String effects) {
  private static final String INSTANCE = "a";

  ListConsumer in(Bank other) {
    return new ListConsumer(other, source, name, store, effects);
  }

  ConsumerId id() {
    return new ConsumerId(source, name);
  }

  ConsumerStore rows() {
    return new ConsumerStore(bank.client(), store);
  }

  ListConsumer create(KeyRange keys, StartPosition start) {
    var unused = bank.cluster();
    rows().create(id(), keys, start);
    return this;
  }

  /** Returns an event as it appears in a list. Long values are abbreviated. */
  static String text(String value) {
    return (value.length() > 20 ? value.length() + "B" : value) + " ";
  }

  /** Handles all changes, and returns the lists by key. */
  Map<String, String> catchUp() {
    handle(Integer.MAX_VALUE);
    Map<String, String> lists = new TreeMap<>();
    bank.rows(effects)
        .forEach((key, list) -> {
          if (key.startsWith(name + "/")) {
            lists.put(key.substring(name.length() + 1), list);
          }
        });
    return lists;
  }

  /** Handles at most so many changes, and then stops like a crashed instance. */
  void handle(int limit) {
    var unused = bank.cluster();
    rows().heartbeat(id(), INSTANCE, Duration.ofMinutes(10));
    try {
      ConsumerState state = rows().read(id()).orElseThrow();
      ConsumerFeed feed =
          new ConsumerFeed(bank.client(), rows(), id(), state.record(), /* previous= */ true);
      var unusedLag = feed.lag(state.bookmark());
      FeedBookmark share =
          rows().rebalance(state, INSTANCE, state.record().getKeys()).orElseThrow().share();
      handle(feed, state.record(), share, limit);
    } finally {
      bank.client()
          .keyspace(store)
          .delete(("{" + source + "/" + name + "}alive/a").getBytes(UTF_8));
    }
  }

  private void handle(ConsumerFeed feed, ConsumerRecord record, FeedBookmark start, int limit) {
    FeedBookmark share = start;
    FeedBookmark left = share;
    int handled = 0;
    while (left.getCursorsCount() > 0 && handled < limit) {
      ChangesResult page =
          Backlog.isIn(left) ? feed.backlogPage(left).result() : read(record, left);
      FeedBookmark next = page.getFeed().getNext();
      int count = Math.min(page.getChangesCount(), limit - handled);
      if (count < page.getChangesCount()) {
        next =
            FeedBookmarks.after(
                FeedBookmarks.within(left, FeedBookmarks.span(next)), page.getChanges(count - 1));
      }
      share = FeedBookmarks.update(share, next);
      commit(page.getChangesList().subList(0, count), share);
      handled += count;
      int end = SliceRanges.end(FeedBookmarks.span(next));
      left =
          page.getFeed().getCaughtUp()
              ? FeedBookmarks.within(left, SliceRanges.between(end, Token.SLICES))
              : FeedBookmarks.update(left, next);
    }
  }

  private ChangesResult read(ConsumerRecord record, FeedBookmark from) {
    return await(
        bank.client()
            .keyspaceAsync(source)
            .feed()
            .boundTo(record.getKeyspaceIncarnation())
            .read(
                ReadChanges.newBuilder()
                    .setKeys(record.getKeys())
                    .setWantBefore(true)
                    .setFeed(FeedRead.newBuilder().setFrom(from).setTick(true))
                    .build()));
  }

  private void commit(Iterable<Change> changes, FeedBookmark share) {
    CapstanClient client = bank.client();
    client.transact(tx -> {
      for (Change change : changes) {
        byte[] key = (name + "/" + change.getKey().toStringUtf8()).getBytes(UTF_8);
        String list = new String(tx.get(effects, key).orElse(new byte[0]), UTF_8);
        if (change.getBeforeKnown()) {
          checkPrevious(change, list);
        }
        tx.put(effects, key, (list + text(valueOf(change))).getBytes(UTF_8));
      }
      tx.put(store, id().shareKey(INSTANCE), share.toByteArray());
    });
  }

  private static void checkPrevious(Change change, String list) {
    String before = text(change.getBefore().getValue().toStringUtf8());
    assertTrue(
        change.hasBefore() ? list.endsWith(before) : list.matches("|.*(expired|deleted) "),
        () -> "the previous value " + before + "does not end the list " + list);
  }

  private static String valueOf(Change change) {
    if (change.hasAfter()) {
      return change.getAfter().getValue().toStringUtf8();
    }
    return change.getEvent().getCause() == FeedEvent.Cause.CAUSE_EXPIRY ? "expired" : "deleted";
  }
}

package io.capstan.internal.sdk.consumer;

import io.capstan.client.Feed;
import io.capstan.client.consumer.ConsumerFeed;
import io.capstan.client.consumer.DeadLetter;
import io.capstan.consumer.Assignment;
import io.capstan.consumer.ConsumerCursors;
import io.capstan.consumer.FailedChange;
import io.capstan.internal.sdk.recipe.ApplicationKeys;
import io.capstan.internal.sdk.request.KeyText;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.WatchPositions;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One instance's place in the feed, both as stored and as handled. Confined to its thread. */
public final class ConsumerProgress {
  private final ConsumerSettings settings;
  private final String instance;
  private final ConsumerLag lag;
  private final Runnable wake;
  private Assignment stored = Assignment.NONE;
  private boolean valid;

  /** The bookmark before the pending changes. */
  private FeedBookmark position = stored.share();

  private @Nullable ConsumerPages pages;
  private Feed.@Nullable Page page;
  private final Set<String> effectKeyspaces = new HashSet<>();
  private int handled;
  private long savedNanos = Ticker.system().nanos();

  ConsumerProgress(ConsumerSettings settings, String instance, ConsumerLag lag, Runnable wake) {
    this.settings = settings;
    this.instance = instance;
    this.lag = lag;
    this.wake = wake;
  }

  public byte[] key() {
    return settings.id().shareKey(instance);
  }

  public Assignment stored() {
    return stored;
  }

  /** Returns false if the assignment must be read again. */
  boolean isValid() {
    return valid;
  }

  public void invalidate() {
    valid = false;
  }

  /** Continues from the stored assignment, and returns true if it differs from the known one. */
  boolean assign(Assignment current) {
    valid = true;
    if (current.equals(stored)) {
      return false;
    }
    closePages();
    effectKeyspaces.clear(); // a reset or a restore may have removed their rows
    stored = current;
    position = current.share();
    lag.assign(position);
    return true;
  }

  /** Takes the next page, once no changes are pending. Returns false if none has arrived. */
  boolean nextPage(ApplicationKeys keys, boolean withUnscannedRemovals) {
    if (position.getCursorsCount() == 0) {
      return false;
    }
    if (pages == null) {
      ConsumerFeed feed = settings.feed(stored.definition());
      position = feed.anchored(position);
      save();
      pages = ConsumerPages.open(feed, position, wake);
    }
    try {
      page = pages.poll(withUnscannedRemovals);
    } catch (Throwable e) {
      closePages();
      throw e;
    }
    handled = 0;
    if (page == null) {
      return false;
    }
    page = select(page, keys);
    position = after(0);
    recordLag();
    return true;
  }

  private static Feed.Page select(Feed.Page page, ApplicationKeys keys) {
    var result =
        page.result().toBuilder().clearChanges().addAllChanges(keys.select(page.changes()));
    return new Feed.Page(page.from(), result.build(), page.next(), page.sentNanos());
  }

  /** Returns true unless some slices have yet to be read successfully. */
  boolean isFollowing() {
    return pages == null ? position.getCursorsCount() == 0 : pages.hasReadAllSlices();
  }

  /**
   * Returns true if a successor that starts at the stored bookmark could skip the pending changes.
   */
  boolean needsAnchor() {
    return ConsumerCursors.floatsAtScan(FeedBookmarks.within(stored.share(), page().slices()));
  }

  public int pending() {
    return page == null ? 0 : page.changes().size() - handled;
  }

  /** Returns one of the pending changes. */
  public PendingChange change(int index) {
    Feed.Page current = page();
    Change change = current.changes().get(handled + index);
    // The event must not retain its whole page.
    Feed.Page bounds =
        new Feed.Page(current.from(), ChangesResult.getDefaultInstance(), current.next(), 0);
    ConsumerRecord definition = stored.definition();
    return new PendingChange(change, () -> position(definition, bounds.after(change)));
  }

  private static WatchPosition position(ConsumerRecord definition, FeedBookmark bookmark) {
    WatchPosition origin =
        WatchPosition.newBuilder()
            .setClusterIncarnation(definition.getClusterIncarnation())
            .setKeyspaceIncarnation(definition.getKeyspaceIncarnation())
            .build();
    return WatchPositions.inFeed(origin, definition.getKeys(), bookmark);
  }

  /** Returns the bookmark after some of the pending changes. */
  public FeedBookmark after(int changes) {
    if (changes == pending()) {
      return page().next();
    }
    int last = handled + changes - 1;
    return last < 0
        ? FeedBookmarks.update(page().next(), page().from())
        : page().after(page().changes().get(last));
  }

  /** Records that some of the pending changes were handled. */
  void advance(int changes) {
    if (changes > 0) {
      position = after(changes);
      handled += changes;
      recordLag();
    }
  }

  /** Like {@link #advance}, if the bookmark {@link #after} the changes is already stored. */
  public void committed(int changes) {
    advance(changes);
    stored = new Assignment(stored.definition(), position);
  }

  /** Records the keyspaces that a transaction is about to write, for a later restore. */
  public void willWrite(Set<String> keyspaces) {
    for (String keyspace : keyspaces) {
      if (!effectKeyspaces.contains(keyspace)) {
        settings.store().addEffectKeyspace(settings.id(), keyspace);
        effectKeyspaces.add(keyspace);
      }
    }
  }

  /** Stores the position, or invalidates the assignment if that has changed. */
  void save() {
    if (position.equals(stored.share())) {
      return;
    }
    if (settings.store().advance(settings.id(), instance, stored.share(), position)) {
      committed(0);
      savedNanos = Ticker.system().nanos();
    } else {
      invalidate();
    }
  }

  /** Like {@link #save}, but lets the pages of a backlog share a write. */
  void saveIfDue() {
    if (page().result().getFeed().getCaughtUp()
        || Ticker.system().nanos() - savedNanos >= ConsumerDelivery.BATCH_TIME.toNanos()) {
      save();
    }
  }

  /**
   * Stores the failure of the first pending change. Returns empty if the assignment has changed.
   *
   * @param counts whether the failure counts as an attempt of the change
   */
  Optional<FailedChange> recordFailure(ChangeFailed failure, boolean counts) {
    save();
    if (!position.equals(stored.share())) {
      return Optional.empty();
    }
    FailedChange failed =
        FailedChange.of(
            stored.definition(), firstPending(), ChangeFailed.describe(failure.thrown()));
    return settings.failures().record(instance, stored, failed, counts);
  }

  /** Replaces the first pending change with a dead letter, unless the assignment has changed. */
  Optional<DeadLetter> setAside(String keyspace, FailedChange failed) {
    DeadLetter letter = new DeadLetter(keyspace, settings.id(), failed, firstPending());
    willWrite(Set.of(keyspace));
    if (!settings.failures().setAside(instance, stored.share(), after(1), letter)) {
      return Optional.empty();
    }
    committed(1);
    return Optional.of(letter);
  }

  private Change firstPending() {
    return page().changes().get(handled);
  }

  /** Returns the key of the first pending change, for a message. */
  Optional<String> pendingKey() {
    return pending() == 0
        ? Optional.empty()
        : Optional.of(KeyText.printed(firstPending().getKey().toStringUtf8()));
  }

  private void recordLag() {
    Feed.Page current = page();
    List<Change> changes = current.changes();
    if (pending() == 0 && current.result().getFeed().getCaughtUp()) {
      lag.caughtUp(current.from());
    } else if (FeedBookmarks.isScanning(current.from())) {
      lag.behind(current.from(), stored.definition().getStartedMillis());
    } else if (!changes.isEmpty()) {
      lag.behind(
          current.from(),
          changes.get(Math.min(handled, changes.size() - 1)).getEvent().getTimeMillis());
    }
  }

  private Feed.Page page() {
    return Objects.requireNonNull(page);
  }

  void closePages() {
    if (pages != null) {
      pages.close();
    }
    pages = null;
    page = null;
  }
}

package io.capstan.sim.strong.model;

import static java.util.Objects.requireNonNull;

import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedEvent.Cause;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One key of a {@link Mirror}. It matches the key's events with its writes in the model. */
final class MirroredRow {
  /** The events so far, without the row of an initial scan. */
  final List<Change> events = new ArrayList<>();

  /** The feed position from which the reader gets all events, once an initial scan has passed. */
  long since = Long.MAX_VALUE;

  /** The row before the first event: a change without a value if absent, and null if unknown. */
  @Nullable Change initial;

  private long completeMillis;

  private final Key key;
  private final FeedCheck check;
  private final List<Mutation> writes;

  /** The writes that have been reported, or can no longer be. */
  private final BitSet passed = new BitSet();

  /** Writes up to this position in the commit order may precede the reader's start. */
  private int optionalUpTo;

  MirroredRow(Key key, FeedCheck check, Mirror.Start start) {
    this.key = key;
    this.check = check;
    this.writes = check.history.mutations(key);
    for (int i = 0; i < writes.size() && writes.get(i).position() <= start.calledAt(); i++) {
      if (!writes.get(i).call().isTransaction()) { // the wait for an intent can time out
        passed.set(0, i + 1);
      }
    }
  }

  long completeMillis() {
    return completeMillis;
  }

  void completeUntil(long millis) {
    completeMillis = Math.max(completeMillis, millis);
  }

  boolean isFollowed() {
    return since != Long.MAX_VALUE;
  }

  void followFrom(long position, int commits) {
    since = position;
    optionalUpTo = commits;
    if (writes.isEmpty() || writes.get(0).position() > commits) {
      initial = Change.getDefaultInstance();
    }
  }

  /** Starts with the result of an initial scan, which is the default instance for no row. */
  void scanned(Change row, long position) {
    require(!isFollowed(), "scanned a row twice", row);
    followFrom(position, check.history.position());
    initial = row;
    if (row.hasAfter() && !key.isCounter()) {
      int index = indexOf(row);
      require(index >= 0 && hasValueOf(writes.get(index), row), "scanned an uncommitted row", row);
      require(index + 1 >= passed.length(), "scanned a row from before its bookmark", row);
      passed.set(0, index + 1);
      optionalUpTo = 0;
    }
  }

  /** Returns the last change, or null if the row is unknown. */
  @Nullable Change latest() {
    return events.isEmpty() ? initial : events.get(events.size() - 1);
  }

  void accept(Change change) {
    require(isFollowed(), "reported a change before its row", change);
    checkOrder(change);
    checkPrevious(change);
    if (!change.hasAfter()) {
      checkRemoval(change);
    }
    if (change.getEvent().getCause() != Cause.CAUSE_EXPIRY) {
      match(change);
    }
    events.add(change);
  }

  private void checkOrder(Change change) {
    FeedEvent event = change.getEvent();
    require(event.getSlice() == key.slice(), "named the wrong slice", change);
    require(event.getTimeMillis() >= completeMillis, "went below complete_millis", change);
    for (Change each : events) {
      FeedEvent earlier = each.getEvent();
      require(
          earlier.getPosition() < event.getPosition(), "repeated or reordered a change", change);
      if (earlier.getTimeMillis() > event.getTimeMillis()) {
        check.verdict.count(Count.COMMUTED_INCREMENTS);
        require(earlier.hasDelta() && event.hasDelta(), "went back in time", change);
      }
    }
  }

  /** Compares the previous value with the last event, whose value the model has confirmed. */
  private void checkPrevious(Change change) {
    Change old = latest();
    if (!change.getBeforeKnown()) {
      require(!change.hasBefore(), "has a previous value that it calls unknown", change);
    } else if (old == null
        || (!old.hasAfter() && change.getEvent().getCause() == Cause.CAUSE_EXPIRY)) {
      require(change.hasAfter() || change.hasBefore(), "removed a row without a value", change);
    } else {
      check.verdict.count(Count.PREVIOUS_VALUES);
      require(
          Objects.equals(value(old), previous(change)),
          "reported the wrong previous value",
          change);
    }
  }

  private static @Nullable String previous(Change change) {
    return change.hasBefore() ? change.getBefore().getValue().toStringUtf8() : null;
  }

  private void checkRemoval(Change change) {
    Change old = latest();
    FeedEvent event = change.getEvent();
    boolean isExpiry = event.getCause() == Cause.CAUSE_EXPIRY;
    if (old != null && !old.hasAfter()) {
      // An initial scan omits a row that has expired, even if it is still stored.
      require(isExpiry && mayHaveUnseenExpiry(), "removed a row that the mirror lacks", change);
    } else if (old != null && isExpiry) {
      require(event.getExpiresAtMillis() == expiryMillis(), "expired another row", change);
    }
    require(
        !isExpiry
            || (event.getExpiresAtMillis() > 0
                && event.getExpiresAtMillis() <= event.getTimeMillis()),
        "expired a row early",
        change);
  }

  private boolean mayHaveUnseenExpiry() {
    return events.isEmpty() && writes.stream().anyMatch(Mutation::expires);
  }

  private void match(Change change) {
    int index = indexOf(change);
    require(index >= 0, "reported an uncommitted change", change);
    if (index < 0) {
      return;
    }
    Mutation write = writes.get(index);
    require(!passed.get(index), "reported a change twice, or too late", change);
    int preceding = index;
    while (change.getEvent().hasDelta()
        && preceding > 0
        && writes.get(preceding - 1).mayCommute()) {
      preceding--;
    }
    pass(preceding, 0, "the feed skipped ");
    passed.set(index);
    checkContents(write, change);
    if (!write.isRangeDelete()) {
      optionalUpTo = change.getEvent().hasDelta() ? optionalUpTo : 0;
      check.reported(write, change);
    }
  }

  /** Returns the write that a change reports, or -1. A matching nonce decides a tie. */
  private int indexOf(Change change) {
    int found = -1;
    for (int i = 0; i < writes.size(); i++) {
      if (writes.get(i).isSourceOf(change) && (found < 0 || writes.get(i).call().nonce() != 0)) {
        found = i;
      }
    }
    for (int i = passed.length(); found < 0 && i < writes.size(); i++) {
      if (writes.get(i).isRangeDelete() && !change.hasAfter()) {
        found = i;
      }
    }
    return found;
  }

  private void checkContents(Mutation write, Change change) {
    FeedEvent event = change.getEvent();
    Change old = latest();
    require(event.getCause() == write.cause(), "named the wrong cause", change);
    require(
        event.hasTransaction() == write.call().isTransaction(),
        "misreported a transaction",
        change);
    require(event.hasDelta() || hasValueOf(write, change), "reported the wrong value", change);
    require(
        key.isCounter() || write.expires() == (event.getExpiresAtMillis() > 0),
        "reported the wrong TTL",
        change);
    if (write.action() instanceof Action.Add add) {
      require(
          !event.hasDelta() || event.getDelta() == add.delta(), "reported the wrong delta", change);
      require(
          old == null || number(old) + add.delta() == number(change),
          "skipped a part of a sum",
          change);
    }
    // A commit time leads the shard's own time by at most the difference between two clocks.
    boolean wasDue =
        !event.hasTransaction() && expiryMillis() + 2 * check.skewMillis < event.getTimeMillis();
    require(
        expiryMillis() == 0 || !(wasDue || write.sawNoRow()), "skipped the expiry before", change);
  }

  /** Checks that all writes that committed before a time have arrived. */
  void requireCurrent(long nanos, long clockMillis) {
    int count = passed.nextClearBit(0);
    while (count < writes.size() && writes.get(count).nanos() < nanos) {
      count++;
    }
    pass(count, clockMillis, "a page was current, but the feed skipped ");
  }

  /** Requires that each of the first writes has arrived, or needs no event. */
  private void pass(int count, long expiredByMillis, String otherwise) {
    for (int i = passed.nextClearBit(0); i < count; i = passed.nextClearBit(i + 1)) {
      Mutation write = writes.get(i);
      check.verdict.require(
          write.position() <= optionalUpTo || deletesNothing(write, expiredByMillis),
          () -> otherwise + write);
    }
    passed.set(0, count);
  }

  private boolean deletesNothing(Mutation write, long expiredByMillis) {
    Cell before = write.before();
    Change old = latest();
    if (write.after() != null) {
      return false;
    }
    return old == null
        ? before == null || before.expires()
        : !old.hasAfter() || (expiryMillis() > 0 && expiryMillis() <= expiredByMillis);
  }

  /** Returns a time before all changes that may be unread, or {@link Long#MAX_VALUE} if none is. */
  long unreadSinceNanos() {
    int next = passed.nextClearBit(0);
    if (!key.isCounter() && (expiryMillis() > 0 || mayHaveUnseenExpiry())) {
      next = Math.max(0, next - 1);
    }
    return next < writes.size() ? writes.get(next).call().beganNanos : Long.MAX_VALUE;
  }

  /** Returns a counter's value after the events up to a commit time, as a restore computes it. */
  long numberAt(long millis) {
    long value = number(requireNonNull(initial));
    long excluded = 0;
    for (Change change : events) {
      if (change.getEvent().getTimeMillis() <= millis) {
        value = number(change) - excluded;
      } else {
        excluded += change.getEvent().getDelta();
      }
    }
    return value;
  }

  long expiryMillis() {
    Change row = latest();
    return row != null && row.hasAfter() ? row.getEvent().getExpiresAtMillis() : 0;
  }

  static @Nullable String value(Change change) {
    return change.hasAfter() ? change.getAfter().getValue().toStringUtf8() : null;
  }

  private static long number(Change change) {
    String value = value(change);
    return value == null ? 0 : Long.parseLong(value);
  }

  private static boolean hasValueOf(Mutation write, Change change) {
    Cell after = write.after();
    return Objects.equals(value(change), after == null ? null : after.value);
  }

  private void require(boolean holds, String otherwise, Change change) {
    if (!holds) {
      check.violated(key, otherwise, change);
    }
  }
}

package io.capstan.sim.strong.model;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.capstan.v1.Change;
import io.capstan.v1.FeedEvent;
import io.capstan.v1.FeedEvent.Cause;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.FeedTransaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The checks of change feeds that span keys and readers: transactions, commit times and replays.
 */
public final class FeedCheck {
  /** Covers the truncation of clock readings to milliseconds. */
  private static final long ROUNDING_MILLIS = 5;

  final History history;
  final Verdict verdict;
  final long skewMillis;

  private final long startMillis;
  private final Map<String, Integer> incarnations;
  private final List<Mirror> mirrors = new ArrayList<>();
  private final Map<KeyInFeed, NavigableMap<Long, Change>> events = new HashMap<>();
  private final Map<Call, FeedEvent> firstEvents = new LinkedHashMap<>();
  private final Map<ByteString, Call> transactions = new HashMap<>();

  /** By feed id, the values that the option of previous values has had. */
  private final Map<Long, Set<Boolean>> previousOptions = new HashMap<>();

  private record KeyInFeed(Key key, long feed) {}

  /**
   * Creates a checker.
   *
   * @param startMillis the correct wall-clock time at the start of the run
   * @param skewMillis the largest error of a node's clock
   */
  public FeedCheck(
      History history,
      Verdict verdict,
      Map<String, Integer> incarnations,
      long startMillis,
      long skewMillis) {
    this.history = history;
    this.verdict = verdict;
    this.incarnations = incarnations;
    this.startMillis = startMillis;
    this.skewMillis = skewMillis + ROUNDING_MILLIS;
  }

  /** Returns a new mirror, given all keys of its keyspace. */
  public Mirror mirror(Mirror.Start start, List<Key> keys) {
    Mirror mirror = new Mirror(start, keys, this);
    mirrors.add(mirror);
    return mirror;
  }

  /** Records new settings of a feed. */
  public void configured(FeedSettings feed) {
    previousOptions.computeIfAbsent(feed.getId(), id -> new HashSet<>()).add(feed.getPrevious());
  }

  /** Returns the events that any reader has received, by position. */
  NavigableMap<Long, Change> events(Key key, long feed) {
    return events.computeIfAbsent(new KeyInFeed(key, feed), unused -> new TreeMap<>());
  }

  void received(Key key, long feed, Change change) {
    if (!previousOptions.getOrDefault(feed, Set.of(false)).contains(change.getBeforeKnown())) {
      violated(key, "ignored its option of previous values", change);
    }
    Change first = events(key, feed).putIfAbsent(change.getEvent().getPosition(), change);
    if (first == null) {
      count(change.getEvent());
    } else if (first.equals(change)) {
      verdict.count(Count.REREAD_EVENTS);
    } else {
      violated(key, "had another change at this position before", change);
    }
  }

  private void count(FeedEvent event) {
    verdict.count(
        switch (event.getCause()) {
          case CAUSE_DELETE -> Count.DELETE_EVENTS;
          case CAUSE_EXPIRY -> Count.EXPIRY_EVENTS;
          case CAUSE_TOUCH -> Count.TOUCH_EVENTS;
          default -> Count.PUT_EVENTS;
        });
    verdict.count(Count.TRANSACTION_EVENTS, event.hasTransaction() ? 1 : 0);
  }

  /** Checks the commit time and the transaction with which a write was reported. */
  void reported(Mutation write, Change change) {
    Call call = write.call();
    Key key = write.action().key();
    FeedEvent event = change.getEvent();
    FeedEvent first = firstEvents.computeIfAbsent(call, unused -> event);
    long millis = event.getTimeMillis();
    if (millis < millis(call.beganNanos) - skewMillis
        || millis > millis(write.nanos()) + skewMillis) {
      violated(key, "has a commit time outside the call " + write, change);
    }
    if (millis != first.getTimeMillis() || !event.getTransaction().equals(first.getTransaction())) {
      violated(key, "differs from another change of " + write, change);
    }
    if (event.hasTransaction() && !describes(event.getTransaction(), call)) {
      violated(key, "misreported the transaction " + call, change);
    }
  }

  private boolean describes(FeedTransaction transaction, Call call) {
    if (!transactions.computeIfAbsent(transaction.getId(), id -> call).equals(call)) {
      return false;
    }
    if (transaction.getWrites() == 0) {
      return !call.hasSummary();
    }
    List<Key> keys = call.writtenKeys();
    return transaction.getWrites() == keys.size()
        && transaction
            .getKeyspaceIncarnationsList()
            .equals(
                keys.stream()
                    .map(key -> requireNonNull(incarnations.get(key.keyspace())))
                    .distinct()
                    .sorted()
                    .toList());
  }

  private long millis(long nanos) {
    return startMillis + TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  /** Makes the checks at the end of a run, given the id of each feed that is still on. */
  public void finish(Map<String, Long> feeds) {
    mirrors.forEach(Mirror::compareWithOtherReaders);
    firstEvents.forEach((call, event) -> checkReads(call, event.getTimeMillis(), feeds));
    for (Mirror first : mirrors) {
      for (Mirror second : mirrors) {
        if (first.start().keyspace().compareTo(second.start().keyspace()) < 0) {
          checkBank(first, second);
        }
      }
    }
  }

  /** Checks that a call's commit time is at least that of each register that it has read. */
  private void checkReads(Call call, long millis, Map<String, Long> feeds) {
    for (Action action : call.actions()) {
      if (action instanceof Action.Read read && read.value() != null && !read.key().isCounter()) {
        for (Change change :
            events(read.key(), feeds.getOrDefault(read.key().keyspace(), 0L)).values()) {
          if (change.getEvent().getCause() == Cause.CAUSE_PUT
              && Objects.equals(read.value(), MirroredRow.value(change))) {
            verdict.count(Count.READ_DEPENDENCIES);
            if (change.getEvent().getTimeMillis() > millis) {
              violated(read.key(), "has a later commit time than its reader " + call, change);
            }
          }
        }
      }
    }
  }

  /**
   * Checks that the accounts of both keyspaces sum to 0 at each time for which both are complete.
   */
  private void checkBank(Mirror first, Mirror second) {
    List<MirroredRow> accounts =
        Stream.of(first, second)
            .flatMap(mirror -> mirror.rows.entrySet().stream())
            .filter(row -> row.getKey().isAccount())
            .map(Map.Entry::getValue)
            .toList();
    long from = Math.max(first.scannedMillis, second.scannedMillis);
    long until =
        accounts.stream()
            .mapToLong(row -> row.initial == null ? 0 : row.completeMillis())
            .min()
            .orElse(0);
    accounts.stream()
        .flatMap(row -> row.events.stream())
        .mapToLong(change -> Math.max(from, change.getEvent().getTimeMillis()))
        .filter(millis -> millis < until)
        .distinct()
        .forEach(millis -> {
          long total = accounts.stream().mapToLong(row -> row.numberAt(millis)).sum();
          verdict.count(Count.BANK_TOTALS);
          verdict.require(
              total == 0,
              () ->
                  "the feeds up to time %d change the bank's total by %d".formatted(millis, total));
        });
  }

  void violated(Key key, String claim, Change change) {
    verdict.violated(
        "for %s, the feed %s: %s"
            .formatted(
                key, claim, TextFormat.printer().emittingSingleLine(true).printToString(change)));
  }
}

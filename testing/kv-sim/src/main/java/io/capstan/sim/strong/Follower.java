package io.capstan.sim.strong;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.client.Feed;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Futures;
import io.capstan.sim.strong.model.Action;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Mirror;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedRead;
import io.capstan.v1.KeyRange;
import io.capstan.v1.ReadChanges;
import io.capstan.watch.FeedBookmarks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A reader that keeps a {@link Mirror} of a keyspace, and starts over when its bookmark is refused.
 */
final class Follower {
  private static final Duration RETRY = Duration.ofMillis(100);
  private static final int WAIT_MILLIS = 4_000;

  /** Longer than a short retention. */
  private static final int ABSENCE_MILLIS_MAX = 6_000;

  /** The ways to read. */
  enum Style {
    /** Reads all keys, with a new subscription only after a failure. */
    STEADY,
    /** Reads small pages at any level, and often stops in the middle of one. */
    ERRATIC
  }

  private final Application application;
  private final StrongRun run;
  private final Feeds feeds;
  private final String keyspace;
  private final Style style;
  private final RandomGenerator random;
  private @Nullable Mirror mirror;
  private @Nullable Pages pages;
  private boolean starting;
  private boolean catchingUp;

  Follower(
      Application application, Feeds feeds, String keyspace, Style style, RandomGenerator random) {
    this.application = application;
    this.run = application.run;
    this.feeds = feeds;
    this.keyspace = keyspace;
    this.style = style;
    this.random = random;
  }

  /** Starts or continues to read, if the feed is on. */
  void resume() {
    if (mirror != null && pages == null) {
      pages = new Pages(mirror);
      Level level =
          isErratic()
              ? StrongPlan.oneOf(List.of(Level.STRONG, Level.SESSION, Level.EVENTUAL), random)
              : Level.STRONG;
      feed(level).follow(request(mirror, level), application.process).subscribe(pages);
    } else if (mirror == null && !starting && feeds.isOn(keyspace)) {
      start();
    }
  }

  private void start() {
    starting = true;
    KeyRange range = isErratic() && random.nextInt(3) == 0 ? someRange() : KeyRanges.ALL;
    int calledAt = run.history.position();
    boolean scans = calledAt > 0 && random.nextInt(3) > 0;
    Futures.onCompletion(
        feed(Level.STRONG).now(range),
        (now, failure) -> {
          starting = false;
          if (failure == null) {
            FeedBookmark from = scans ? FeedBookmarks.withScan(now) : now;
            mirror =
                feeds.mirror(
                    new Mirror.Start(keyspace, range, from, calledAt, run.history.position()));
          } else if (CapstanException.from(failure).failure() != Failure.OPERATION_UNSUPPORTED) {
            application.requireExpected(failure);
          }
          application.process.after(failure == null ? Duration.ZERO : RETRY, this::resume);
        });
  }

  private KeyRange someRange() {
    ByteString key = ByteString.copyFrom(run.keys.in(keyspace).one(random).bytes());
    return random.nextBoolean() ? KeyRanges.one(key) : KeyRanges.prefix(key.substring(0, 1));
  }

  private ReadChanges request(Mirror of, Level level) {
    FeedRead.Builder read =
        FeedRead.newBuilder()
            .setFrom(of.bookmark())
            .setAwaitTransactions(catchingUp || random.nextBoolean());
    if (isErratic()) {
      read.setLimit(random.nextInt(1, 5))
          .setTick(level.equals(Level.STRONG) && random.nextInt(4) == 0);
    }
    return ReadChanges.newBuilder()
        .setKeys(of.start().range())
        .setWantBefore(true)
        .setWaitMillis(catchingUp ? 400 : WAIT_MILLIS)
        .setFeed(read)
        .build();
  }

  private Feed feed(Level level) {
    return application.keyspace(keyspace).with(RequestOptions.DEFAULT.withLevel(level)).feed();
  }

  private boolean isErratic() {
    return style == Style.ERRATIC && !catchingUp;
  }

  /** Asks for current pages from now on. */
  void catchUp() {
    catchingUp = true;
    stop();
    resume();
  }

  /** Builds another mirror from the first bookmark of the present one. */
  void replay() {
    if (mirror != null) {
      run.verdict.count(Count.REPLAYS, FeedBookmarks.isScanning(mirror.start().bookmark()) ? 0 : 1);
      mirror = feeds.mirror(mirror.start());
      catchUp();
    }
  }

  boolean isCurrentAt(long nanos) {
    return mirror == null ? !feeds.isOn(keyspace) : mirror.isCurrentAt(nanos);
  }

  /** See {@link Mirror#equalsScan}. */
  boolean equalsScan(List<Action.Read> scan) {
    return mirror == null || mirror.equalsScan(scan);
  }

  private void stop() {
    if (pages != null) {
      requireNonNull(pages.subscription).cancel();
      pages = null;
    }
  }

  private final class Pages implements Flow.Subscriber<Feed.Page> {
    private final Mirror target;
    private Flow.@Nullable Subscription subscription;

    Pages(Mirror target) {
      this.target = target;
    }

    @Override
    public void onSubscribe(Flow.Subscription started) {
      subscription = started;
      started.request(1);
    }

    @Override
    public void onNext(Feed.Page page) {
      int changes = page.changes().size();
      if (isErratic() && changes > 0 && random.nextInt(5) == 0) {
        stopWithin(page, random.nextInt(changes));
        return;
      }
      target.accept(page.result(), changes, page.next());
      target.promised(page.result().getFeed(), page.sentNanos());
      application.process.after(
          Duration.ofMillis(random.nextInt(isErratic() ? 30 : 5)),
          () -> requireNonNull(subscription).request(1));
    }

    private void stopWithin(Feed.Page page, int last) {
      target.accept(page.result(), last + 1, page.after(page.changes().get(last)));
      stop();
      if (random.nextInt(4) == 0) {
        mirror = null;
      } else {
        run.verdict.count(Count.RESUMED_READERS);
      }
      application.process.after(
          Duration.ofMillis(random.nextInt(random.nextInt(4) == 0 ? ABSENCE_MILLIS_MAX : 20)),
          Follower.this::resume);
    }

    @Override
    public void onError(Throwable failure) {
      if (failure instanceof CapstanException error
          && error.failure() == Failure.REVISION_COMPACTED) {
        feeds.compacted(target);
        stop();
        mirror = null;
        resume();
      } else {
        run.verdict.failed(failure);
      }
    }

    @Override
    public void onComplete() {
      run.verdict.violated("the feed of " + keyspace + " has ended");
    }
  }
}

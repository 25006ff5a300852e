package io.capstan.client;

import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.FeedOptions;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Futures;
import io.capstan.v1.ChangesResult;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The cache of one STRONG keyspace in a client, which the keyspace's change feed keeps current
 * (protocols/feed.md R30). See {@link CapstanClient.Builder#nearCache(String, long)}. Thread-safe.
 *
 * <p>The first EVENTUAL or BOUNDED read starts to follow the feed. If the feed fails permanently,
 * all rows are discarded, and a later read starts again. Meanwhile, reads go to the cluster.
 */
public final class NearCache {
  /** The bound of EVENTUAL reads, so that a stalled feed cannot hide newer replicas forever. */
  private static final long EVENTUAL_BOUND_MILLIS = 60_000;

  private static final long RESTART_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The receiver of the pages of a cache's feed, which is called for one page at a time. */
  @FunctionalInterface
  public interface PageListener {
    /** Receives a page whose request was sent after {@code sentNanos} on the client's ticker. */
    void onPage(ChangesResult page, long sentNanos);
  }

  record Settings(long maxBytes, UnaryOperator<PageListener> interceptor) {}

  private final AsyncKeyspace source;
  private final Settings settings;
  private final Wiring wiring;
  private final Consumer<String> warnings;
  private final CachePollWait pollWait;
  private final LongAdder hits = new LongAdder();
  private final LongAdder misses = new LongAdder();

  /** Null unless the feed is being followed. */
  private volatile @Nullable CachedRows rows;

  private final AtomicBoolean started = new AtomicBoolean();
  private volatile long restartNanos;
  private volatile @Nullable Failure lastWarning;
  private volatile boolean closed;

  /** Creates an idle cache. {@code source} must have neither a cache nor a caller's session. */
  NearCache(AsyncKeyspace source, Settings settings, Wiring wiring, Consumer<String> warnings) {
    this.source = source;
    this.settings = settings;
    this.wiring = wiring;
    this.warnings = warnings;
    this.pollWait = new CachePollWait(wiring.ticker());
    this.restartNanos = wiring.ticker().nanos();
  }

  /** Returns the number of EVENTUAL and BOUNDED reads that needed no request of their own. */
  public long hits() {
    return hits.sum();
  }

  /** Returns the number of EVENTUAL and BOUNDED reads that went to the cluster. */
  public long misses() {
    return misses.sum();
  }

  /** Returns the approximate heap usage of the cached rows. */
  public long bytes() {
    CachedRows current = rows;
    return current == null ? 0 : current.bytes();
  }

  /** Returns the result of a read, or null if the caller must send it to the cluster. */
  @Nullable CompletionStage<Answer<List<Optional<Value>>>> read(
      AsyncKeyspace caller, List<byte[]> keys) {
    ClusterView view = wiring.views().current();
    var described = view == null ? null : view.keyspace(source.name()).orElse(null);
    long boundMillis = boundMillis(caller.options(), described);
    if (boundMillis == 0 || keys.isEmpty() || closed) {
      return null;
    }
    pollWait.require(
        Math.max(boundMillis / 4, boundMillis - CachePollWait.travelMillis(wiring.locality())));
    CachedRows current = rows;
    if (current != null
        && described != null
        && current.incarnation() == described.getIncarnation()) {
      return new CachedRead(this, wiring, current, caller, keys).start(boundMillis);
    }
    count(false);
    if (wiring.ticker().nanos() - restartNanos >= 0 && started.compareAndSet(false, true)) {
      Futures.onCompletion(
          source.view().thenCompose(this::follow), (ended, failure) -> stopped(failure));
    }
    return null;
  }

  /** Returns the staleness that a read accepts from the cache, or 0 if it accepts none. */
  private static long boundMillis(
      RequestOptions options, io.capstan.v1.@Nullable Keyspace described) {
    if (options.quorum() != Quorum.KEYSPACE_DEFAULT) {
      return 0; // the node refuses it
    }
    return switch (options.level().kind()) {
      case STRONG, SESSION -> 0;
      case BOUNDED -> options.level().maxStaleness().orElseThrow().toMillis();
      case EVENTUAL -> EVENTUAL_BOUND_MILLIS;
      case KEYSPACE_DEFAULT ->
          described != null
                  && described.getOptions().getDefaultLevel() == Level.Kind.EVENTUAL.proto()
              ? EVENTUAL_BOUND_MILLIS
              : 0;
    };
  }

  /** Returns a stage that fails when the feed can no longer be followed. */
  private CompletionStage<Void> follow(ClusterView view) {
    Feed feed = source.feed().boundIn(view);
    var described = view.keyspace(source.name()).orElseThrow();
    if (!FeedOptions.isOn(described)) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "it has no change feed; if it is STRONG and has no history, run kv keyspace alter %s --feed 1h"
              .formatted(source.name()));
    }
    return feed.now(KeyRanges.ALL)
        .thenCompose(start -> {
          var empty =
              new CachedRows(
                  described,
                  settings.maxBytes(),
                  new CacheFreshness(wiring.ticker(), wiring.clock()));
          PageListener pages = settings.interceptor().apply(empty);
          rows = empty;
          lastWarning = null;
          return new CacheFollower(feed, pages, pollWait, wiring.timeouts()).follow(start);
        });
  }

  private void stopped(@Nullable Throwable failure) {
    rows = null;
    restartNanos = wiring.ticker().nanos() + RESTART_NANOS;
    started.set(false);
    CapstanException cause = CapstanException.from(Objects.requireNonNull(failure));
    if (!closed && cause.failure() != lastWarning) {
      lastWarning = cause.failure();
      warnings.accept(
          "reads bypass the near cache of keyspace '%s' until it can follow the keyspace: %s"
              .formatted(source.name(), cause.error().getMessage()));
    }
  }

  void count(boolean hit) {
    (hit ? hits : misses).increment();
  }

  @Nullable CachedRows rows() {
    return rows;
  }

  /** Discards the rows. The feed ends with its next request, because the client is closing. */
  void close() {
    closed = true;
    rows = null;
  }
}

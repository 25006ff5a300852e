package io.capstan.spring.cache;

import io.capstan.AsyncKeyspace;
import io.capstan.CapstanException;
import io.capstan.Failure;
import io.capstan.Keyspace;
import io.capstan.OutcomeUnknownException;
import io.capstan.UnavailableException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * A circuit breaker for all caches of a keyspace. Once a request has timed out, the following ones
 * get a short deadline, so that they fail quickly while healthy shards still answer. Meanwhile, one
 * request at a time probes the failed row with the full deadline. Thread-safe.
 */
final class Outage {
  private static final Log LOG = LogFactory.getLog(Outage.class);

  /** No row has this value, so a deletion that expects it changes nothing. */
  private static final byte[] NO_VALUE = {-1};

  private final Keyspace<String, byte[]> rows;
  private final Latency latency = new Latency();
  private final AtomicBoolean known = new AtomicBoolean();
  private final List<Runnable> recoveries = new CopyOnWriteArrayList<>();

  Outage(Keyspace<String, byte[]> rows) {
    this.rows = rows;
  }

  /** Returns the view through which to send the next request. */
  Keyspace<String, byte[]> rows() {
    return known.get() ? rows.within(latency.shortDeadline()) : rows;
  }

  boolean isKnown() {
    return known.get();
  }

  void afterEachRecovery(Runnable action) {
    recoveries.add(action);
  }

  /** Records the outcome of a request that was sent through a view of {@link #rows}. */
  void observe(
      Keyspace<?, ?> view, String row, boolean write, Instant sent, @Nullable Throwable failure) {
    if (failure == null) {
      latency.record(Duration.between(sent, Instant.now()));
    } else if (view == rows && isOutage(failure) && known.compareAndSet(false, true)) {
      LOG.warn("Capstan is unavailable, so cache calls fail quickly until it is back: " + failure);
      probe(row, write);
    }
  }

  private void probe(String row, boolean write) {
    AsyncKeyspace<String, byte[]> async = rows.async();
    CompletableFuture<?> probe = write ? async.deleteValue(row, NO_VALUE) : async.exists(row);
    Stages.onCompletion(
        probe,
        failure -> {
          if (isOutage(failure)) {
            probe(row, write);
            return;
          }
          known.set(false);
          if (failure == null) {
            LOG.info("Capstan is available to the caches again");
          }
          recoveries.forEach(Runnable::run);
        });
  }

  /** Returns whether a request used up its deadline. */
  static boolean isOutage(@Nullable Throwable failure) {
    return (failure instanceof UnavailableException || failure instanceof OutcomeUnknownException)
        && ((CapstanException) failure).failure() != Failure.OVERLOADED
        && ((CapstanException) failure).failure() != Failure.DISK_FULL;
  }
}

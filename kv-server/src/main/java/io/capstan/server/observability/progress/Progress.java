package io.capstan.server.observability.progress;

import io.capstan.runtime.Ticker;
import io.capstan.v1.LongOperation;
import java.time.Duration;
import java.util.function.Consumer;

/** The progress of one long operation. Thread-safe; callers report batches, not single rows. */
public final class Progress implements AutoCloseable {
  /** The rate is averaged over at least this time, once the operation is that old. */
  private static final long WINDOW_NANOS = Duration.ofSeconds(30).toNanos();

  private record Sample(long nanos, long advanced) {}

  private final LongOperation name;
  private final Ticker ticker;
  private final Consumer<Progress> onClose;

  private long total;
  private long advanced;
  private long skipped;
  private Sample older;
  private Sample newer;

  Progress(LongOperation name, Ticker ticker, Consumer<Progress> onClose) {
    this.name = name;
    this.ticker = ticker;
    this.onClose = onClose;
    this.older = new Sample(ticker.nanos(), 0);
    this.newer = older;
  }

  /** Counts work that has just been done. */
  public synchronized void advance(long amount) {
    advanced += amount;
    long now = ticker.nanos();
    if (now - newer.nanos() >= WINDOW_NANOS) {
      older = newer;
      newer = new Sample(now, advanced);
    }
  }

  /** Counts work from before an interruption, which does not affect the rate. */
  public synchronized void skip(long amount) {
    skipped += amount;
  }

  /** Replaces the estimate of the total. */
  public synchronized void total(long amount) {
    total = amount;
  }

  public synchronized LongOperation report() {
    long done = advanced + skipped;
    LongOperation.Builder report =
        name.toBuilder()
            .setDone(done)
            .setResumed(skipped)
            .setTotal(total == 0 ? 0 : Math.max(total, done));
    long recent = advanced - older.advanced();
    if (total > done && recent > 0) {
      double millisPerUnit = (ticker.nanos() - older.nanos()) / 1e6 / recent;
      report.setMillisLeft(Math.round((total - done) * millisPerUnit));
    }
    return report.build();
  }

  @Override
  public void close() {
    onClose.accept(this);
  }
}

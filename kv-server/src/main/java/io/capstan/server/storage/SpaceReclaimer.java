package io.capstan.server.storage;

import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The periodic task that reclaims the disk space of deleted rows. Confined to one thread. */
public final class SpaceReclaimer {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);
  private static final long INTERVAL_SECONDS = 15;

  private final List<Supplier<RowStore>> stores;
  private final BooleanSupplier isDiskFull;
  private final LongSupplier freeBytes;
  private boolean hasWarned;

  public SpaceReclaimer(
      List<Supplier<RowStore>> stores, BooleanSupplier isDiskFull, LongSupplier freeBytes) {
    this.stores = stores;
    this.isDiskFull = isDiskFull;
    this.freeBytes = freeBytes;
  }

  /** Runs the task until the thread, which it blocks while compacting, is shut down. */
  public void start(ScheduledExecutorService thread) {
    var unused =
        thread.scheduleWithFixedDelay(
            this::run, INTERVAL_SECONDS, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  private void run() {
    boolean isComplete = true;
    for (Supplier<RowStore> store : stores) {
      isComplete &= reclaim(store.get());
    }
    hasWarned = !isComplete;
  }

  private boolean reclaim(RowStore store) {
    try {
      boolean hadRoom = store.space().reclaim(isDiskFull.getAsBoolean(), freeBytes);
      if (!hadRoom && !hasWarned) {
        LOG.warn("The disk is too full to compact deleted rows away; free some space");
      }
      return hadRoom;
    } catch (StoreClosedException e) {
      return true;
    } catch (RuntimeException e) {
      if (!hasWarned) {
        LOG.warn("Cannot compact deleted rows away; will retry", e);
      }
      return false;
    }
  }
}

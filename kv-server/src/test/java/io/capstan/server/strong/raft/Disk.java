package io.capstan.server.strong.raft;

import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.apply.ShardEntries;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one replica: a list of the entries applied, which survives the replica as a disk
 * would.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Disk {
  /** Whether the replica always asks for prompt commits. */
  public volatile boolean watched = true;

  private final List<String> entries = new ArrayList<>();
  private final List<LogPosition> positions = new ArrayList<>();
  private LogPosition position = LogPosition.NOTHING;
  private String poison = "";
  private volatile CountDownLatch released = new CountDownLatch(0);
  private boolean refusing;
  private @Nullable RuntimeException next;
  private boolean unreadable;
  private int restored;

  /** Makes the applier fail on the entry with the given text. */
  public synchronized void poison(String entry) {
    poison = entry;
  }

  /** Makes the applier throw the given exception once, on its next entry. */
  public synchronized void failAtNextEntry(RuntimeException failure) {
    next = failure;
  }

  /** Blocks the applier at its next entry until {@link #release}. */
  public void hold() {
    released = new CountDownLatch(1);
  }

  /** Unblocks the applier. */
  public void release() {
    released.countDown();
  }

  private void awaitRelease() {
    try {
      released.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The applier fails at every entry from now on. */
  public synchronized void refuseAll() {
    refusing = true;
  }

  /** Restoring fails from now on. */
  public synchronized void makeUnreadable() {
    unreadable = true;
  }

  /** Simulates a crash in which only the first {@code count} entries were flushed. */
  public synchronized void loseAllAfter(int count) {
    entries.subList(count, entries.size()).clear();
    positions.subList(count, positions.size()).clear();
    position = count == 0 ? LogPosition.NOTHING : positions.get(count - 1);
  }

  /** Changes the term of the last applied entry, so that it disagrees with the log. */
  public synchronized void wasOfTerm(long term) {
    position = new LogPosition(term, position.index());
  }

  public synchronized List<String> entries() {
    return List.copyOf(entries);
  }

  /** An applier over these rows whose result is made from the entry and its position. */
  public LogApplier applier(Applying result) {
    return new LogApplier() {
      @Override
      public boolean isWatched() {
        return watched;
      }

      @Override
      public String name() {
        return "shard 0";
      }

      @Override
      public LogPosition restore() {
        return position();
      }

      @Override
      public Object apply(LogPosition at, ByteBuffer entry) {
        byte[] bytes = new byte[entry.remaining()];
        entry.get(bytes);
        awaitRelease();
        append(at, new String(bytes, StandardCharsets.UTF_8));
        return result.result(at, bytes);
      }

      @Override
      public void advance(LogPosition at) {
        move(at);
      }

      @Override
      public LogPosition recorded() {
        return last();
      }
    };
  }

  /** An applier whose result is the number of entries so far. */
  public LogApplier counter() {
    return applier((at, entry) -> entries().size());
  }

  /** Returns the number of times that a replica was opened on these rows. */
  public synchronized int restored() {
    return restored;
  }

  private synchronized LogPosition position() {
    restored++;
    if (unreadable) {
      throw new IllegalStateException("the disk is unreadable");
    }
    return position;
  }

  private synchronized LogPosition last() {
    return position;
  }

  private synchronized void append(LogPosition at, String entry) {
    RuntimeException failure = next;
    next = null;
    if (failure != null) {
      throw failure;
    }
    if (refusing || entry.equals(poison)) {
      throw new IllegalStateException("cannot apply " + entry);
    }
    move(at);
    entries.add(entry);
    positions.add(at);
  }

  private synchronized void move(LogPosition at) {
    if (at.index() != position.index() + 1) {
      throw new IllegalStateException("index " + at.index() + " after " + position.index());
    }
    position = at;
  }

  /** A function that computes the result of an applied entry. */
  public interface Applying {
    Object result(LogPosition at, byte[] entry);
  }

  /** Returns a factory of appliers that parse shard entries and report success for each command. */
  public static Function<Disk, LogApplier> commands() {
    return disk -> disk.applier(ShardEntries::applied);
  }
}

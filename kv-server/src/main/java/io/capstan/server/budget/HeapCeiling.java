package io.capstan.server.budget;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The joint limit of the gRPC, HTTP and etcd budgets. Each is sized for a node that serves mainly
 * its protocol, so together they could exceed the heap. There is one ceiling per process, as there
 * is one heap. Small requests are exempt. Thread-safe.
 */
public final class HeapCeiling {
  private static final long LIMIT = Math.max(48 << 20, Runtime.getRuntime().maxMemory() / 2);
  private static final AtomicLong USED = new AtomicLong();

  private HeapCeiling() {}

  public static boolean hasRoom(long bytes) {
    return USED.get() + bytes <= LIMIT;
  }

  /** Counts memory that a budget has granted or, if {@code bytes} is negative, taken back. */
  public static void add(long bytes) {
    if (bytes != 0) {
      USED.addAndGet(bytes);
    }
  }
}

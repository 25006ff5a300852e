package io.capstan.server.transport.budget;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The joint limit of the gRPC, HTTP and etcd budgets. Each is sized for a node that serves mainly
 * its protocol, so together they could exceed the heap. There is one ceiling per process, as there
 * is one heap. Small requests are exempt. Thread-safe.
 */
public final class HeapCeiling {
  private static final long LIMIT = Math.max(48 << 20, Runtime.getRuntime().maxMemory() / 2);
  private static final AtomicLong USED = new AtomicLong();
  private static final Set<GrpcMemory> RECLAIMABLE =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private HeapCeiling() {}

  /** Registers pools whose stalled calls have no deadline, and could hold the whole limit. */
  static void reclaimFrom(GrpcMemory memory) {
    RECLAIMABLE.add(memory);
  }

  /**
   * Returns true if the bytes fit. Otherwise, it ends stalled gRPC calls to make room for a retry.
   */
  public static boolean hasRoom(long bytes) {
    boolean fits = USED.get() + bytes <= LIMIT;
    if (!fits) {
      new ArrayList<>(RECLAIMABLE).forEach(GrpcMemory::evictStalledCalls);
    }
    return fits;
  }

  /** Counts memory that a budget has granted or, if {@code bytes} is negative, taken back. */
  public static void add(long bytes) {
    if (bytes != 0) {
      USED.addAndGet(bytes);
    }
  }
}

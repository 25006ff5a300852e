package io.capstan.server.eventual.merkle;

import io.capstan.ring.Token;
import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** A reentrant lock for each slice. Several locks are acquired in ascending order. Thread-safe. */
final class SliceLocks {
  private final ReentrantLock[] locks = new ReentrantLock[Token.SLICES];

  SliceLocks() {
    Arrays.setAll(locks, slice -> new ReentrantLock());
  }

  <T> T holding(int slice, Supplier<T> task) {
    ReentrantLock lock = locks[slice];
    lock.lock();
    try {
      return task.get();
    } finally {
      lock.unlock();
    }
  }

  void holding(BitSet slices, Runnable task) {
    slices.stream().forEach(slice -> locks[slice].lock());
    try {
      task.run();
    } finally {
      slices.stream().forEach(slice -> locks[slice].unlock());
    }
  }

  void holdingAll(Runnable task) {
    BitSet all = new BitSet();
    all.set(0, locks.length);
    holding(all, task);
  }
}

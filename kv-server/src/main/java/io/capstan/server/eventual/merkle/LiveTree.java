package io.capstan.server.eventual.merkle;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A Merkle tree that receives the writes of its slice, until it is discarded. Thread-safe. */
final class LiveTree {
  final MerkleTree tree;

  /** The ticker's time at which the slice's last scan began. */
  final long scannedNanos;

  volatile boolean isDiscarded;

  private final @Nullable SavedLeaves saved;
  private final AtomicBoolean isLoadRequested = new AtomicBoolean();

  /** The leaves of a restored tree on disk. */
  interface SavedLeaves {
    ByteBuffer read() throws IOException;
  }

  LiveTree(MerkleTree tree, long scannedNanos, @Nullable SavedLeaves saved) {
    this.tree = tree;
    this.scannedNanos = scannedNanos;
    this.saved = saved;
  }

  /** Returns true for the first caller only. */
  boolean requestLoad() {
    return !isLoadRequested.getAndSet(true);
  }

  /** Reads the leaves if they are still on disk. */
  void load() throws IOException {
    if (saved != null && !tree.hasLeaves()) {
      tree.addSavedLeaves(saved.read());
    }
  }
}

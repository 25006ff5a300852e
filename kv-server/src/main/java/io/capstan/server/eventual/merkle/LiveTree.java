package io.capstan.server.eventual.merkle;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A Merkle tree that receives the writes of its slice, until it is discarded. Thread-safe. */
final class LiveTree {
  /** Loading all leaves is cheaper than more reads of single subranges than this. */
  private static final int SUBRANGE_READS_MAX = 128;

  final MerkleTree tree;

  /** The ticker's time at which the slice's last scan began. */
  final long scannedNanos;

  private final @Nullable SavedTree saved;
  private final AtomicBoolean isLoadRequested = new AtomicBoolean();
  private final AtomicInteger subrangeReads = new AtomicInteger();
  private volatile boolean isDiscarded;

  LiveTree(MerkleTree tree, long scannedNanos, @Nullable SavedTree saved) {
    this.tree = tree;
    this.scannedNanos = scannedNanos;
    this.saved = saved;
  }

  boolean isDiscarded() {
    return isDiscarded;
  }

  void discard() {
    isDiscarded = true;
  }

  /** Returns true for the first caller only. */
  boolean requestLoad() {
    return !isLoadRequested.getAndSet(true);
  }

  /** Answers a request, for which it may read saved nodes. */
  MerkleResponse answer(MerkleRequest request) throws IOException {
    if (saved == null
        || tree.hasLeaves()
        || subrangeReads.addAndGet(request.subranges().numbers().cardinality())
            > SUBRANGE_READS_MAX) {
      load();
      return tree.answer(request);
    }
    tree.requireDepth(request);
    return tree.answer(request, saved.nodes(request));
  }

  /** Reads the leaves if they are still on disk. */
  void load() throws IOException {
    if (saved != null && !tree.hasLeaves()) {
      tree.addSavedLeaves(saved.leaves());
    }
  }
}

package io.capstan.server.eventual.merkle;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A node's finished Merkle trees and those being built, and the heap budget of the finished ones.
 * The budget sets one maximum depth, so the largest trees are folded first. Thread-safe: changes
 * hold the monitor, and lookups hold nothing.
 */
final class TreeTable {
  private final long bytesMax;
  private final Map<KeyspaceSlice, LiveTree> finished = new ConcurrentHashMap<>();
  private final Map<KeyspaceSlice, LiveTree> building = new ConcurrentHashMap<>();
  private volatile int bitsMax = MerkleTree.BITS_MAX;

  TreeTable(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  @Nullable LiveTree get(KeyspaceSlice slice) {
    return finished.get(slice);
  }

  @Nullable LiveTree building(KeyspaceSlice slice) {
    return building.get(slice);
  }

  Map<KeyspaceSlice, LiveTree> all() {
    return Collections.unmodifiableMap(finished);
  }

  /** Returns true if a slice has no tree, or one that is too shallow. */
  boolean needsScan(@Nullable LiveTree live) {
    return live == null || live.tree.isOutgrown(bitsMax);
  }

  /** Registers a build, which cancels any other build of the slice. */
  synchronized void begin(KeyspaceSlice slice, LiveTree built) {
    markDiscarded(building.put(slice, built));
  }

  /** Makes a build the slice's tree. Returns false if the build was canceled. */
  synchronized boolean finish(KeyspaceSlice slice, LiveTree built) {
    if (!building.remove(slice, built)) {
      return false;
    }
    built.tree.fit();
    markDiscarded(finished.put(slice, built));
    if (built.tree.bits() > MerkleTree.BITS_MIN || bitsMax < MerkleTree.BITS_MAX) {
      enforceBudget();
    }
    return true;
  }

  /** Cancels a build, unless it has finished. */
  synchronized void cancel(KeyspaceSlice slice, LiveTree built) {
    building.remove(slice, built);
  }

  synchronized void restore(Map<KeyspaceSlice, LiveTree> saved) {
    finished.putAll(saved);
    enforceBudget();
  }

  synchronized void discard(Predicate<KeyspaceSlice> slices) {
    for (Map<KeyspaceSlice, LiveTree> trees : List.of(building, finished)) {
      trees.forEach((slice, live) -> {
        if (slices.test(slice)) {
          live.discard(); // first, because writes skip a removed tree
          trees.remove(slice);
        }
      });
    }
  }

  private static void markDiscarded(@Nullable LiveTree live) {
    if (live != null) {
      live.discard();
    }
  }

  /** Returns the size of all leaves, including those that are not yet allocated. */
  long bytes() {
    return finished.values().stream()
        .mapToLong(live -> (long) MerkleTree.LEAF_BYTES << live.tree.bits())
        .sum();
  }

  private void enforceBudget() {
    long[] treesByDepth = new long[MerkleTree.BITS_MAX + 1];
    for (LiveTree live : finished.values()) {
      treesByDepth[Math.max(live.tree.bits(), live.tree.idealBits())]++;
    }
    int depth = MerkleTree.BITS_MAX;
    while (depth > MerkleTree.BITS_MIN && bytesAt(depth, treesByDepth) > bytesMax) {
      depth--;
    }
    bitsMax = depth;
    finished.values().forEach(live -> live.tree.foldTo(bitsMax));
  }

  private static long bytesAt(int depthMax, long[] treesByDepth) {
    long leaves = 0;
    for (int depth = 0; depth < treesByDepth.length; depth++) {
      leaves += treesByDepth[depth] << Math.min(depth, depthMax);
    }
    return leaves * MerkleTree.LEAF_BYTES;
  }
}

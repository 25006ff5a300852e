package io.capstan.faults;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.HintKeeper;
import java.util.List;

/**
 * The fault {@code lost-hints}, which disables hinted handoff in EVENTUAL keyspaces, and also
 * anti-entropy, which would mask the loss. Read repair still works.
 *
 * <p>Violates the guarantee that a replica eventually receives the writes that it missed. Replicas
 * stay divergent after a partition heals, and a read with R = ONE on a formerly partitioned replica
 * misses writes that were acknowledged long before.
 */
public final class LostHints implements BrokenMode {
  @Override
  public String name() {
    return "lost-hints";
  }

  @Override
  public HintKeeper hintKeeper(HintKeeper own) {
    return (node, key, row) -> {};
  }

  @Override
  public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
    return List.of();
  }
}

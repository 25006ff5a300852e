package io.capstan.faults;

import io.capstan.server.eventual.merkle.KeyspaceSlice;
import java.util.List;

/**
 * The fault {@code no-comparisons}, which disables anti-entropy in EVENTUAL keyspaces. This shows
 * what hinted handoff and read repair achieve alone.
 *
 * <p>Violates the guarantee that a replica receives a write whose hint was lost.
 */
public final class NoComparisons implements BrokenMode {
  @Override
  public String name() {
    return "no-comparisons";
  }

  @Override
  public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
    return List.of();
  }
}

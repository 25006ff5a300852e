package io.capstan.faults;

import io.capstan.server.replication.quorum.Convergence;
import java.util.List;

/**
 * The fault {@code no-comparisons}: replicas of EVENTUAL keyspaces are not compared with one
 * another. Hints and read repair still work, so this shows what they achieve alone.
 *
 * <p>It breaks the promise that a replica gets a write whose hint was lost.
 */
public final class NoComparisons implements BrokenMode {
  /** Called by the service loader. */
  public NoComparisons() {}

  @Override
  public String name() {
    return "no-comparisons";
  }

  @Override
  public List<Convergence.Shared> comparedSlices(List<Convergence.Shared> own) {
    return List.of();
  }
}

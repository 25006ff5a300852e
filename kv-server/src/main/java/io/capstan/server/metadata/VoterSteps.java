package io.capstan.server.metadata;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The order in which a group's leader adds and removes voters, one at a time, to reach a plan.
 * Pure.
 *
 * <p>A voter is added before the one that it replaces is removed, so that a move never reduces the
 * number of replicas.
 */
public final class VoterSteps {
  private VoterSteps() {}

  /** The addition or removal of one voter. */
  public record Step(boolean adds, String voter) {}

  /**
   * Returns the next step, or empty if the plan is reached or only the leader remains to be
   * removed.
   *
   * @param unresponsive unresponsive voters, which are removed first to shrink the quorum
   */
  public static Optional<Step> next(
      Set<String> voters, List<String> planned, String leader, Set<String> unresponsive) {
    Optional<Step> addition =
        planned.stream()
            .filter(peer -> !voters.contains(peer))
            .findFirst()
            .map(peer -> new Step(true, peer));
    Optional<Step> removal =
        voters.stream()
            .filter(peer -> !planned.contains(peer) && !peer.equals(leader))
            .min(
                Comparator.comparing((String peer) -> !unresponsive.contains(peer))
                    .thenComparing(peer -> peer))
            .map(peer -> new Step(false, peer));
    return voters.size() > planned.size() ? removal.or(() -> addition) : addition;
  }
}

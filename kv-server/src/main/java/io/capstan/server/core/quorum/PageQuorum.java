package io.capstan.server.core.quorum;

import io.capstan.server.core.quorum.PageEffect.Answer;
import io.capstan.server.core.quorum.PageEffect.Ask;
import io.capstan.server.core.quorum.PageEffect.Refused;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The quorum state machine for one scan page, which completes when enough replicas of every slice
 * have responded. One response from a node covers all slices that it holds. Not thread-safe.
 */
public final class PageQuorum {
  private final Set<QuorumRule> needs;
  private final Set<String> pending = new LinkedHashSet<>();
  private final Set<String> answered = new LinkedHashSet<>();
  private final Set<String> failedNodes = new LinkedHashSet<>();
  // Pending nodes that were hedged and no longer count toward the expected responses.
  private final Set<String> hedged = new LinkedHashSet<>();
  private boolean done;

  /** Creates a read that needs a quorum of each slice, or set of slices with the same replicas. */
  public PageQuorum(Collection<QuorumRule> needs) {
    needs.forEach(QuorumRule::requireAttainable);
    this.needs = new LinkedHashSet<>(needs);
  }

  /** Starts the read by querying the required number of replicas. */
  public List<PageEffect> begin() {
    return decide();
  }

  public List<PageEffect> answered(String node) {
    if (pending.remove(node)) {
      answered.add(node);
    }
    return decide();
  }

  /** Handles a node's failure by querying another replica, if there is one. */
  public List<PageEffect> lost(String node) {
    if (pending.remove(node)) {
      failedNodes.add(node);
    }
    return decide();
  }

  /** Sends hedged requests to one more replica per missing response. */
  public List<PageEffect> hedge() {
    hedged.addAll(pending);
    return decide();
  }

  /** Handles the expiry of the request's deadline. */
  public List<PageEffect> expired() {
    failedNodes.addAll(pending);
    pending.clear();
    Optional<QuorumRule> unmet = needs.stream().filter(need -> !isMet(need)).findFirst();
    return done || unmet.isEmpty() ? List.of() : refuse(unmet.get());
  }

  /** Returns true if the request has succeeded or failed. */
  public boolean isOver() {
    return done;
  }

  private List<PageEffect> decide() {
    if (done) {
      return List.of();
    }
    if (needs.stream().allMatch(this::isMet)) {
      done = true;
      return List.of(new Answer(Set.copyOf(answered)));
    }
    List<PageEffect> effects = new ArrayList<>();
    for (QuorumRule need : needs) {
      if (need.isIntersectedBy(failedNodes::contains)) {
        return refuse(need);
      }
      effects.addAll(ask(need));
    }
    return Collections.unmodifiableList(effects);
  }

  private boolean isMet(QuorumRule need) {
    return need.isMetBy(answered::contains);
  }

  private List<PageEffect> ask(QuorumRule need) {
    List<String> next =
        need.completion(
            node -> answered.contains(node) || (pending.contains(node) && !hedged.contains(node)),
            node -> !failedNodes.contains(node) && !pending.contains(node));
    pending.addAll(next);
    return next.stream().<PageEffect>map(Ask::new).toList();
  }

  private List<PageEffect> refuse(QuorumRule need) {
    done = true;
    Set<String> missing =
        need.replicas().stream()
            .filter(failedNodes::contains)
            .collect(Collectors.toUnmodifiableSet());
    return List.of(new Refused(need, missing));
  }
}

package io.capstan.server.core.quorum;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.server.core.quorum.ReadEffect.Answer;
import io.capstan.server.core.quorum.ReadEffect.Ask;
import io.capstan.server.core.quorum.ReadEffect.Refused;
import io.capstan.server.core.quorum.ReadEffect.Repair;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a quorum read of one key. It merges the responses of R replicas, or more if
 * needed to reach the session's floor (quorums.md Q7). Stale replicas get a read repair, even if
 * they respond late (DeCandia et al., <em>Dynamo</em>, section 5). Not thread-safe.
 *
 * <p>Reporting that a row is absent requires the same quorum as returning one.
 *
 * <p>A majority read completes only after repairs have put the row on a majority, so no later
 * majority read returns an older row (the write-back phase of Attiya, Bar-Noy and Dolev,
 * <em>Sharing Memory Robustly in Message-Passing Systems</em>, 1995). If the repairs take too long,
 * the row is returned as unsettled. A regional read waits for them instead, because an unsettled
 * row makes the session's scans need every region.
 */
public final class QuorumRead {
  private final QuorumRule needed;
  private final QuorumRule settled;
  private final SessionFloor floor;
  private final List<String> unqueried;
  private final Set<String> pending = new HashSet<>();
  private final Set<String> failedNodes = new HashSet<>();
  private final Map<String, Optional<Row>> answers = new LinkedHashMap<>();
  private final Map<String, Row> repairs = new HashMap<>();
  private final Set<String> unrepaired = new HashSet<>();
  private boolean completed;
  private @Nullable Row merged;

  /**
   * The row to return. It is fixed once there are enough responses, so a busy key cannot prolong
   * the write-back.
   */
  private @Nullable Row result;

  /** Creates a read whose row counts as settled once a quorum of {@code settled} has it. */
  public QuorumRead(QuorumRule needed, QuorumRule settled, SessionFloor floor) {
    needed.requireAttainable();
    this.needed = needed;
    this.settled = settled;
    this.floor = floor;
    this.unqueried = new ArrayList<>(needed.replicas());
  }

  public QuorumRule needed() {
    return needed;
  }

  /** Returns true if the read needs replicas outside the region in which it settles rows. */
  public boolean needsOtherRegions() {
    return needed.replicas().stream()
        .anyMatch(node -> needed.counts(node) && !settled.counts(node));
  }

  /** Starts the read on R replicas, or on all if the session's floor may require it. */
  public List<ReadEffect> begin() {
    return ask(
        floor.isMetByAllOnly()
            ? needed.replicas()
            : needed.completion(node -> false, node -> true));
  }

  /** Handles a replica's response, whose row is null if the replica has none. */
  public List<ReadEffect> answered(String node, @Nullable Row row) {
    if (!pending.remove(node)) {
      return List.of();
    }
    Optional<Row> answer = shared(row);
    answers.put(node, answer);
    merged = LastWriteWins.later(merged, answer.orElse(null));
    return completed ? repair() : decide();
  }

  /** Reuses an equal row from an earlier response, so that later comparisons can use identity. */
  private Optional<Row> shared(@Nullable Row row) {
    for (Optional<Row> other : answers.values()) {
      if (row != null
          && other.isPresent()
          && other.get().version().equals(row.version())
          && LastWriteWins.merge(other.get(), row).fate() == Fate.KNOWN) {
        return other;
      }
    }
    return Optional.ofNullable(row);
  }

  /** Handles a successful read repair: the replica has stored the row or a later one. */
  public List<ReadEffect> repaired(String node, Row row) {
    if (completed) {
      return List.of();
    }
    answers.put(node, Optional.of(row));
    return decide();
  }

  /** Handles a read repair that failed or has an unknown outcome. */
  public List<ReadEffect> notRepaired(String node) {
    if (completed) {
      return List.of();
    }
    unrepaired.add(node);
    List<String> next = nextUnqueried(settled::counts);
    return next.isEmpty() ? decide() : ask(next); // another replica may have the row
  }

  /** Handles a replica's failure to respond. */
  public List<ReadEffect> lost(String node) {
    if (!pending.remove(node)) {
      return List.of();
    }
    failedNodes.add(node);
    return completed ? List.of() : decide();
  }

  /**
   * Sends hedged requests to one more replica per missing response, or to one replica if the quorum
   * is already met. Completes the read if it has enough responses and no replica is left to query.
   */
  public List<ReadEffect> hedge() {
    if (completed) {
      return List.of();
    }
    if (!hasQuorum()) {
      return ask(needed.completion(answers::containsKey, unqueried::contains));
    }
    if (!isEnough()) {
      return ask(nextUnqueried(node -> true));
    }
    return unqueried.isEmpty() && !settled.isRegional()
        ? answer()
        : ask(nextUnqueried(settled::counts));
  }

  /** Handles the expiry of the request's deadline, and releases the rows. */
  public List<ReadEffect> expired() {
    failedNodes.addAll(pending);
    pending.clear();
    unqueried.clear();
    List<ReadEffect> effects = List.of();
    if (!completed) {
      effects = isEnough() ? answer() : refuse(hasQuorum());
    }
    answers.clear();
    repairs.clear();
    merged = null;
    result = null;
    return effects;
  }

  /** Returns true if the read has completed and no responses are pending. */
  public boolean isOver() {
    return completed && pending.isEmpty();
  }

  private List<ReadEffect> decide() {
    if (isEnough()) {
      result = result == null ? merged : result;
      return isSettled() || !maySettle() ? answer() : repair();
    }
    if (hasQuorum()) { // the floor is not met
      if (!pending.isEmpty()) {
        return List.of();
      }
      return unqueried.isEmpty() ? refuse(true) : ask(List.copyOf(unqueried));
    }
    if (failedNodes.isEmpty()) {
      return List.of();
    }
    Predicate<String> asked = node -> answers.containsKey(node) || pending.contains(node);
    return needed.isMetBy(asked.or(unqueried::contains))
        ? ask(needed.completion(asked, unqueried::contains))
        : refuse(false);
  }

  private boolean hasQuorum() {
    return needed.isMetBy(answers::containsKey);
  }

  private List<String> nextUnqueried(Predicate<String> useful) {
    return unqueried.stream().filter(useful).limit(1).toList();
  }

  /** Returns true if the responses meet both the quorum and the session's floor. */
  private boolean isEnough() {
    return hasQuorum() && floor.isMetBy(merged, answers.size() == needed.replicas().size());
  }

  private List<ReadEffect> answer() {
    completed = true;
    List<ReadEffect> effects = new ArrayList<>();
    effects.add(new Answer(result, Set.copyOf(answers.keySet()), isSettled()));
    effects.addAll(repair());
    return effects;
  }

  private boolean isSettled() {
    return result == null || settled.isMetBy(this::hasResult);
  }

  /** Returns those of the replicas that are known to have the result, or a later row. */
  public Set<String> holders(Set<String> nodes) {
    for (String node : nodes) {
      if (!hasResult(node)) {
        return Set.copyOf(nodes.stream().filter(this::hasResult).toList());
      }
    }
    return nodes;
  }

  /** Returns true if a replica has the result, or a row that supersedes it. */
  private boolean hasResult(String node) {
    Row row = answers.getOrDefault(node, Optional.empty()).orElse(null);
    return row != null && (row.equals(result) || row.equals(LastWriteWins.later(row, result)));
  }

  /** Returns true if this is a majority read and repairs can still put the row on a majority. */
  private boolean maySettle() {
    return needed.implies(settled)
        && settled.isMetBy(node -> answers.containsKey(node) && !unrepaired.contains(node));
  }

  private List<ReadEffect> refuse(boolean floorMissed) {
    completed = true;
    return List.of(new Refused(Set.copyOf(failedNodes), floorMissed));
  }

  private List<ReadEffect> ask(List<String> nodes) {
    List<ReadEffect> effects = new ArrayList<>();
    for (String node : nodes) {
      unqueried.remove(node);
      pending.add(node);
      effects.add(new Ask(node));
    }
    return effects;
  }

  /** Sends the merged row once to each replica that responded without it. */
  private List<ReadEffect> repair() {

    List<ReadEffect> effects = new ArrayList<>();
    answers.forEach((node, row) -> {
      if (merged != null
          && !merged.equals(row.orElse(null))
          && !merged.equals(repairs.put(node, merged))) {
        effects.add(new Repair(node, merged));
      }
    });
    return effects;
  }
}

package io.capstan.server.core.quorum;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.server.core.quorum.ReadEffect.Answer;
import io.capstan.server.core.quorum.ReadEffect.Ask;
import io.capstan.server.core.quorum.ReadEffect.Refused;
import io.capstan.server.core.quorum.ReadEffect.Repair;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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
 * the row is returned as unsettled.
 */
public final class QuorumRead {
  private final List<String> replicas;
  private final int needed;
  private final SessionFloor floor;
  private final Deque<String> unqueried;
  private final Set<String> pending = new HashSet<>();
  private final Set<String> failedNodes = new HashSet<>();
  private final Map<String, Optional<Row>> answers = new LinkedHashMap<>();
  private final Map<String, Row> repairs = new HashMap<>();
  private final Set<String> unrepaired = new HashSet<>();
  private boolean completed;
  private @Nullable Row merged;

  /** Creates a read of R = {@code needed} out of N distinct replicas, given in preference order. */
  public QuorumRead(List<String> replicas, int needed, SessionFloor floor) {
    if (needed < 1 || needed > replicas.size()) {
      throw new IllegalArgumentException(needed + " of " + replicas + " cannot be needed");
    }
    this.replicas = List.copyOf(replicas);
    this.needed = needed;
    this.floor = floor;
    this.unqueried = new ArrayDeque<>(replicas);
  }

  public int needed() {
    return needed;
  }

  /** Describes the quorum for error messages. */
  public String wanted() {
    return Quorums.describe(needed, replicas);
  }

  /** Starts the read on R replicas, or on all if the session's floor may require it. */
  public List<ReadEffect> begin() {
    return ask(floor.isMetByAllOnly() ? replicas.size() : needed);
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
    return unqueried.isEmpty() ? decide() : ask(1); // another replica may have the row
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
    return unqueried.isEmpty() && isEnough() ? answer() : ask(Math.max(1, needed - answers.size()));
  }

  /** Handles the expiry of the request's deadline, and releases the rows. */
  public List<ReadEffect> expired() {
    failedNodes.addAll(pending);
    pending.clear();
    unqueried.clear();
    List<ReadEffect> effects = List.of();
    if (!completed) {
      effects = isEnough() ? answer() : decide();
    }
    answers.clear();
    repairs.clear();
    merged = null;
    return effects;
  }

  /** Returns true if the read has completed and no responses are pending. */
  public boolean isOver() {
    return completed && pending.isEmpty();
  }

  private List<ReadEffect> decide() {
    if (isEnough()) {

      return isSettled() || !maySettle() ? answer() : repair();
    }
    if (answers.size() + pending.size() < needed && !unqueried.isEmpty()) {
      return ask(needed - answers.size() - pending.size());
    }
    if (pending.isEmpty()) {
      return unqueried.isEmpty() ? refuse(answers.size() >= needed) : ask(unqueried.size());
    }
    boolean quorumImpossible = answers.size() + pending.size() + unqueried.size() < needed;
    return quorumImpossible ? refuse(false) : List.of();
  }

  /** Returns true if the responses meet both the quorum and the session's floor. */
  private boolean isEnough() {
    return answers.size() >= needed && floor.isMetBy(merged, answers.size() == replicas.size());
  }

  private List<ReadEffect> answer() {
    completed = true;
    List<ReadEffect> effects = new ArrayList<>();
    effects.add(new Answer(merged, Set.copyOf(answers.keySet()), isSettled()));
    effects.addAll(repair());
    return effects;
  }

  private boolean isSettled() {
    return merged == null
        || answers.values().stream().filter(Optional.of(merged)::equals).count()
            >= Quorums.majority(replicas.size());
  }

  /** Returns true if this is a majority read and repairs can still put the row on a majority. */
  private boolean maySettle() {
    int majority = Quorums.majority(replicas.size());
    return needed >= majority && answers.size() - unrepaired.size() >= majority;
  }

  private List<ReadEffect> refuse(boolean floorMissed) {
    completed = true;
    return List.of(new Refused(Set.copyOf(failedNodes), floorMissed));
  }

  private List<ReadEffect> ask(int count) {
    List<ReadEffect> effects = new ArrayList<>();
    for (int i = 0; i < count && !unqueried.isEmpty(); i++) {
      String node = unqueried.removeFirst();
      pending.add(node);
      effects.add(new Ask(node));
    }
    return effects;
  }

  /** Sends the merged row once to each replica that responded without it. */
  private List<ReadEffect> repair() {

    List<ReadEffect> effects = new ArrayList<>();
    answers.forEach(
        (node, row) -> {
          if (merged != null
              && !merged.equals(row.orElse(null))
              && !merged.equals(repairs.put(node, merged))) {
            effects.add(new Repair(node, merged));
          }
        });
    return effects;
  }
}

package io.capstan.server.core.quorum;

import io.capstan.server.core.quorum.WriteEffect.Done;
import io.capstan.server.core.quorum.WriteEffect.Hint;
import io.capstan.server.core.quorum.WriteEffect.Refused;
import io.capstan.server.core.quorum.WriteEffect.Send;
import io.capstan.server.core.quorum.WriteEffect.Unknown;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The state machine of a quorum write, which is sent to all N replicas and succeeds when W have
 * stored it (DeCandia et al., <em>Dynamo</em>, section 4.5, but with strict rather than sloppy
 * quorums). Not thread-safe.
 *
 * <p>The write completes exactly once. With fewer than W acknowledgments its outcome is unknown; it
 * fails definitely only if nothing was sent (quorums.md Q2). Replicas that do not acknowledge in
 * time get the row through hinted handoff.
 */
public final class QuorumWrite {
  private final QuorumRule needed;
  private final Set<String> pending = new LinkedHashSet<>();
  private final Set<String> stored = new LinkedHashSet<>();
  private boolean superseded;
  private boolean existed;
  private boolean completed;

  public QuorumWrite(QuorumRule needed) {
    needed.requireAttainable();
    this.needed = needed;
  }

  public QuorumRule needed() {
    return needed;
  }

  /** Starts the write, or rejects it if fewer than W replicas are believed to be reachable. */
  public List<WriteEffect> begin(Collection<String> reachable) {
    needed.replicas().stream().filter(reachable::contains).forEach(pending::add);
    if (!needed.isMetBy(pending::contains)) {
      completed = true;
      Refused refused = new Refused(Set.copyOf(pending));
      pending.clear();
      return List.of(refused);
    }
    List<WriteEffect> effects = new ArrayList<>();
    for (String node : needed.replicas()) {
      effects.add(pending.contains(node) ? new Send(node) : new Hint(node));
    }
    return Collections.unmodifiableList(effects);
  }

  /** Handles a replica's acknowledgment that it has stored the row or a later one. */
  public List<WriteEffect> stored(String node, boolean hadLaterRow, boolean hadValue) {
    if (!pending.remove(node)) {
      return List.of();
    }
    stored.add(node);
    superseded |= hadLaterRow;
    existed |= hadValue;
    if (completed || !needed.isMetBy(stored::contains)) {
      return List.of();
    }
    completed = true;
    return List.of(new Done(Set.copyOf(stored), superseded, existed));
  }

  /** Handles a replica's failure to respond. The replica may or may not have stored the row. */
  public List<WriteEffect> lost(String node) {
    if (!pending.remove(node)) {
      return List.of();
    }
    List<WriteEffect> effects = new ArrayList<>();
    effects.add(new Hint(node));
    if (!needed.isMetBy(each -> stored.contains(each) || pending.contains(each))) {
      effects.addAll(unknown());
    }
    return Collections.unmodifiableList(effects);
  }

  /** Handles the expiry of the request's deadline by storing hints for all pending replicas. */
  public List<WriteEffect> expired() {
    List<WriteEffect> effects = new ArrayList<>();
    pending.forEach(node -> effects.add(new Hint(node)));
    pending.clear();
    effects.addAll(unknown());
    return effects;
  }

  public boolean isStoredOn(String node) {
    return stored.contains(node);
  }

  /** Returns true if no responses are pending. */
  public boolean isOver() {
    return pending.isEmpty();
  }

  private List<WriteEffect> unknown() {
    if (completed) {
      return List.of();
    }
    completed = true;
    return List.of(new Unknown(Set.copyOf(stored)));
  }
}

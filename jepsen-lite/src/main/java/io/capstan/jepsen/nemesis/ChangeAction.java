package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.store.NodeChange;
import io.capstan.runtime.Ticker;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A fault that applies a {@link NodeChange} and later reverts it. Replicas may still be moving when
 * the fault ends, so the next fault can overlap with those moves. Not thread-safe.
 */
final class ChangeAction implements Action {
  private final Ticker ticker;
  private final Node node;
  private final NodeChange change;
  private OptionalLong begun = OptionalLong.empty();
  private boolean seen;
  private OptionalLong healed = OptionalLong.empty();

  ChangeAction(Ticker ticker, Node node, NodeChange change) {
    this.ticker = ticker;
    this.node = node;
    this.change = change;
  }

  @Override
  public String what() {
    return node.id();
  }

  @Override
  public Set<String> nodes() {
    return Set.of(node.id());
  }

  @Override
  public void inject() {
    begun = OptionalLong.of(ticker.nanos());
    change.begin();
  }

  /**
   * Returns when the change began, once it is visible. Nodes are down and data is transferred from
   * the beginning.
   */
  @Override
  public OptionalLong activeSince() {
    seen = seen || change.isSeen();
    return seen ? begun : OptionalLong.empty();
  }

  @Override
  public void end() {
    change.end();
    healed = OptionalLong.of(ticker.nanos());
  }

  @Override
  public OptionalLong healedSince() {
    return healed;
  }

  @Override
  public String evidence() {
    return change.evidence();
  }
}

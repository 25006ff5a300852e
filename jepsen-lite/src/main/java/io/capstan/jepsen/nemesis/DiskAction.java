package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.store.NodeDisk;
import io.capstan.jepsen.store.NodeDisk.Condition;
import io.capstan.runtime.Ticker;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A fault that makes one node's disk full, slow or unable to sync. It is verified by checking that
 * the node's I/O encountered the condition.
 *
 * <p>A node does not use a failed disk again until it restarts. After a failure the node is
 * therefore restarted once the disk is healthy, whether or not it is still running.
 *
 * <p>Not thread-safe.
 */
final class DiskAction implements Action {
  private final Ticker ticker;
  private final Node node;
  private final NodeDisk disk;
  private final Condition condition;
  private final Consumer<Node> awaitServing;
  private OptionalLong effectiveSince = OptionalLong.empty();
  private OptionalLong healed = OptionalLong.empty();

  /** Creates the fault. {@code awaitServing} blocks until a restarted node is serving. */
  DiskAction(
      Ticker ticker, Node node, NodeDisk disk, Condition condition, Consumer<Node> awaitServing) {
    this.ticker = ticker;
    this.node = node;
    this.disk = disk;
    this.condition = condition;
    this.awaitServing = awaitServing;
  }

  @Override
  public String what() {
    String how = condition.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    return "the disk of " + node.id() + ": " + how;
  }

  @Override
  public Set<String> nodes() {
    return Set.of(node.id());
  }

  @Override
  public void inject() {
    disk.set(condition);
  }

  @Override
  public OptionalLong activeSince() {
    if (!disk.wasEncountered(condition)) {
      return OptionalLong.empty();
    } else if (effectiveSince.isEmpty()) {
      effectiveSince = OptionalLong.of(ticker.nanos());
    }
    return effectiveSince;
  }

  @Override
  public void end() {
    disk.set(Condition.WELL);
    if (condition != Condition.SLOW) {
      node.kill();
      node.start();
      awaitServing.accept(node);
    }
  }

  @Override
  public OptionalLong healedSince() {
    if (healed.isEmpty() && disk.wasEncountered(Condition.WELL)) {
      healed = OptionalLong.of(ticker.nanos());
    }
    return healed;
  }

  @Override
  public String evidence() {
    return "the node's writes or syncs hit the injected disk fault";
  }
}

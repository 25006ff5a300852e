package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.store.NodeLogs;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A fault in which a node loses the tail of its logs. The lost data is written while the largest
 * possible minority of nodes is down, and those nodes restart together with the victim. They can
 * then form a majority that lacks the data, unless the victim waits until it has recovered it. Not
 * thread-safe.
 */
final class LogAction implements Action {
  private final Ticker ticker;
  private final Node victim;
  private final List<Node> minority;
  private final NodeLogs logs;
  private final Duration writes;
  private final Consumer<Node> awaitServing;
  private Optional<String> corruption = Optional.empty();
  private long corruptedNanos;
  private OptionalLong healed = OptionalLong.empty();

  /**
   * Creates the fault.
   *
   * @param minority the other nodes to kill, fewer than half of the cluster
   * @param writes how long the victim runs without them, and thus how much is lost
   * @param awaitServing blocks until a restarted node is serving
   */
  LogAction(
      Ticker ticker,
      Node victim,
      List<Node> minority,
      NodeLogs logs,
      Duration writes,
      Consumer<Node> awaitServing) {
    this.ticker = ticker;
    this.victim = victim;
    this.minority = List.copyOf(minority);
    this.logs = logs;
    this.writes = writes;
    this.awaitServing = awaitServing;
  }

  @Override
  public String what() {
    return "the logs of %s, written while %s were down"
        .formatted(victim.id(), String.join(" ", minority.stream().map(Node::id).toList()));
  }

  /** Returns only the victim, which determines the other nodes that are killed. */
  @Override
  public Set<String> nodes() {
    return Set.of(victim.id());
  }

  @Override
  public void inject() {
    minority.forEach(Node::kill);
    Map<String, Long> before = logs.lengths();
    Await.sleep(writes);
    victim.kill();
    corruption = logs.corrupt(before);
    corruptedNanos = ticker.nanos();
    victim.start();
    minority.forEach(Node::start);
  }

  @Override
  public OptionalLong activeSince() {
    return corruption.isPresent() ? OptionalLong.of(corruptedNanos) : OptionalLong.empty();
  }

  @Override
  public void end() {
    awaitServing.accept(victim);
    minority.forEach(awaitServing);
    healed = OptionalLong.of(ticker.nanos());
  }

  @Override
  public OptionalLong healedSince() {
    return healed;
  }

  @Override
  public String evidence() {
    return corruption.orElse("there was nothing to corrupt");
  }
}

package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.store.NodeTime;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A fault that simulates a long process pause. The node is suspended for a few seconds, and its
 * monotonic clock is advanced by 11 minutes before it resumes. Not thread-safe.
 */
final class LongPauseAction implements Action {
  private static final Duration LENGTH = Duration.ofMinutes(11);

  private final Ticker ticker;
  private final Node node;
  private final NodeTime time;
  private final Duration stopped;
  private final Consumer<Node> awaitServing;
  private OptionalLong effectiveSince = OptionalLong.empty();
  private OptionalLong healed = OptionalLong.empty();

  /**
   * Creates the fault.
   *
   * @param stopped how long the node is actually suspended
   * @param awaitServing blocks until a node is serving again
   */
  LongPauseAction(
      Ticker ticker, Node node, NodeTime time, Duration stopped, Consumer<Node> awaitServing) {
    this.ticker = ticker;
    this.node = node;
    this.time = time;
    this.stopped = stopped;
    this.awaitServing = awaitServing;
  }

  @Override
  public String what() {
    return node.id() + " for " + LENGTH.toMinutes() + " minutes by its own clock";
  }

  @Override
  public Set<String> nodes() {
    return Set.of(node.id());
  }

  @Override
  public void inject() {
    node.pause();
    Await.sleep(stopped);
    time.skip(LENGTH);
    node.resume();
  }

  @Override
  public OptionalLong activeSince() {
    if (effectiveSince.isEmpty() && time.wasMeasured()) {
      effectiveSince = OptionalLong.of(ticker.nanos());
    }
    return effectiveSince;
  }

  @Override
  public void end() {
    awaitServing.accept(node);
    healed = OptionalLong.of(ticker.nanos());
  }

  @Override
  public OptionalLong healedSince() {
    return healed;
  }

  @Override
  public String evidence() {
    return "the node's clock has advanced by the length of the pause";
  }
}

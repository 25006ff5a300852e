package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Ticker;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A fault that makes a node's host name unresolvable. Running nodes keep using the address that
 * they have already resolved, so one peer is restarted. The fault is verified by inspecting that
 * peer's TCP connections. Not thread-safe.
 */
final class NameAction implements Action {
  private final Ticker ticker;
  private final FaultyNetwork network;
  private final Node victim;
  private final Node peer;
  private final List<Node> rest;
  private final Consumer<Node> awaitServing;
  private OptionalLong effectiveSince = OptionalLong.empty();
  private OptionalLong healed = OptionalLong.empty();

  /**
   * Creates the fault.
   *
   * @param peer the peer to restart
   * @param rest all remaining nodes
   * @param awaitServing blocks until a restarted node is serving
   */
  NameAction(
      Ticker ticker,
      FaultyNetwork network,
      Node victim,
      Node peer,
      List<Node> rest,
      Consumer<Node> awaitServing) {
    this.ticker = ticker;
    this.network = network;
    this.victim = victim;
    this.peer = peer;
    this.rest = List.copyOf(rest);
    this.awaitServing = awaitServing;
  }

  @Override
  public String what() {
    return peer.id() + " was started while the name of " + victim.id() + " did not resolve";
  }

  /** Returns only the victim, which determines the peer that is restarted. */
  @Override
  public Set<String> nodes() {
    return Set.of(victim.id());
  }

  @Override
  public void inject() {
    network.forget(victim.id());
    peer.kill();
    peer.start();
    awaitServing.accept(peer);
  }

  @Override
  public OptionalLong activeSince() {
    if (!rest.stream().allMatch(this::isPeerConnectedTo) || isPeerConnectedTo(victim)) {
      return OptionalLong.empty();
    } else if (effectiveSince.isEmpty()) {
      effectiveSince = OptionalLong.of(ticker.nanos());
    }
    return effectiveSince;
  }

  private boolean isPeerConnectedTo(Node node) {
    return network.isConnected(new Link(peer.id(), node.id()));
  }

  @Override
  public void end() {
    network.heal();
  }

  @Override
  public OptionalLong healedSince() {
    if (healed.isEmpty() && isPeerConnectedTo(victim)) {
      healed = OptionalLong.of(ticker.nanos());
    }
    return healed;
  }

  @Override
  public String evidence() {
    return "%s is connected to all nodes but %s".formatted(peer.id(), victim.id());
  }
}

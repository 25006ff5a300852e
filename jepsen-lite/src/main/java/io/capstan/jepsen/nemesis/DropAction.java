package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.network.DroppedConnections;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.runtime.Ticker;
import java.util.OptionalLong;

/**
 * A fault that silently drops all established connections, like a firewall that has lost its state.
 * They stay dead when the fault ends, so the store must replace them. Not thread-safe.
 */
final class DropAction implements Action {
  private final Ticker ticker;
  private final FaultyNetwork network;
  private DroppedConnections dropped = new DroppedConnections();
  private long injectedNanos;
  private OptionalLong ended = OptionalLong.empty();

  DropAction(Ticker ticker, FaultyNetwork network) {
    this.ticker = ticker;
    this.network = network;
  }

  @Override
  public String what() {
    return "all established connections";
  }

  @Override
  public void inject() {
    dropped = network.dropConnections();
    injectedNanos = ticker.nanos();
  }

  @Override
  public OptionalLong activeSince() {
    return dropped.discardedBytes() > 0 ? OptionalLong.of(injectedNanos) : OptionalLong.empty();
  }

  @Override
  public void end() {
    ended = OptionalLong.of(ticker.nanos());
  }

  @Override
  public OptionalLong healedSince() {
    return ended;
  }

  @Override
  public String evidence() {
    return dropped.discardedBytes() + " bytes were discarded";
  }
}

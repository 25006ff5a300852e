package io.capstan.client.routing;

import io.capstan.runtime.Ticker;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/**
 * The {@link NodeHealth} of every node contacted so far, by address.
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class NodeHealths {
  private final Ticker ticker;
  private final BiConsumer<String, Boolean> serves;
  private final Map<String, NodeHealth> byAddress = new ConcurrentHashMap<>();

  /**
   * Creates an empty registry.
   *
   * @param serves receives a node's address with false when it stops responding, and with true when
   *     it recovers
   */
  public NodeHealths(Ticker ticker, BiConsumer<String, Boolean> serves) {
    this.ticker = ticker;
    this.serves = serves;
  }

  /**
   * Notifies the listener. Its exceptions go to the uncaught exception handler and never fail a
   * request.
   */
  private void tell(String address, boolean answers) {
    try {
      serves.accept(address, answers);
    } catch (RuntimeException e) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }
  }

  public NodeHealth of(String address) {
    NodeHealth health = byAddress.get(address);
    return health != null
        ? health
        : byAddress.computeIfAbsent(
            address, a -> new NodeHealth(ticker, answers -> tell(a, answers)));
  }
}

package io.capstan.client.routing;

import io.capstan.runtime.Ticker;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** The {@link NodeHealth} of every node contacted so far, by address. Thread-safe. */
public final class NodeHealths {
  private final Ticker ticker;
  private final BiConsumer<String, Boolean> listener;
  private final Map<String, NodeHealth> byAddress = new ConcurrentHashMap<>();

  /** Creates a registry. The listener gets an address and whether that node now responds. */
  public NodeHealths(Ticker ticker, BiConsumer<String, Boolean> listener) {
    this.ticker = ticker;
    this.listener = listener;
  }

  /** Notifies the listener, whose exceptions never fail a request. */
  private void notifyListener(String address, boolean responding) {
    try {
      listener.accept(address, responding);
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
            address, a -> new NodeHealth(ticker, responding -> notifyListener(a, responding)));
  }
}

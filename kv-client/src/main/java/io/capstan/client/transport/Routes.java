package io.capstan.client.transport;

import io.capstan.v1.GetClusterResponse;
import io.grpc.SynchronizationContext;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** The {@link Route} to each member, and the state that the routes share. Thread-safe. */
final class Routes {
  final Connector connector;
  final Nodes.Fallback settings;

  /** Serializes all changes of routes without holding a lock, because they run callbacks. */
  final Executor serial = new SynchronizationContext(Routes::report);

  private final Consumer<String> switched;
  private final Map<String, Route> byAddress = new ConcurrentHashMap<>();
  private final Set<String> relayed = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean announced = new AtomicBoolean();

  /** Creates the routes. {@code switched} receives an address whose route has a new channel. */
  Routes(Connector connector, Nodes.Fallback settings, Consumer<String> switched) {
    this.connector = connector;
    this.settings = settings;
    this.switched = switched;
  }

  Route to(String address) {
    return byAddress.computeIfAbsent(address, unused -> new Route(address, this));
  }

  void viewArrived(GetClusterResponse view) {
    connector.expect(view);
    relayed.removeIf(address -> !connector.isMember(address));
    settings.seeds().stream()
        .filter(connector::isVerifiedSeed)
        .forEach(seed -> to(seed).useSeedChannel());
  }

  /** Returns true if the client depends on tunnels, and not merely tries them for a failed node. */
  boolean isRelaying() {
    return settings.seedsOnly() || !relayed.isEmpty();
  }

  boolean isAnyDirect() {
    return byAddress.values().stream().anyMatch(Route::isDirect);
  }

  boolean isOneHopAway(String address) {
    return to(address).isDirect() || connector.seeds.leadTo(address);
  }

  void setRelayed(String address, boolean isRelayed) {
    if (isRelayed) {
      boolean first = !isRelaying();
      relayed.add(address);
      if (first) {
        serial.execute(() -> byAddress.values().forEach(Route::relayingStarted));
      }
    } else {
      relayed.remove(address);
    }
  }

  void switched(String address) {
    switched.accept(address);
  }

  /** Reports the fallback, once per client. */
  void announce(String address, String reason, String seed) {
    if (!settings.seedsOnly() && announced.compareAndSet(false, true)) {
      try {
        settings
            .notices()
            .accept(
                "the advertised address %s cannot be reached from here (%s); requests go through the seed %s, which is slower"
                    .formatted(address, reason, seed));
      } catch (RuntimeException listenerFailed) {
        report(Thread.currentThread(), listenerFailed);
      }
    }
  }

  private static void report(Thread thread, Throwable failure) {
    thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
  }

  /** Runs a task on {@link #serial} after a delay, unless the client has been closed. */
  void later(Duration delay, Runnable task) {
    settings
        .timers()
        .schedule(
            delay,
            () -> {
              if (!connector.isClosed()) {
                serial.execute(task);
              }
            });
  }

  void close() {
    connector.close();
    serial.execute(() -> byAddress.values().forEach(Route::close));
  }
}

package io.capstan.server.eventual.remote;

import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * A coordinator's choice of relays (repair.md Q19). Each coordinator ranks the nodes differently
 * and keeps to its first choice, which spreads the load and fills the frames of one link.
 * Thread-safe.
 */
public final class Relays {
  private static final long AVOIDED_NANOS = Duration.ofSeconds(5).toNanos();

  final Function<String, String> regionOf;
  final BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peers;
  private final String self;
  private final Predicate<String> isReachable;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final AtomicLong lastWrite = new AtomicLong();
  private final Map<String, Long> failedNanos = new ConcurrentHashMap<>();

  /** Creates an instance. {@code peers} must send requests without changing their epoch. */
  public Relays(
      String self,
      Function<String, String> regionOf,
      Predicate<String> isReachable,
      BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peers,
      Ticker ticker,
      RandomGenerator random) {
    this.self = self;
    this.regionOf = regionOf;
    this.isReachable = isReachable;
    this.peers = peers;
    this.ticker = ticker;
    this.random = random;
  }

  /** Returns a write id. The random origin sets it apart from those of other processes. */
  long nextWrite() {
    if (lastWrite.get() == 0) {
      lastWrite.compareAndSet(0, random.nextLong());
    }
    return lastWrite.incrementAndGet();
  }

  /** Returns a node's rank as a relay. The lowest is preferred. */
  long rank(String node) {
    Long failed = failedNanos.get(node);
    boolean isAvoided = failed != null && ticker.nanos() - failed < AVOIDED_NANOS;
    long tier = !isReachable.test(node) ? 2 : isAvoided ? 1 : 0;
    int hash = Integer.reverse(self.hashCode() * 0x9e3779b9) ^ (node.hashCode() * 0x85ebca6b);
    return (tier << Integer.SIZE) | Integer.toUnsignedLong(hash);
  }

  /** Records that a direct request succeeded where this relay had not. */
  void avoid(String relay) {
    failedNanos.put(relay, ticker.nanos());
  }
}

package io.capstan.server.frontend.grpc;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.security.Caller;
import java.util.HashMap;
import java.util.Map;

/**
 * The limit on a node's tunnels. A user gets another only while holding fewer than remain free, so
 * competing users converge on equal shares, and no working connection is cut. Without
 * authentication, only the total is limited. Thread-safe.
 */
public final class TunnelQuota {
  /** Bounds the sockets and buffers. A client needs one tunnel per member. */
  private static final int TUNNELS_MAX = 1024;

  private final Map<String, Integer> byUser = new HashMap<>();
  private int open;
  private long refusals;

  /** Counts a new tunnel, or throws OVERLOADED. */
  synchronized void acquire(Caller caller) {
    int held = byUser.getOrDefault(caller.name(), 0);
    if (open == TUNNELS_MAX) {
      throw refuse("this node already relays %d connections".formatted(open));
    }
    if (caller.proof() != Caller.Proof.NOT_NEEDED && held >= TUNNELS_MAX - open) {
      throw refuse(
          "this node already relays %d connections for user '%s', and keeps the rest for others"
              .formatted(held, caller.name()));
    }
    byUser.put(caller.name(), held + 1);
    open++;
  }

  synchronized void release(Caller caller) {
    byUser.computeIfPresent(caller.name(), (user, held) -> held == 1 ? null : held - 1);
    open--;
  }

  public synchronized int open() {
    return open;
  }

  public synchronized long refusals() {
    return refusals;
  }

  private CapstanException refuse(String reason) {
    refusals++;
    return CapstanException.of(
        Failure.OVERLOADED, reason + "; add seeds, or make the advertised addresses reachable");
  }
}

package io.capstan.transport;

import io.capstan.runtime.Randoms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * An allocator of free ports for the nodes of tests and labs. Thread-safe.
 *
 * <p>A node must find its ports free when it restarts. The ports are therefore below the kernel's
 * ephemeral range, a port is reused only after many others, and each test JVM of a build has its
 * own range.
 */
public final class UnusedPorts {
  /** The system property that holds the number of a test JVM, starting at 1. */
  static final String FORK = "capstan.test.fork";

  private static final int JVMS = 6; // the most that the build runs at once
  private static final int PORTS = 2_450; // per JVM

  /** Above 17,602, the highest port in the stored data of release 1 that a test opens. */
  private static final int FIRST = 18_000 + PORTS * (Integer.getInteger(FORK, 0) % JVMS);

  private static final int ATTEMPTS_MAX = 1_000;

  /** The number of recent ports not reused: more than all nodes need at once, but not all. */
  private static final int RECENT_MAX = 2_000;

  /** The recently allocated ports, oldest first. */
  private static final Set<Integer> RECENT = new LinkedHashSet<>();

  private UnusedPorts() {}

  /**
   * Returns a free port that was not allocated recently.
   *
   * @throws IllegalStateException if no such port is found
   */
  public static int one() {
    return one(Randoms.system());
  }

  public static int one(RandomGenerator random) {
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      int port = random.nextInt(FIRST, FIRST + PORTS);
      if (tryAllocate(port)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "no free port between %d and %d in %d attempts"
            .formatted(FIRST, FIRST + PORTS, ATTEMPTS_MAX));
  }

  private static boolean tryAllocate(int port) {
    synchronized (RECENT) {
      // Probing an allocated port could prevent its node from binding it.
      if (RECENT.contains(port) || !isFree(port)) {
        return false;
      }
      RECENT.add(port);
      if (RECENT.size() > RECENT_MAX) {
        RECENT.remove(RECENT.iterator().next());
      }
      return true;
    }
  }

  /** Probes both addresses, because on BSD a listener on one does not conflict with the other. */
  private static boolean isFree(int port) {
    return canBind(new InetSocketAddress(port))
        && canBind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  private static boolean canBind(InetSocketAddress address) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(address, 1);
      return true;
    } catch (IOException taken) {
      return false;
    }
  }
}

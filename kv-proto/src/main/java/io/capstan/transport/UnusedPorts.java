package io.capstan.transport;

import io.capstan.runtime.Randoms;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * Ports that nobody listens on, for the nodes of tests and labs.
 *
 * <p>A node that is down must find its ports free when it returns. So they lie below those that the
 * kernel gives to outgoing connections, a port is given again only after many others, and each test
 * JVM of a build has a range of its own.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class UnusedPorts {
  /** The system property with the number of a test JVM, from 1 on. */
  static final String FORK = "capstan.test.fork";

  private static final int JVMS = 4;
  private static final int PORTS = 3_500; // for each

  /** Above 17,602: the stored data of the first release, which a test opens, name such ports. */
  private static final int FIRST = 18_000 + PORTS * (Integer.getInteger(FORK, 0) % JVMS);

  private static final int ATTEMPTS_MAX = 1_000;

  /** More than all nodes have that there are at a time, and few enough to find free ones. */
  private static final int NOT_AGAIN = 2_500;

  /** The latest ones, in this order. */
  private static final Set<Integer> GIVEN = new LinkedHashSet<>();

  private UnusedPorts() {}

  /**
   * One that was not given lately.
   *
   * @throws IllegalStateException when none is found
   */
  public static int one() {
    return one(Randoms.system());
  }

  /** The same, chosen with these random numbers. */
  public static int one(RandomGenerator random) {
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      int port = random.nextInt(FIRST, FIRST + PORTS);
      // In this order: to try a port that was given could keep its node from listening.
      if (isNew(port) && isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "no free port between %d and %d in %d attempts"
            .formatted(FIRST, FIRST + PORTS, ATTEMPTS_MAX));
  }

  private static boolean isNew(int port) {
    synchronized (GIVEN) {
      boolean isNew = GIVEN.add(port);
      if (GIVEN.size() > NOT_AGAIN) {
        GIVEN.remove(GIVEN.iterator().next());
      }
      return isNew;
    }
  }

  /** On all addresses: proxies listen under a node's ports too, on loopback addresses of theirs. */
  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(new InetSocketAddress(port), 1);
      return true;
    } catch (IOException taken) {
      return false;
    }
  }
}

package io.capstan.transport;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class UnusedPortsTest {
  @Test
  void eachTestForkHasItsOwnPortRange() {
    String fork = System.getProperty(UnusedPorts.FORK);
    assumeTrue(fork != null, "Maven did not start this test");
    assertTrue(fork.matches("[1-9][0-9]*"), "the number of this JVM is '" + fork + "'");

    int first = 18_000 + 2_450 * (Integer.parseInt(fork) % 6);
    int port = UnusedPorts.one();
    assertTrue(first <= port && port < first + 2_450, port + " in JVM " + fork);
  }

  @Test
  void busyPortsDoNotShortenTheIntervalBeforeReuse() throws IOException {
    RandomGenerator random = new SplittableRandom(1);
    List<ServerSocket> busy = new ArrayList<>();
    try {
      for (int i = 0; i < 50; i++) {
        busy.add(new ServerSocket(UnusedPorts.one(random), 1, InetAddress.getLoopbackAddress()));
      }
      Map<Integer, Integer> lastAllocation = new HashMap<>();
      for (int i = 0; i < 5_000; i++) {
        Integer last = lastAllocation.put(UnusedPorts.one(random), i);
        assertTrue(last == null || i - last > 2_000, "allocations " + last + " and " + i);
      }
    } finally {
      for (ServerSocket socket : busy) {
        socket.close();
      }
    }
  }
}

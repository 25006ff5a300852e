package io.capstan.transport;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.junit.jupiter.api.Test;

class UnusedPortsTest {
  @Test
  void aTestJvmOfTheBuildHasANumberAndPortsOfItsOwn() {
    String fork = System.getProperty(UnusedPorts.FORK);
    assumeTrue(fork != null, "Maven did not start this test");
    assertTrue(fork.matches("[1-9][0-9]*"), "the number of this JVM is '" + fork + "'");

    int first = 18_000 + 2_450 * (Integer.parseInt(fork) % 6);
    int port = UnusedPorts.one();
    assertTrue(first <= port && port < first + 2_450, port + " in JVM " + fork);
  }
}

package io.capstan.jepsen.network.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.DroppedConnections;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Uses a server socket as node n2, with clients colocated with n1 and n2. */
@Timeout(600)
class LinkProxiesTest {
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final int SILENCE_MILLIS = 200;
  private static final int PORT = 12_345;

  private final LinkProxies links = new LinkProxies(Randoms.system(), Ticker.system());
  private ServerSocket elsewhere;

  @BeforeEach
  void attach() throws IOException {
    elsewhere = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    links.attach("n1", Map.of());
    links.attach("n2", Map.of(PORT, (InetSocketAddress) elsewhere.getLocalSocketAddress()));
  }

  @AfterEach
  void close() throws IOException {
    links.close();
    elsewhere.close();
  }

  /** Connects to n2 as a client colocated with the given node, and sends one byte. */
  private Socket callFromBeside(String node) throws IOException {
    Socket near = new Socket();
    near.connect(links.proxy(node, "n2", PORT).address());
    near.getOutputStream().write(1);
    return near;
  }

  private void assertArrives() throws IOException {
    elsewhere.setSoTimeout(TIMEOUT_MILLIS);
    try (Socket far = elsewhere.accept()) {
      far.setSoTimeout(TIMEOUT_MILLIS);
      assertEquals(1, far.getInputStream().read());
    }
  }

  @Test
  void clientsReachOnlyTheirOwnNodeDirectly() {
    String advertised = "n2.capstan.test:" + PORT;
    assertEquals("127.0.0.1:" + elsewhere.getLocalPort(), links.addressBeside("n2", advertised));
    assertEquals(proxyAddress("n1"), links.addressBeside("n1", advertised));
    assertNotEquals(proxyAddress("n1"), proxyAddress("n2"));
    assertThrows(IllegalArgumentException.class, () -> links.addressBeside("n9", advertised));
    assertThrows(IllegalArgumentException.class, () -> links.addressBeside("n1", "n9:1"));
    links.proxyAllClients();
    assertEquals(proxyAddress("n2"), links.addressBeside("n2", advertised));
  }

  private String proxyAddress(String from) {
    return "127.0.0.1:" + links.proxy(from, "n2", PORT).address().getPort();
  }

  @Test
  void everyProxyForwardsToTheTargetOfItsPort() throws IOException {
    for (String node : Set.of("n1", "n2")) {
      try (Socket near = callFromBeside(node)) {
        assertArrives();
      }
    }
  }

  @Test
  void aCutBlocksRemoteClientsButNotColocatedOnes() throws IOException {
    links.disturb(links.links(), new Disturbance.Cut());
    try (Socket cutOff = callFromBeside("n1")) {
      elsewhere.setSoTimeout(SILENCE_MILLIS);
      assertThrows(SocketTimeoutException.class, elsewhere::accept);
      try (Socket beside = callFromBeside("n2")) {
        assertArrives();
      }
      links.heal();
      assertArrives();
    }
  }

  @Test
  void aDroppedConnectionStaysSilentAndANewOneWorks() throws IOException {
    Socket near = callFromBeside("n2");
    try (Socket far = elsewhere.accept()) {
      DroppedConnections dropped;
      try (near) {
        assertEquals(1, far.getInputStream().read());
        dropped = links.dropConnectionsExcept(0);
        links.heal();
        near.getOutputStream().write(2);
        far.getOutputStream().write(3);
      }
      Await.system()
          .until(
              () -> "both bytes are discarded",
              Duration.ofMillis(TIMEOUT_MILLIS),
              () -> dropped.discardedBytes() == 2);
      try (Socket again = callFromBeside("n2")) {
        assertArrives();
      }
      far.setSoTimeout(SILENCE_MILLIS);
      assertThrows(SocketTimeoutException.class, far.getInputStream()::read);
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void onlyTheProxiesThreadGetsAHigherPriorityWhereThatIsAllowed() throws Exception {
    int usual = niceOfThisThread();
    Process probe = new ProcessBuilder("sh", "-c", "renice -n -10 -p $$").start();
    int expected = probe.waitFor() == 0 ? -10 : usual;
    assertEquals(expected, links.eventLoop().submit(LinkProxiesTest::niceOfThisThread).get());
    assertEquals(usual, niceOfThisThread());
  }

  /** Returns field 19 of the thread's status. Field 3 is the first after the name. */
  private static int niceOfThisThread() throws IOException {
    String status = Files.readString(Path.of("/proc/thread-self/stat"));
    return Integer.parseInt(status.substring(status.lastIndexOf(')') + 2).split(" ", -1)[19 - 3]);
  }
}

package io.capstan.jepsen.network.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.FreePorts;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork.Canary;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.transport.PlaintextChannels;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Uses plain sockets as nodes, with n1 connecting to n2. */
@Timeout(600)
class ProxyNetworkTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int SILENCE_MILLIS = 200;
  private static final String ESTABLISHED = "HTTP/1.1 200 OK\r\n\r\n";
  private static final Link FORWARD = new Link("n1", "n2");
  private static final Link REVERSE = new Link("n2", "n1");

  @TempDir Path directory;

  private final FreePorts ports = new FreePorts(Randoms.system());
  private ProxyNetwork network = new ProxyNetwork(Randoms.system(), Ticker.system(), false);
  private NodePlan caller;
  private NodePlan called;
  private ServerSocket server;

  @BeforeEach
  void attachTwoNodes() throws IOException {
    server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    caller = network.attach(plan("n1", freePort()));
    called = network.attach(plan("n2", server.getLocalPort()));
  }

  @AfterEach
  void close() throws IOException {
    network.close();
    server.close();
  }

  private NodePlan plan(String id, int port) throws IOException {
    NodePlan.Ports own = new NodePlan.Ports(port, freePort(), freePort());
    return new NodePlan(id, own, directory.resolve(id), Map.of());
  }

  private int freePort() {
    return ports.three().client();
  }

  /** Returns the node's hosts file as a map from name to address. */
  private static Map<String, String> names(NodePlan plan) throws IOException {
    return Files.readAllLines(
            Path.of(requireNonNull(plan.systemProperties().get("jdk.net.hosts.file"))))
        .stream()
        .map(line -> line.split(" "))
        .collect(Collectors.toMap(parts -> parts[1], parts -> parts[0]));
  }

  /** Both ends of a connection that n1 has opened to n2. */
  private record Connection(Socket near, Socket far) implements AutoCloseable {
    void send(String text) throws IOException {
      near.getOutputStream().write(text.getBytes(UTF_8));
    }

    void answer(String text) throws IOException {
      far.getOutputStream().write(text.getBytes(UTF_8));
    }

    @Override
    public void close() throws IOException {
      near.close();
      far.close();
    }
  }

  private static InetSocketAddress proxyOf(NodePlan node) {
    String port = requireNonNull(node.systemProperties().get("https.proxyPort"));
    return Sockets.loopback(Integer.parseInt(port));
  }

  private static void request(Socket near, NodePlan from, String address) throws IOException {
    near.connect(proxyOf(from));
    near.getOutputStream().write(("CONNECT " + address + " HTTP/1.1\r\n\r\n").getBytes(UTF_8));
  }

  /** Connects the socket as n1 would connect to n2. */
  private Socket tunnel(Socket near) throws IOException {
    request(near, caller, called.address());
    assertReads(ESTABLISHED, near);
    return near;
  }

  private void assertRefused(String address) throws IOException {
    try (Socket near = new Socket()) {
      request(near, caller, address);
      assertReads("HTTP/1.1 502", near);
    }
  }

  private Connection connect() throws IOException {
    Socket near = new Socket();
    tunnel(near);
    return new Connection(near, server.accept());
  }

  private static void assertReads(String text, Socket from) throws IOException {
    from.setSoTimeout((int) TIMEOUT.toMillis());
    assertEquals(text, new String(from.getInputStream().readNBytes(text.length()), UTF_8));
  }

  private static void assertSilent(Socket from) throws IOException {
    from.setSoTimeout(SILENCE_MILLIS);
    assertThrows(SocketTimeoutException.class, () -> from.getInputStream().read());
  }

  @Test
  void aNodeThatChangesPortsIsReachedThroughTheSameLinks() throws IOException {
    cut(FORWARD);
    try (ServerSocket elsewhere = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        Socket near = new Socket()) {
      NodePlan.Ports others =
          new NodePlan.Ports(elsewhere.getLocalPort(), freePort(), called.ports().admin());
      called = network.move(called, others);
      request(near, caller, called.address());
      elsewhere.setSoTimeout(SILENCE_MILLIS);
      assertThrows(SocketTimeoutException.class, elsewhere::accept);

      network.heal();

      assertReads(ESTABLISHED, near);
      near.getOutputStream().write("late".getBytes(UTF_8));
      elsewhere.setSoTimeout((int) TIMEOUT.toMillis());
      try (Socket far = elsewhere.accept()) {
        assertReads("late", far);
      }
    }
  }

  private void cut(Link... links) {
    network.disturb(Set.of(links), new Disturbance.Cut());
  }

  private long canariesOf(Link link) {
    Canary newest = network.canaries().get(link);
    return newest == null ? 0 : newest.arrived();
  }

  private void awaitTravelled(LongPredicate isSo) {
    awaitCanaries(FORWARD, 1);
    Await.system()
        .until(
            () -> "n1's canaries have the expected transit time: " + network.canaries(),
            TIMEOUT,
            () -> isSo.test(requireNonNull(network.canaries().get(FORWARD)).travelledNanos()));
  }

  /** Waits until the given number of additional canaries have arrived on the link. */
  private void awaitCanaries(Link link, long more) {
    long before = canariesOf(link);
    Await.system()
        .until(
            () -> before + " and " + more + " more: " + network.canaries(),
            TIMEOUT,
            () -> canariesOf(link) >= before + more);
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs 127.0.0.0/8")
  void aRemovedNameResolvesOnlyOnItsOwnNodeUntilHealing() throws IOException {
    assertThrows(UnsupportedFaultException.class, () -> network.forget("n2"));
    useLoopbackAliases();
    network.forget("n2");
    assertEquals(Set.of("n1.capstan.test"), namesOf(caller));
    assertEquals(Set.of("n1.capstan.test", "n2.capstan.test"), namesOf(called));
    network.heal();
    assertEquals(namesOf(called), namesOf(caller));
  }

  private static Set<String> namesOf(NodePlan plan) {
    try {
      return Files.readAllLines(
              Path.of(requireNonNull(plan.systemProperties().get("jdk.net.hosts.file"))))
          .stream()
          .map(line -> line.split(" ", 2)[1])
          .filter(name -> name.endsWith(".test"))
          .collect(Collectors.toSet());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void eachNodeResolvesAllNamesToLoopbackAndHasItsOwnProxy() throws IOException {
    assertEquals("n1.capstan.test:" + caller.ports().client(), caller.address());
    Map<String, String> first = names(caller);
    Map<String, String> second = names(called);
    assertEquals(NodePlan.HOST, first.get("n1.capstan.test"));
    assertEquals(NodePlan.HOST, second.get("n2.capstan.test"));
    assertEquals(NodePlan.HOST, first.get("localhost"));
    assertEquals(4, new TreeMap<>(first).size(), "localhost, the machine and two nodes: " + first);
    assertEquals(first, second);
    assertNotEquals(proxyOf(caller), proxyOf(called));
    assertEquals(Set.of(FORWARD, REVERSE), network.links());
  }

  @Test
  void bytesSentDuringACutArriveInOrderAfterHealing() throws IOException {
    try (Connection connection = connect()) {
      connection.send("before,");
      assertReads("before,", connection.far());
      cut(FORWARD);
      connection.send("held,");
      connection.send("also held");
      assertSilent(connection.far());
      network.heal();
      assertReads("held,also held", connection.far());
    }
  }

  @Test
  void canariesShowWhichDirectionIsCutAndArriveAgainAfterTheHealing() {
    awaitCanaries(FORWARD, 1);
    awaitCanaries(REVERSE, 1);
    cut(FORWARD);
    awaitCanaries(REVERSE, 2); // drains in-flight canaries
    long atTheCut = canariesOf(FORWARD);
    awaitCanaries(REVERSE, 5);
    assertEquals(atTheCut, canariesOf(FORWARD));
    network.heal();
    awaitCanaries(FORWARD, 5);
    assertEquals(Set.of(FORWARD, REVERSE), network.canaries().keySet());
  }

  @Test
  void canariesCanBeTurnedOffBeforeNodesAreAttached() throws IOException {
    assertThrows(IllegalStateException.class, network::withoutCanaries);
    try (ProxyNetwork quiet =
        new ProxyNetwork(Randoms.system(), Ticker.system(), false).withoutCanaries()) {
      caller = quiet.attach(plan("n1", freePort()));
      called = quiet.attach(plan("n2", server.getLocalPort()));
      try (Connection connection = connect()) {
        connection.send("data");
        assertReads("data", connection.far());
      }
      awaitCanaries(FORWARD, 5); // on the other network
      assertEquals(Map.of(), quiet.canaries());
    }
  }

  @Test
  void onlyTheClientAndRaftPortsOfNodesAreRouted() throws IOException {
    assertRefused(NodePlan.HOST + ":" + called.ports().admin());
  }

  @Test
  void aNodeWhoseNameWouldBypassTheProxyIsRejected() {
    assertThrows(IllegalArgumentException.class, () -> network.attach(plan("n_3", freePort())));
  }

  @Test
  void aLinkIsConnectedWhileItsSourceHasAConnectionOpen() throws IOException {
    try (Connection established = connect()) {
      assertTrue(network.isConnected(FORWARD));
      assertFalse(network.isConnected(REVERSE));
    }
    Await.system().until(() -> "n1 is disconnected", TIMEOUT, () -> !network.isConnected(FORWARD));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs 127.0.0.0/8")
  void aLoopbackAliasLeadsThroughItsLinkEvenAfterAMove() throws IOException {
    useLoopbackAliases();
    cut(FORWARD);
    called = network.move(called, plan("n2", server.getLocalPort()).ports());
    assertEquals(NodePlan.HOST, names(called).get(called.host()));
    assertNotEquals(names(caller).get(called.host()), names(called).get(caller.host()));
    try (Socket near = new Socket(names(caller).get(called.host()), called.ports().client())) {
      server.setSoTimeout(SILENCE_MILLIS);
      assertThrows(SocketTimeoutException.class, server::accept);
      network.heal();
      server.setSoTimeout((int) TIMEOUT.toMillis());
      try (Socket far = server.accept()) {
        assertTrue(network.isConnected(FORWARD));
      }
    }
  }

  private void useLoopbackAliases() throws IOException {
    network.close();
    network = ProxyNetwork.withLoopbackAliases(Randoms.system(), Ticker.system(), false);
    caller = network.attach(plan("n1", freePort()));
    called = network.attach(plan("n2", freePort()));
  }

  @Test
  void noFaultAffectsTheConnectionOfANodeToItself() throws IOException {
    cut(FORWARD, REVERSE);
    Socket near = new Socket();
    request(near, called, called.address());
    try (Connection connection = new Connection(near, server.accept())) {
      assertReads(ESTABLISHED, near);
      var unused = network.dropConnections();
      connection.send("local");
      assertReads("local", connection.far());
    }
  }

  @Test
  void aConnectionAbandonedDuringACutNeverReachesTheNode() throws IOException {
    cut(FORWARD);
    try (Socket near = new Socket()) {
      request(near, caller, called.address());
      assertSilent(near);
      near.shutdownOutput();
      near.setSoTimeout((int) TIMEOUT.toMillis());
      assertEquals(-1, near.getInputStream().read());
    }
    network.heal();
    server.setSoTimeout(SILENCE_MILLIS);
    assertThrows(SocketTimeoutException.class, server::accept);
  }

  @Test
  void aJvmWithTheNodesPropertiesCannotBypassACut() throws IOException {
    cut(FORWARD);
    List<String> arguments =
        List.of(
            Integer.toString(called.ports().client()), called.host(), "localhost", NodePlan.HOST);
    Process jvm =
        new ProcessBuilder(
                ServerJvm.ofThisProcess().commandBeside(caller, Dialer.class.getName(), arguments))
            .start();
    try {
      assertEquals("dialed", jvm.inputReader(UTF_8).readLine());
      Await.system()
          .until(() -> "the JVM uses its proxy", TIMEOUT, () -> network.isConnected(FORWARD));
      server.setSoTimeout(SILENCE_MILLIS);
      assertThrows(SocketTimeoutException.class, server::accept);
      network.heal();
      server.setSoTimeout((int) TIMEOUT.toMillis());
      try (Socket far = server.accept()) {
        assertReads("PRI * HTTP/2.0", far);
      }
    } finally {
      jvm.destroyForcibly();
    }
  }

  /** A program that opens a gRPC channel and a plain socket to one port of each given host. */
  public static final class Dialer {
    private Dialer() {}

    public static void main(String[] portAndHosts) throws IOException {
      int port = Integer.parseInt(portAndHosts[0]);
      try (var channels = new PlaintextChannels(1)) {
        for (String host : List.of(portAndHosts).subList(1, portAndHosts.length)) {
          var unused = channels.open(host + ":" + port).getState(true);
          IOException failure =
              assertThrows(IOException.class, () -> new Socket(host, port).close());
          assertFalse(
              failure instanceof ConnectException, "a node would conclude that its peer is dead");
        }
        System.out.println("dialed");
        var unused = System.in.read();
      }
    }
  }

  @Test
  void anUnsupportedFaultIsRefusedWithoutSideEffects() {
    assertThrows(
        UnsupportedFaultException.class,
        () -> network.disturb(network.links(), new Disturbance.Loss(1)));
    awaitCanaries(FORWARD, 5);
  }

  @Test
  void aOneWayCutLeavesTheReverseDirectionOpen() throws IOException {
    try (Connection connection = connect()) {
      cut(FORWARD);
      connection.answer("from whom it called");
      assertReads("from whom it called", connection.near());
      network.heal();
      cut(REVERSE);
      connection.send("from the caller");
      assertReads("from the caller", connection.far());
      connection.answer("held");
      assertSilent(connection.near());
    }
  }

  @Test
  void aCutInEitherDirectionDelaysNewConnectionsUntilHealing() throws IOException {
    for (Link link : Set.of(FORWARD, REVERSE)) {
      cut(link);
      try (Socket near = new Socket()) {
        request(near, caller, called.address());
        server.setSoTimeout(SILENCE_MILLIS);
        assertThrows(SocketTimeoutException.class, server::accept, () -> "in spite of " + link);
        network.heal();
        assertReads(ESTABLISHED, near);
        near.getOutputStream().write("patient".getBytes(UTF_8));
        server.setSoTimeout((int) TIMEOUT.toMillis());
        try (Socket far = server.accept()) {
          assertReads("patient", far);
        }
      }
    }
  }

  @Test
  void aCloseDoesNotPropagateAcrossACut() throws IOException {
    try (Connection connection = connect()) {
      cut(FORWARD);
      connection.send("last words");
      connection.near().close();
      assertSilent(connection.far());
      network.heal();
      assertReads("last words", connection.far());
      assertEquals(-1, connection.far().getInputStream().read());
    }
  }

  @Test
  void aHalfClosedConnectionStillReceivesData() throws IOException {
    try (Connection connection = connect()) {
      connection.send("question");
      connection.near().shutdownOutput();
      assertReads("question", connection.far());
      assertEquals(-1, connection.far().getInputStream().read());
      connection.answer("answer");
      connection.far().close();
      assertReads("answer", connection.near());
      assertEquals(-1, connection.near().getInputStream().read());
    }
  }

  @Test
  void aCutAppliesBackpressureWithoutDataLoss() throws IOException {
    assertBackpressureWithoutDataLoss(new Disturbance.Cut());
  }

  @Test
  void aLongDelayAppliesBackpressureWithoutDataLoss() throws IOException {
    assertBackpressureWithoutDataLoss(
        new Disturbance.Delay(Duration.ofHours(1), Duration.ofMinutes(1)));
  }

  private void assertBackpressureWithoutDataLoss(Disturbance how) throws IOException {
    byte[] sent = new byte[32 << 20];
    Randoms.seeded(1).nextBytes(sent);
    try (SocketChannel near = tunnel(SocketChannel.open().socket()).getChannel();
        Socket far = server.accept()) {
      network.disturb(Set.of(FORWARD), how);
      near.configureBlocking(false);
      ByteBuffer bytes = ByteBuffer.wrap(sent);
      Await.system().until(() -> "the sockets are full", TIMEOUT, () -> write(near, bytes) == 0);
      int taken = bytes.position();
      assertTrue(taken < sent.length, "the sender was never blocked");
      network.heal();
      far.setSoTimeout((int) TIMEOUT.toMillis());
      assertArrayEquals(Arrays.copyOf(sent, taken), far.getInputStream().readNBytes(taken));
    }
  }

  /** Writes without blocking, and returns the number of bytes that the kernel accepted. */
  private static int write(SocketChannel channel, ByteBuffer bytes) {
    try {
      return channel.write(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void delayedBytesArriveInOrderAfterTheDelay() throws IOException {
    Duration delay = Duration.ofMillis(300);
    network.disturb(Set.of(FORWARD), new Disturbance.Delay(delay, delay));
    try (Connection connection = connect()) {
      Ticker ticker = Ticker.system();
      long sent = ticker.nanos();
      connection.send("all in");
      connection.answer("at once");
      assertReads("at once", connection.near());
      connection.send(" order");
      assertReads("all in order", connection.far());
      long took = ticker.nanos() - sent;
      assertTrue(took >= delay.toNanos(), took + " ns");
    }
  }

  @Test
  void delaysOfConsecutiveWritesDoNotAccumulate() throws IOException {
    Duration delay = Duration.ofSeconds(2);
    awaitCanaries(REVERSE, 1);
    try (Connection connection = connect()) {
      network.disturb(Set.of(FORWARD), new Disturbance.Delay(delay, Duration.ZERO));
      Ticker ticker = Ticker.system();
      long sent = ticker.nanos();
      connection.send("first,");
      awaitCanaries(REVERSE, 3); // lets the proxy read the first write
      connection.send("second");
      assertReads("first,second", connection.far());
      long took = ticker.nanos() - sent;
      assertTrue(took < 2 * delay.toNanos(), took + " ns");
    }
  }

  private void useRegions(Duration roundTrip, Ticker ticker) throws IOException {
    network.close();
    network =
        new ProxyNetwork(Randoms.system(), ticker, false)
            .inRegions(RegionLayout.parse("eu,us").withRoundTrip(roundTrip));
    caller = network.attach(plan("n1", freePort()));
    called = network.attach(plan("n2", server.getLocalPort()));
  }

  @Test
  void theLatencyBetweenRegionsOutlastsHealing() throws IOException {
    AtomicLong now = new AtomicLong();
    useRegions(Duration.ofMillis(20), now::get);
    assertEquals("us", called.settings().get("region"));
    try (Connection connection = connect()) {
      network.disturb(network.linksAround("us"), new Disturbance.Cut());
      connection.send("far");
      network.heal();
      assertSilent(connection.far());
      Await.system()
          .until(
              () -> "the bytes arrive",
              TIMEOUT,
              () -> {
                now.addAndGet(Duration.ofMillis(10).toNanos());
                return assertDoesNotThrow(() -> connection.far().getInputStream().available()) > 0;
              });
    }
  }

  @Test
  void megabytesCanBeInTransitBetweenRegions() throws IOException {
    useRegions(Duration.ofMillis(300), () -> 0);
    try (SocketChannel near = tunnel(SocketChannel.open().socket()).getChannel()) {
      near.configureBlocking(false);
      ByteBuffer bytes = ByteBuffer.allocate(16 << 20);
      Await.system()
          .until(
              () -> "all is sent", TIMEOUT, () -> write(near, bytes) == 0 && !bytes.hasRemaining());
    }
  }

  @Test
  void canariesReportTheirTransitTime() {
    Duration delay = Duration.ofMillis(500);
    network.disturb(Set.of(FORWARD), new Disturbance.Delay(delay, Duration.ZERO));
    awaitTravelled(nanos -> nanos >= delay.toNanos());
    network.heal();
    awaitTravelled(nanos -> nanos < delay.toNanos());
  }

  @Test
  void aConnectionToADownNodeIsClosedAndAnUnknownLinkIsRefused() throws IOException {
    server.close();
    try (Socket near = new Socket()) {
      request(near, caller, called.address());
      near.setSoTimeout((int) TIMEOUT.toMillis());
      assertEquals(-1, near.getInputStream().read());
    }
    assertThrows(IllegalArgumentException.class, () -> cut(new Link("n1", "n9")));
  }
}

package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.KeyFinding;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.checker.model.Specs;
import io.capstan.jepsen.checker.version.Staleness;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.netns.Namespaces;
import io.capstan.jepsen.network.netns.NetnsNetwork;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.store.etcd.EtcdNodes;
import io.capstan.jepsen.store.etcd.EtcdTarget;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Three processes of etcd, each in a network namespace. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("tools")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs network namespaces")
class EtcdIT {
  private static final int OK_MIN = 2_000;
  private static final int CUTS = 3;

  /** How long a cut lasts after the new leader has begun to serve. */
  private static final Duration CUT = Duration.ofSeconds(3);

  /** The staleness that serializable reads on an isolated node must exceed. */
  private static final Duration STALE = Duration.ofSeconds(2);

  /** The deadline of requests to a node that cannot answer. */
  private static final Duration SHORT_DEADLINE = Duration.ofSeconds(2);

  private static final Disturbance SILENCE = new Disturbance.Cut();

  @RegisterExtension static final Namespaces NAMESPACES = new Namespaces();

  @RegisterExtension final Lab lab = new Lab();

  private final Ticker ticker = Ticker.system();
  private NetnsNetwork network;
  private EtcdTarget etcd;
  private EtcdNodes api;

  @BeforeAll
  static void needsEtcd() {
    Optional<String> reason = EtcdTarget.unavailableReason();
    if (reason.isPresent()) {
      assertNotEquals("true", System.getenv("KV_REQUIRE_NETNS"), reason.get());
      System.out.println("[WARNING] EtcdIT SKIPPED: " + reason.get());
      assumeTrue(false, reason.get());
    }
  }

  @BeforeEach
  void start() {
    network = lab.closing(new NetnsNetwork(Randoms.system(), ticker));
    etcd = lab.closing(new EtcdTarget(lab.directory("etcd"), 3, network, ticker));
    etcd.start();
    Map<String, String> addresses =
        etcd.nodes().stream().collect(Collectors.toMap(ServerProcess::id, this::addressBeside));
    api = lab.closing(new EtcdNodes(node -> Objects.requireNonNull(addresses.get(node))));
  }

  private String addressBeside(ServerProcess node) {
    return network.hostOf(node.id()) + ":" + node.plan().ports().client();
  }

  @Test
  void onlyLinearizableReadsAreLinearizableWhenLeadersAreIsolated() {
    Lane strong = lane("linearizable");
    Lane weak = lane("serializable");
    try (Registers strongLoad = new Registers(etcd, strong, ticker);
        Registers weakLoad = new Registers(etcd, weak, ticker)) {
      for (int cut = 0; cut < CUTS; cut++) {
        isolateTheLeader(strongLoad, weakLoad);
      }
      strongLoad.await(OK_MIN);
      weakLoad.await(OK_MIN);
      strongLoad.stop();
      weakLoad.stop();
      Verdict strongly = judged(strong, strongLoad.history());
      Verdict weakly = judged(weak, weakLoad.history());
      assertEquals(Verdict.Kind.VALID, strongly.kind(), strongly::reason);
      assertEquals(Verdict.Kind.INVALID, weakly.kind(), weakly::reason);
      // A follower always lags slightly, but only an isolated one lags this much.
      Duration maxStaleness = maxStaleness(weakLoad.history());
      measured("etcd serializable: a read was out of date by %d ms", maxStaleness.toMillis());
      assertTrue(maxStaleness.compareTo(STALE) > 0, maxStaleness::toString);
      assertEquals(Duration.ZERO, maxStaleness(strongLoad.history()));
    }
    Lab.AWAIT.until(() -> "all nodes converge", Lab.TIMEOUT, etcd::isSettled);
  }

  /**
   * Isolates the leader until a successor has served for a while, then heals and awaits all nodes.
   */
  private void isolateTheLeader(Registers strongLoad, Registers weakLoad) {
    String leader = awaitLeader("");
    List<String> others = ids().stream().filter(id -> !id.equals(leader)).toList();
    Set<Link> links = Link.around(leader, others);
    strongLoad.awaitMore(100);
    network.disturb(links, SILENCE);
    long cut = ticker.nanos();
    String next = awaitLeader(leader);
    long led = ticker.nanos();
    strongLoad.awaitMore(100);
    long served = ticker.nanos();
    Lab.AWAIT.until(
        () -> "the partition has lasted long enough",
        Lab.TIMEOUT,
        () -> ticker.nanos() - served > CUT.toNanos());
    weakLoad.awaitMore(100);
    assertTrue(links.stream().allMatch(link -> silentSince(link) - served < 0));
    network.heal();
    long healed = ticker.nanos();
    etcd.nodes().forEach(etcd::awaitServing);
    measured(
        "etcd: %s cut off, %s led %d ms later; all served %d ms after the healing",
        leader, next, millis(led - cut), millis(ticker.nanos() - healed));
  }

  private long silentSince(Link link) {
    return Objects.requireNonNull(network.canaries().get(link), link::toString).arrivedNanos();
  }

  private String awaitLeader(String otherThan) {
    List<String> leaders = new ArrayList<>();
    Lab.AWAIT.until(
        () -> "there is a leader other than \"" + otherThan + "\"",
        Lab.TIMEOUT,
        () -> etcd.leader().filter(id -> !id.equals(otherThan)).map(leaders::add).isPresent());
    return leaders.get(0);
  }

  private List<String> ids() {
    return etcd.nodes().stream().map(ServerProcess::id).toList();
  }

  private Lane lane(String name) {
    return etcd.lanes().stream().filter(lane -> lane.name().equals(name)).findFirst().orElseThrow();
  }

  private Verdict judged(Lane lane, History history) {
    List<KeyFinding> findings =
        Linearizability.check(history, Specs.named("register", null), Bounds.defaults(ticker));
    Verdict verdict = Linearizability.overall(findings);
    long ok = count(history, Event.Type.OK);
    long fail = count(history, Event.Type.FAIL);
    long info = count(history, Event.Type.INFO);
    measured(
        "etcd %s: %s (%s); %d ok, %d fail, %d info",
        lane.name(), verdict.kind(), verdict.reason(), ok, fail, info);
    assertTrue(ok >= OK_MIN, () -> lane.name() + ": only " + ok + " operations were acknowledged");
    return verdict;
  }

  private static long count(History history, Event.Type type) {
    return history.events().stream().filter(event -> event.type() == type).count();
  }

  /** Returns the maximum staleness of any read. */
  private static Duration maxStaleness(History history) {
    return Staleness.of(history).quantile(1);
  }

  /** The steps run in order because each depends on the state left by the previous one. */
  @Test
  void theEtcdTargetHandlesAllOperationsNodeFaultsAndShutdown() {
    checkEveryOperation();
    checkWritesToPausedAndKilledNode();
    checkLoneNodeStartsWithoutLeader();
    closingLeavesNoProcess();
  }

  private void checkEveryOperation() {
    for (Lane lane : etcd.lanes()) {
      try (StoreClient client = api.client(lane, Lab.LONG_DEADLINE, ticker)) {
        served(client, lane.name());
      }
    }
  }

  private static void served(StoreClient client, String key) {
    assertEquals(null, resultOf(client, "read", key, null));
    resultOf(client, "write", key, "größer");
    assertEquals("größer", resultOf(client, "read", key, null));
    assertEquals("false", resultOf(client, "cas", key, "[1 2]"));
    resultOf(client, "write", key, "1");
    assertEquals(null, resultOf(client, "cas", key, "[1 2]"));
    assertEquals("2", resultOf(client, "read", key, null));
    assertEquals("44", resultOf(client, "increment", key, "42"));
    resultOf(client, "delete", key, null);
    assertEquals(null, resultOf(client, "read", key, null));
    assertEquals("false", resultOf(client, "cas", key, "[1 2]"));
    assertEquals("-1", resultOf(client, "increment", key, "-1"));
    assertEquals(null, resultOf(client, "cas", key, "[-1 nil]"));
    assertEquals(null, resultOf(client, "append", key, "a"));
    assertEquals(null, resultOf(client, "add", key, "b"));
    assertEquals("[a b]", resultOf(client, "read", key, null));
  }

  private static @Nullable String resultOf(
      StoreClient client, String operation, String key, @Nullable String value) {
    Reply reply = acknowledged(client, new Request(operation, key, value, "n1"));
    assertEquals("n1", reply.servedBy());
    return reply.value();
  }

  /** Repeats a request while it definitely fails, as it does during an election. */
  private static Reply acknowledged(StoreClient client, Request request) {
    List<Reply> replies = new ArrayList<>();
    Lab.AWAIT.until(
        () -> request + " is served: " + replies.get(0),
        Lab.TIMEOUT,
        () -> {
          replies.add(0, client.call(request));
          return replies.get(0).type() != Event.Type.FAIL;
        });
    assertEquals(Event.Type.OK, replies.get(0).type(), () -> request + ": " + replies.get(0));
    return replies.get(0);
  }

  private void checkWritesToPausedAndKilledNode() {
    String leader = awaitLeader("");
    ServerProcess follower =
        etcd.nodes().stream().filter(node -> !node.id().equals(leader)).findFirst().orElseThrow();
    Request write = new Request("write", "k", "v", follower.id());
    Request read = new Request("read", "k", null, follower.id());
    try (StoreClient patient = api.client(lane("linearizable"), Lab.LONG_DEADLINE, ticker);
        StoreClient client = api.client(lane("linearizable"), SHORT_DEADLINE, ticker)) {
      acknowledged(patient, write);
      follower.pause();
      assertEquals(Event.Type.INFO, client.call(write).type());
      assertEquals(Event.Type.FAIL, client.call(read).type());
      assertNotEquals(follower.id(), awaitLeader(""));
      follower.kill();
      assertEquals(Event.Type.FAIL, client.call(read).type()); // detects the closed connection
      assertEquals(Event.Type.FAIL, client.call(write).type());
      follower.start();
      etcd.awaitServing(follower);
      assertEquals("v", acknowledged(patient, read).value());
    }
  }

  private void checkLoneNodeStartsWithoutLeader() {
    etcd.nodes().forEach(ServerProcess::kill);
    ServerProcess first = etcd.nodes().get(0);
    first.start();
    etcd.awaitServing(first);
    assertEquals(Optional.empty(), etcd.leader());
  }

  private void closingLeavesNoProcess() {
    assertTrue(ProcessHandle.current().descendants().count() > 0);
    etcd.close();
    network.close();
    Lab.AWAIT.until(
        () -> "these processes exit: " + ProcessHandle.current().descendants().toList(),
        Lab.TIMEOUT,
        () -> ProcessHandle.current().descendants().findAny().isEmpty());
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }
}

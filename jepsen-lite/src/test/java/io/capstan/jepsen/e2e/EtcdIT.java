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

  /** Serializable reads beside a node that is cut off must get staler than this. */
  private static final Duration STALE = Duration.ofSeconds(2);

  /** The deadline of requests to a node that cannot answer. */
  private static final Duration BRIEF = Duration.ofSeconds(2);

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
    try (Registers strongUse = new Registers(etcd, strong, ticker);
        Registers weakUse = new Registers(etcd, weak, ticker)) {
      for (int cut = 0; cut < CUTS; cut++) {
        isolateTheLeader(strongUse, weakUse);
      }
      strongUse.await(OK_MIN);
      weakUse.await(OK_MIN);
      strongUse.stop();
      weakUse.stop();
      Verdict strongly = judged(strong, strongUse.history());
      Verdict weakly = judged(weak, weakUse.history());
      assertEquals(Verdict.Kind.VALID, strongly.kind(), strongly::reason);
      assertEquals(Verdict.Kind.INVALID, weakly.kind(), weakly::reason);
      // A follower is always a little behind; so much only when it is cut off.
      Duration oldest = oldest(weakUse.history());
      measured("etcd serializable: a read was out of date by %d ms", oldest.toMillis());
      assertTrue(oldest.compareTo(STALE) > 0, oldest::toString);
      assertEquals(Duration.ZERO, oldest(strongUse.history()));
    }
    Lab.AWAIT.until(() -> "all nodes hold the same", Lab.LONGEST, etcd::isSettled);
  }

  /** Cuts until another leads and has served for a while, heals, and waits until all serve. */
  private void isolateTheLeader(Registers use, Registers weakUse) {
    String leader = awaitLeader("");
    List<String> others = ids().stream().filter(id -> !id.equals(leader)).toList();
    Set<Link> links = Link.around(leader, others);
    use.awaitMore(100);
    network.disturb(links, SILENCE);
    long cut = ticker.nanos();
    String next = awaitLeader(leader);
    long led = ticker.nanos();
    use.awaitMore(100);
    long served = ticker.nanos();
    Lab.AWAIT.until(() -> "a long cut", Lab.LONGEST, () -> ticker.nanos() - served > CUT.toNanos());
    weakUse.awaitMore(100);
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
        () -> "another leads than \"" + otherThan + "\"",
        Lab.LONGEST,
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

  /** By how much the oldest answer was out of date. */
  private static Duration oldest(History history) {
    return Staleness.of(history).quantile(1);
  }

  /** One after the other, since each leaves what the next one needs. */
  @Test
  void requestsAreServedAsWhatTheyAreAndNodesAreLostAndStartAloneAndAllEnd() {
    eachRequestIsServedAsWhatItIs();
    aPausedNodeLeavesWritesOpenAndAKilledOneRefusesThem();
    aNodeThatStartsAloneIsServingAsFarAsItCan();
    closingLeavesNoProcess();
  }

  private void eachRequestIsServedAsWhatItIs() {
    for (Lane lane : etcd.lanes()) {
      try (StoreClient client = api.client(lane, Lab.PATIENT, ticker)) {
        served(client, lane.name());
      }
    }
  }

  private static void served(StoreClient client, String key) {
    assertEquals(null, told(client, "read", key, null));
    told(client, "write", key, "größer");
    assertEquals("größer", told(client, "read", key, null));
    assertEquals("false", told(client, "cas", key, "[1 2]"));
    told(client, "write", key, "1");
    assertEquals(null, told(client, "cas", key, "[1 2]"));
    assertEquals("2", told(client, "read", key, null));
    assertEquals("44", told(client, "increment", key, "42"));
    told(client, "delete", key, null);
    assertEquals(null, told(client, "read", key, null));
    assertEquals("false", told(client, "cas", key, "[1 2]"));
    assertEquals("-1", told(client, "increment", key, "-1"));
    assertEquals(null, told(client, "cas", key, "[-1 nil]"));
    assertEquals(null, told(client, "append", key, "a"));
    assertEquals(null, told(client, "add", key, "b"));
    assertEquals("[a b]", told(client, "read", key, null));
  }

  private static @Nullable String told(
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
        Lab.LONGEST,
        () -> {
          replies.add(0, client.call(request));
          return replies.get(0).type() != Event.Type.FAIL;
        });
    assertEquals(Event.Type.OK, replies.get(0).type(), () -> request + ": " + replies.get(0));
    return replies.get(0);
  }

  private void aPausedNodeLeavesWritesOpenAndAKilledOneRefusesThem() {
    String leader = awaitLeader("");
    ServerProcess follower =
        etcd.nodes().stream().filter(node -> !node.id().equals(leader)).findFirst().orElseThrow();
    Request write = new Request("write", "k", "v", follower.id());
    Request read = new Request("read", "k", null, follower.id());
    try (StoreClient patient = api.client(lane("linearizable"), Lab.PATIENT, ticker);
        StoreClient client = api.client(lane("linearizable"), BRIEF, ticker)) {
      acknowledged(patient, write);
      follower.pause();
      assertEquals(Event.Type.INFO, client.call(write).type());
      assertEquals(Event.Type.FAIL, client.call(read).type());
      assertNotEquals(follower.id(), awaitLeader(""));
      follower.kill();
      assertEquals(Event.Type.FAIL, client.call(read).type()); // and finds the connection closed
      assertEquals(Event.Type.FAIL, client.call(write).type());
      follower.start();
      etcd.awaitServing(follower);
      assertEquals("v", acknowledged(patient, read).value());
    }
  }

  private void aNodeThatStartsAloneIsServingAsFarAsItCan() {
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
        () -> "none is left of " + ProcessHandle.current().descendants().toList(),
        Lab.LONGEST,
        () -> ProcessHandle.current().descendants().findAny().isEmpty());
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }
}

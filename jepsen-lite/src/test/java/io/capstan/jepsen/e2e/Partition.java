package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static io.capstan.v1.Level.LEVEL_BOUNDED;
import static io.capstan.v1.Level.LEVEL_EVENTUAL;
import static io.capstan.v1.Level.LEVEL_STRONG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.ListenableFuture;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A scenario that partitions one of three nodes, with a client on each side. Checks the requests
 * that each side serves, their receipts, and the data after healing.
 */
final class Partition {
  /** The minimum duration of a partition. */
  private static final int CUT_SECONDS = Integer.getInteger("capstan.cut.seconds", 0);

  /** The time without canaries after which a link counts as cut. */
  private static final long SILENCE_NANOS =
      TimeUnit.MILLISECONDS.toNanos(10 * FaultyNetwork.CANARY_MILLIS);

  private static final int WRITES = 20;
  private static final int READS_PER_WRITE = 20;
  private static final int ROWS = 200;
  private static final String REGISTER = "register";
  private static final Set<String> ALL = Set.of("n1", "n2", "n3");

  /** The expected refusals. Allowing others could hide a read that always fails. */
  private static final Set<Failure> REFUSALS = Set.of(Failure.NOT_LEADER, Failure.UNAVAILABLE);

  /**
   * The guaranteed time after healing within which replicas converge and all clients are served.
   */
  private static final Duration AGREEMENT_MAX = Duration.ofSeconds(60);

  private final String name;
  private final Map<String, String> rows;
  private final ProcessCluster cluster;
  private final FaultyNetwork network;
  private final CapstanClient everywhere;
  private final ServerProcess cutOff;
  private final Set<Link> links;
  private final Side alone;
  private final Side majority;
  private final boolean led;
  private final Map<Failure, Integer> refusals = new EnumMap<>(Failure.class);
  private long firstMissed;

  /**
   * Creates the scenario without running it.
   *
   * @param name the key prefix, which lets several scenarios share a cluster
   * @param rows the expected rows of the EVENTUAL keyspace, to which this scenario adds its own
   * @param everywhere a client that reaches every node despite the partition
   * @param alone the side of the isolated node
   * @param links the links to cut between that node and the others
   */
  Partition(
      String name,
      Map<String, String> rows,
      ProcessCluster cluster,
      FaultyNetwork network,
      CapstanClient everywhere,
      Side alone,
      Side majority,
      Set<Link> links) {
    this.name = name;
    this.rows = rows;
    this.cluster = cluster;
    this.network = network;
    this.everywhere = everywhere;
    this.alone = alone;
    this.majority = majority;
    this.links = links;
    this.cutOff = cluster.node(alone.nodes().iterator().next());
    this.led = cutOff.equals(Lab.leader(cluster, 0));
  }

  /**
   * Cuts the links, checks both sides, heals the links, and checks again.
   *
   * @param inboundCut true if the node's inbound links are cut, so that it receives no updates
   */
  void check(boolean inboundCut) throws InterruptedException {
    writeBefore();
    network.disturb(links, new Disturbance.Cut());
    long cut = System.nanoTime();
    CompletionStage<?> early = alone.putStrongAsync(key("early"), "alone", Side.SHORT_DEADLINE);
    CompletionStage<Long> served =
        majority
            .putStrongAsync(REGISTER, "there", Lab.TIMEOUT)
            .thenApply(done -> System.nanoTime());
    Lab.AWAIT.until(this::canaries, Lab.TIMEOUT, () -> isSilent(cut));
    Map<Link, Long> lastArrivals = lastArrivals();
    firstMissed = Lab.get(served);
    strongOnlyInTheMajority();
    // These requests block until their deadlines, so they run concurrently with the other checks.
    CompletableFuture<Map<String, Failure>> writesAlone =
        CompletableFuture.supplyAsync(() -> strongWritesAlone(early));
    CompletableFuture<Void> readAlone =
        CompletableFuture.runAsync(() -> alone.getStrongIsNotServed(REGISTER, Level.STRONG));
    eventualOnBothSides();
    readAlone.join();
    Map<String, Failure> unacknowledged = writesAlone.join();
    checkWeakReadsOnIsolatedNode(inboundCut);
    awaitAge(cut);
    assertEquals(lastArrivals, lastArrivals(), "a canary crossed a link that was cut");

    long agreed = heal();
    assertFinalState(unacknowledged);
    measured(
        "partition %s: STRONG served by the others %d ms after the cut; alone %d reads refused %s,"
            + " writes %s; all replicas agreed %d ms after the healing",
        links,
        millis(firstMissed - cut),
        WRITES * READS_PER_WRITE,
        refusals,
        unacknowledged,
        agreed);
  }

  private static void awaitAge(long cut) {
    Lab.AWAIT.until(
        () -> "the partition has lasted long enough",
        Lab.TIMEOUT.plusSeconds(CUT_SECONDS),
        () -> System.nanoTime() - cut >= TimeUnit.SECONDS.toNanos(CUT_SECONDS));
  }

  private void writeBefore() {
    // Opens sessions on both sides, so that no later write fails merely for lack of a session.
    for (Side side : List.of(alone, majority)) {
      Side before = new Side(ALL, side.client());
      before.putStrong(REGISTER, "before");
      put(before, REGISTER, "before", Quorum.ALL);
    }
    Lab.awaitAgreement(everywhere);
    try (NodeCalls node = NodeCalls.to(cluster, cutOff)) {
      // A replica has a staleness bound only once a read has needed one.
      Lab.AWAIT.until(() -> "the replica has a bound", Lab.TIMEOUT, () -> hasBound(node));
    }
  }

  private static boolean hasBound(NodeCalls node) {
    GetRequest.Builder read = strongRead().toBuilder();
    read.getHeaderBuilder().setLevel(LEVEL_EVENTUAL).setWantReceipt(true);
    return node.data().get(read.build()).getHeader().getReceipt().hasStalenessBoundMillis();
  }

  private String canaries() {
    return "canaries stop on the cut links: " + network.canaries();
  }

  /** Returns true once every link that was cut has been silent for a while. */
  private boolean isSilent(long cut) {
    long silentSince = System.nanoTime() - SILENCE_NANOS;
    Map<Link, Long> arrivals = lastArrivals();
    return cut - silentSince < 0
        && arrivals.keySet().equals(links)
        && arrivals.values().stream().allMatch(arrived -> arrived - silentSince < 0);
  }

  /** Returns when the last canary arrived on each link that was cut, in nanoseconds. */
  private Map<Link, Long> lastArrivals() {
    return network.canaries().entrySet().stream()
        .filter(canary -> links.contains(canary.getKey()))
        .collect(Collectors.toMap(Map.Entry::getKey, canary -> canary.getValue().arrivedNanos()));
  }

  /** Reads from the isolated node while the majority writes. */
  private void strongOnlyInTheMajority() throws InterruptedException {
    List<ListenableFuture<GetResponse>> reads = new ArrayList<>();
    try (NodeCalls node = NodeCalls.to(cluster, cutOff)) {
      for (int write = 1; write <= WRITES; write++) {
        for (int i = 0; i < READS_PER_WRITE; i++) {
          reads.add(node.dataAsync().get(strongRead()));
        }
        majority.putStrong(REGISTER, "during " + write);
        assertEquals(Optional.of("during " + write), majority.getStrong(REGISTER));
      }
      for (ListenableFuture<GetResponse> read : reads) {
        refusals.merge(refusal(read), 1, Integer::sum);
      }
    }
    assertTrue(REFUSALS.containsAll(refusals.keySet()), refusals::toString);
  }

  private Map<String, Failure> strongWritesAlone(CompletionStage<?> early) {
    Map<String, Failure> unacknowledged = new TreeMap<>();
    unacknowledged.put(key("early"), Side.notServed(Lab.failure(early)));
    unacknowledged.put(key("late"), alone.putStrongIsNotServed(key("late"), "alone"));
    return unacknowledged;
  }

  private void eventualOnBothSides() {
    put(alone, key("of both, first alone"), "1", Quorum.ONE);
    put(majority, key("of both, last alone"), "1", Quorum.ONE);
    CompletableFuture<Void> write =
        CompletableFuture.runAsync(
            () -> alone.putIsNotServed(key("of a majority"), "1", Quorum.MAJORITY));
    CompletableFuture<Void> read =
        CompletableFuture.runAsync(
            () -> alone.getIsNotServed(key("of both, first alone"), Quorum.MAJORITY));
    for (int row = 1; row <= ROWS; row++) {
      put(alone, key("alone " + row), "1", Quorum.ONE);
      put(majority, key("there " + row), "1", Quorum.ONE);
    }
    assertEquals(Optional.of("1"), alone.get(key("of both, first alone"), Quorum.ONE));
    assertEquals(Optional.of("1"), majority.get(key("of both, last alone"), Quorum.ONE));

    write.join();
    read.join();
    put(majority, key("of a majority"), "2", Quorum.MAJORITY);
    assertEquals(Optional.of("2"), majority.get(key("of a majority"), Quorum.MAJORITY));
    put(majority, key("of both, first alone"), "2", Quorum.ONE);
    put(alone, key("of both, last alone"), "2", Quorum.ONE);
  }

  private String key(String what) {
    return name + ": " + what;
  }

  private void put(Side side, String key, String value, Quorum quorum) {
    side.put(key, value, quorum);
    rows.put(key, value);
  }

  private void checkWeakReadsOnIsolatedNode(boolean inboundCut) {
    String here = alone.getStrong(REGISTER, Level.EVENTUAL).orElseThrow();
    assertTrue(!inboundCut || here.equals("before"), here);
    assertTrue(
        alone.getStrong(REGISTER, Level.SESSION).isPresent(), "a read of the session's own write");
    alone.client().session().merge(majority.client().session().token());
    if (inboundCut) {
      alone.getStrongIsNotServed(REGISTER, Level.SESSION);
    }
    checkBoundedReadsOnIsolatedNode(inboundCut);
  }

  private void checkBoundedReadsOnIsolatedNode(boolean inboundCut) {
    try (NodeCalls node = NodeCalls.to(cluster, cutOff)) {
      CapstanException passed =
          NodeCalls.refusal(() -> node.data().get(bounded(Duration.ofMillis(500))));
      assertEquals(Failure.BOUND_NOT_MET, passed.failure());
      if (inboundCut && !led) {
        long missed = millis(System.nanoTime() - firstMissed);
        GetResponse answer = node.data().get(bounded(Duration.ofHours(1)));
        long bound = answer.getHeader().getReceipt().getStalenessBoundMillis();
        assertTrue(bound >= missed, bound + " ms, but it lacks a write of " + missed + " ms ago");
      }
    }
  }

  private long heal() {
    network.heal();
    long healed = System.nanoTime();
    Lab.awaitAgreement(everywhere);
    Side back = new Side(ALL, alone.client());
    assertEquals(Optional.of("during " + WRITES), back.getStrong(REGISTER));
    back.putStrong(key("after"), "1");
    Duration agreed = Duration.ofNanos(System.nanoTime() - healed);
    assertTrue(agreed.compareTo(AGREEMENT_MAX) <= 0, agreed + " until all replicas agreed");
    return agreed.toMillis();
  }

  private void assertFinalState(Map<String, Failure> unacknowledged) {
    for (Side side : List.of(alone, majority)) {
      assertEquals(rows, side.rows(), () -> "in the rows of " + side.nodes());
    }
    unacknowledged.forEach((key, failure) -> {
      Optional<String> value = new Side(ALL, everywhere).getStrong(key);
      assertTrue(value.isEmpty() || !failure.definite(), key + " was refused");
    });
  }

  private static long millis(long nanos) {
    return Duration.ofNanos(nanos).toMillis();
  }

  private static GetRequest strongRead() {
    return NodeCalls.get("strong", REGISTER, LEVEL_STRONG);
  }

  private static GetRequest bounded(Duration bound) {
    GetRequest.Builder read = strongRead().toBuilder();
    read.getHeaderBuilder()
        .setLevel(LEVEL_BOUNDED)
        .setMaxStalenessMillis((int) bound.toMillis())
        .setWantReceipt(true);
    return read.build();
  }

  private static Failure refusal(ListenableFuture<GetResponse> read) throws InterruptedException {
    try {
      throw new AssertionError("served by a node that is cut off: " + read.get());
    } catch (ExecutionException e) {
      if (e.getCause() instanceof StatusRuntimeException refusal) {
        return GrpcErrors.fromStatus(refusal).failure();
      }
      throw new AssertionError(e);
    }
  }
}

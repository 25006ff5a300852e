package io.capstan.sim;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Stamper;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.HintKeeper;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.node.Substitutes;
import io.capstan.sim.environment.Coroutines;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.Quorum;
import io.capstan.v1.RequestContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes at n1 in eu, in three regions of three nodes with constant delays. */
class RegionTrafficTest {
  private static final long SEED = 5;
  private static final long SEED_WITH_GC = 4;
  private static final Duration LOCAL = Duration.ofMillis(20);
  private static final List<ByteString> KEYS =
      IntStream.iterate(0, n -> n + 1)
          .mapToObj(n -> ByteString.copyFromUtf8("row-" + n))
          .filter(key -> Token.sliceOf(key.toByteArray()) < 4)
          .limit(100)
          .toList();
  private static final Substitutes NO_ANTI_ENTROPY =
      new Substitutes() {
        @Override
        public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
          return List.of();
        }
      };
  private static final Substitutes NO_HINTS =
      new Substitutes() {
        @Override
        public HintKeeper hintKeeper(HintKeeper own) {
          return (node, key, row) -> {};
        }
      };

  private final List<Coroutines> tasks = new ArrayList<>();

  @AfterEach
  void close() {
    tasks.forEach(Coroutines::close);
  }

  @Test
  void singlePackedAndCrdtWritesCrossToEachRegionOnce() {
    Run run = new Run(SEED, NO_ANTI_ENTROPY);
    Put.Builder addition = Put.newBuilder().setKey(run.cluster.formation().crdt(2).row());
    addition
        .getCrdtBuilder()
        .getContributeBuilder()
        .setWriter(1)
        .setSequence(1)
        .setTotal(1)
        .setLeaseUntilMillis(run.cluster.wallMillis() + 10_000);

    run.put(0, Quorum.QUORUM_ALL, Duration.ofMillis(200)); // Every other put is packed.
    run.put(1, Quorum.QUORUM_ALL, Duration.ofMillis(200));
    run.write(addition, Quorum.QUORUM_ALL, Duration.ofMillis(200));

    assertEquals(3, run.crossingsTo("us"));
    assertEquals(3, run.crossingsTo("ap"));
  }

  @Test
  void aGetWhoseReplicasDisagreeCrossesOnceToReadAndOnceToWriteBack() {
    Run run = new Run(SEED, NO_ANTI_ENTROPY);
    run.put(0, Quorum.QUORUM_LOCAL_MAJORITY, LOCAL);
    run.cluster.network().disturb(1_000, 0);
    run.put(1, Quorum.QUORUM_ONE, LOCAL);
    run.cluster.network().disturb(0, 0);
    Operation.Builder get = Operation.newBuilder();
    get.getGetBuilder().setKey(KEYS.get(1));

    run.execute(get, Quorum.QUORUM_MAJORITY, Duration.ofMillis(160)); // This one is packed.
  }

  @Test
  void aDeadlineBelowTheRoundTripCausesNoHints() {
    Run run = new Run(SEED, NO_ANTI_ENTROPY);
    run.put(0, Quorum.QUORUM_LOCAL_MAJORITY, LOCAL);
    run.pass(3);

    assertEquals(1, run.crossingsTo("ap"));
    run.assertEverywhere(KEYS.subList(0, 1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"n7", "n8", "n9"})
  void aStalledNodeFailsNoWriteAndDelaysOnlyTheFirst(String node) {
    Run run = new Run(SEED, NO_ANTI_ENTROPY);
    run.cluster.node(node).pause(Duration.ofSeconds(5));

    run.put(0, Quorum.QUORUM_EACH_MAJORITY, Duration.ofSeconds(1));
    run.put(1, Quorum.QUORUM_EACH_MAJORITY, Duration.ofMillis(200));
    run.pass(8);

    run.assertEverywhere(KEYS.subList(0, 2));
  }

  @ParameterizedTest
  @ValueSource(strings = {"n7", "n8", "n9"})
  void aNodeThatDiesWhileTheWriteTravelsDoesNotFailIt(String node) {
    Run run = new Run(SEED, NO_ANTI_ENTROPY);
    run.cluster.events().after(LOCAL.toNanos(), run.cluster.node(node)::kill);

    run.put(0, Quorum.QUORUM_EACH_MAJORITY, Duration.ofSeconds(1));
  }

  @Test
  void aCutLeavesOneHintPerWriteWhichCrossesOnce() {
    Run run = new Run(SEED, NO_ANTI_ENTROPY);
    run.writeDuringCut();
    assertEquals(Map.of("region ap", 100L), run.cluster.node("n1").hints());
    assertTrue(run.lag("ap").toSeconds() >= 5);
    assertEquals(Duration.ZERO, run.lag("us"));

    run.heal(2);

    assertEquals(KEYS.size(), run.crossingsTo("ap"));
    assertEquals(Duration.ZERO, run.lag("ap"));
    run.assertEverywhere(KEYS);
  }

  @Test
  void aNodeThatMissesItsRegionsHintsGetsItsOwn() {
    Run run = new Run(SEED, NO_ANTI_ENTROPY);
    run.writeDuringCut();
    run.cluster.node("n8").kill();

    run.heal(2);
    assertEquals(Map.of("n8", 100L), run.cluster.node("n1").hints());
    run.cluster.node("n8").start(false);
    run.pass(2);

    run.assertEverywhere(KEYS);
  }

  @Test
  void withoutHintsRowsOlderThanTheRetentionCrossAboutOnceAfterACut() {
    Run run = new Run(SEED_WITH_GC, NO_HINTS);
    run.pass(40);
    long cutMillis = run.cluster.wallMillis();
    run.writeDuringCut();
    run.pass(60);
    assertTrue(run.cutoff() > 0 && run.cutoff() < cutMillis);

    run.heal(20);

    run.assertEverywhere(KEYS);
    assertTrue(run.crossingsTo("ap") <= 3 * KEYS.size() / 2, run.crossingsTo("ap") + " crossings");
  }

  @Test
  void anExpiredHintCountsAsLagUntilTheRepair() {
    Run run = new Run(SEED, Substitutes.NONE);
    run.cluster.network().cut(Regions.endpointsIn("ap"));
    run.write(
        Put.newBuilder().setKey(KEYS.get(0)).setTtlMillis(100),
        Quorum.QUORUM_LOCAL_MAJORITY,
        LOCAL);
    run.pass(8);
    assertEquals(Map.of(), run.cluster.node("n1").hints());
    assertTrue(run.lag("ap").toSeconds() >= 5);

    run.heal(30);

    assertEquals(Duration.ZERO, run.lag("ap"));
    run.assertEverywhere(KEYS.subList(0, 1));
  }

  @Test
  void aRegionThatIsRetiredDuringACutLeavesNoHintsOrLag() {
    Run run = new Run(SEED, NO_ANTI_ENTROPY);
    run.writeDuringCut();
    var retired = run.cluster.metadata().state().metadata().toBuilder();
    for (var slice : retired.getSlicesBuilderList()) {
      slice.clearReplicas().addAllReplicas(List.of("n1", "n2", "n3", "n4", "n5", "n6"));
    }

    run.cluster.node("n1").know(retired.setEpoch(retired.getEpoch() + 1).build());
    run.pass(3);

    assertEquals(Map.of(), run.cluster.node("n1").hints());
    assertEquals(Duration.ZERO, run.lag("ap"));
  }

  @Test
  void aNodeThatRestartsInsideACutServesLocalWrites() {
    Run run = new Run(SEED, Substitutes.NONE);
    run.cluster.network().cut(Regions.endpointsIn("eu"));
    run.cluster.node("n1").restart();
    run.pass(3);

    run.put(0, Quorum.QUORUM_LOCAL_MAJORITY, LOCAL);
  }

  private final class Run {
    final SimulatedCluster cluster;
    private final Stamper stamper = new Stamper(Randoms.seeded(1));
    private final List<SimulatedNode> nodes;

    Run(long seed, Substitutes substitutes) {
      cluster = new SimulatedCluster(new Plan(seed, 9, 0, 2, 0, List.of(), 0, true), substitutes);
      tasks.add(cluster.events().useCoroutines());
      cluster.network().steady(Duration.ofMillis(1));
      cluster.network().disturb(0, 0);
      nodes = cluster.formation().nodes().stream().map(cluster::node).toList();
      nodes.forEach(node -> node.start(false));
      pass(2);
    }

    void pass(int seconds) {
      runUntil(cluster.events().nowNanos() + Duration.ofSeconds(seconds).toNanos(), () -> false);
    }

    private void runUntil(long nanos, BooleanSupplier isDone) {
      cluster.events().runWhile(() -> !isDone.getAsBoolean(), nanos);
    }

    void put(int key, Quorum quorum, Duration timeout) {
      write(Put.newBuilder().setKey(KEYS.get(key)), quorum, timeout);
    }

    void write(Put.Builder put, Quorum quorum, Duration timeout) {
      execute(Operation.newBuilder().setPut(put), quorum, timeout);
    }

    /** Requires a request to succeed within a simulated time. */
    void execute(Operation.Builder operation, Quorum quorum, Duration timeout) {
      OperationHeader header =
          OperationHeader.newBuilder()
              .setKeyspace(
                  operation.getPut().hasCrdt()
                      ? cluster.formation().crdtKeyspace().getName()
                      : Formation.KEYSPACE)
              .setQuorum(quorum)
              .setRegion("eu")
              .setStamp(ByteString.copyFrom(stamper.next(cluster.wallMillis()).toBytes()))
              .build();
      long deadline = cluster.events().nowNanos() + timeout.toNanos();
      List<String> errors = new ArrayList<>();
      cluster
          .node("n1")
          .execute(
              new OperationRequest(
                  RequestContext.getDefaultInstance(), header, operation.build(), "", deadline),
              response -> errors.add(response.outcome().getError().getMessage()));
      runUntil(deadline, () -> !errors.isEmpty());
      assertEquals(List.of(""), errors);
    }

    /** Writes all keys while the links to ap are silent but not yet known to be down. */
    void writeDuringCut() {
      cluster.network().cut(Regions.endpointsIn("ap"));
      IntStream.range(0, KEYS.size()).forEach(key -> put(key, Quorum.QUORUM_LOCAL_MAJORITY, LOCAL));
      pass(10);
    }

    void heal(int seconds) {
      nodes.forEach(node -> node.writesSent().clear());
      cluster.network().cut(Set.of());
      pass(seconds);
    }

    int crossingsTo(String region) {
      Set<String> inside = Regions.endpointsIn(region);
      return nodes.stream()
          .filter(node -> !inside.contains(node.id()))
          .flatMap(node -> node.writesSent().entrySet().stream())
          .filter(sent -> inside.contains(sent.getKey()))
          .mapToInt(Map.Entry::getValue)
          .sum();
    }

    Duration lag(String region) {
      return requireNonNull(cluster.node("n1").regionLag().get(region));
    }

    long cutoff() {
      return cluster.metadata().purgedMillis(0);
    }

    void assertEverywhere(List<ByteString> keys) {
      int keyspace = cluster.formation().keyspace().getIncarnation();
      for (SimulatedNode node : nodes) {
        keys.forEach(key ->
            assertNotNull(node.disk().get(ReplicaKey.of(keyspace, key).toBytes()), node.id()));
      }
    }
  }
}

package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.Keyspaces;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests EVENTUAL keyspaces on real processes that are killed, paused and restarted. */
@Order(SharedCluster.CLASS_ORDER)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("consistency")
class EventualIT {
  private static final int ROWS = 20_000;
  private static final int IN_FLIGHT = 128;

  @RegisterExtension final Lab lab = new Lab();

  private ProcessCluster cluster;

  @BeforeEach
  void start() {
    cluster = lab.sharedCluster();
  }

  /** Creates an EVENTUAL keyspace for one test, and returns its name. */
  private String keyspace(String name) {
    Lab.createKeyspace(cluster, name, Mode.MODE_EVENTUAL);
    return name;
  }

  @Test
  void aKilledNodeCatchesUpAndAllReplicasConverge() {
    String keyspace = keyspace("missed");
    CapstanClient client = lab.client(cluster.addresses());
    AsyncKeyspace rows = client.keyspaceAsync(keyspace);
    ServerProcess victim = cluster.node("n2");
    Map<String, String> written = new TreeMap<>();
    long began = System.nanoTime();
    write(rows, written, 0, ROWS / 2);
    victim.kill();
    int notServed = write(rows, written, ROWS / 2, ROWS);
    long ended = System.nanoTime();
    assertLargeSessionReadsWithNodeDown(client, keyspace, written);
    victim.start();
    cluster.awaitReady();
    long back = System.nanoTime();
    Lab.awaitAgreement(client);
    long agreed = System.nanoTime();

    for (ServerProcess node : cluster.nodes()) {
      CapstanClient through =
          lab.client(Lab.clientBuilder().seeds(node.address()).prefer(node.id()));
      List<String> seen =
          Rows.values(
              Rows.pages(
                  through
                      .keyspaceAsync(keyspace)
                      .with(RequestOptions.DEFAULT.withLevel(Level.EVENTUAL))));
      assertEquals(
          written.values().stream().sorted().toList(),
          seen.stream().sorted().toList(),
          "through " + node.id());
    }
    measured(
        "EVENTUAL: %d rows in %d ms, one of three nodes killed half-way, %d tried again;"
            + " all replicas agreed %d ms after it was back",
        ROWS,
        TimeUnit.NANOSECONDS.toMillis(ended - began),
        notServed,
        TimeUnit.NANOSECONDS.toMillis(agreed - back));
  }

  private static void assertLargeSessionReadsWithNodeDown(
      CapstanClient client, String keyspace, Map<String, String> written) {
    Keyspace rows = client.keyspace(keyspace);
    List<String> keys = List.copyOf(written.keySet());
    for (int i = 0; i < keys.size(); i += 20) {
      assertEquals(Optional.ofNullable(written.get(keys.get(i))), value(rows, keys.get(i)));
    }
    assertEquals(Optional.empty(), value(rows, "never written"));
    assertEquals(
        written.values().stream().sorted().toList(),
        Rows.values(Rows.pages(rows.async())).stream().sorted().toList());
    int bytes = client.session().token().toBytes().length;
    assertTrue(bytes < 500, () -> bytes + " bytes are too many for a cookie");
  }

  /** Uses more keys than a client keeps stamps for. */
  @Test
  void aSessionAtQuorumOneIsServedWhileANodeIsDown() {
    String keyspace = keyspace("session-at-one");
    Keyspace rows =
        lab.client(cluster.addresses())
            .keyspace(keyspace)
            .with(RequestOptions.DEFAULT.withQuorum(Quorum.ONE).withLevel(Level.SESSION));
    cluster.node("n3").kill();
    assertEquals(Optional.empty(), value(rows, "never written"));
    Map<String, String> written = new TreeMap<>();
    write(rows.async(), written, ROWS, ROWS + 12_000);

    List<String> keys = List.copyOf(written.keySet());
    for (int i = 0; i < keys.size(); i += 50) {
      assertEquals(Optional.ofNullable(written.get(keys.get(i))), value(rows, keys.get(i)));
    }
    assertEquals(Optional.empty(), value(rows, "never written"));
  }

  /** Writes the rows, retries each failed write, and returns the number of retries. */
  private static int write(AsyncKeyspace rows, Map<String, String> written, int from, int to) {
    Semaphore room = new Semaphore(IN_FLIGHT);
    List<CompletionStage<Boolean>> all = new ArrayList<>();
    for (int i = from; i < to; i++) {
      String key = "key-%06d".formatted(i);
      written.put(key, "value-" + i);
      room.acquireUninterruptibly();
      all.add(
          rows.put(key.getBytes(UTF_8), ("value-" + i).getBytes(UTF_8))
              .handle((done, failure) -> {
                room.release();
                return failure == null;
              }));
    }
    int again = 0;
    for (int i = from; i < to; i++) {
      if (!Lab.get(all.get(i - from))) {
        again++;
        String key = "key-%06d".formatted(i);
        Lab.get(rows.put(key.getBytes(UTF_8), ("value-" + i).getBytes(UTF_8)));
      }
    }
    return again;
  }

  @Test
  void registersAreLinearizableThroughAnyNodeWhileAMajorityIsUp() {
    CapstanClient client = lab.client(cluster.addresses());
    KeyspaceOptions defaults = KeyspaceOptions.getDefaultInstance();
    Keyspaces.ensure(
        client, "registers", () -> client.admin().createRegisterKeyspace("registers", defaults));
    Keyspace first = registers("n1");
    Keyspace second = registers("n2");
    first.put(bytes("k"), bytes("before"));
    cluster.node("n3").kill();
    for (int i = 0; i < 50; i++) {
      Keyspace writer = i % 2 == 0 ? first : second;
      Keyspace reader = i % 2 == 0 ? second : first;
      assertFalse(writer.put(bytes("k"), bytes("value-" + i)).value().superseded());
      var read = reader.get(bytes("k"));
      assertEquals("value-" + i, new String(read.value().orElseThrow().bytes(), UTF_8));
      assertEquals(
          io.capstan.v1.Level.LEVEL_STRONG, read.receipt().orElseThrow().served().getLevelGiven());
    }
    cluster.node("n2").kill();
    Keyspace brief = first.with(first.async().options().withDeadline(Duration.ofSeconds(5)));
    assertRefusedOrUnknown(() -> brief.get(bytes("k")));
    cluster.node("n2").start();
    cluster.node("n3").start();
    cluster.awaitReady();
    assertEquals(Optional.of("value-49"), value(registers("n3"), "k"));
  }

  private Keyspace registers(String node) {
    return lab.client(Lab.clientBuilder().seeds(cluster.addresses()).prefer(node))
        .keyspace("registers")
        .with(RequestOptions.DEFAULT.withLevel(Level.STRONG).withReceipt(true));
  }

  @Test
  void aLoneReplicaServesQuorumOneButNotMajority() {
    String keyspace = keyspace("minority");
    CapstanClient client = lab.client(Lab.clientBuilder().seeds(cluster.addresses()).prefer("n1"));
    Keyspace eventual = client.keyspace(keyspace);
    Keyspace one =
        eventual.with(
            RequestOptions.DEFAULT
                .withQuorum(Quorum.ONE)
                .withLevel(Level.EVENTUAL)
                .withReceipt(true));
    eventual.put(bytes("before"), bytes("1"));
    cluster.node("n2").pause();
    cluster.node("n3").pause();

    var written = one.put(bytes("during"), bytes("2"));
    assertEquals("n1", written.receipt().orElseThrow().served().getServedBy());
    assertEquals(List.of("n1"), written.receipt().orElseThrow().served().getReplicasList());
    assertEquals(Optional.of("2"), value(one, "during"));
    Keyspace brief = eventual.with(RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(3)));
    CompletableFuture<Void> majority =
        CompletableFuture.runAsync(
            () -> assertRefusedOrUnknown(() -> brief.put(bytes("majority"), bytes("3"))));
    Keyspace strong =
        client.keyspace("strong").with(RequestOptions.DEFAULT.withDeadline(Duration.ofSeconds(3)));
    assertRefusedOrUnknown(() -> strong.put(bytes(keyspace), bytes("v")));
    majority.join();

    cluster.node("n2").resume();
    cluster.node("n3").resume();
    long healed = System.nanoTime();
    cluster.awaitReady();
    Lab.awaitAgreement(client);
    measured(
        "EVENTUAL: two of three nodes stood still; ONE served, a majority and STRONG did not; all"
            + " replicas agreed %d ms after they went on",
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - healed));
    for (ServerProcess node : cluster.nodes()) {
      Keyspace through =
          lab.client(Lab.clientBuilder().seeds(node.address()).prefer(node.id()))
              .keyspace(keyspace)
              .with(RequestOptions.DEFAULT.withQuorum(Quorum.ONE).withLevel(Level.EVENTUAL));
      assertEquals(Optional.of("2"), value(through, "during"), node.id());
    }
  }

  @Test
  void aWriteIsSupersededUntilItsClientHasReadTheLaterStamp() {
    String keyspace = keyspace("stamps");
    // Both clocks are frozen so that a slow first request cannot consume the offset.
    Instant now = Instant.now();
    Keyspace ahead = eventual(Lab.clientBuilder().clock(() -> now.plusSeconds(4)), keyspace);
    Keyspace right = eventual(Lab.clientBuilder().clock(() -> now), keyspace);

    assertFalse(ahead.put(bytes("k"), bytes("ahead")).value().superseded());
    assertTrue(right.put(bytes("k"), bytes("behind")).value().superseded());
    assertTrue(right.delete(bytes("k")).value().superseded());
    assertEquals(Optional.of("ahead"), value(right, "k"));
    assertFalse(right.put(bytes("k"), bytes("later")).value().superseded());
    assertEquals(Optional.of("later"), value(ahead, "k"));
  }

  private Keyspace eventual(CapstanClient.Builder client, String keyspace) {
    return lab.client(client.seeds(cluster.addresses())).keyspace(keyspace);
  }

  private static void assertRefusedOrUnknown(Runnable write) {
    try {
      write.run();
    } catch (CapstanException e) {
      assertTrue(
          List.of(Failure.UNAVAILABLE, Failure.OUTCOME_UNKNOWN, Failure.DEADLINE_EXCEEDED)
              .contains(e.failure()),
          e::toString);
      return;
    }
    throw new AssertionError("was served by a minority");
  }

  private static Optional<String> value(Keyspace keyspace, String key) {
    return keyspace.get(bytes(key)).value().map(value -> new String(value.bytes(), UTF_8));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}

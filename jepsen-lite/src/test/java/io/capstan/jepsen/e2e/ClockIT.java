package io.capstan.jepsen.e2e;

import static io.capstan.jepsen.e2e.Lab.AWAIT;
import static io.capstan.jepsen.e2e.Lab.TIMEOUT;
import static io.capstan.jepsen.e2e.Lab.measured;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.faults.OffsetClock;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Stamper;
import io.capstan.runtime.Threads;
import io.capstan.v1.PutRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Steps the wall clock of the STRONG shard's leader by 10 s in each direction and back, while
 * writers use all nodes and keyspaces of both modes.
 */
@Tag("slow")
@Tag("consistency")
class ClockIT {
  private static final String CLOCK_FILE = "clock";
  private static final Duration SKEW = Duration.ofSeconds(10);
  private static final int STEPS_PER_PHASE = 60;
  private static final Set<Failure> TRANSIENT =
      Set.of(Failure.UNAVAILABLE, Failure.OUTCOME_UNKNOWN, Failure.DEADLINE_EXCEEDED);

  @RegisterExtension final Lab lab = new Lab();

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<RoamingWriter> writers = new ArrayList<>();
  private final List<CompletableFuture<Void>> running = new ArrayList<>();
  private ProcessCluster cluster;
  private CapstanClient client;
  private ServerProcess skewed;
  private ServerProcess healthy;

  @BeforeEach
  void start() {
    cluster = lab.cluster(3, Map.of("faults", "clock=" + CLOCK_FILE));
    skewed = Lab.leader(cluster, 0);
    healthy = cluster.othersThan(skewed.id()).get(0);
    client = lab.client(cluster.addresses());
  }

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void writesUnderClockSkewAreRefusedOrOrderedAndNeverLost() throws IOException {
    checkWritesUnderSkewInBothDirections();
    checkStartupWithSkewedClockRefusesWrites();
  }

  private void checkWritesUnderSkewInBothDirections() throws IOException {
    beginToWrite();
    awaitSteps();
    jump(SKEW);
    awaitSteps();
    assertOnlySkewedNodeRefusesWrites(SKEW);
    assertSkewedNodeRefusesTtlReads();
    var unused = strong().put(bytes("lasting"), bytes("v"), Duration.ofMinutes(10));
    unused = strong().put(bytes("expired"), bytes("v"), Duration.ofSeconds(1));
    awaitNoStrongRow("expired");
    jump(Duration.ZERO);
    assertAccepted(skewed, put("single"));
    awaitSteps();
    jump(SKEW.negated());
    awaitSteps();
    assertOnlySkewedNodeRefusesWrites(SKEW.negated());
    assertSkewedNodeRefusesTtlReads();
    jump(Duration.ZERO);
    awaitSteps();
    endWriting();
    assertEveryNodeHasAcknowledgedWrites();
    assertTrue(strong().get(bytes("expired")).value().isEmpty());
    assertTrue(strong().get(bytes("lasting")).value().isPresent());
  }

  private void checkStartupWithSkewedClockRefusesWrites() throws IOException {
    skewed.kill();
    OffsetClock.set(skewed.plan().directory().resolve(CLOCK_FILE), SKEW);
    skewed.start();
    List<Optional<Failure>> answers = new ArrayList<>();
    AWAIT.until(
        () -> "the skewed node refuses with CLOCK_SKEW: " + answers,
        TIMEOUT,
        () -> {
          answers.add(refusal(skewed, put("early")));
          return answers.contains(Optional.of(Failure.CLOCK_SKEW));
        });
    assertFalse(answers.contains(Optional.<Failure>empty()), answers::toString);
    cluster.awaitReady();
    assertAccepted(healthy, put("early"));
    awaitSkew(SKEW);
    jump(Duration.ZERO);
    assertAccepted(skewed, put("early"));
  }

  // The clock.

  private void jump(Duration to) throws IOException {
    OffsetClock.set(skewed.plan().directory().resolve(CLOCK_FILE), to);
    long millis = awaitSkew(to).toMillis();
    measured(
        "clock of %s set %d ms off: its metric shows it after %d ms; the others' show %d and %d ms",
        skewed.id(),
        to.toMillis(),
        millis,
        skewMillis(cluster.othersThan(skewed.id()).get(0)),
        skewMillis(cluster.othersThan(skewed.id()).get(1)));
  }

  /** Waits until the skew metric shows the offset on the skewed node, and none on the others. */
  private Duration awaitSkew(Duration of) {
    return AWAIT.until(
        () -> "only %s is %s off".formatted(skewed.id(), of),
        TIMEOUT,
        () ->
            cluster.nodes().stream()
                .allMatch(node ->
                    Math.abs(skewMillis(node) - (node.equals(skewed) ? of.toMillis() : 0)) < 1000));
  }

  private long skewMillis(ServerProcess node) {
    URI uri = URI.create("http://127.0.0.1:" + node.plan().ports().admin() + "/metrics");
    try {
      String page = http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
      String line =
          page.lines()
              .filter(each -> each.startsWith("capstan_clock_skew_millis "))
              .findFirst()
              .orElseThrow();
      return (long) Double.parseDouble(line.substring(line.indexOf(' ')));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  // Single requests.

  private static PutRequest put(String key) {
    return NodeCalls.put("eventual", key, "v");
  }

  /** Returns the stamp of a client whose clock has the given offset. */
  private static ByteString stamp(Duration off) {
    Stamper stamper = new Stamper(Randoms.system());
    long millis = Clocks.system().millis() + off.toMillis();
    return ByteString.copyFrom(stamper.next(millis).toBytes());
  }

  /** Sends the put and returns its failure, or empty if it succeeded. */
  private Optional<Failure> refusal(ServerProcess node, PutRequest put) {
    try (NodeCalls calls = NodeCalls.to(cluster, node)) {
      var unused = calls.data().put(put);
      return Optional.empty();
    } catch (StatusRuntimeException e) {
      return Optional.of(GrpcErrors.fromStatus(e).failure());
    }
  }

  /**
   * Repeats a write while it fails for lack of time or of a quorum. Other refusals fail the test.
   */
  private void assertAccepted(ServerProcess node, PutRequest put) {
    AWAIT.until(
        () -> node.id() + " accepts a write",
        TIMEOUT,
        () -> {
          Optional<Failure> refusal = refusal(node, put);
          assertTrue(refusal.stream().allMatch(TRANSIENT::contains), refusal::toString);
          return refusal.isEmpty();
        });
  }

  private void assertOnlySkewedNodeRefusesWrites(Duration off) {
    Optional<Failure> skew = Optional.of(Failure.CLOCK_SKEW);
    PutRequest.Builder put = put("single").toBuilder();
    assertEquals(skew, refusal(skewed, put.build()));
    assertAccepted(healthy, put.build());
    // This client has the same skew as the node.
    put.getHeaderBuilder().setStamp(stamp(off));
    assertEquals(skew, refusal(skewed, put.build()));
    // A client with a correct clock fails over to another node.
    Keyspace rows =
        through(skewed).keyspace("eventual").with(RequestOptions.DEFAULT.withReceipt(true));
    var receipt = rows.put(bytes("single"), bytes("v")).receipt().orElseThrow();
    assertNotEquals(skewed.id(), receipt.served().getServedBy());
    assertEquals("v", Endpoints.unstamped(calls(skewed)).get("single").orElseThrow());
  }

  /** The skewed node must not use its own clock to decide whether a row has expired. */
  private void assertSkewedNodeRefusesTtlReads() {
    PutRequest.Builder put = put("brief").toBuilder();
    put.getPutBuilder().setTtlMillis(SKEW.toMillis() / 2);
    assertAccepted(healthy, put.build());
    CapstanException refusal =
        assertThrows(CapstanException.class, () -> Endpoints.unstamped(calls(skewed)).get("brief"));
    assertEquals(Failure.CLOCK_SKEW, refusal.failure());
  }

  // Rows of the STRONG keyspace.

  private Keyspace strong() {
    return client.keyspace("strong").with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
  }

  private void awaitNoStrongRow(String key) {
    AWAIT.until(
        () -> key + " has expired", TIMEOUT, () -> strong().get(bytes(key)).value().isEmpty());
  }

  // Writers.

  private CapstanClient through(ServerProcess node) {
    return lab.client(Lab.clientBuilder().seeds(cluster.addresses()).prefer(node.id()));
  }

  private NodeCalls calls(ServerProcess node) {
    return lab.closing(NodeCalls.to(cluster, node));
  }

  private void beginToWrite() {
    List<CapstanClient> clients = cluster.nodes().stream().map(this::through).toList();
    List<List<RoamingWriter.Endpoint>> endpoints =
        List.of(
            cluster.nodes().stream().map(node -> Endpoints.unstamped(calls(node))).toList(),
            cluster.nodes().stream().map(node -> Endpoints.unstamped(calls(node))).toList(),
            clients.stream()
                .map(to -> Endpoints.client(to.keyspace("eventual"), Level.SESSION))
                .toList(),
            clients.stream()
                .map(to -> Endpoints.client(to.keyspace("strong"), Level.STRONG))
                .toList());
    ExecutorService threads = Threads.fixed("writer", endpoints.size());
    lab.closing(threads::shutdownNow);
    for (int i = 0; i < endpoints.size(); i++) {
      RoamingWriter writer = new RoamingWriter("w" + i, endpoints.get(i), i);
      writers.add(writer);
      running.add(CompletableFuture.runAsync(writer, threads));
    }
  }

  /** Waits until each writer has {@link #STEPS_PER_PHASE} more acknowledged writes. */
  private void awaitSteps() {
    Map<RoamingWriter, Integer> before =
        writers.stream().collect(toMap(writer -> writer, RoamingWriter::acknowledged));
    AWAIT.until(
        () -> "the writers make progress: " + writers,
        TIMEOUT,
        () -> {
          running.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
          return before.entrySet().stream()
              .allMatch(each -> each.getKey().acknowledged() - each.getValue() >= STEPS_PER_PHASE);
        });
  }

  private void endWriting() {
    writers.forEach(RoamingWriter::end);
    running.forEach(Lab::get);
    measured("clock: %s", writers);
  }

  private void assertEveryNodeHasAcknowledgedWrites() {
    for (ServerProcess node : cluster.nodes()) {
      RoamingWriter.Endpoint eventual = Endpoints.unstamped(calls(node));
      for (RoamingWriter writer : writers.subList(0, 3)) {
        writer
            .expected()
            .forEach((key, value) -> assertEquals(value, eventual.get(key), node.id() + key));
      }
    }
    RoamingWriter.Endpoint strong = Endpoints.client(strong(), Level.STRONG);
    writers.get(3).expected().forEach((key, value) -> assertEquals(value, strong.get(key), key));
    Lab.awaitAgreement(client);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}

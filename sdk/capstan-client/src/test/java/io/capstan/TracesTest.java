package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.Collector.Seen;
import io.capstan.observe.OpenTelemetryListener;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the spans of a request, from the client to the replicas. */
class TracesTest {
  private static Collector collector;
  private static ThreeNodes cluster;

  private final InMemorySpanExporter spans = InMemorySpanExporter.create();

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    collector = new Collector();
    cluster = ThreeNodes.serving(directory, "--trace-endpoint=" + collector.endpoint());
  }

  @AfterAll
  static void stop() {
    cluster.close();
    collector.close();
  }

  private Capstan client() {
    SdkTracerProvider tracers =
        SdkTracerProvider.builder().addSpanProcessor(SimpleSpanProcessor.create(spans)).build();
    Capstan client =
        Capstan.builder()
            .seeds(cluster.addresses().toArray(String[]::new))
            .deadline(Duration.ofSeconds(30))
            .listener(
                new OpenTelemetryListener(
                    OpenTelemetrySdk.builder().setTracerProvider(tracers).build()))
            .build();
    client.connect(Duration.ofSeconds(30));
    return client;
  }

  /** The only span of the client. */
  private SpanContext request() {
    List<SpanData> finished = spans.getFinishedSpanItems();
    assertEquals(1, finished.size());
    return finished.get(0).getSpanContext();
  }

  private static List<Seen> awaitUnder(String span, int count) {
    Await.until(count + " spans under " + span, () -> collector.under(span).size() >= count);
    return collector.under(span);
  }

  private static Set<String> nodes(List<Seen> spans) {
    return spans.stream().map(Seen::node).collect(Collectors.toSet());
  }

  @Test
  void aPutAtMajorityShowsTheClientTheCoordinatorAndThreeReplicas() {
    try (Capstan client = client()) {
      client.keyspace("eventual").waitingFor(Quorum.MAJORITY).put("cart-of-eve", "a-secret");
    }
    SpanContext request = request();
    List<Seen> coordinators = awaitUnder(request.getSpanId(), 1);
    assertEquals(1, coordinators.size());
    Seen coordinator = coordinators.get(0);
    assertEquals("put eventual", coordinator.span().getName());
    assertEquals(SpanKind.SPAN_KIND_SERVER, coordinator.span().getKind());
    assertEquals("majority", coordinator.attribute("capstan.quorum.asked"));
    assertEquals("2", coordinator.attribute("capstan.replicas.needed"));

    List<Seen> replicaCalls = awaitUnder(coordinator.id(), 3);
    assertEquals(
        Set.of("store n1", "store n2", "store n3"),
        replicaCalls.stream().map(each -> each.span().getName()).collect(Collectors.toSet()));
    assertEquals(Set.of(coordinator.node()), nodes(replicaCalls));
    for (Seen replicaCall : replicaCalls) {
      List<Seen> answers = awaitUnder(replicaCall.id(), 1);
      assertEquals(Set.of(replicaCall.attribute("capstan.replica")), nodes(answers));
      assertEquals(SpanKind.SPAN_KIND_SERVER, answers.get(0).span().getKind());
      assertEquals(request.getTraceId(), answers.get(0).trace());
    }
    for (Seen seen : collector.all()) {
      String text = seen.span().toString();
      assertTrue(!text.contains("cart-of-eve") && !text.contains("a-secret"), text);
    }
  }

  @Test
  void aPutToAStrongKeyspaceShowsTheLeadersCommit() {
    try (Capstan client = client()) {
      client.keyspace("strong").put("k", "v");
    }
    Seen leader = awaitUnder(request().getSpanId(), 1).get(0);
    assertEquals("put strong", leader.span().getName());
    assertEquals("0", leader.attribute("capstan.shard"));
    Seen commit = awaitUnder(leader.id(), 1).get(0);
    assertEquals("commit", commit.span().getName());
    assertTrue(commit.span().getEndTimeUnixNano() > commit.span().getStartTimeUnixNano());
  }

  @Test
  void theSpanOfARefusalHasItsErrorType() {
    try (Capstan client = client()) {
      var eventual = client.keyspace("eventual");
      assertThrows(RefusedException.class, () -> eventual.increment("k", 1));
    }
    Seen refused = awaitUnder(request().getSpanId(), 1).get(0);
    assertEquals("OPERATION_UNSUPPORTED", refused.attribute("error.type"));
  }
}

package io.capstan.server.frontend.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.SliceRanges;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ClusterEvent;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HintStatus;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.RegionLink;
import io.capstan.v1.RequestSample;
import io.capstan.v1.RequestTotals;
import io.capstan.v1.RequestsWithin;
import io.capstan.v1.ResourceSample;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.ShardUsage;
import io.capstan.v1.Slice;
import io.capstan.v1.SlowRequest;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ConsoleApiTest {
  private static final String MARKUP = "</script><img src=x onerror=\"alert(1)\">";
  private static final ClusterState THREE =
      new ClusterState(
          ClusterMetadata.newBuilder()
              .setClusterId("demo")
              .setEpoch(7)
              .addNodes(node("n1").setZone(MARKUP))
              .addNodes(node("n2"))
              .addNodes(node("n3"))
              .addShards(Shard.newBuilder().addAllReplicas(List.of("n1", "n2", "n3")))
              .addSlices(
                  Slice.newBuilder()
                      .addAllReplicas(List.of("n1", "n2"))
                      .addAllPlannedReplicas(List.of("n3", "n2")))
              .setMetadataGroup(Shard.newBuilder().addReplicas("n1"))
              .build());

  private final Map<String, GetNodeStatusResponse.Builder> nodes = new HashMap<>();
  private final List<String> asked = new ArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private ClusterState state = THREE;
  private final ConsoleApi api =
      new ConsoleApi(
          "n1",
          () -> state,
          this::ask,
          Runnable::run,
          nanos::get,
          InstantSource.fixed(Instant.EPOCH));

  ConsoleApiTest() {
    nodes.put("n1", ready().addShards(shard("n2", 5, 90, 90)).setMetadata(shard("n1", 1, 3, 3)));
    nodes.put("n2", ready().addShards(shard("n2", 5, 100, 100)));
    nodes.put("n3", ready().addShards(shard("", 4, 80, 80)));
  }

  @Test
  void aKeyspaceOverItsLimitIsAnAlarm() {
    var metadata = THREE.metadata().toBuilder();
    metadata
        .addKeyspacesBuilder()
        .setName("files")
        .setOverLimit(true)
        .getOptionsBuilder()
        .setMaxBytes(2 << 20);
    state = new ClusterState(metadata.build());
    assertShows("\"alarms\":[\"Keyspace files is over its limit of 2.1 MB,");
  }

  @Test
  void aHealthyClusterHasNoAlarms() {
    assertShows("\"alarms\":[]");
    assertShows("\"cluster_id\":\"demo\",\"epoch\":7,\"answered_by\":\"n1\",\"moves_left\":1");
    assertShows(
        "\"slices\":[{\"replicas\":[\"n1\",\"n2\"],\"next_replicas\":[],"
            + "\"planned_replicas\":[\"n3\",\"n2\"]}]");
  }

  @Test
  void anUnreachableRegionIsAnAlarm() {
    nodes.put(
        "n3", ready().setRegion("ap").addRegionLinks(RegionLink.newBuilder().setRegion("eu")));
    assertShows("Region ap cannot reach region eu.");
    assertShows("\"region_links\":[{\"from\":\"ap\",\"to\":\"eu\",\"reachable\":false,");
  }

  @Test
  void lagIsMeasuredAgainstTheLeaderOfTheLatestTerm() {
    assertShows("\"name\":\"shard 0\",\"leader\":\"n2\"");
    assertShows("{\"node\":\"n1\",\"placed\":true,\"lag_entries\":10,");
    assertShows("{\"node\":\"n2\",\"placed\":true,\"lag_entries\":0,");
    assertShows("{\"node\":\"n3\",\"placed\":true,\"lag_entries\":20,");
  }

  @Test
  void aShardHasTheSizeOfItsLargestReplicaAndTheLoadOfAll() {
    var usage = ShardUsage.newBuilder().setRequestRate(20);
    nodes.put("n2", ready().addShards(shard("n2", 5, 9, 9).setUsage(usage.setLiveBytes(700))));
    nodes.put("n3", ready().addShards(shard("n2", 5, 9, 9).setUsage(usage.setLiveBytes(600))));
    assertShows("\"live_bytes\":700,\"requests_per_second\":40");
  }

  @Test
  void aNewShardWithoutALeaderRaisesNoAlarm() {
    var metadata = THREE.metadata().toBuilder().setInitialShards(1);
    metadata.addShardsBuilder().setId(4).addReplicas("n2");
    metadata.addMigrationsBuilder().setTarget(4).setSlices(SliceRanges.between(128, 256));
    state = new ClusterState(metadata.build());
    assertShows("\"alarms\":[]");
    assertShows("\"name\":\"shard 4\",\"leader\":\"\",\"serving\":false");
    assertShows("\"migrations\":[{\"source\":0,\"target\":4,\"slices\":\"128-255\"}]");
  }

  @Test
  void anUnresponsiveNodeRaisesAnAlarm() {
    nodes.remove("n3");
    assertShows(
        "\"alarms\":[\"Node n3 is not responding.\",\"One more failure can stop shard 0.\",");
    assertShows("\"answers\":false,\"silent_because\":\"UNAVAILABLE: n3 is down\"}");
    assertShows("{\"node\":\"n3\",\"placed\":true}");
  }

  @Test
  void alarmsDescribeEachProblem() {
    nodes.put(
        "n1",
        ready()
            .setReady(false)
            .setNotReadyBecause("it restores rows")
            .addShards(shard("", 5, 90, 90).setFailure("the disk failed")));
    nodes.put("n2", ready().setWritesRefusedForDisk(true).setDifferingReplicas(2));
    assertShows(
        "\"alarms\":[\"Node n1 is not ready: it restores rows.\","
            + "\"Node n2 refuses writes: its disk is too full.\","
            + "\"Shard 0 has no leader.\","
            + "\"Shard 0: the replica on node n1 has stopped: the disk failed.\","
            + "\"Metadata has no leader.\","
            + "\"Replicas on node n2 differed from the others: 2 times since it started.\"]");
  }

  @Test
  void markupInNamesStaysTextInValidJson() {
    nodes.put("n2", ready().addHints(HintStatus.newBuilder().setNode(MARKUP).setRows(3)));
    String escaped = MARKUP.replace("\"", "\\\"");
    assertShows("\"zone\":\"" + escaped + "\"");
    assertShows("{\"node\":\"" + escaped + "\",\"rows\":3}");
  }

  @Test
  void finerBucketsAreMergedInAndInterpolatedForAnEarlierRelease() {
    RequestTotals.Builder totals = RequestTotals.newBuilder().setKeyspace("orders").setRequests(90);
    totals.addWithinBuilder().setMicros(2_000_000).setRequests(10);
    totals.addWithinBuilder().setMicros(10_000_000).setRequests(90);
    nodes.put("n2", ready().addRequests(RequestSample.newBuilder().addTotals(totals)));
    for (long micros : List.of(3_000_000L, 4_500_000L, 6_700_000L, 15_000_000L)) {
      totals.addFinerBuilder().setMicros(micros).setRequests(90);
    }
    nodes.put("n1", ready().addRequests(RequestSample.newBuilder().addTotals(totals)));
    assertShows("[[2000000,10],[3000000,20],[4500000,35],[6700000,57],[10000000,90]]");
    assertShows(
        "[[2000000,10],[3000000,90],[4500000,90],[6700000,90],[10000000,90],[15000000,90]]");
  }

  @Test
  void requestTotalsAreReportedPerNode() {
    RequestTotals totals =
        RequestTotals.newBuilder()
            .setKeyspace("orders")
            .setRequests(9)
            .addWithin(RequestsWithin.newBuilder().setMicros(1000).setRequests(8))
            .build();
    RequestSample sample = RequestSample.newBuilder().setUptimeMillis(50).addTotals(totals).build();
    nodes.put("n2", ready().addRequests(sample));
    String json =
        "\"requests\":[{\"uptime_millis\":50,\"keyspaces\":"
            + "[{\"keyspace\":\"orders\",\"requests\":9,\"within_micros\":[[1000,8]]}]}]";
    assertShows(json);
    String recent = get("/api/requests");
    assertTrue(recent.contains("{\"id\":\"n2\"," + json + "}"), recent);
    assertEquals(List.of("n2", "n3", "n2 recent", "n3 recent"), asked);
  }

  @Test
  void theResponseIsCachedForOneSecond() {
    String first = get("/api/cluster");
    nanos.set(999_000_000);
    assertSame(first, get("/api/cluster"));
    assertEquals(List.of("n2", "n3"), asked);
    nanos.set(1_000_000_000);
    get("/api/cluster");
    assertEquals(4, asked.size());
  }

  @Test
  void aNodeWithoutAClusterRaisesAnAlarm() {
    state = new ClusterState(ClusterMetadata.getDefaultInstance());
    assertShows("\"alarms\":[\"Node n1 has not joined a cluster yet.\"]");
  }

  @Test
  void theOverviewHasRemediesAndEventsButNoKeysOrUsers() {
    nodes.remove("n3");
    var slow =
        SlowRequest.newBuilder()
            .addKeyspaces("orders")
            .setUser("secret")
            .setKey(ByteString.copyFromUtf8("secret"));
    var event = ClusterEvent.newBuilder().setId("e").setKind("failure").setText("n3 is silent.");
    nodes.put(
        "n2",
        ready()
            .addSlowRequests(slow)
            .addEvents(event)
            .addResources(ResourceSample.newBuilder().setHeapBytes(5)));
    String json = get("/api/overview");
    assertTrue(
        json.contains(
            "{\"severity\":\"critical\",\"text\":\"Node n3 is not responding.\",\"remedy\":\""),
        json);
    assertTrue(json.contains("\"kind\":\"failure\",\"text\":\"n3 is silent.\""), json);
    assertTrue(
        json.contains("[{\"uptime_millis\":0,\"heap_bytes\":5,"), "an unknown CPU is omitted");
    assertFalse(json.contains("secret"), json);
  }

  @Test
  void figuresThatNoNodeReportsAreNull() {
    state =
        new ClusterState(
            THREE.metadata().toBuilder()
                .addKeyspaces(Keyspace.newBuilder().setName("orders").setMode(Mode.MODE_STRONG))
                .build());
    String json = get("/api/keyspaces");
    for (String field : List.of("rows", "bytes", "live_bytes", "reclaimable_bytes", "latencies")) {
      assertTrue(json.contains("\"" + field + "\":null"), json);
    }
  }

  @Test
  void otherPathsAreNotAnswered() {
    assertTrue(api.get("/api/").isEmpty());
    assertTrue(api.get("/api/cluster/").isEmpty());
  }

  private void assertShows(String part) {
    String json = get("/api/cluster");
    assertTrue(json.contains(part), json);
  }

  private String get(String path) {
    return api.get(path).orElseThrow().toCompletableFuture().join();
  }

  private CompletionStage<GetNodeStatusResponse> ask(String node, GetNodeStatusRequest request) {
    if (!node.equals("n1")) {
      asked.add(request.getRecentRequests() ? node + " recent" : node);
    }
    return nodes.containsKey(node)
        ? CompletableFuture.completedFuture(answer(node, request))
        : CompletableFuture.failedFuture(
            CapstanException.of(Failure.UNAVAILABLE, node + " is down"));
  }

  private GetNodeStatusResponse answer(String node, GetNodeStatusRequest request) {
    GetNodeStatusResponse.Builder status = nodes.get(node);
    if (status == null) {
      throw new AssertionError("this node itself always answers: " + request);
    }
    return status.setNodeId(node).build();
  }

  private static Node.Builder node(String id) {
    return Node.newBuilder().setId(id).setAddress(id + ":7400").setWeight(100);
  }

  private static GetNodeStatusResponse.Builder ready() {
    return GetNodeStatusResponse.newBuilder().setReady(true);
  }

  private static ShardStatus.Builder shard(String leader, long term, long committed, long applied) {
    return ShardStatus.newBuilder()
        .setLeader(leader)
        .setTerm(term)
        .setCommittedIndex(committed)
        .setAppliedIndex(applied);
  }
}

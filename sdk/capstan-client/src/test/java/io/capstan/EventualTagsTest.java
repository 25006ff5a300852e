package io.capstan;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.routing.ClusterView;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.BatchGetRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PutRequest;
import io.capstan.v1.ScanKeyspaceRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * EVENTUAL keyspaces with hash tags. Each slice has one replica and n3 is down, so a request fails
 * if it involves other slices than its tag's, which are on n1.
 */
@Tag("slow")
@Timeout(300)
class EventualTagsTest {
  private static final OperationHeader FEED =
      OperationHeader.newBuilder().setKeyspace("feed").build();

  private static ThreeNodes cluster;
  private static Capstan client;
  private static List<String> tags;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    cluster = ThreeNodes.serving(directory, "--replication=1", "--http-api=true");
    client = Capstan.builder().seeds(cluster.addresses()).deadline(Duration.ofSeconds(30)).build();
    client
        .keyspaces()
        .ensure(
            KeyspaceSpec.eventual("feed").hashTags(),
            KeyspaceSpec.eventual("crdts").hashTags().siblings(),
            KeyspaceSpec.eventual("registers").hashTags().linearizableRegister());
    Await.until(
        "n1 and n2 know the keyspaces",
        () -> view(1).keyspaces().size() == 5 && view(2).keyspaces().size() == 5);
    ClusterView view = view(1);
    tags =
        IntStream.range(0, 100)
            .mapToObj(i -> "{" + i + "}")
            .filter(tag -> view.replicasOf(view.targetOf("feed", copyFromUtf8(tag))).contains("n1"))
            .toList();
    cluster.stop(3);
  }

  private static ClusterView view(int node) {
    var request = GetClusterRequest.newBuilder().setKnowsSplits(true).setKnowsEventualTags(true);
    return new ClusterView(cluster.node(node).admin().getCluster(request.build()));
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aTagIsWrittenScannedAndDeletedOnItsOwnReplica() {
    String tag = tags.get(0);
    List<String> keys = IntStream.range(100, 400).mapToObj(i -> tag + i).toList();
    Map<String, String> rows = keys.stream().collect(Collectors.toMap(key -> key, key -> key));
    for (String name : List.of("feed", "registers")) {
      Keyspace<String, String> feed = client.keyspace(name);
      feed.putAll(rows);
      assertEquals(rows, feed.getAll(keys));
      assertEquals(keys, feed.scan(tag).map(Entry::key).toList());
      assertEquals(290, feed.deleteRange(tag + 110, tag + 400));
      assertEquals(List.of(tag + 109, tag + 108), feed.reversed().range(tag).keyPage(2).items());
      assertEquals(10, feed.deletePrefix(tag));
    }
  }

  @Test
  void manyCallersScanLargeValues() {
    String tag = tags.get(1);
    Keyspace<String, String> feed = client.keyspace("feed");
    IntStream.range(0, 3).forEach(i -> feed.put(tag + i, "x".repeat(1 << 20)));
    IntStream.range(0, 20).parallel().forEach(i -> assertEquals(3, feed.scan(tag).count()));
  }

  @Test
  void crdtsFollowTheTagOfTheirKey() {
    Keyspace<String, String> crdts = client.keyspace("crdts");
    for (int i = 0; i < 10; i++) {
      String key = tags.get(2) + "\0" + i;
      crdts.sets().add(key, "{a}");
      crdts.sets().add(key, "{b}");
      assertTrue(crdts.sets().remove(key, "{a}"));
      crdts.counters().add(key, 2);
      crdts.counters().add(key, 3, "{request}");
      crdts.counters().add(key, 3, "{request}");
      assertEquals(Set.of("{b}"), crdts.sets().get(key));
      assertEquals(5, crdts.counters().get(key));
    }
  }

  @Test
  void aNodeWithoutTheTagForwardsGrpcAndHttpRequests() {
    String tag = tags.get(3);
    var batch = BatchGetRequest.newBuilder().setHeader(FEED);
    for (int i = 0; i < 10; i++) {
      var unused = cluster.data(2).put(put(tag + i).build());
      batch.getBatchGetBuilder().addKeys(copyFromUtf8(tag + i));
    }
    var scan = ScanKeyspaceRequest.newBuilder().setHeader(FEED);
    scan.getScanBuilder().setPrefix(copyFromUtf8(tag));
    assertEquals(10, cluster.data(2).scanKeyspace(scan.build()).getResult().getRowsCount());
    assertEquals(
        10,
        cluster.data(2).batchGet(batch.build()).getResult().getResultsList().stream()
            .filter(GetResult::getFound)
            .count());
    String escaped = tag.replace("{", "%7B").replace("}", "%7D");
    String page = cluster.node(2).page("/v1/keyspaces/feed/keys?prefix=" + escaped).body();
    assertTrue(page.contains(tag + 9), page);
  }

  @Test
  void aClientThatRoutesByWholeKeysIsRefusedRatherThanForwarded() {
    PutRequest.Builder put = put(tags.get(4));
    put.getContextBuilder().setEpoch(1);
    for (int node : List.of(1, 2)) {
      var refusal =
          assertThrows(StatusRuntimeException.class, () -> cluster.data(node).put(put.build()));
      assertTrue(refusal.toString().contains("upgrade the client"), refusal::toString);
    }
    assertEquals(Optional.empty(), client.keyspace("feed").get(tags.get(4)));
  }

  private static PutRequest.Builder put(String key) {
    var put = PutRequest.newBuilder().setHeader(FEED);
    put.getPutBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8("v"));
    return put;
  }
}

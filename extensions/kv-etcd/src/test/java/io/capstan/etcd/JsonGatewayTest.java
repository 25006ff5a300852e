package io.capstan.etcd;

import static io.capstan.etcd.JsonClient.assertContains;
import static io.capstan.etcd.JsonClient.await;
import static io.capstan.etcd.JsonClient.error;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Threads;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.TestNode;
import io.capstan.transport.PlaintextChannels;
import io.capstan.transport.UnusedPorts;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class JsonGatewayTest {
  private static EtcdNode node;
  private static JsonClient json;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new EtcdNode(directory);
    json = JsonClient.of(node);
    await(() -> json.get("/readyz").equals("200 ok\n"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void probesAnswerLikeEtcd() {
    assertEquals(
        "200 {'etcdserver':'" + EtcdApi.VERSION + "','etcdcluster':'3.5.0'}", json.get("/version"));
    assertEquals("200 {'health':'true','reason':''}", json.get("/health"));
    assertEquals("200 ok\n", json.get("/livez"));
    assertContains("404 Not found", json.get("/v2/keys"));
    assertContains("405 ", json.get("/v3/kv/put"));
  }

  @Test
  void allPrefixesAndBothSpellingsOfAFieldWork() {
    assertEquals(
        "200 {}",
        json.post("/v3alpha/kv/put", "{'key':'AQAB','value':'+/8=','lease':null,'retry':[{}]}"));
    String range =
        json.post("/v3/kv/range", "{'key':'AQAA','range_end':'AQAC','limit':5,'sort_order':2}");
    assertContains("'version':'1','value':'+/8='}],'count':'1'}", range);
    assertEquals(
        range,
        json.post(
            "/v3beta/kv/range",
            "{'key':'AQAA','rangeEnd':'AQAC','limit':'5','sortOrder':'DESCEND'}"));
  }

  @Test
  void leasesWorkIncludingTheFieldsThatJetcdLacks() {
    assertEquals("200 {'ID':'7','TTL':'600'}", json.post("/v3/lease/grant", "{'ID':7,'TTL':600}"));
    assertEquals(
        "200 {'result':{'ID':'7','TTL':'600'}}\n{'result':{'ID':'7','TTL':'600'}}\n",
        json.post("/v3/lease/keepalive", "{'ID':7}{'ID':'7'}"));
    assertContains("{'ID':'7'}", json.post("/v3/lease/leases", ""));
    json.post("/v3/kv/put", "{'key':'AgAA','lease':7}");
    assertEquals(
        "200 {'succeeded':true}",
        json.post("/v3/kv/txn", "{'compare':[{'key':'AgAA','target':'LEASE','lease':7}]}"));
    assertEquals(
        error(404, 5, "etcdserver: requested lease not found"),
        json.post("/v3/kv/lease/revoke", "{'ID':8}"));
  }

  @Test
  void aWatchStreamsUntilItsClientLeaves() {
    try (Stream<String> watch =
        json.lines("/v3/watch", "{'create_request':{'key':'AwAA','watch_id':5}}")) {
      Iterator<String> lines = watch.iterator();
      assertEquals("{'result':{'watch_id':'5','created':true}}", lines.next());
      json.post("/v3/kv/put", "{'key':'AwAA'}");
      assertContains("'events':[{'kv':{'key':'AwAA'", lines.next());
      json.post("/v3/kv/deleterange", "{'key':'AwAA'}");
      assertContains("'events':[{'type':'DELETE'", lines.next());
    }
    var admin = new JsonClient(json.http(), "http://127.0.0.1:" + node.adminPort);
    await(() -> admin.get("/metrics").contains("capstan_etcd_open_watchers 0"));
    await(() -> admin.get("/metrics").contains("capstan_etcd_open_calls 0"));
  }

  @Test
  void aClientThatLeavesGivesUpItsPlaceInALockQueue() throws IOException {
    json.post("/v3/lease/grant", "{'ID':1,'TTL':600}");
    json.post("/v3/lease/grant", "{'ID':2,'TTL':600}");
    assertContains("200 {'key'", json.post("/v3/lock/lock", "{'name':'BAAA','lease':1}"));
    String queue = "{'key':'BAAA','range_end':'BAAB','count_only':true}";
    for (String pipelined : List.of("", "GET /livez HTTP/1.1\r\nHost: etcd\r\n\r\n")) {
      try (Socket waiter = json.begin("/v3/lock/lock", "{'name':'BAAA','lease':2}", 0)) {
        await(() -> json.post("/v3/kv/range", queue).equals("200 {'count':'2'}"));
        waiter.getOutputStream().write(pipelined.getBytes(UTF_8));
      }
      await(() -> json.post("/v3/kv/range", queue).equals("200 {'count':'1'}"));
    }
  }

  @Test
  void watchersAreChargedUntilTheirClientLeaves() {
    assertCharged("/v3/watch", "{'create_request':{'key':'CQAA'}}");
  }

  @Test
  void theCandidatesOfAnObservedElectionAreChargedUntilTheClientLeaves() {
    json.post("/v3/election/campaign", "{'name':'CgAA'}");
    assertCharged("/v3/election/observe", "{'name':'CgAA'}");
  }

  private static void assertCharged(String path, String body) {
    await(() -> node.memory.usedBytes() == 0);
    try (Stream<String> lines = json.lines(path, body)) {
      assertContains("'result'", lines.iterator().next());
      assertTrue(node.memory.usedBytes() > 0);
    }
    await(() -> node.memory.usedBytes() == 0);
  }

  @Test
  void aWatchCannotHoldALargeBody() {
    assertEquals(
        error(400, 3, "etcdserver: request is too large"),
        json.post("/v3/watch", " ".repeat(20_000)));
  }

  @Test
  void largeValuesArriveWholeAndLargerOnesAreRefused() {
    String value = "'value':'" + "abcd".repeat(500_000) + "'";
    assertEquals("200 {}", json.post("/v3/kv/put", "{'key':'BQAA'," + value + "}"));
    assertEquals("200 {}", json.post("/v3/kv/put", "{'key':'BQAB'," + value + "}"));
    String range = json.post("/v3/kv/range", "{'key':'BQAA','range_end':'BQAC'}");
    assertTrue(range.contains(value + "},{") && range.endsWith(value + "}],'count':'2'}"));
    for (int groups : List.of(600_000, 2_000_000)) {
      assertEquals(
          error(400, 3, "etcdserver: request is too large"),
          json.post("/v3/kv/put", "{'key':'BQAA','value':'" + "abcd".repeat(groups) + "'}"));
    }
  }

  @Test
  void aMalformedRequestIsRefusedAndWritesNothing() {
    for (String rest :
        List.of(
            "",
            "} x",
            "}{}",
            ",'value':'foo'}",
            ",'value':'!!!!'}",
            ",'value':1234}",
            ",'lease':1e999999999}",
            ",'lease':{}}",
            ",'prev_kv':1}",
            ",'x':" + "[".repeat(1000) + "]".repeat(1000) + "}",
            ",'x':[" + "0,".repeat(200_000) + "0]}")) {
      assertContains(
          "400 {'error':'capstan: invalid JSON", json.post("/v3/kv/put", "{'key':'BgAA'" + rest));
    }
    assertContains(
        "'target' must be one of [VERSION",
        json.post(
            "/v3/kv/txn",
            "{'compare':[{'key':'BgAA','target':'value'}],'success':[{'request_put':{'key':'BgAA'}}]}"));
    assertContains("400 {'error':{'grpc_code':3,'http_code':400,", json.post("/v3/watch", "[]"));
    assertEquals("200 {}", json.post("/v3/kv/range", "{'key':'BgAA'}"));
  }

  @Test
  void aWebPageCannotWrite() {
    for (String origin : List.of("https://example.com", "null", json.url())) {
      assertContains("403 ", json.post("/v3/kv/put", "{'key':'BwAA'}", "Origin", origin));
    }
    assertEquals("200 {}", json.post("/v3/kv/range", "{'key':'BwAA'}"));
  }

  @Test
  void authenticationIsReportedAsDisabled() {
    assertEquals("200 {}", json.post("/v3/auth/status", ""));
    assertEquals(
        error(400, 9, "etcdserver: authentication is not enabled"),
        json.post("/v3/auth/authenticate", "{}"));
  }

  @Test
  void aStoppingNodeFinishesARequestInFlight(@TempDir Path directory) throws Exception {
    try (var server = new EtcdNode(directory);
        Stream<String> watch =
            JsonClient.of(server).lines("/v3/watch", "{'create_request':{'key':'AAAB'}}");
        Socket put = JsonClient.of(server).begin("/v3/kv/put", "{'key':'AAAA'}", 1)) {
      JsonClient writer = JsonClient.of(server);
      JsonClient probe = JsonClient.of(server);
      assertEquals(writer.get("/livez"), probe.get("/livez")); // Both connections stay open.
      Thread stopping = Threads.start("stop", server.node::close);
      assertContains("etcdserver: server stopped", watch.toList().get(1));
      assertEquals(
          error(503, 14, "etcdserver: server stopped"),
          writer.post("/v3/kv/put", "{'key':'AAAA'}"));
      assertContains("503 [-]ready failed: the node is stopping", probe.get("/readyz"));
      put.getOutputStream().write('}');
      assertContains("\"revision\":\"2\"", new String(put.getInputStream().readAllBytes(), UTF_8));
      stopping.join();
    }
  }

  @Test
  void aNodeWithoutAMajorityIsLiveButNotReady(@TempDir Path directory) throws IOException {
    try (var alone = new TestNode(directory)) {
      int etcdPort = UnusedPorts.one();
      alone.launch(
          Seams.system(),
          "--etcd-port=" + etcdPort,
          "--initial-nodes=n1=%s,n2=127.0.0.1:%d,n3=127.0.0.1:%d"
              .formatted(alone.address, UnusedPorts.one(), UnusedPorts.one()));
      var client = new JsonClient(json.http(), "http://127.0.0.1:" + etcdPort);
      assertContains("503 {'health':'false'", client.get("/health"));
      assertContains("503 [-]ready failed", client.get("/readyz"));
      assertContains("200 ", client.get("/health?serializable=true"));
      assertEquals("200 ok\n", client.get("/livez"));
      assertEquals(
          error(503, 14, "etcdserver: no leader"), client.post("/v3/cluster/member/list", ""));
      try (var channels = new PlaintextChannels(1)) {
        assertEquals(ServingStatus.NOT_SERVING, health(channels.open("127.0.0.1:" + etcdPort)));
      }
    }
    await(() -> health(node.channel) == ServingStatus.SERVING);
  }

  private static ServingStatus health(ManagedChannel channel) {
    return HealthGrpc.newBlockingStub(channel)
        .check(HealthCheckRequest.getDefaultInstance())
        .getStatus();
  }
}

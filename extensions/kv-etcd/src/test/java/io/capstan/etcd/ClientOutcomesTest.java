package io.capstan.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Poll;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.PutRequest;
import io.capstan.v1.RequestFrame;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The outcomes that a node counts for the clients of each of its front ends. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientOutcomesTest {
  private static final Pattern SERIES =
      Pattern.compile(
          "client_requests_total.api=\"(\\w+)\",code=\"(\\w+)\".*outcome=\"(\\w+)\"} (\\d+)");
  private static final String KEYS = "/v1/keyspaces/eventual/keys/";

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private EtcdNode node;
  private ManagedChannel data;
  private Map<String, Integer> before;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    node = new EtcdNode(directory, "--http-api=true", "--playground=true");
    data =
        Grpc.newChannelBuilder("127.0.0.1:" + node.port, InsecureChannelCredentials.create())
            .build();
    assertTrue(
        Poll.system()
            .until(
                Duration.ofSeconds(60),
                () -> send(node.adminPort, "GET", "/ready", "").contains("\"up\"")));
  }

  @AfterAll
  void stop() {
    data.shutdownNow();
    node.close();
  }

  @BeforeEach
  void noteCounts() {
    before = counts();
  }

  @Test
  void unaryCallsIncludeThoseThatNeverReachTheService() {
    // Calls that wait for the connection start in any order, so the first might never be sent.
    assertTrue(
        Poll.system()
            .until(Duration.ofSeconds(60), () -> data.getState(true) == ConnectivityState.READY));
    var stub = KeyValueGrpc.newBlockingStub(data);
    var abandoned = data.newCall(KeyValueGrpc.getPutMethod(), CallOptions.DEFAULT);
    abandoned.start(new ClientCall.Listener<>() {}, new Metadata());
    stub.put(put("eventual", 1));
    abandoned.cancel("gave up", null);
    assertThrows(StatusRuntimeException.class, () -> stub.put(put("absent", 1)));
    assertThrows(StatusRuntimeException.class, () -> stub.put(put("eventual", 5 << 20)));
    assertCounted(
        Map.of(
            "grpc OK ok",
            1,
            "grpc DEADLINE_EXCEEDED failed",
            1,
            "grpc KEYSPACE_UNKNOWN rejected",
            1,
            "grpc LIMIT_EXCEEDED rejected",
            1));
  }

  @Test
  void eachOperationOfAPackCountsOnce() throws Exception {
    var frame = RequestFrame.newBuilder().setFormat(1);
    for (String second : new String[] {"valid", ""}) {
      var item = frame.addItemsBuilder();
      item.getHeaderBuilder().setKeyspace("strong");
      long id = 2L * frame.getItemsCount();
      item.getGetsBuilder()
          .addIds(id)
          .addKeys(copyFromUtf8("k"))
          .addIds(id + 1)
          .addKeys(copyFromUtf8(second));
    }
    var stream = KeyValueGrpc.newBlockingV2Stub(data).pipeline();
    assertTrue(stream.write(frame.build()));
    assertCounted(Map.of("pipeline OK ok", 3, "pipeline INVALID_ARGUMENT rejected", 1));
    stream.cancel("done", null);
  }

  @Test
  void httpCountsAnAbsentKeyAsServedAndAnAbandonedUploadAsFailed() throws IOException {
    send(node.adminPort, "GET", KEYS + "absent", "");
    send(node.adminPort, "PUT", KEYS + "k", "v".repeat(2 << 20));
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.adminPort)) {
      socket
          .getOutputStream()
          .write(
              ("PUT " + KEYS + "k HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n")
                  .getBytes(US_ASCII));
    }
    assertCounted(
        Map.of(
            "http OK ok",
            1,
            "http LIMIT_EXCEEDED rejected",
            1,
            "http DEADLINE_EXCEEDED failed",
            1));
  }

  @Test
  void thePlaygroundCountsAnErrorInsideStatus200() {
    send(node.adminPort, "GET", "/api/playground" + KEYS + "k", "");
    send(node.adminPort, "POST", "/api/playground", "{'keyspace':'absent','verb':'get','key':'k'}");
    assertCounted(Map.of("playground OK ok", 1, "playground KEYSPACE_UNKNOWN rejected", 1));
  }

  @Test
  void aCanceledEtcdWatchIsNotAFailure() throws Exception {
    var watch = WatchGrpc.newBlockingV2Stub(node.channel).watch();
    var create = WatchRequest.newBuilder();
    create.getCreateRequestBuilder().setKey(copyFromUtf8("k"));
    assertTrue(watch.write(create.build()) && watch.read().getCreated());
    watch.cancel("done", null);
    var future = RangeRequest.newBuilder().setKey(copyFromUtf8("k")).setRevision(999).build();
    assertThrows(
        StatusRuntimeException.class, () -> KVGrpc.newBlockingStub(node.channel).range(future));
    assertCounted(Map.of("etcd OK ok", 1, "etcd REVISION_AHEAD rejected", 1));
  }

  @Test
  void anErrorThatTheEtcdClientNeverSeesIsNotCounted() {
    send(node.etcdPort, "POST", "/v3/lease/timetolive", "{'ID':77}");
    send(node.etcdPort, "POST", "/v3/lease/revoke", "{'ID':77}");
    assertCounted(Map.of("etcd_json OK ok", 1, "etcd_json LEASE_UNKNOWN rejected", 1));
  }

  private static PutRequest put(String keyspace, int bytes) {
    var put = PutRequest.newBuilder();
    put.getHeaderBuilder().setKeyspace(keyspace);
    put.getPutBuilder().setKey(copyFromUtf8("k")).setValue(ByteString.copyFrom(new byte[bytes]));
    return put.build();
  }

  private void assertCounted(Map<String, Integer> expected) {
    var unused = Poll.system().until(Duration.ofSeconds(60), () -> added().equals(expected));
    assertEquals(expected, added());
  }

  private Map<String, Integer> added() {
    Map<String, Integer> added = counts();
    before.forEach((series, count) -> added.merge(series, -count, Integer::sum));
    added.values().removeIf(count -> count == 0);
    return added;
  }

  private Map<String, Integer> counts() {
    Map<String, Integer> counts = new HashMap<>();
    SERIES
        .matcher(send(node.adminPort, "GET", "/metrics", ""))
        .results()
        .forEach(line ->
            counts.merge(
                String.join(" ", line.group(1), line.group(2), line.group(3)),
                Integer.valueOf(line.group(4)),
                Integer::sum));
    return counts;
  }

  private String send(int port, String method, String path, String body) {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(body.replace('\'', '"')));
    return http.sendAsync(request.build(), BodyHandlers.ofString()).join().body();
  }
}

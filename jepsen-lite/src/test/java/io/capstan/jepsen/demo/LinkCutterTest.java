package io.capstan.jepsen.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.nemesis.FakeNetwork;
import io.capstan.jepsen.nemesis.RecordingNode;
import io.capstan.jepsen.network.Link;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LinkCutterTest {
  private static final List<String> IDS = List.of("n1", "n2", "n3");

  private final HttpClient client = HttpClient.newHttpClient();
  private final FakeNetwork network = new FakeNetwork(IDS);
  private final List<String> done = new ArrayList<>();
  private final LinkCutter cutter;

  LinkCutterTest() throws IOException {
    cutter = new LinkCutter();
  }

  @BeforeEach
  void serve() {
    cutter.serve(network, IDS.stream().map(id -> new RecordingNode(id, done)).toList());
  }

  @AfterEach
  void close() {
    cutter.close();
  }

  @Test
  void cutIsolatesANodeUntilHeal() throws Exception {
    assertEquals("{\"cut\":[\"n2\"],\"paused\":[]}", post("/cut/n2").body());
    network.beat(1);
    assertEquals(Set.of(new Link("n1", "n3"), new Link("n3", "n1")), network.canaries().keySet());
    assertEquals("{\"cut\":[],\"paused\":[]}", post("/heal").body());
    network.beat(2);
    assertEquals(network.links(), network.canaries().keySet());
  }

  @Test
  void aNodeIsPausedAndResumed() throws Exception {
    post("/pause/n3");
    post("/resume/n3");
    assertEquals(List.of("pause n3", "resume n3"), done);
  }

  @Test
  void anUnknownNodeOrActionReturns404() throws Exception {
    for (String path : new String[] {"/cut/n9", "/cut", "/kill/n1", "/"}) {
      assertEquals(404, post(path).statusCode(), path);
    }
  }

  @Test
  void aCrossOriginRequestIsForbidden() throws Exception {
    HttpRequest cut = request("/cut/n2").header("Origin", "http://other.example").build();
    assertEquals(403, client.send(cut, BodyHandlers.ofString()).statusCode());
    network.beat(1);
    assertEquals(network.links(), network.canaries().keySet());
  }

  private HttpResponse<String> post(String path) throws IOException, InterruptedException {
    return client.send(request(path).build(), BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + cutter.address() + path))
        .POST(BodyPublishers.noBody());
  }
}

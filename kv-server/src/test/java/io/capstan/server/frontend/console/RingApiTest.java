package io.capstan.server.frontend.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.Token;
import io.capstan.server.frontend.console.playground.Reply;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RingApiTest {
  private static final List<String> IDS = List.of("n1", "n2", "n3");

  /** One initial shard, which has given all slices but the first to shard 1. */
  private static final ClusterState SPLIT =
      new ClusterState(
          ClusterMetadata.newBuilder()
              .setClusterId("demo")
              .setEpoch(7)
              .addAllNodes(IDS.stream().map(id -> Node.newBuilder().setId(id).build()).toList())
              .setNextIncarnation(1)
              .setInitialShards(1)
              .addShards(Shard.newBuilder().setSlices(1).addAllReplicas(IDS))
              .addShards(
                  Shard.newBuilder().setId(1).setFirstSlice(1).setSlices(255).addAllReplicas(IDS))
              .addKeyspaces(keyspace("plain"))
              .addKeyspaces(keyspace("tagged").setHashTags(true))
              .addKeyspaces(keyspace("pinned").setPinned(true))
              .addKeyspaces(keyspace("carts").setMode(Mode.MODE_EVENTUAL))
              .build());

  private final Map<String, GetNodeStatusResponse.Builder> nodes = new HashMap<>();
  private final AtomicLong seconds = new AtomicLong();
  private final RingApi api =
      new RingApi(
          "n1", () -> SPLIT, this::probe, Runnable::run, () -> seconds.get() * 1_000_000_000);

  @Test
  void aLeaderInContactWithAMajorityLeads() {
    nodes.put("n1", node(replica("n2", 5), "n3"));
    nodes.put("n2", node(leader("n2", 5), "n3"));
    assertShard("led", "n2");
  }

  @Test
  void aLeaderThatWasJustCutOffDoesNotLead() {
    nodes.put("n1", node(leader("n1", 5), "n2", "n3"));
    assertShard("no_majority", "");
  }

  @Test
  void aLeaderWhoseFollowersAreSilentDoesNotLead() {
    nodes.put("n1", node(leader("n1", 5).addSilentVoters("n2.a").addSilentVoters("n3.a")));
    nodes.put("n2", node(replica("n1", 5)));
    nodes.put("n3", node(replica("n1", 5)));
    assertShard("no_leader", "");
  }

  @Test
  void theMinorityDoesNotRepeatTheNameOfItsLastLeader() {
    nodes.put("n1", node(replica("n2", 5), "n2", "n3"));
    assertShard("no_majority", "");
  }

  @Test
  void aLeaderThatDoesNotRespondIsOnlyNamedUntilAnElectionBegins() {
    nodes.put("n1", node(replica("n2", 5), "n2"));
    nodes.put("n3", node(replica("n2", 5), "n2"));
    assertShard("leader_silent", "n2");
    nodes.put("n3", node(replica("", 6), "n2"));
    assertShard("no_leader", "");
  }

  @Test
  void theLinksOfAnEarlierReleaseAreUnknown() {
    nodes.put("n1", node(replica("n2", 5), "n3"));
    nodes.put("n2", node(replica("n2", 5)).clearEpoch());
    assertShard("led", "n2");
    assertShows("\"responds\":true,\"unreachable\":[\"n3\"]},{\"id\":\"n2\"");
    assertShows("\"responds\":true},{\"id\":\"n3\"");
    assertShows("\"responds\":false}]");
  }

  @Test
  void aKeyIsLocatedByItsTagAndAPinnedKeyStaysInItsInitialShard() {
    String whole = "{\"slice\":" + Token.sliceOf("{a}b".getBytes(UTF_8)) + ",\"hash_tags\":false";
    String tag = "{\"slice\":" + Token.sliceOf("a".getBytes(UTF_8)) + ",\"hash_tags\":true";
    assertEquals(whole + ",\"shard\":1,\"pinned\":false}", locate("plain").json());
    assertEquals(tag + ",\"shard\":1,\"pinned\":false}", locate("tagged").json());
    assertEquals(whole + ",\"shard\":0,\"pinned\":true}", locate("pinned").json());
    assertEquals(whole + "}", locate("carts").json());
  }

  @Test
  void badParametersAreRefusedWithoutRepeatingTheKey() {
    for (String parameters :
        List.of(
            "",
            "keyspace=absent&key=secret",
            "keyspace=plain",
            "keyspace=plain&key=" + "secret".repeat(1000))) {
      Reply reply = api.locate(parameters);
      assertEquals(400, reply.status(), parameters);
      assertFalse(reply.json().contains("secret"), reply.json());
    }
  }

  private Reply locate(String keyspace) {
    return api.locate("keyspace=" + keyspace + "&key=%7Ba%7Db");
  }

  /** A missing node never responds, like one behind a silent partition. */
  private CompletionStage<GetNodeStatusResponse> probe(String id) {
    var status = nodes.get(id);
    return status == null
        ? new CompletableFuture<>()
        : CompletableFuture.completedFuture(status.build());
  }

  private void assertShard(String state, String leader) {
    assertShows(
        "{\"id\":0,\"serving\":true,\"state\":\"%s\",\"leader\":\"%s\"".formatted(state, leader));
  }

  private void assertShows(String part) {
    seconds.addAndGet(2);
    String json = api.ring().toCompletableFuture().getNow(new Reply(0, "still waiting")).json();
    assertTrue(json.contains(part), json);
  }

  private static GetNodeStatusResponse.Builder node(
      ShardStatus.Builder replica, String... unreachable) {
    return GetNodeStatusResponse.newBuilder()
        .setEpoch(7)
        .addShards(replica)
        .addAllUnreachable(List.of(unreachable));
  }

  private static ShardStatus.Builder replica(String leader, long term) {
    return ShardStatus.newBuilder().setLeader(leader).setTerm(term);
  }

  private static ShardStatus.Builder leader(String id, long term) {
    return replica(id, term).addAllVoters(IDS.stream().map(each -> each + ".a").toList());
  }

  private static Keyspace.Builder keyspace(String name) {
    return Keyspace.newBuilder().setName(name).setMode(Mode.MODE_STRONG);
  }
}

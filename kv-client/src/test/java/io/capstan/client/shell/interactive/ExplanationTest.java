package io.capstan.client.shell.interactive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.Level;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.Token;
import io.capstan.session.SessionToken;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.Quorum;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ExplanationTest {
  private static final List<String> REPLICAS = List.of("n2", "n3", "n1");
  private static final long LINEAGE = 7;
  private static final SessionToken EMPTY = SessionToken.empty(1);
  private static final Stamp STAMP = new Stamp(HybridTime.ofMillis(1), 0, 0, 0);

  private Set<String> unresponsive = Set.of();
  private final GetClusterResponse.Builder cluster =
      GetClusterResponse.newBuilder()
          .setAnsweredBy("n1")
          .setEpoch(5)
          .addKeyspaces(Keyspace.newBuilder().setName("s").setMode(Mode.MODE_STRONG))
          .addShards(
              Shard.newBuilder().setLineage(LINEAGE).addAllReplicas(REPLICAS).setLeader("n3"));

  ExplanationTest() {
    for (String id : REPLICAS) {
      cluster.addNodes(Node.newBuilder().setId(id).setAddress(id + ":1"));
    }
    for (int slice = 0; slice < Token.SLICES; slice++) {
      cluster.addSliceReplicas(Slice.newBuilder().addAllReplicas(REPLICAS));
    }
  }

  @Test
  void aStrongWriteGoesToTheLeaderAndWaitsForAMajority() {
    assertEquals(
        List.of(
            "request   put in keyspace s, which is STRONG; nothing is sent",
            "key       'a' is in slice 133 of 256, so in shard 0 of 1",
            "replicas  n2, n3, n1; n3 leads",
            "asks      n3 (n3:1), because it leads",
            "level     none: every write is linearizable",
            "quorum    2 of 3 replicas have it on disk before the answer; 1 may be down",
            "cluster   as n1 describes it, epoch 5"),
        explain("put", "s", Level.KEYSPACE_DEFAULT, EMPTY));
  }

  @Test
  void aNodeThatDoesNotRespondIsMarked() {
    eventual(KeyspaceOptions.newBuilder());
    unresponsive = Set.of("n3");
    assertHasLine(
        "replicas  n2, n3 (not responding), n1: N = 3, no leader",
        explain("get", "e", Level.SESSION, EMPTY));
    assertHasLine(
        "asks      n3 (n3:1, not responding), because it leads",
        explain("get", "s", Level.STRONG, EMPTY));
    assertHasLine(
        "leaders   shard 0: n3 (not responding) leads", explain("scan", "s", Level.STRONG, EMPTY));
  }

  @Test
  void aSingleReplicaIsNamed() {
    eventual(KeyspaceOptions.newBuilder());
    cluster.getShardsBuilder(0).clearReplicas().addReplicas("n3");
    cluster.getSliceReplicasBuilderList().forEach(slice -> slice.clearReplicas().addReplicas("n3"));
    for (String keyspace : List.of("s", "e")) {
      assertHasLine(
          "asks      n3 (n3:1), the only replica", explain("get", keyspace, Level.SESSION, EMPTY));
    }
  }

  @Test
  void aStrongReadGoesToTheLeaderAndASessionReadToTheOthersFirst() {
    assertHasLine(
        "asks      n3 (n3:1), because it leads", explain("get", "s", Level.STRONG, EMPTY));
    List<String> session = explain("get", "s", Level.SESSION, EMPTY);
    assertHasLine(
        "asks      n2 (n2:1) or n1 (n1:1), the less busy of two; then the others", session);
    assertHasLine(
        "level     session: the session has seen nothing of this shard, so any state will do",
        session);
    List<String> seen = explain("get", "s", Level.SESSION, EMPTY.withStrong(LINEAGE, 42));
    assertHasLine(
        "level     session: a replica that has applied entry 42, which the session has seen", seen);
    List<String> bounded = explain("get", "s", Level.bounded(Duration.ofSeconds(2)), EMPTY);
    assertHasLine("level     bounded: at most 2000 ms old, or refused", bounded);
  }

  @Test
  void anUnknownLeaderIsExplained() {
    cluster.getShardsBuilder(0).setLeader("");
    List<String> put = explain("put", "s", Level.KEYSPACE_DEFAULT, EMPTY);
    assertHasLine("replicas  n2, n3, n1; no leader is known", put);
    assertHasLine("asks      n2 (n2:1), which redirects to the leader", put);
  }

  @Test
  void anEventualRequestNeedsTheQuorumOfItsKeyspaceOrItsOwn() {
    eventual(KeyspaceOptions.newBuilder().setWriteQuorum(Quorum.QUORUM_ONE));
    assertHasLine(
        "quorum    W = 1 of 3 replicas have it before the answer, on disk; 2 may be down",
        explain("put", "e", Level.KEYSPACE_DEFAULT, EMPTY));
    assertHasLine(
        "quorum    R = 2 of 3 replicas answer, the highest stamp wins; 1 may be down",
        explain("get", "e", Level.SESSION, EMPTY));
    List<String> all = explain(request("get", "e", Level.SESSION, Optional.of("all")), EMPTY);
    assertHasLine(
        "quorum    R = 3 of 3 replicas answer, the highest stamp wins; 0 may be down", all);
  }

  @Test
  void aBoundedReadOverlapsEveryWrite() {
    eventual(KeyspaceOptions.newBuilder().setReadQuorum(Quorum.QUORUM_ONE));
    List<String> read = explain("get", "e", Level.bounded(Duration.ofSeconds(1)), EMPTY);
    assertHasLine(
        "quorum    R = 3 of 3 replicas answer, the highest stamp wins; 0 may be down", read);
  }

  @Test
  void refusalsOfAnEventualKeyspaceAreExplained() {
    eventual(KeyspaceOptions.newBuilder().setMinWrite(2).setSyncIntervalMillis(20));
    assertHasLine(
        "refused   an EVENTUAL keyspace has no reads at level strong",
        explain("get", "e", Level.STRONG, EMPTY));
    assertHasLine(
        "refused   cas requires ordered writes, which only STRONG keyspaces have",
        explain("cas", "e", Level.STRONG, EMPTY));
    RequestDescription one = request("put", "e", Level.KEYSPACE_DEFAULT, Optional.of("ONE"));
    assertHasLine("refused   W = 1 is below the keyspace's min_write 2", explain(one, EMPTY));
    assertHasLine(
        "quorum    W = 2 of 3 replicas have it before the answer, on disk within 20 ms; 1 may be down",
        explain("put", "e", Level.KEYSPACE_DEFAULT, EMPTY));
  }

  @Test
  void linearizableRegistersAreReadAtLevelStrongAndNotScanned() {
    cluster.addKeyspaces(
        Keyspace.newBuilder()
            .setName("e")
            .setMode(Mode.MODE_EVENTUAL)
            .setOptions(KeyspaceOptions.newBuilder().setReadQuorum(Quorum.QUORUM_ONE))
            .setLinearizableRegister(true));
    List<String> read = explain("get", "e", Level.STRONG, EMPTY);
    assertHasLine(
        "level     strong: linearizable; the row is on a majority before it is returned", read);
    assertHasLine(
        "quorum    R = 2 of 3 replicas answer, the highest stamp wins; 1 may be down", read);
    assertHasLine(
        "level     strong: reads the highest stamp from a majority, then writes with a higher one",
        explain("put", "e", Level.KEYSPACE_DEFAULT, EMPTY));
    RequestDescription one = request("put", "e", Level.KEYSPACE_DEFAULT, Optional.of("one"));
    assertHasLine(
        "refused   linearizable registers are written to a majority at least", explain(one, EMPTY));
    assertHasLine(
        "refused   an EVENTUAL keyspace cannot be scanned at level strong",
        explain("scan", "e", Level.STRONG, EMPTY));
  }

  @Test
  void aScanCoversEveryShardOrSlice() {
    eventual(KeyspaceOptions.newBuilder());
    assertHasLine(
        "key       every key: 1 of 1 shards take part", explain("scan", "s", Level.STRONG, EMPTY));
    assertHasLine(
        "key       every key: 256 of 256 slices take part",
        explain("scan", "e", Level.EVENTUAL, EMPTY));
  }

  @Test
  void aSessionScanAfterUnsettledRowsNeedsAllReplicas() {
    eventual(KeyspaceOptions.newBuilder());
    assertHasLine(
        "quorum    the rows of R = 2 of 3 replicas of each slice; 1 may be down",
        explain("scan", "e", Level.SESSION, EMPTY));
    SessionToken seen = EMPTY.withStamp(3, 1, STAMP);
    assertHasLine(
        "quorum    all replicas, as the session has seen rows that fewer than a majority had; 0 may be down",
        explain("scan", "e", Level.SESSION, seen));
    RequestDescription one = request("scan", "e", Level.EVENTUAL, Optional.of("one"));
    assertHasLine(
        "quorum    the rows of R = 1 of 3 replicas of each slice; 2 may be down",
        explain(one, seen));
    assertHasLine(
        "refused   an EVENTUAL keyspace cannot be scanned at level strong",
        explain("scan", "e", Level.STRONG, seen));
  }

  @Test
  void aSessionThatHasSeenTooManyKeysReadsOthersFromAllReplicas() {
    eventual(KeyspaceOptions.newBuilder());
    SessionToken many = EMPTY;
    for (int key = 0; key <= 128; key++) {
      many = many.withStamp(3, key, STAMP);
    }
    assertHasLine(
        "quorum    R = 3 of 3 replicas answer, the highest stamp wins; 0 may be down",
        explain("get", "e", Level.SESSION, many));
    assertHasLine(
        "quorum    R = 2 of 3 replicas answer, the highest stamp wins; 1 may be down",
        explain("get", "e", Level.EVENTUAL, many));
  }

  @Test
  void aScanWithinATagNamesItsSlice() {
    eventual(KeyspaceOptions.newBuilder());
    cluster.getKeyspacesBuilder(1).setHashTags(true).setIncarnation(0x4000_000d);
    var tag = KeyRanges.prefix(ByteString.copyFromUtf8("{a}"));
    var scan =
        new RequestDescription(
            "scan",
            "e",
            "",
            Optional.empty(),
            tag,
            Level.EVENTUAL,
            Optional.empty(),
            Optional.empty(),
            "");
    assertHasLine("key       one tag: only slice 133 of 256 takes part", explain(scan, EMPTY));
  }

  @Test
  void aLocalDefaultCountsTheCallersRegionOrElseEachRegion() {
    eventual(KeyspaceOptions.newBuilder().setWriteQuorum(Quorum.QUORUM_LOCAL_MAJORITY));
    cluster
        .getNodesBuilderList()
        .forEach(node -> node.setRegion(node.getId().equals("n1") ? "us" : "eu"));
    cluster.addRegionsBuilder().setName("eu").setReplicas(2);
    var fromEu =
        new RequestDescription(
            "put",
            "e",
            "a",
            Optional.of(new byte[1]),
            KeyRanges.ALL,
            Level.EVENTUAL,
            Optional.empty(),
            Optional.empty(),
            "eu");

    assertHasLine(
        "quorum    W = 2 of 2 replicas in eu have it before the answer", explain(fromEu, EMPTY));
    assertHasLine(
        "quorum    W = 2 of 2 replicas in eu and 1 of 1 replicas in us have it before the answer",
        explain("put", "e", Level.EVENTUAL, EMPTY));
    assertHasLine(
        "refused   local-majority needs --region",
        explain(request("get", "e", Level.EVENTUAL, Optional.of("local-majority")), EMPTY));
  }

  @Test
  void anUnknownKeyspaceIsRefused() {
    assertThrows(CommandFailed.class, () -> explain("get", "gone", Level.STRONG, EMPTY));
  }

  private void eventual(KeyspaceOptions.Builder options) {
    cluster.addKeyspaces(
        Keyspace.newBuilder()
            .setName("e")
            .setIncarnation(3)
            .setMode(Mode.MODE_EVENTUAL)
            .setOptions(options));
  }

  private List<String> explain(String verb, String keyspace, Level level, SessionToken session) {
    return explain(request(verb, keyspace, level, Optional.empty()), session);
  }

  private List<String> explain(RequestDescription request, SessionToken session) {
    return Explanation.of(request, new ClusterView(cluster.build()), session, unresponsive);
  }

  private static RequestDescription request(
      String verb, String keyspace, Level level, Optional<String> quorum) {
    Optional<byte[]> key =
        verb.equals("scan") ? Optional.empty() : Optional.of("a".getBytes(UTF_8));
    return new RequestDescription(
        verb, keyspace, "a", key, KeyRanges.ALL, level, quorum, Optional.empty(), "");
  }

  private static void assertHasLine(String line, List<String> lines) {
    assertTrue(lines.contains(line), () -> line + "\nis not in\n" + String.join("\n", lines));
  }
}

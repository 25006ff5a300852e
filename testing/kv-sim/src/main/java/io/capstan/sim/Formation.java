package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.cluster.metadata.MetadataTransition;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/**
 * The initial cluster of a run, and the keys that its clients use. Runs of the same size share an
 * instance, because computing the placement takes longer than many runs do. Immutable.
 */
final class Formation {
  static final String KEYSPACE = MetadataTransition.FIRST_EVENTUAL_KEYSPACE;
  private static final String CRDT_KEYSPACE = "crdts";
  private static final int REPLICATION = 3;

  /** All keys fall into this many slices, which limits the work of anti-entropy. */
  private static final int SLICES = 4;

  private static final Map<List<String>, ClusterMetadata> PLACED = new ConcurrentHashMap<>();
  private static final Map<Size, Formation> MADE = new ConcurrentHashMap<>();

  private static final List<ByteString> KEYS =
      IntStream.iterate(0, n -> n + 1)
          .mapToObj(n -> ByteString.copyFromUtf8("key-" + n))
          .filter(key -> Token.sliceOf(key.toByteArray()) < SLICES)
          .limit(Plan.KEYS_MAX)
          .toList();

  private final List<String> nodes;
  private final ClusterState state;
  private final List<byte[]> diskKeys;
  private final int[] slices = KEYS.stream().mapToInt(Formation::slice).toArray();

  private record Size(int nodes, int syncMillis, boolean isUpgraded, boolean hasCrdts) {}

  private Formation(Size size) {
    nodes = IntStream.rangeClosed(1, size.nodes()).mapToObj(n -> "n" + n).toList();
    ClusterMetadata plain = metadata(nodes, size.syncMillis());
    var crdts =
        CreateKeyspaceRequest.newBuilder()
            .setName(CRDT_KEYSPACE)
            .setMode(Mode.MODE_EVENTUAL)
            .setSiblings(true);
    state =
        new ClusterState(
            (size.hasCrdts()
                    ? after(plain, MetadataCommand.newBuilder().setCreateKeyspace(crdts))
                    : plain)
                .toBuilder().setFormat(size.isUpgraded() ? Feature.LATEST_FORMAT : 0).build());
    int incarnation = keyspace().getIncarnation();
    diskKeys =
        KEYS.stream()
            .map(key -> new ShardKeys(slice(key)).row(incarnation, key).toBytes())
            .toList();
  }

  static Formation of(Plan plan) {
    return MADE.computeIfAbsent(
        new Size(plan.nodes(), plan.syncMillis(), plan.isUpgraded(), plan.hasCrdts()),
        Formation::new);
  }

  private static ClusterMetadata metadata(List<String> ids, int syncMillis) {
    AlterKeyspaceRequest sync =
        AlterKeyspaceRequest.newBuilder()
            .setName(KEYSPACE)
            .setSyncIntervalMillis(syncMillis)
            .build();
    return after(
        PLACED.computeIfAbsent(ids, Formation::placed),
        MetadataCommand.newBuilder().setAlterKeyspace(sync));
  }

  private static ClusterMetadata placed(List<String> ids) {
    Bootstrap bootstrap =
        Bootstrap.newBuilder()
            .setClusterId("simulated")
            .addAllNodes(ids.stream().map(Formation::node).toList())
            .setStrongShards(1)
            .setReplication(REPLICATION)
            .build();
    ClusterMetadata placed =
        after(
            ClusterMetadata.getDefaultInstance(),
            MetadataCommand.newBuilder().setBootstrap(bootstrap));
    return placed.toBuilder()
        .clearSlices()
        .addAllSlices(placed.getSlicesList().subList(0, SLICES))
        .build();
  }

  private static ClusterMetadata after(ClusterMetadata state, MetadataCommand.Builder command) {
    return MetadataTransition.apply(state, command.build()).getMetadata();
  }

  private static Node node(String id) {
    return Node.newBuilder()
        .setId(id)
        .setIncarnation("disk-" + id)
        .setAddress(id + ":1")
        .setZone(id)
        .setWeight(100)
        .build();
  }

  private static int slice(ByteString key) {
    return Token.sliceOf(key.toByteArray());
  }

  List<String> nodes() {
    return nodes;
  }

  ClusterState state() {
    return state;
  }

  ClusterMetadata metadata() {
    return state.metadata();
  }

  Keyspace keyspace() {
    return state.keyspace(KEYSPACE, 0);
  }

  Keyspace crdtKeyspace() {
    return state.keyspace(CRDT_KEYSPACE, 0);
  }

  /** Returns the CRDT under a key: siblings, a set or a counter. */
  CrdtKey crdt(int number) {
    return new CrdtKey(
        key(number),
        List.of(PartKey.Kind.VALUE, PartKey.Kind.ELEMENT, PartKey.Kind.COUNT).get(number % 3));
  }

  ByteString key(int number) {
    return KEYS.get(number);
  }

  int slice(int number) {
    return slices[number];
  }

  /** Returns the on-disk keys, indexed by key number. */
  List<byte[]> diskKeys() {
    return diskKeys;
  }
}

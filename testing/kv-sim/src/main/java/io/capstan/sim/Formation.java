package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.DropKeyspaceRequest;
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

  private static final Map<List<Node>, ClusterMetadata> PLACED = new ConcurrentHashMap<>();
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
  private final List<ByteString> keys;
  private final int[] slices = KEYS.stream().mapToInt(Formation::slice).toArray();

  private record Size(
      int nodes,
      int syncMillis,
      boolean isUpgraded,
      boolean hasCrdts,
      boolean hasTags,
      boolean hasRegions) {}

  private Formation(Size size) {
    nodes = IntStream.rangeClosed(1, size.nodes()).mapToObj(n -> "n" + n).toList();
    state = new ClusterState(metadata(nodes, size));
    keys = size.hasTags() ? KEYS.stream().map(Formation::tagged).toList() : KEYS;
    int incarnation = keyspace().getIncarnation();
    diskKeys =
        IntStream.range(0, keys.size())
            .mapToObj(n -> new ShardKeys(slices[n]).row(incarnation, keys.get(n)).toBytes())
            .toList();
  }

  /** Prefixes a key with a tag that keeps it in its slice, and that the slice's keys share. */
  private static ByteString tagged(ByteString key) {
    ByteString tag =
        KEYS.stream().filter(other -> slice(other) == slice(key)).findFirst().orElseThrow();
    return ByteString.copyFromUtf8("{" + tag.toStringUtf8() + "}").concat(key);
  }

  static Formation of(Plan plan) {
    return MADE.computeIfAbsent(
        new Size(
            plan.nodes(),
            plan.syncMillis(),
            plan.isUpgraded(),
            plan.hasCrdts(),
            plan.hasTags(),
            plan.hasRegions()),
        Formation::new);
  }

  private static ClusterMetadata metadata(List<String> ids, Size size) {
    ClusterMetadata state =
        PLACED
            .computeIfAbsent(ids.stream().map(id -> node(id, size)).toList(), Formation::placed)
            .toBuilder()
            .setFormat(size.isUpgraded() ? Feature.LATEST_FORMAT : 0)
            .build();
    var create =
        CreateKeyspaceRequest.newBuilder().setMode(Mode.MODE_EVENTUAL).setHashTags(size.hasTags());
    if (size.hasTags()) {
      var drop = DropKeyspaceRequest.newBuilder().setName(KEYSPACE);
      state = after(state, MetadataCommand.newBuilder().setDropKeyspace(drop));
      state =
          after(state, MetadataCommand.newBuilder().setCreateKeyspace(create.setName(KEYSPACE)));
    }
    var sync =
        AlterKeyspaceRequest.newBuilder()
            .setName(KEYSPACE)
            .setSyncIntervalMillis(size.syncMillis());
    state = after(state, MetadataCommand.newBuilder().setAlterKeyspace(sync));
    create.setName(CRDT_KEYSPACE).setSiblings(true);
    return size.hasCrdts()
        ? after(state, MetadataCommand.newBuilder().setCreateKeyspace(create))
        : state;
  }

  private static ClusterMetadata placed(List<Node> members) {
    Bootstrap bootstrap =
        Bootstrap.newBuilder()
            .setClusterId("simulated")
            .addAllNodes(members)
            .setFormat(members.get(0).getRegion().isEmpty() ? 0 : Feature.LATEST_FORMAT)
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

  private static Node node(String id, Size size) {
    return Node.newBuilder()
        .setId(id)
        .setIncarnation("disk-" + id)
        .setAddress(id + ":1")
        .setZone(id)
        .setRegion(size.hasRegions() ? Regions.LAYOUT.regionOf(id) : "")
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
    return keys.get(number);
  }

  int slice(int number) {
    return slices[number];
  }

  /** Returns the on-disk keys, indexed by key number. */
  List<byte[]> diskKeys() {
    return diskKeys;
  }
}

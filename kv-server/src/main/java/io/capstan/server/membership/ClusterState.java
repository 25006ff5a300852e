package io.capstan.server.membership;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Purge;
import io.capstan.log.v1.UserRecord;
import io.capstan.ring.HashTag;
import io.capstan.ring.Shards;
import io.capstan.server.config.Nearest;
import io.capstan.session.ClusterIncarnation;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a node knows of its cluster at one epoch: members, keyspaces, placement.
 *
 * <p>Thread safety: immutable.
 */
public final class ClusterState {
  private final ClusterMetadata metadata;
  private final long incarnation;
  private final SessionToken newSession;
  private final long slicesChanged;
  private final Map<String, Node> nodes = new HashMap<>();
  private final Map<String, Keyspace> keyspaces = new HashMap<>();
  private final Map<Integer, Keyspace> eventual = new HashMap<>();
  private final Map<String, UserRecord> users = new HashMap<>();
  private final Map<Integer, Purge> purges = new HashMap<>();

  // A cache: all answers to one log entry have the same token.
  private volatile @Nullable Seen lastSeen;

  public ClusterState(ClusterMetadata metadata) {
    this.metadata = metadata;
    this.incarnation = incarnation(metadata);
    this.newSession =
        SessionToken.empty(SessionToken.fingerprint(metadata.getClusterId()), incarnation);
    this.slicesChanged =
        metadata.getSlicesList().stream().mapToLong(Slice::getChangedEpoch).max().orElse(0);
    metadata.getNodesList().forEach(node -> nodes.put(node.getId(), node));
    metadata.getUsersList().forEach(user -> users.put(user.getUser().getName(), user));
    metadata.getPurgesList().forEach(each -> purges.put(each.getKeyspaceIncarnation(), each));
    for (Keyspace keyspace : metadata.getKeyspacesList()) {
      keyspaces.put(keyspace.getName(), keyspace);
      if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
        eventual.put(keyspace.getIncarnation(), keyspace);
      }
    }
  }

  /** Is there a cluster yet? */
  public boolean formed() {
    return !metadata.getClusterId().isEmpty();
  }

  public ClusterMetadata metadata() {
    return metadata;
  }

  public String clusterId() {
    return metadata.getClusterId();
  }

  /** What tells this cluster from others that were formed under the same name. */
  public long incarnation() {
    return incarnation;
  }

  /** The same, of metadata that may not have it yet. */
  static long incarnation(ClusterMetadata metadata) {
    if (metadata.getIncarnation() != ClusterIncarnation.UNKNOWN || metadata.getNodesCount() == 0) {
      return metadata.getIncarnation();
    }
    return ClusterIncarnation.of(metadata.getNodes(0).getIncarnation());
  }

  /** The token of a session that has seen nothing of this cluster. */
  public SessionToken newSession() {
    return newSession;
  }

  /** The token of a session that has seen one log up to an index, as it travels. */
  public ByteString sessionAt(long lineage, long index) {
    Seen last = lastSeen;
    if (last == null || last.lineage() != lineage || last.index() != index) {
      last =
          new Seen(
              lineage, index, ByteString.copyFrom(newSession.withStrong(lineage, index).toBytes()));
      lastSeen = last;
    }
    return last.token();
  }

  private record Seen(long lineage, long index, ByteString token) {}

  /**
   * The session that a request goes on with; without a token a new one.
   *
   * @throws CapstanException TOKEN_MALFORMED, or TOKEN_FOREIGN for a session with another cluster
   */
  public SessionToken session(ByteString token) {
    if (token.isEmpty()) {
      return newSession;
    }
    SessionToken session = SessionToken.parse(token.toByteArray());
    newSession.checkNotForeign(session);
    return session;
  }

  public long epoch() {
    return metadata.getEpoch();
  }

  public Optional<Node> node(String id) {
    return Optional.ofNullable(nodes.get(id));
  }

  /**
   * Returns whether the cluster is new or its upgrade is finished, so that no member runs release
   * 2.
   */
  public boolean hasFormat9() {
    return metadata.getFormat() >= MetadataApplier.FORMAT_OF_RECOVERY;
  }

  /**
   * Refuses a feature that release 2 lacks, unless {@link #hasFormat9}.
   *
   * @throws CapstanException VERSION_UNSUPPORTED
   */
  public void requireFormat9(String feature) {
    if (!hasFormat9()) {
      throw CapstanException.of(
          Failure.VERSION_UNSUPPORTED,
          "%s is not available while the cluster can be downgraded to release 2; upgrade all nodes, then run kv admin upgrade --finish"
              .formatted(feature));
    }
  }

  /** Returns whether a Raft peer id names a member together with its current disk. */
  public boolean isMember(String peerId) {
    return nodes().stream().map(ClusterState::peerId).anyMatch(peerId::equals);
  }

  static String peerId(Node node) {
    return node.getId() + "." + node.getIncarnation();
  }

  public Optional<UserRecord> user(String name) {
    return Optional.ofNullable(users.get(name));
  }

  /** Why this node may not act under its name; empty when it may, or is no member. */
  public Optional<CapstanException> refusal(Node node) {
    try {
      Newcomers.checkDisk(nodes(), node);
      return Optional.empty();
    } catch (CapstanException refusal) {
      return Optional.of(refusal);
    }
  }

  public List<Node> nodes() {
    return metadata.getNodesList();
  }

  public List<Shard> shards() {
    return metadata.getShardsList();
  }

  /** The shard that holds a key of a STRONG keyspace. */
  public Shard shardOf(Keyspace keyspace, byte[] key) {
    byte[] hashed = keyspace.getHashTags() ? HashTag.of(key) : key;
    return metadata.getShards(Shards.shardOf(hashed, metadata.getShardsCount()));
  }

  /**
   * Finds a shard by its number.
   *
   * @throws CapstanException INVALID_ARGUMENT when there is none
   */
  public Shard shard(int id) {
    if (id < 0 || id >= metadata.getShardsCount()) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "there is no shard %d; this cluster has shards 0 to %d"
              .formatted(id, metadata.getShardsCount() - 1));
    }
    return metadata.getShards(id);
  }

  /** The metadata's own Raft group, as a shard without slices. */
  public Shard metadataGroup() {
    if (metadata.hasMetadataGroup()) {
      return metadata.getMetadataGroup();
    }
    // Nothing has moved yet: the first nodes hold it, and who came later holds nothing at all.
    List<String> first = nodes().stream().map(Node::getId).filter(this::holdsAnything).toList();
    return Shard.newBuilder()
        .setLineage(MetadataTransition.metadataLineage(clusterId()))
        .addAllReplicas(first.subList(0, MetadataGroup.replicas(first.size())))
        .build();
  }

  /** All Raft groups: the shards, and the metadata's own. */
  public List<Shard> groups() {
    return Stream.concat(shards().stream(), Stream.of(metadataGroup())).toList();
  }

  /** One of these. */
  public Shard group(long lineage) {
    return groups().stream()
        .filter(group -> group.getLineage() == lineage)
        .findFirst()
        .orElseThrow();
  }

  /** Whether a Raft group has ever been about to move; before, its first replicas hold it. */
  public boolean hasMoved(long lineage) {
    return metadata.getReportsList().stream().anyMatch(report -> report.getLineage() == lineage);
  }

  /** Whether a node has a replica of anything, or is about to get one. */
  public boolean holdsAnything(String node) {
    Stream<Shard> groups =
        metadata.hasMetadataGroup() ? groups().stream() : metadata.getShardsList().stream();
    return groups.anyMatch(
            group -> takesPart(group, node) || group.getPlannedReplicasList().contains(node))
        || metadata.getSlicesList().stream()
            .anyMatch(
                slice ->
                    new SliceHolders(slice).include(node)
                        || slice.getPlannedReplicasList().contains(node));
  }

  /** Whether a node has a replica of a Raft group, or is about to get one. */
  public static boolean takesPart(Shard group, String node) {
    return group.getReplicasList().contains(node) || group.getNextReplicasList().contains(node);
  }

  /** How many Raft groups and slices have yet to come to where they are planned. */
  public long movesLeft() {
    if (!formed()) {
      return 0;
    }
    return groups().stream()
            .filter(group -> group.getPlannedReplicasCount() + group.getNextReplicasCount() > 0)
            .count()
        + metadata.getSlicesList().stream()
            .filter(slice -> slice.getPlannedReplicasCount() > 0)
            .count();
  }

  /** Whether a node is to hold its share of the replicas. */
  public boolean holdsShare(Node node) {
    return switch (node.getDuty()) {
      case DUTY_HOLDS -> true;
      case DUTY_LEAVES, UNRECOGNIZED -> false;
      case DUTY_UNSPECIFIED -> holdsAnything(node.getId());
    };
  }

  /** The ids of the nodes that hold a slice in EVENTUAL keyspaces, in the order of preference. */
  public List<String> replicasOfSlice(int slice) {
    return holdersOfSlice(slice).placed().getReplicasList();
  }

  /** Who holds a slice in EVENTUAL keyspaces, also while it moves. */
  public SliceHolders holdersOfSlice(int slice) {
    if (slice < 0 || slice >= metadata.getSlicesCount()) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "there is no slice %d; this cluster has slices 0 to %d"
              .formatted(slice, metadata.getSlicesCount() - 1));
    }
    return new SliceHolders(metadata.getSlices(slice));
  }

  /** The epoch in which a slice has last changed its holders. 0: none ever has. */
  public long slicesChanged() {
    return slicesChanged;
  }

  /** Whether slices are on their way to other nodes. */
  public boolean slicesAreMoving() {
    return metadata.getSlicesList().stream().anyMatch(slice -> slice.getPlannedReplicasCount() > 0);
  }

  /**
   * Refuses whoever acts by an earlier placement than that of a slice.
   *
   * @throws CapstanException EPOCH_STALE
   */
  public void checkSlice(int slice, long callersEpoch) {
    long changed = holdersOfSlice(slice).placed().getChangedEpoch();
    if (Long.compareUnsigned(callersEpoch, changed) < 0) {
      throw CapstanException.of(
          Failure.EPOCH_STALE,
          "slice %d has changed its holders in epoch %d, and the caller knows epoch %s"
              .formatted(slice, changed, Long.toUnsignedString(callersEpoch)));
    }
  }

  /**
   * The EVENTUAL keyspace of an incarnation.
   *
   * @throws CapstanException KEYSPACE_GONE, or EPOCH_STALE when this node has not heard of it yet
   */
  public Keyspace eventual(int incarnation) {
    if (Integer.compareUnsigned(incarnation, metadata.getNextIncarnation()) >= 0) {
      throw CapstanException.of(
          Failure.EPOCH_STALE,
          "this node has not heard of keyspace incarnation %d yet".formatted(incarnation));
    }
    Keyspace keyspace = eventual.get(incarnation);
    if (keyspace == null) {
      throw CapstanException.of(
          Failure.KEYSPACE_GONE, "keyspace incarnation %d was dropped".formatted(incarnation));
    }
    return keyspace;
  }

  /** What was decided about deleted rows of an EVENTUAL keyspace (protocols.md Q4). */
  public Purge purge(int keyspaceIncarnation) {
    return purges.getOrDefault(keyspaceIncarnation, Purge.getDefaultInstance());
  }

  /**
   * How many conflicts the journal of an EVENTUAL keyspace keeps; below 0: there is no keyspace of
   * this incarnation, or not yet.
   */
  public int conflictJournal(int incarnation) {
    Keyspace keyspace = eventual.get(incarnation);
    return keyspace == null ? -1 : keyspace.getOptions().getConflictJournal();
  }

  /** Whether there is an EVENTUAL keyspace of this name. */
  public boolean isEventual(String name) {
    Keyspace present = keyspaces.get(name);
    return present != null && present.getMode() == Mode.MODE_EVENTUAL;
  }

  /** Whether an incarnation was a keyspace's, and is no more. */
  public boolean isDropped(int incarnation) {
    return Integer.compareUnsigned(incarnation, metadata.getNextIncarnation()) < 0
        && metadata.getKeyspacesList().stream()
            .noneMatch(keyspace -> keyspace.getIncarnation() == incarnation);
  }

  /**
   * Finds the keyspace that a request means.
   *
   * @param incarnation the life of the name that the sender knows, 0 for the present one
   * @throws CapstanException KEYSPACE_UNKNOWN, KEYSPACE_GONE, or EPOCH_STALE when the sender knows
   *     of a keyspace that this node has not heard of yet
   */
  public Keyspace keyspace(String name, int incarnation) {
    Keyspace present = keyspaces.get(name);
    if (Integer.compareUnsigned(incarnation, metadata.getNextIncarnation()) >= 0) {
      throw CapstanException.of(
          Failure.EPOCH_STALE, "this node has not heard of keyspace '" + name + "' yet; try again");
    }
    if (present == null) {
      throw incarnation == 0
          ? CapstanException.of(Failure.KEYSPACE_UNKNOWN, unknownKeyspace(name, keyspaces.keySet()))
          : CapstanException.of(Failure.KEYSPACE_GONE, "keyspace '" + name + "' was dropped");
    }
    if (incarnation != 0 && present.getIncarnation() != incarnation) {
      throw CapstanException.of(
          Failure.KEYSPACE_GONE,
          "keyspace '" + name + "' was dropped and made again; what you knew of it is gone");
    }
    return present;
  }

  /** Whether there is a keyspace of this name now. */
  public boolean hasKeyspace(String name) {
    return keyspaces.containsKey(name);
  }

  static String unknownNode(String name, Collection<Node> known) {
    List<String> names = known.stream().map(Node::getId).toList();
    return "no node '%s' in the cluster%s (kv admin node list shows them all)"
        .formatted(
            name,
            Nearest.to(name, names).map(nearest -> "; did you mean '" + nearest + "'?").orElse(""));
  }

  static String unknownKeyspace(String name, Collection<String> known) {
    return "no keyspace '"
        + name
        + "'"
        + Nearest.to(name, known).map(nearest -> "; did you mean '" + nearest + "'?").orElse("")
        + " (kv keyspace list shows them all)";
  }
}

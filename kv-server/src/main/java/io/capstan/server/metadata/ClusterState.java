package io.capstan.server.metadata;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.LogFloor;
import io.capstan.log.v1.Purge;
import io.capstan.log.v1.UserRecord;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.Feature;
import io.capstan.ring.ShardLayout;
import io.capstan.server.core.PauseRefusals;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.session.ClusterIncarnation;
import io.capstan.session.SessionToken;
import io.capstan.util.Spelling;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Migration;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The cluster metadata at one epoch: members, keyspaces and placement. Immutable. */
public final class ClusterState {
  private static final int MOVING = -1;

  private final ClusterMetadata metadata;
  private final long incarnation;
  private final SessionToken newSession;
  private final ShardLayout layout;
  private final long slicesChanged;
  private final ConvertedKeyspaces converted;
  // For each slice, the lowest slice with the same replicas, or MOVING.
  private final int[] replicaSets;
  private final Map<String, Node> nodes = new HashMap<>();
  private final Map<String, Keyspace> keyspaces = new HashMap<>();
  private final Map<Integer, Keyspace> eventual = new HashMap<>();
  private final Map<String, UserRecord> users = new HashMap<>();
  private final Map<Integer, Purge> purges = new HashMap<>();
  private final Map<Integer, PurgeHorizon> horizons = new HashMap<>();

  // Caches each lineage's last session token, which all responses for one log entry share.
  private final Map<Long, Seen> lastSeen = new ConcurrentHashMap<>();

  public ClusterState(ClusterMetadata metadata) {
    this.metadata = metadata;
    this.incarnation = incarnation(metadata);
    this.newSession =
        SessionToken.empty(SessionToken.fingerprint(metadata.getClusterId()), incarnation);
    this.layout = ShardLayout.of(metadata);
    this.slicesChanged =
        metadata.getSlicesList().stream().mapToLong(Slice::getChangedEpoch).max().orElse(0);
    this.converted = new ConvertedKeyspaces(metadata.getKeyspacesList());
    this.replicaSets = replicaSets(metadata.getSlicesList());
    metadata.getNodesList().forEach(node -> nodes.put(node.getId(), node));
    metadata.getUsersList().forEach(user -> users.put(user.getUser().getName(), user));
    metadata.getPurgesList().forEach(each -> purges.put(each.getKeyspaceIncarnation(), each));
    purges.forEach((keyspace, purge) -> horizons.put(keyspace, PurgeTransition.horizon(purge)));
    for (Keyspace keyspace : metadata.getKeyspacesList()) {
      // No request can name a conversion's target.
      if (!Conversions.isHidden(keyspace.getName())) {
        keyspaces.put(keyspace.getName(), keyspace);
      }
      if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
        eventual.put(keyspace.getIncarnation(), keyspace);
      }
    }
  }

  private static int[] replicaSets(List<Slice> slices) {
    Map<Set<String>, Integer> lowest = new HashMap<>();
    int[] sets = new int[slices.size()];
    for (int i = 0; i < sets.length; i++) {
      SliceHolders holders = new SliceHolders(slices.get(i));
      sets[i] =
          holders.areChanging() ? MOVING : lowest.merge(Set.copyOf(holders.read()), i, Math::min);
    }
    return sets;
  }

  public boolean formed() {
    return !metadata.getClusterId().isEmpty();
  }

  public ClusterMetadata metadata() {
    return metadata;
  }

  public String clusterId() {
    return metadata.getClusterId();
  }

  /** Returns the value that distinguishes this cluster from others formed under the same name. */
  public long incarnation() {
    return incarnation;
  }

  /** Returns the cluster incarnation, derived from the first member if the metadata lacks it. */
  static long incarnation(ClusterMetadata metadata) {
    if (metadata.getIncarnation() != ClusterIncarnation.UNKNOWN || metadata.getNodesCount() == 0) {
      return metadata.getIncarnation();
    }
    return ClusterIncarnation.of(metadata.getNodes(0).getIncarnation());
  }

  public SessionToken newSession() {
    return newSession;
  }

  /**
   * Returns the serialized token of a session that has seen one log up to the given index, with the
   * floors of the shard's former owners (sharding.md R12).
   */
  public ByteString sessionAt(long lineage, long index, List<LogFloor> floors) {
    Seen last = lastSeen.get(lineage);
    if (last == null || last.index() != index || !last.floors().equals(floors)) {
      SessionToken token = newSession.withStrong(lineage, index);
      for (LogFloor floor : floors) {
        token = token.withStrong(floor.getLineage(), floor.getIndex());
      }
      last = new Seen(index, floors, ByteString.copyFrom(token.toBytes()));
      lastSeen.put(lineage, last);
    }
    return last.token();
  }

  private record Seen(long index, List<LogFloor> floors, ByteString token) {}

  /**
   * Parses a request's session token. An empty token starts a new session.
   *
   * @throws CapstanException TOKEN_MALFORMED, or TOKEN_FOREIGN if the token is from another cluster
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

  /** Returns a node's region, which is empty if the node has none or is not a member. */
  public String regionOf(String id) {
    Node node = nodes.get(id);
    return node == null ? "" : node.getRegion();
  }

  /** Returns true if the replicas of EVENTUAL slices are counted by region. */
  public boolean hasRegions() {
    return metadata.getRegionsCount() > 0;
  }

  /** Returns true if every member has the feature, and none can be downgraded to lose it. */
  public boolean supports(Feature feature) {
    return feature.isIn(metadata.getFormat());
  }

  /** Throws VERSION_UNSUPPORTED unless the cluster {@link #supports} the feature. */
  public void require(Feature feature) {
    if (!supports(feature)) {
      throw feature.refusal();
    }
  }

  /** Returns true if this release formed the cluster, or the upgrade to it is finished. */
  public boolean hasLatestFormat() {
    return metadata.getFormat() >= Feature.LATEST_FORMAT;
  }

  /** Returns whether a Raft peer id names a member together with its current disk. */
  public boolean isMember(String peerId) {
    return nodes().stream().map(ClusterState::peerId).anyMatch(peerId::equals);
  }

  /** Returns true if a recovery has declared the node lost, and no new member has taken its ID. */
  public boolean isLost(String id) {
    Set<String> lost = lostDisks();
    return node(id)
        .map(node -> lost.contains(peerId(node)))
        .orElseGet(() -> lost.stream().anyMatch(disk -> disk.startsWith(id + ".")));
  }

  /** Returns the Raft peer ids that recoveries have declared lost (protocols/recovery.md R27). */
  public Set<String> lostDisks() {
    return metadata.getRecoveriesList().stream()
        .flatMap(recovery -> recovery.getLostDisksList().stream())
        .collect(Collectors.toSet());
  }

  /** Returns the IDs of the members that were declared lost, and have not been removed yet. */
  public List<String> lostMembers() {
    Set<String> disks = lostDisks();
    return nodes().stream().filter(node -> disks.contains(peerId(node))).map(Node::getId).toList();
  }

  public static String peerId(Node node) {
    return node.getId() + "." + node.getIncarnation();
  }

  public Optional<UserRecord> user(String name) {
    return Optional.ofNullable(users.get(name));
  }

  /** Returns an error if a member has the node's ID but a different disk, and empty otherwise. */
  public Optional<CapstanException> refusal(Node node) {
    try {
      IdentityChecks.checkDisk(nodes(), node);
      return Optional.empty();
    } catch (CapstanException refusal) {
      return Optional.of(refusal);
    }
  }

  public List<Node> nodes() {
    return metadata.getNodesList();
  }

  public ShardLayout layout() {
    return layout;
  }

  /** Returns the ID that the next new shard will get. IDs are never reused. */
  public int nextShard() {
    return Math.max(metadata.getNextShard(), layout.initialCount());
  }

  /** Returns true if the shard was merged into another one and has been removed. */
  public boolean isRetired(int shard) {
    return shard >= 0 && shard < nextShard() && layout.find(shard) == null;
  }

  /** Returns the unfinished migrations, of which only the first may run. */
  public List<Migration> migrations() {
    return metadata.getMigrationsList();
  }

  /** Returns the shards in the order of their IDs, which may have gaps. */
  public List<Shard> shards() {
    return metadata.getShardsList();
  }

  /** Returns the shard that holds a key of a STRONG keyspace. */
  public Shard shardOf(Keyspace keyspace, byte[] key) {
    return layout.shardOf(keyspace, key);
  }

  /** Returns the shard with the given ID, or throws INVALID_ARGUMENT. */
  public Shard shard(int id) {
    Shard shard = layout.find(id);
    if (shard == null) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "there is no shard %d; this cluster has shards %s"
              .formatted(
                  id,
                  nextShard() == shards().size()
                      ? "0 to " + (shards().size() - 1)
                      : shards().stream().map(Shard::getId).toList()));
    }
    return shard;
  }

  /** Returns the metadata's Raft group, represented as a shard without slices. */
  public Shard metadataGroup() {
    if (metadata.hasMetadataGroup()) {
      return metadata.getMetadataGroup();
    }
    // Nothing has moved yet, so the initial nodes hold the group and later nodes hold nothing.
    List<String> first =
        nodes().stream()
            .map(Node::getId)
            .filter(this::holdsAnything)
            .limit(MetadataGroup.replicas(nodes().size()))
            .toList();
    return Shard.newBuilder()
        .setLineage(MetadataTransition.metadataLineage(clusterId()))
        .addAllReplicas(first.subList(0, MetadataGroup.replicas(first.size())))
        .build();
  }

  public List<Shard> groups() {
    return Stream.concat(shards().stream(), Stream.of(metadataGroup())).toList();
  }

  /** Returns the Raft group with the given lineage, which must exist. */
  public Shard group(long lineage) {
    return findGroup(lineage).orElseThrow();
  }

  /** Returns the Raft group with the given lineage, or empty if it is unknown or was removed. */
  public Optional<Shard> findGroup(long lineage) {
    return groups().stream().filter(group -> group.getLineage() == lineage).findFirst();
  }

  /** Returns a Raft group's name for messages. */
  public String nameOf(Shard group) {
    return group.getLineage() == metadataGroup().getLineage()
        ? "the metadata group"
        : "shard " + group.getId();
  }

  /** Returns true if a move of the Raft group has ever started. */
  public boolean hasMoved(long lineage) {
    return metadata.getReportsList().stream()
        .anyMatch(report -> report.getLineage() == lineage && !FoundingVoters.isRecord(report));
  }

  /** Returns true if the node has a replica of any group or slice, or is planned to get one. */
  public boolean holdsAnything(String node) {
    Stream<Shard> groups =
        metadata.hasMetadataGroup() ? groups().stream() : metadata.getShardsList().stream();
    return groups.anyMatch(
            group -> participates(group, node) || group.getPlannedReplicasList().contains(node))
        || holdsSlices(node);
  }

  /** Returns true if the node has a replica of an EVENTUAL slice, or is planned to get one. */
  public boolean holdsSlices(String node) {
    return metadata.getSlicesList().stream()
        .anyMatch(slice ->
            new SliceHolders(slice).include(node) || slice.getPlannedReplicasList().contains(node));
  }

  /** Returns true if the node has a replica of the Raft group or is receiving one. */
  public static boolean participates(Shard group, String node) {
    return group.getReplicasList().contains(node) || group.getNextReplicasList().contains(node);
  }

  /** Returns the number of Raft groups and slices that have not reached their planned placement. */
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

  /** Returns true if placement should assign the node its share of the replicas. */
  public boolean holdsShare(Node node) {
    return switch (node.getDuty()) {
      case DUTY_HOLDS -> true;
      case DUTY_LEAVES, UNRECOGNIZED -> false;
      case DUTY_UNSPECIFIED -> holdsAnything(node.getId());
    };
  }

  /** Returns the IDs of the nodes that hold an EVENTUAL slice, in preference order. */
  public List<String> replicasOfSlice(int slice) {
    return holdersOfSlice(slice).placed().getReplicasList();
  }

  /** Returns the holders of a slice of the EVENTUAL keyspaces, including both sides of a move. */
  public SliceHolders holdersOfSlice(int slice) {
    if (slice < 0 || slice >= metadata.getSlicesCount()) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "there is no slice %d; this cluster has slices 0 to %d"
              .formatted(slice, metadata.getSlicesCount() - 1));
    }
    return new SliceHolders(metadata.getSlices(slice));
  }

  /** Returns true if two slices have the same replicas, and neither is moving. */
  public boolean shareStableReplicas(int slice, int other) {
    return replicaSets[slice] != MOVING && replicaSets[slice] == replicaSets[other];
  }

  /** Returns the latest epoch in which any slice changed its holders, or 0 if none ever has. */
  public long slicesChanged() {
    return slicesChanged;
  }

  /** Returns true if any slice has an unfinished move. */
  public boolean slicesAreMoving() {
    return metadata.getSlicesList().stream().anyMatch(slice -> slice.getPlannedReplicasCount() > 0);
  }

  /** Throws EPOCH_STALE if the caller's epoch predates the slice's last placement change. */
  public void checkSlice(int slice, long callersEpoch) {
    long changed = holdersOfSlice(slice).placed().getChangedEpoch();
    if (Long.compareUnsigned(callersEpoch, changed) < 0) {
      throw CapstanException.of(
          Failure.EPOCH_STALE,
          "slice %d changed replicas in epoch %d, but the caller has epoch %s"
              .formatted(slice, changed, Long.toUnsignedString(callersEpoch)));
    }
  }

  /** Returns true if this state reflects the creation of a keyspace, even a dropped one. */
  public boolean wasCreated(int incarnation) {
    return Integer.compareUnsigned(incarnation, metadata.getNextIncarnation()) < 0;
  }

  /**
   * Returns the EVENTUAL keyspace with the given incarnation.
   *
   * @throws CapstanException KEYSPACE_GONE, or EPOCH_STALE if this node does not know the
   *     incarnation yet
   */
  public Keyspace eventual(int incarnation) {
    if (!wasCreated(incarnation)) {
      throw CapstanException.of(
          Failure.EPOCH_STALE,
          "this node does not know keyspace incarnation %d yet".formatted(incarnation));
    }
    Keyspace keyspace = eventual.get(incarnation);
    if (keyspace == null) {
      throw CapstanException.of(
          Failure.KEYSPACE_GONE, "keyspace incarnation %d was dropped".formatted(incarnation));
    }
    return keyspace;
  }

  /** Returns the tombstone GC cutoffs of an EVENTUAL keyspace (tombstones.md Q4). */
  public PurgeHorizon purgeHorizon(int keyspaceIncarnation) {
    return horizons.getOrDefault(keyspaceIncarnation, PurgeHorizon.NONE);
  }

  /** Returns the time before which the tombstones of a slice may have been removed, or 0. */
  public long purgedMillis(int keyspaceIncarnation, int slice) {
    return purgeHorizon(keyspaceIncarnation).millis(slice);
  }

  /** Returns the time up to which a keyspace's undecided GC rounds can no longer be committed. */
  public long abandonedMillis(int keyspaceIncarnation) {
    return purges
        .getOrDefault(keyspaceIncarnation, Purge.getDefaultInstance())
        .getAbandonedMillis();
  }

  /** Returns the capacity of an EVENTUAL keyspace's conflict journal, or -1 if it is unknown. */
  public int conflictJournal(int incarnation) {
    Keyspace keyspace = eventual.get(incarnation);
    return keyspace == null ? -1 : keyspace.getOptions().getConflictJournal();
  }

  /** Returns the EVENTUAL keyspace with the given incarnation, or null if there is none. */
  public @Nullable Keyspace findEventual(int incarnation) {
    return eventual.get(incarnation);
  }

  public boolean isEventual(String name) {
    Keyspace present = keyspaces.get(name);
    return present != null && present.getMode() == Mode.MODE_EVENTUAL;
  }

  public boolean isDropped(int incarnation) {
    return wasCreated(incarnation)
        && !eventual.containsKey(incarnation)
        && metadata.getKeyspacesList().stream()
            .noneMatch(keyspace -> keyspace.getIncarnation() == incarnation);
  }

  /**
   * Resolves the keyspace of a request.
   *
   * @param incarnation the keyspace incarnation that the sender knows, or 0 for the current one
   * @throws CapstanException KEYSPACE_UNKNOWN, KEYSPACE_GONE, or EPOCH_STALE if the sender knows a
   *     keyspace that this node does not know yet
   */
  public Keyspace keyspace(String name, int incarnation) {
    Keyspace present = keyspaces.get(name);
    if (!wasCreated(incarnation)) {
      throw CapstanException.of(
          Failure.EPOCH_STALE, "this node does not know keyspace '" + name + "' yet; try again");
    }
    if (present == null || (incarnation != 0 && present.getIncarnation() != incarnation)) {
      converted.checkNotHidden(name, incarnation);
      throw incarnation == 0
          ? CapstanException.of(Failure.KEYSPACE_UNKNOWN, MissingKeyspaces.unknown(metadata, name))
          : CapstanException.of(
              Failure.KEYSPACE_GONE, MissingKeyspaces.gone(metadata, name, incarnation));
    }
    return present;
  }

  /**
   * Resolves the {@link #keyspace} of a read or write, and throws UNAVAILABLE while a restore has
   * closed it, or a conversion has paused it.
   */
  public Keyspace served(String name, int incarnation) {
    if (converted.isPaused(name)) {
      throw PauseRefusals.of(name);
    }
    Keyspace keyspace = keyspace(name, incarnation);
    if (keyspace.hasLoad()) {
      throw CapstanException.of(Failure.UNAVAILABLE, LoadTransition.describe(keyspace));
    }
    if (keyspace.getReplacingEpoch() != 0) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "keyspace '%s' was replaced, and opens once every shard has dropped its old rows; try again, or see kv status"
              .formatted(name));
    }
    return keyspace;
  }

  /**
   * Returns true if a restore has closed this EVENTUAL keyspace, whose replicas then differ on
   * purpose.
   */
  public boolean isLoading(int incarnation) {
    return eventual.getOrDefault(incarnation, Keyspace.getDefaultInstance()).hasLoad();
  }

  public ConvertedKeyspaces converted() {
    return converted;
  }

  /** Returns the keyspaces as anyone may see them. */
  public List<Keyspace> visibleKeyspaces() {
    return visibleKeyspaces(name -> false);
  }

  /** Returns the keyspaces as a user sees them, without the targets and feeds of conversions. */
  public List<Keyspace> visibleKeyspaces(Predicate<String> mayRead) {
    return metadata.getKeyspacesList().stream()
        .filter(keyspace -> !Conversions.isHidden(keyspace.getName()))
        .map(Conversions::withoutOwnFeed)
        .map(keyspace ->
            keyspace.hasConversion() && !mayRead.test(keyspace.getName())
                ? Conversions.withoutFailure(keyspace)
                : keyspace)
        .toList();
  }

  public boolean hasKeyspace(String name) {
    return keyspaces.containsKey(name);
  }

  /** Returns a keyspace's option {@code max_rate}, or 0 if it has none or does not exist. */
  public int maxRate(String name) {
    return keyspaces.getOrDefault(name, Keyspace.getDefaultInstance()).getOptions().getMaxRate();
  }

  public static String unknownNode(String name, Collection<Node> known) {
    List<String> names = known.stream().map(Node::getId).toList();
    return "no node '%s' in the cluster%s (kv admin node list shows them all)"
        .formatted(
            name,
            Spelling.nearest(name, names)
                .map(nearest -> "; did you mean '" + nearest + "'?")
                .orElse(""));
  }
}

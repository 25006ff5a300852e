package io.capstan.ring;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The assignment of slices to STRONG shards in one version of the metadata. Immutable.
 *
 * <p>The <em>initial</em> shards are those with which the cluster was formed. They have the lowest
 * ids and are never removed, because pinned keyspaces stay in them and clients of releases 1 and 2
 * address only them. The keys of all other keyspaces follow their slices through splits and merges.
 */
public final class ShardLayout {
  /** The maximum number of shards at any time. */
  public static final int SHARDS_MAX = 64;

  private final List<Shard> shards;
  private final int initialCount;
  private final boolean changed;
  private final int[] ids;
  private final int[] positionOfSlice = new int[Token.SLICES];

  /** The slices of a range that one shard holds. */
  public record Part(Shard shard, SliceRange slices) {}

  private ShardLayout(List<Shard> shards, int initialCount, boolean changed) {
    this.shards = shards;
    this.initialCount = initialCount;
    this.changed = changed;
    this.ids = shards.stream().mapToInt(Shard::getId).toArray();
    for (int i = 0; i < shards.size(); i++) {
      SliceRange slices = changed ? SliceRanges.of(shards.get(i)) : initialSlices(i);
      Arrays.fill(positionOfSlice, slices.getFirst(), SliceRanges.end(slices), i);
    }
  }

  public static ShardLayout of(ClusterMetadata metadata) {
    boolean changed = metadata.getInitialShards() > 0;
    int initialCount = changed ? metadata.getInitialShards() : metadata.getShardsCount();
    return new ShardLayout(metadata.getShardsList(), initialCount, changed);
  }

  public static ShardLayout of(GetClusterResponse cluster) {
    boolean changed = cluster.getCurrentShardsCount() > 0;
    List<Shard> shards = changed ? cluster.getCurrentShardsList() : cluster.getShardsList();
    return new ShardLayout(shards, cluster.getShardsCount(), changed);
  }

  /** Returns true if the keyspace's rows stay in the initial shards. */
  public static boolean isPinned(Keyspace keyspace) {
    return keyspace.getPinned() || keyspace.hasHistory();
  }

  /** Returns the slice of a key in a STRONG keyspace with or without hash tags. */
  public static int sliceOf(boolean hashTags, byte[] key) {
    return Token.sliceOf(hashTags ? HashTag.of(key) : key);
  }

  /** Returns the slices that can hold the keys: one for a single key or hash tag, or else all. */
  public static SliceRange slicesOf(Keyspace keyspace, KeyRange keys) {
    if (!KeyRanges.isOne(keys) && !(keyspace.getHashTags() && HashTag.isSharedBy(keys))) {
      return SliceRanges.ALL;
    }
    int slice = KeySlices.of(keyspace, keys.getStart());
    return SliceRanges.between(slice, slice + 1);
  }

  /** Returns the slices that a query reads: that of its hash tag, or else all. */
  public static SliceRange slicesOf(IndexQuery query) {
    if (!query.hasTag()) {
      return SliceRanges.ALL;
    }
    int slice = Token.sliceOf(query.getTag().toByteArray());
    return SliceRanges.between(slice, slice + 1);
  }

  /** Returns the ids of the initial shards whose initial slices can hold the keys. */
  public IntStream initialShardsOf(Keyspace keyspace, KeyRange keys) {
    SliceRange slices = slicesOf(keyspace, keys);
    return IntStream.rangeClosed(
        Shards.shardOfSlice(slices.getFirst(), initialCount),
        Shards.shardOfSlice(SliceRanges.end(slices) - 1, initialCount));
  }

  /** Returns true if a split or merge has ever been planned. */
  public boolean hasChanged() {
    return changed;
  }

  /** Returns all shards in the order of their ids, including those without slices. */
  public List<Shard> shards() {
    return shards;
  }

  public @Nullable Shard find(int id) {
    int position = Arrays.binarySearch(ids, id);
    return position < 0 ? null : shards.get(position);
  }

  public int initialCount() {
    return initialCount;
  }

  public boolean isInitial(int id) {
    return id >= 0 && id < initialCount;
  }

  /** Returns true if requests are routed to the shard, unlike a new one that is still filling. */
  public boolean isServing(Shard shard) {
    return isInitial(shard.getId()) || shard.getSlices() > 0;
  }

  /** Returns the slices that a shard had at formation, which are none for a later shard. */
  public SliceRange initialSlices(int id) {
    if (!isInitial(id)) {
      return SliceRanges.NONE;
    }
    int first = Shards.firstSlice(id, initialCount);
    return SliceRanges.between(first, first + Shards.sliceCount(id, initialCount));
  }

  /** Returns the initial shards with their initial slices and their current replicas. */
  public List<Shard> initialShards() {
    return shards.stream()
        .limit(initialCount)
        .map(shard -> SliceRanges.assign(shard, initialSlices(shard.getId())))
        .toList();
  }

  public Shard initialShardOf(int slice) {
    return shards.get(Shards.shardOfSlice(slice, initialCount));
  }

  public Shard shardOf(Keyspace keyspace, int slice) {
    return isPinned(keyspace) ? initialShardOf(slice) : shards.get(positionOfSlice[slice]);
  }

  public Shard shardOf(Keyspace keyspace, byte[] key) {
    return shardOf(keyspace, sliceOf(keyspace.getHashTags(), key));
  }

  /** Returns the shards that hold a keyspace, in slice order. */
  public List<Part> parts(Keyspace keyspace) {
    return parts(keyspace, SliceRanges.ALL);
  }

  /** Divides a range among the shards that hold a keyspace, in slice order. */
  public List<Part> parts(Keyspace keyspace, SliceRange range) {
    if (shards.size() == 1 && range.getCount() > 0) {
      return List.of(new Part(shards.get(0), range));
    }
    List<Part> parts = new ArrayList<>();
    int first = range.getFirst();
    int end = SliceRanges.end(range);
    for (int next = first + 1; next <= end; next++) {
      Shard shard = shardOf(keyspace, first);
      if (next == end || shardOf(keyspace, next).getId() != shard.getId()) {
        parts.add(new Part(shard, SliceRanges.between(first, next)));
        first = next;
      }
    }
    return Collections.unmodifiableList(parts);
  }
}

package io.capstan.server.cluster.admin;

import io.capstan.v1.Compaction;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.ShardDigest;
import io.capstan.v1.SliceDigest;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The operations on the local node's replicas. */
public interface LocalAdministration {
  /** Returns the wall-clock time that this node would give a log entry. */
  long clockMillis();

  /**
   * Returns one future per local shard, which yields the shard's digest once the mark with this
   * nonce is applied. The caller should cancel futures that it no longer needs.
   */
  List<CompletableFuture<ShardDigest>> digest(long nonce);

  /** Writes a digest mark to every shard that this node leads, and returns their ids. */
  CompletionStage<List<Integer>> mark(long nonce);

  /** Returns true if raising versions above this one would put them ahead of the clock. */
  boolean isAheadOfClock(long version);

  /** Raises versions in those given shards that this node leads, and returns their ids. */
  CompletionStage<List<Integer>> raiseVersions(
      Collection<Integer> shards, Keyspace keyspace, long above);

  /** Resets shard time in those given shards that this node leads, and returns their ids. */
  CompletionStage<List<Integer>> resetTime(Collection<Integer> shards);

  /** Starts replacing a shard's local replica with a snapshot, and returns the sender's id. */
  String rebuild(int shard);

  /** Starts compacting a keyspace or, for null, all local data. */
  Compaction compact(@Nullable Keyspace keyspace);

  /** Starts, replaces or ends the temporary override of a setting. */
  OverrideSettingResponse overrideSetting(OverrideSettingRequest request);

  /** Enables the formats that earlier releases cannot read. */
  CompletionStage<Void> finishUpgrade(Collection<String> without);

  /** Returns the current digests of the slices that this node holds. */
  CompletionStage<List<SliceDigest>> slices();

  /** Returns a page of this node's conflict journal for an EVENTUAL keyspace. */
  ListConflictsResponse conflicts(int keyspaceIncarnation, ListConflictsRequest request);

  /** Returns a page of the changes that this node has merged in an EVENTUAL keyspace. */
  CompletionStage<ReadMergesResponse> merges(int keyspaceIncarnation, ReadMergesRequest request);
}

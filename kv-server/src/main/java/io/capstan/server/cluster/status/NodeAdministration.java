package io.capstan.server.cluster.status;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.RaiseVersions;
import io.capstan.log.v1.ResetTime;
import io.capstan.server.cluster.admin.LocalAdministration;
import io.capstan.server.cluster.upgrade.Upgrade;
import io.capstan.server.config.LiveSettings;
import io.capstan.server.core.VersionFloor;
import io.capstan.server.eventual.slice.EventualInspection;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.strong.shard.LocalShards;
import io.capstan.server.strong.shard.ShardCommands;
import io.capstan.server.strong.shard.ShardRestore;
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

/** The administrative operations on a node's own replicas. Thread-safe. */
public final class NodeAdministration implements LocalAdministration {
  private final MembershipView view;
  private final LocalShards shards;
  private final ShardCommands commands;
  private final ShardRestore restore;
  private final EventualInspection eventual;
  private final RequestedCompactions compactions;
  private final LiveSettings settings;
  private final Upgrade upgrade;

  public NodeAdministration(
      MembershipView view,
      LocalShards shards,
      ShardCommands commands,
      ShardRestore restore,
      EventualInspection eventual,
      RequestedCompactions compactions,
      LiveSettings settings,
      Upgrade upgrade) {
    this.view = view;
    this.shards = shards;
    this.commands = commands;
    this.restore = restore;
    this.eventual = eventual;
    this.compactions = compactions;
    this.settings = settings;
    this.upgrade = upgrade;
  }

  @Override
  public List<CompletableFuture<ShardDigest>> digest(long nonce) {
    return commands.digest(nonce);
  }

  @Override
  public CompletionStage<Void> finishUpgrade(Collection<String> without) {
    return upgrade.finish(without);
  }

  @Override
  public String rebuild(int shard) {
    return restore.rebuild(shard, view.get());
  }

  @Override
  public Compaction compact(@Nullable Keyspace keyspace) {
    return compactions.start(keyspace);
  }

  @Override
  public OverrideSettingResponse overrideSetting(OverrideSettingRequest request) {
    return settings.override(request);
  }

  @Override
  public ListConflictsResponse conflicts(int incarnation, ListConflictsRequest request) {
    return eventual.conflicts(incarnation, request);
  }

  @Override
  public CompletionStage<ReadMergesResponse> merges(int incarnation, ReadMergesRequest request) {
    return eventual.merges(incarnation, request);
  }

  @Override
  public CompletionStage<List<SliceDigest>> slices() {
    return eventual.digest();
  }

  @Override
  public CompletionStage<List<Integer>> mark(long nonce) {
    return commands.mark(nonce);
  }

  @Override
  public long clockMillis() {
    return shards.clockMillis();
  }

  @Override
  public boolean isAheadOfClock(long version) {
    return VersionFloor.isAheadOfClock(version, shards.clockMillis());
  }

  @Override
  public CompletionStage<List<Integer>> raiseVersions(
      Collection<Integer> wanted, Keyspace keyspace, long above) {
    VersionFloor.check(above);
    RaiseVersions.Builder raise =
        RaiseVersions.newBuilder().setFloor(VersionFloor.above(above, shards.clockMillis()));
    if (keyspace.hasHistory()) {
      raise.addHistories(keyspace.getIncarnation());
    }
    return commands.writeWhereLeading(wanted, Command.newBuilder().setRaiseVersions(raise).build());
  }

  @Override
  public CompletionStage<List<Integer>> resetTime(Collection<Integer> wanted) {
    return commands.writeWhereLeading(
        wanted, Command.newBuilder().setResetTime(ResetTime.getDefaultInstance()).build());
  }
}

package io.capstan.server.cluster.placement;

import io.capstan.server.metadata.MembershipView;
import io.capstan.server.strong.migration.Migrations;
import io.capstan.server.strong.shard.LocalShards;

/**
 * The tasks that reconcile this node's replicas and leaders with the metadata.
 *
 * <p>Thread safety: both methods are called by one thread at a time.
 */
public record PlacementKeeper(
    MembershipView view,
    LocalShards shards,
    PlacedGroups placed,
    GroupMoves groups,
    SliceMoves slices,
    SliceTransfers transfers,
    Migrations migrations,
    Replacements replacements,
    PreferredLeaders preferred,
    LeaderBalance leaders) {
  /** Opens, moves and removes replicas according to the current metadata. */
  public void follow() {
    shards.open(view.get());
    placed.run(view.get());
    groups.run();
    slices.run();
    transfers.run();
    migrations.run();
  }

  /** Runs all placement tasks. Called periodically; does not wait for other nodes. */
  public void run() {
    follow();
    replacements.run();
    preferred.run();
    leaders.run();
  }
}

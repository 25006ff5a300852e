package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.protocol.Feature;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.ring.ShardLayout;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Mode;
import io.capstan.v1.ShardPolicyState;
import io.capstan.v1.ShardPolicyState.Activation;
import io.capstan.v1.ShardPolicyState.EarlierClients;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.ToIntFunction;

/**
 * The step of a restore that applies the pins and the shard policy of a backup, and warns of each
 * setting that it cannot apply. All methods block.
 */
final class SettingsRestore {
  private static final String DISABLE_POLICY = "kv admin shard policy off";

  private final CapstanClient client;
  private final GetClusterResponse source;
  private final Terminal terminal;

  /** Creates the step for a backup of the cluster {@code source}. */
  SettingsRestore(CapstanClient client, GetClusterResponse source, Terminal terminal) {
    this.client = client;
    this.source = source;
    this.terminal = terminal;
  }

  private static boolean lacksPin(ClusterView target, Keyspace keyspace, String name) {
    return keyspace.getPinned()
        && target.keyspace(name).filter(present -> !ShardLayout.isPinned(present)).isPresent();
  }

  /**
   * Handles the settings that a keyspace gets at its creation, if the target already exists.
   *
   * @param mayRecreate whether to replace an empty target that can no longer be pinned
   */
  void applyToExisting(Keyspace keyspace, String name, boolean mayRecreate) {
    ClusterView target = await(client.admin().latestCluster());
    if (lacksPin(target, keyspace, name)) {
      var pin = AlterKeyspaceRequest.newBuilder().setName(name).setPin(true).build();
      // Release 2 would ignore the field.
      boolean supported = Feature.PINS.isIn(target.toProto());
      Optional<String> refusal =
          supported
              ? refusalOf(client.admin().alterKeyspace(pin))
              : Optional.of("the upgrade from release 2 is not finished");
      boolean isClosed = target.keyspace(name).orElseThrow().hasLoad();
      if (refusal.isPresent()
          && !(supported && mayRecreate && !isClosed && recreateIfEmpty(keyspace, name))) {
        terminal.warn(
            "keyspace \"%s\" is restored without its pin: %s".formatted(name, refusal.get()));
      }
    }
    if (target
        .keyspace(name)
        .filter(present -> !present.getHistory().equals(keyspace.getHistory()))
        .isPresent()) {
      terminal.warn(
          "keyspace \"%s\" keeps its history retention, which differs from the backup's; --replace restores that too"
              .formatted(name));
    }
  }

  /** Swaps in a pinned keyspace, which keeps the grants. Returns false if the target remains. */
  private boolean recreateIfEmpty(Keyspace keyspace, String name) {
    String staging = TargetKeyspaces.stagingName(name);
    try {
      var created =
          TargetKeyspaces.create(
              client.admin(), keyspace, staging, KeyspaceOptions.getDefaultInstance());
      if (refusalOf(created).isPresent()) {
        return false;
      }
      TargetKeyspaces.startFeed(client, await(created), staging, name, terminal);
      TargetKeyspaces.setLimits(client, await(created), staging, name, terminal);
      // The swap is unconditional, so the check for rows comes immediately before it.
      if (TargetKeyspaces.hasRows(client, name)) {
        return false;
      }
      var unused = await(client.admin().replaceKeyspace(name, await(created)));
      terminal.say("recreated the empty keyspace \"%s\" to pin it".formatted(name));
      return true;
    } finally {
      TargetKeyspaces.dropTemporary(client, List.of(staging), any -> true, terminal);
    }
  }

  /**
   * Handles the cluster-wide settings, in a cluster other than the backup's.
   *
   * @param whole false if keyspaces were selected, in which case differences are only reported
   */
  void applyToCluster(Collection<Keyspace> keyspaces, boolean whole) {
    GetClusterResponse target = await(client.admin().latestCluster()).toProto();
    if (keyspaces.stream().anyMatch(keyspace -> keyspace.getMode() == Mode.MODE_STRONG)) {
      applyPolicy(target.getShardPolicy(), whole);
      compare(
          "initial shard count, which pinned keyspaces span,",
          GetClusterResponse::getShardsCount,
          target,
          "strong-shards sets it in a new cluster");
      if (source.getCurrentShardsCount() + target.getCurrentShardsCount() > 0) {
        compare(
            "shard count",
            SettingsRestore::shardCount,
            target,
            "see: kv admin shard rebalance --help");
      }
    }
    compare(
        "replication factor",
        SettingsRestore::replication,
        target,
        "see: kv admin replication --help");
    for (Keyspace keyspace : keyspaces) {
      if (target.getRegionsCount() == 0 && RegionalQuorums.areIn(keyspace.getOptions())) {
        terminal.warn(
            "this cluster has no replica counts by region, so keyspace \"%s\" gets majority in place of its regional quorums"
                .formatted(keyspace.getName()));
      }
    }
  }

  /** Never turns the policy on, because a split has consequences that an operator must accept. */
  private void applyPolicy(ShardPolicyState target, boolean whole) {
    ShardPolicyState wanted = source.getShardPolicy();
    if (!isActive(wanted) && target.getActivation() == Activation.ACTIVATION_ON) {
      String why = "the backup's cluster did not split shards automatically";
      var off = ChangeShardsRequest.newBuilder();
      off.getPolicyBuilder().setActivation(Activation.ACTIVATION_OFF);
      if (whole && refusalOf(client.admin().changeShards(off.build())).isEmpty()) {
        terminal.say(
            "turned the shard policy off, because " + why + "; see: kv admin shard policy --help");
      } else {
        terminal.warn(why + ", but this one may; to prevent that, run: " + DISABLE_POLICY);
      }
    } else if (whole && isActive(wanted) && !wanted.equals(target)) {
      terminal.warn(
          "this cluster keeps its shard policy; for the backup's, run: kv admin shard policy on --earlier-clients "
              + (wanted.getEarlierClients() == EarlierClients.EARLIER_CLIENTS_NONE
                  ? "none"
                  : "ignored"));
    }
  }

  private static boolean isActive(ShardPolicyState policy) {
    return policy.getActivation() == Activation.ACTIVATION_ON
        && (policy.getEarlierClients() == EarlierClients.EARLIER_CLIENTS_NONE
            || policy.getEarlierClients() == EarlierClients.EARLIER_CLIENTS_IGNORED);
  }

  private void compare(
      String setting,
      ToIntFunction<GetClusterResponse> value,
      GetClusterResponse target,
      String hint) {
    int before = value.applyAsInt(source);
    int now = value.applyAsInt(target);
    if (before != now) {
      terminal.warn(
          "the %s is %d here, and was %d in the backup's cluster; %s"
              .formatted(setting, now, before, hint));
    }
  }

  private static int shardCount(GetClusterResponse cluster) {
    return ShardLayout.of(cluster).parts(Keyspace.getDefaultInstance()).size();
  }

  /** Returns the replication factor. Release 2 does not report it, so its replicas are counted. */
  private static int replication(GetClusterResponse cluster) {
    return cluster.getReplication() != 0
        ? cluster.getReplication()
        : cluster.getShards(0).getReplicasCount();
  }

  /** Waits for a change, and returns the reason if the cluster does not allow it. */
  static Optional<String> refusalOf(CompletionStage<?> change) {
    try {
      var unused = await(change);
      return Optional.empty();
    } catch (CapstanException e) {
      return switch (e.failure()) {
        case INVALID_ARGUMENT, LIMIT_EXCEEDED, PERMISSION_DENIED, VERSION_UNSUPPORTED ->
            Optional.of(e.error().getMessage());
        default -> throw e;
      };
    }
  }
}

package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@code kv up}. Omitted options are null.
 *
 * @param settings additional settings for every node
 */
record ClusterRequest(
    @Nullable Integer nodes,
    @Nullable String host,
    @Nullable Integer basePort,
    @Nullable Integer strongShards,
    @Nullable String heap,
    Map<String, String> settings) {

  private static final Set<String> PER_NODE_SETTINGS =
      Set.of("node-id", "port", "raft-port", "admin-port", "initial-nodes", "join");

  private static final int NODES = 3;
  private static final int BASE_PORT = 7400;
  private static final int STRONG_SHARDS_MAX = 64;

  /** Returns the directory's existing cluster with these options applied, or else a new cluster. */
  LocalCluster in(ClusterDirectory directory) {
    for (String key : settings.keySet()) {
      if (PER_NODE_SETTINGS.contains(key)) {
        throw CommandFailed.usage(
            "--set " + key + ": this setting differs per node and is assigned by kv up",
            "see: kv up --help");
      }
    }
    return directory.read().map(this::amend).orElseGet(this::create);
  }

  private LocalCluster create() {
    int shards = strongShards == null ? 0 : requireShards(strongShards);
    int count = nodes == null ? NODES : nodes;
    return new LocalCluster(
            newId(),
            Clocks.system().instant(),
            LocalCluster.layOut(
                count,
                host == null ? LocalNode.HOST : requireValidHost(host),
                basePort == null ? BASE_PORT : basePort),
            count,
            shards,
            LocalCluster.HEAP,
            Map.of())
        .with(heapOr(LocalCluster.HEAP), settings);
  }

  /** Returns a random ID of 32 hex digits. */
  private static String newId() {
    RandomGenerator random = Randoms.system();
    HexFormat hex = HexFormat.of();
    return hex.toHexDigits(random.nextLong()) + hex.toHexDigits(random.nextLong());
  }

  private LocalCluster amend(LocalCluster existing) {
    if (nodes != null && nodes < existing.nodes().size()) {
      throw CommandFailed.usage(
          "--nodes %d: this cluster has %d".formatted(nodes, existing.nodes().size()),
          "leave --nodes out; to shrink the cluster, use: kv admin node drain, or kv admin node remove");
    }
    requireSame("--host", host, existing.nodes().get(0).host());
    requireSame("--base-port", basePort, existing.nodes().get(0).clientPort());
    if (strongShards != null && strongShards != existing.strongShards()) {
      throw CommandFailed.usage(
          "--strong-shards applies only to a new cluster",
          "leave the option out, and use: kv admin shard rebalance --shards " + strongShards);
    }
    LocalCluster all = nodes == null ? existing : existing.withNodes(nodes);
    return all.with(heapOr(existing.heap()), settings);
  }

  private String heapOr(String otherwise) {
    return LocalHeap.forJvm(heap == null ? otherwise : heap);
  }

  private static String requireValidHost(String host) {
    if (!host.matches("[0-9A-Fa-f:.%]+|[A-Za-z0-9.-]+")) {
      throw CommandFailed.usage(
          "--host '" + host + "' is not a valid address",
          "give an address of this machine, such as ::1");
    }
    return host;
  }

  private static int requireShards(int shards) {
    if (shards < 1 || shards > STRONG_SHARDS_MAX) {
      throw CommandFailed.usage(
          "--strong-shards " + shards + " is not between 1 and " + STRONG_SHARDS_MAX,
          "leave it out for the default");
    }
    return shards;
  }

  private static void requireSame(String option, @Nullable Object requested, Object existing) {
    if (requested != null && !requested.equals(existing)) {
      throw CommandFailed.usage(
          option
              + " "
              + requested
              + " differs from the "
              + existing
              + " that this cluster was created with",
          "leave the option out, or create another cluster with --dir OTHER");
    }
  }
}

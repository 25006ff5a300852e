package io.capstan.jepsen.store.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.store.Reach;
import io.capstan.jepsen.workload.Lane;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;

/** The setup of a cluster with regions, and the requirements on its lanes. */
public final class Regions {
  /** The suffix of the receipt of a STRONG read that a follower served. */
  static final String FOLLOWER_READ = ", follower read";

  /** The reads whose receipts the history has. */
  private static final Set<String> READS = Set.of("read", "read-all", "read-get");

  private static final Duration LEADERS_MAX = Duration.ofMinutes(2);

  private Regions() {}

  /**
   * Sets the leader preference, and blocks until no voter is moving and the first region leads
   * every shard.
   */
  public static void preferLeaders(CapstanClient client, ClusterProbe probe, RegionLayout layout) {
    List<String> regions = layout.regions();
    ClusterView view =
        Retried.get(
            "leaders prefer " + regions,
            () ->
                client
                    .admin()
                    .setLeaderRegions(regions)
                    .thenCompose(done -> client.admin().latestCluster())
                    .toCompletableFuture()
                    .join());
    new Members(client).awaitMoved();
    for (Shard shard : view.shards()) {

      var unused =
          new Await(Ticker.system(), Duration.ofMillis(250))
              .until(
                  () -> regions.get(0) + " leads shard " + shard.getId(),
                  LEADERS_MAX,
                  () ->
                      probe
                          .shardLeader(shard.getId())
                          .map(layout::regionOf)
                          .equals(Optional.of(regions.get(0))));
    }
  }

  /**
   * Returns the nodes that a lane's reads need.
   *
   * @param roams whether sessions change region, after which they also read the earlier regions
   */
  public static Reach ofReads(Lane lane, boolean roams) {
    Reach reach = reach(lane, CapstanLanes.Row::readQuorum);
    return reach == Reach.LOCAL_MAJORITY
            && roams
            && CapstanLanes.of(lane).level().equals(Level.SESSION)
        ? Reach.EACH_MAJORITY
        : reach;
  }

  /** Returns the nodes that a lane's writes need. An update of a CRDT may begin with a read. */
  public static Reach ofWrites(Lane lane, boolean roams) {
    return lane.merges() ? ofReads(lane, roams) : reach(lane, CapstanLanes.Row::quorum);
  }

  private static Reach reach(Lane lane, Function<CapstanLanes.Row, Quorum> quorum) {
    if (lane.conditional()) {
      return Reach.VOTERS;
    }
    return switch (quorum.apply(CapstanLanes.of(lane))) {
      case ONE -> Reach.ONE;
      case LOCAL_MAJORITY -> Reach.LOCAL_MAJORITY;
      case EACH_MAJORITY -> Reach.EACH_MAJORITY;
      default -> Reach.MAJORITY;
    };
  }

  /**
   * Counts the STRONG reads that followers served. Empty if the lane's receipts cannot show any.
   */
  public static OptionalLong followerReads(Lane lane, List<Operation> operations) {
    List<Operation> reads =
        operations.stream().filter(one -> READS.contains(one.invoke().operation())).toList();
    return lane.name().equals(Lane.STRONG) && !reads.isEmpty()
        ? OptionalLong.of(
            reads.stream().filter(one -> one.end().receipt().contains(FOLLOWER_READ)).count())
        : OptionalLong.empty();
  }
}

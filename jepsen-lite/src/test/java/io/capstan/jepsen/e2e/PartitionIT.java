package io.capstan.jepsen.e2e;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Repeatedly partitions one of three running nodes, and heals the cluster in between. {@code
 * -Dcapstan.cut.seconds=150} lengthens the partitions.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@Tag("slow")
@Tag("consistency")
class PartitionIT {
  @RegisterExtension final Lab lab = new Lab();

  private final ProxyNetwork network = new ProxyNetwork(Randoms.system(), Ticker.system(), false);
  private final Map<String, String> rows = new TreeMap<>();
  private ProcessCluster cluster;

  @BeforeEach
  void startACluster() {
    cluster = lab.planned(Lab.CLUSTER, 3, Map.of(), lab.closing(network));
    cluster.start();
  }

  @Test
  void onlyTheMajorityServesStrongRequestsWhenTheLeaderIsIsolated() throws InterruptedException {
    leaderCutOff();
  }

  @Test
  void onlyTheMajorityServesStrongRequestsInFollowerAndOneWayCuts() throws InterruptedException {
    followerCutOff();
    leaderOutboundCut();
    leaderInboundCut();
  }

  private void leaderCutOff() throws InterruptedException {
    String leader = leader();
    partition("leader cut off", leader, Link.around(leader, others(leader))).check(true);
  }

  private void followerCutOff() throws InterruptedException {
    String follower = cluster.othersThan(leader()).get(0).id();
    partition("follower cut off", follower, Link.around(follower, others(follower))).check(true);
  }

  private void leaderOutboundCut() throws InterruptedException {
    String leader = leader();
    partition("leader not heard", leader, Link.outOf(leader, others(leader))).check(false);
  }

  private void leaderInboundCut() throws InterruptedException {
    String leader = leader();
    partition("leader deaf", leader, Link.into(leader, others(leader))).check(true);
  }

  private String leader() {
    return Lab.leader(cluster, 0).id();
  }

  private Set<String> others(String node) {
    return cluster.othersThan(node).stream().map(ServerProcess::id).collect(Collectors.toSet());
  }

  /** Creates a scenario with one client for the whole cluster and one on each side. */
  private Partition partition(String name, String cutOff, Set<Link> links) {
    Set<String> others = others(cutOff);
    return new Partition(
        name,
        rows,
        cluster,
        network,
        client(network.channels(), CapstanClient.builder()),
        side(cutOff, Set.of(cutOff)),
        side(new TreeSet<>(others).first(), others),
        links);
  }

  private Side side(String beside, Set<String> nodes) {
    CapstanClient.Builder builder = CapstanClient.builder().prefer(beside);
    return new Side(nodes, client(network.channelsBeside(beside), builder));
  }

  private CapstanClient client(ChannelFactory channels, CapstanClient.Builder builder) {
    return lab.client(builder.seeds(cluster.addresses()).clientChannels(lab.closing(channels)));
  }
}

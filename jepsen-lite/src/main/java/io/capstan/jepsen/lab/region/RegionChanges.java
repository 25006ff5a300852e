package io.capstan.jepsen.lab.region;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.load.BulkLoader;
import io.capstan.jepsen.lab.load.Ledger;
import io.capstan.runtime.Ticker;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Region;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The steps that add and retire the last region, while the other two write in both modes. */
public record RegionChanges(RegionalCluster cluster, Findings findings) {
  private static final Duration CHANGE_MAX = Duration.ofMinutes(5);
  private static final int EARLIER_ROWS = 2_000;

  /** Adds the region. From its first local read on, it must have the rows written before. */
  public void gain() throws InterruptedException {
    Ledger earlier = new Ledger(cluster.local(cluster.home()).async()::put, 100);
    new BulkLoader(32, CHANGE_MAX)
        .writeUntilAcknowledged(EARLIER_ROWS, i -> earlier.write("earlier/" + i, 1));
    underLoad(
        "gain",
        cluster.last(),
        () -> {
          Members members = new Members(cluster.lab.client());
          nodes().forEach(node -> cluster.lab.join(node, ServerJvm.ofThisProcess()));
          members.change(nodes().stream().map(Members::holds).toArray(Change[]::new));
          members.setReplication(cluster.last(), Math.min(3, nodes().size()));
          awaitRegion(
              "is filled", region -> region.filter(listed -> !listed.getFilling()).isPresent());
          findings.checkNone(
              "gain_missing_rows",
              Retried.get(
                  "the new region serves", () -> earlier.lost(cluster.local(cluster.last()))));
          members.awaitMoved();
        });
  }

  /** Retires the region and removes its nodes. Its own client writes until it is refused. */
  public void retire() {
    RoamingSession roaming = new RoamingSession(cluster, findings);
    Members members = new Members(cluster.lab.client());
    try (Traffic leaving = new Traffic()) {
      Ledger ledger = leaving.startWriter("retiring", cluster.local(cluster.last()));
      var unused =
          Await.system()
              .until(
                  () -> "the retiring region takes writes",
                  CHANGE_MAX,
                  () -> ledger.acknowledged() > 0);
      underLoad(
          "retire",
          cluster.second(),
          () -> {
            roaming.writeIn(cluster.last());
            members.setReplication(cluster.last(), 0);
            awaitRegion("is retired", Optional::isEmpty);
            leaving.close();
            members.change(nodes().stream().map(Members::leaves).toArray(Change[]::new));
            members.awaitMoved();
            nodes().forEach(cluster.lab::remove);
          });
      findings.checkNone(
          "retire_lost_writes_of_" + cluster.last(), ledger.lost(cluster.local(cluster.home())));
    }
    roaming.checkIn(cluster.home(), "roaming_from_retired_region", /* mayBeRefused= */ false);
  }

  private List<String> nodes() {
    return cluster.layout.nodesIn(cluster.last());
  }

  private void awaitRegion(String what, Predicate<Optional<Region>> reached) {
    var unused =
        new Await(Ticker.system(), Duration.ofMillis(250))
            .until(
                () -> cluster.last() + " " + what,
                CHANGE_MAX,
                () ->
                    reached.test(
                        cluster.view().toProto().getRegionsList().stream()
                            .filter(region -> region.getName().equals(cluster.last()))
                            .findAny()));
  }

  /** Makes a change under load, and then reads every acknowledged write in the reader's region. */
  private void underLoad(String name, String reader, Runnable change) {
    List<Ledger> local = new ArrayList<>();
    List<Ledger> strong = new ArrayList<>();
    try (Traffic traffic = new Traffic()) {
      for (String region : List.of(cluster.home(), cluster.second())) {
        local.add(traffic.startWriter(name + "_local_" + region, cluster.local(region)));
        strong.add(traffic.startWriter(name + "_strong_" + region, cluster.strong(region)));
      }
      findings.time(name, change);
      traffic.check(findings);
    }
    cluster.lab.awaitEqual();
    List<String> lost = new ArrayList<>();
    local.forEach(ledger -> lost.addAll(ledger.lost(cluster.local(reader))));
    strong.forEach(ledger -> lost.addAll(ledger.lost(cluster.strong(reader))));
    findings.checkNone(name + "_lost_writes", lost);
  }
}

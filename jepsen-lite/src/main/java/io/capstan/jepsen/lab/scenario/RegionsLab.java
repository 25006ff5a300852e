package io.capstan.jepsen.lab.scenario;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.region.Findings;
import io.capstan.jepsen.lab.region.RegionChanges;
import io.capstan.jepsen.lab.region.RegionOutage;
import io.capstan.jepsen.lab.region.RegionalCluster;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.List;

/**
 * A lab in which a cluster gains a third region, loses contact with its leaders' region, overflows
 * its hints, and retires the third region. A brief run has only the second step. The seed has no
 * effect.
 */
public final class RegionsLab implements LivenessLab {
  private static final List<String> STEPS = List.of("gain", "outage", "overflow", "retire");

  @Override
  public String name() {
    return "regions";
  }

  @Override
  public String description() {
    return "regions are added, cut off and retired without a lost write or a failed local request";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(6);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    LabReport report = new LabReport(context);
    RegionLayout layout = RegionLayout.parse(report.setting("KV_REGIONS_LAYOUT", "eu=3,us=2,ap=2"));
    List<String> steps =
        report.choices("KV_REGIONS_STEPS", STEPS, brief ? List.of("outage") : STEPS);
    Findings findings = new Findings(report::put, context.liveness());
    try (ProxyNetwork network =
            new ProxyNetwork(Randoms.system(), Ticker.system(), false).withoutCanaries();
        RegionalCluster cluster =
            new RegionalCluster(context.directory(), network, layout, !steps.contains("gain"))) {
      cluster.reportTo(context);
      for (String step : STEPS.stream().filter(steps::contains).toList()) {
        cluster.preferHome();
        switch (step) {
          case "gain" -> new RegionChanges(cluster, findings).gain();
          case "outage" -> new RegionOutage(cluster, findings).cutLeaders();
          case "overflow" -> new RegionOutage(cluster, findings).overflowHints();
          default -> new RegionChanges(cluster, findings).retire();
        }
      }
    }
    if (findings.hasOnlyLivenessMisses()) {
      context.liveness().markAsSoleObjection();
    }
    return report.outcome(findings.requests(), findings.problems());
  }
}

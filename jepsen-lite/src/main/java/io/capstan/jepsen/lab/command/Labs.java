package io.capstan.jepsen.lab.command;

import io.capstan.client.shell.CommandFailed;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.power.BrokenPowerLab;
import io.capstan.jepsen.lab.power.PowerLab;
import io.capstan.jepsen.lab.scenario.BackupLab;
import io.capstan.jepsen.lab.scenario.BrokenLabs;
import io.capstan.jepsen.lab.scenario.CacheLab;
import io.capstan.jepsen.lab.scenario.CapacityLab;
import io.capstan.jepsen.lab.scenario.CheckedLab;
import io.capstan.jepsen.lab.scenario.CheckerLab;
import io.capstan.jepsen.lab.scenario.CrashLab;
import io.capstan.jepsen.lab.scenario.DeletesLab;
import io.capstan.jepsen.lab.scenario.ExpansionLab;
import io.capstan.jepsen.lab.scenario.FaultLabs;
import io.capstan.jepsen.lab.scenario.FeedSpeedLab;
import io.capstan.jepsen.lab.scenario.GrowthLab;
import io.capstan.jepsen.lab.scenario.HotKeyLab;
import io.capstan.jepsen.lab.scenario.HungDiskLab;
import io.capstan.jepsen.lab.scenario.JournalLab;
import io.capstan.jepsen.lab.scenario.LargeMoveLab;
import io.capstan.jepsen.lab.scenario.LargeSplitLab;
import io.capstan.jepsen.lab.scenario.MovesLab;
import io.capstan.jepsen.lab.scenario.PartitionLab;
import io.capstan.jepsen.lab.scenario.RebuildLab;
import io.capstan.jepsen.lab.scenario.RegionsLab;
import io.capstan.jepsen.lab.scenario.ScaleOutLab;
import io.capstan.jepsen.lab.scenario.SoakLab;
import io.capstan.jepsen.lab.scenario.TombstonesLab;
import io.capstan.jepsen.lab.scenario.TransactionSpeedLab;
import io.capstan.jepsen.lab.scenario.WatchersLab;
import io.capstan.util.Spelling;
import java.util.List;

/** The available labs, in display order. */
record Labs(List<Lab> each) {
  Labs {
    each = List.copyOf(each);
  }

  static Labs all() {
    return new Labs(
        List.of(
            new CheckerLab(),
            FaultLabs.HONEST,
            BrokenLabs.REPLICATION,
            FaultLabs.TRANSACTIONS,
            FaultLabs.RANGES,
            BrokenLabs.TRANSACTIONS,
            CheckedLab.FEED,
            CheckedLab.INDEXES,
            CheckedLab.CONVERSIONS,
            CheckedLab.BROKEN_CONVERSIONS,
            FaultLabs.CHURN,
            FaultLabs.COORDINATION,
            FaultLabs.STALLS,
            new HungDiskLab(),
            new WatchersLab(),
            new BackupLab(),
            new CrashLab(),
            new PowerLab(),
            new BrokenPowerLab(),
            new MovesLab(),
            new LargeMoveLab(),
            new ExpansionLab(),
            FaultLabs.SHARDS,
            BrokenLabs.SHARDS,
            new ScaleOutLab(),
            new LargeSplitLab(),
            new CapacityLab(),
            new TransactionSpeedLab(),
            new FeedSpeedLab(),
            new GrowthLab(),
            new RebuildLab(),
            new DeletesLab(),
            new TombstonesLab(),
            new CacheLab(),
            new PartitionLab(),
            new RegionsLab(),
            FaultLabs.REGIONS,
            BrokenLabs.REGIONS,
            new JournalLab(),
            FaultLabs.CONFLICTS,
            new HotKeyLab(),
            new SoakLab()));
  }

  Lab named(String name) {
    return each.stream()
        .filter(lab -> lab.name().equals(name))
        .findFirst()
        .orElseThrow(() ->
            CommandFailed.usage("unknown lab '" + name + "'", suggestion(name) + "see: kv lab"));
  }

  private String suggestion(String name) {
    return Spelling.nearest(name, each.stream().map(Lab::name).toList())
        .map(near -> "did you mean '" + near + "'? ")
        .orElse("");
  }
}

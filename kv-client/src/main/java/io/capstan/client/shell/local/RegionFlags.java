package io.capstan.client.shell.local;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code kv up} that place the nodes in simulated regions. */
final class RegionFlags {
  private static final Duration ROUND_TRIP_MAX = Duration.ofSeconds(1);

  @Option(
      names = "--regions",
      paramLabel = "NAME[=NODES],...",
      description =
          "Simulates regions, with one node each by default, and prefers leaders in this order."
              + " Round trips: eu-us 70 ms, us-ap 140 ms, eu-ap 180 ms. Uses ports from PORT+400.")
  private @Nullable String regions;

  @Option(
      names = "--round-trip",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "Sets one round trip between all regions, up to 1s; also while they run.")
  private @Nullable Duration roundTrip;

  Optional<RegionLayout> requested() {
    return Optional.ofNullable(regions).map(RegionLayout::parseOption);
  }

  /** Returns the cluster's layout with these options applied. {@code nodes} is {@code --nodes}. */
  Optional<RegionLayout> layout(Optional<LocalCluster> existing, @Nullable Integer nodes) {
    Optional<RegionLayout> layout =
        requested()
            .map(wanted -> existing.map(cluster -> grow(cluster, wanted)).orElse(wanted))
            .or(() -> existing.flatMap(LocalCluster::regions));
    if (layout.isPresent() && nodes != null && nodes != layout.get().nodeCount()) {
      throw CommandFailed.usage(
          "--nodes %d does not match the regions %s".formatted(nodes, layout.get()),
          "leave --nodes out, and give the nodes of each region, as in --regions eu=3,us=3");
    }
    if (roundTrip == null) {
      return layout;
    }
    if (layout.isEmpty() || roundTrip.compareTo(ROUND_TRIP_MAX) > 0) {
      throw CommandFailed.usage(
          layout.isEmpty() ? "--round-trip needs regions" : "--round-trip is more than 1s",
          "try: kv up --regions eu,us,ap --round-trip 300ms");
    }
    return Optional.of(layout.get().withRoundTrip(roundTrip));
  }

  /** Appends the missing nodes, so that the existing ones keep their ids and regions. */
  private static RegionLayout grow(LocalCluster cluster, RegionLayout wanted) {
    if (cluster.regions().isEmpty()) {
      throw CommandFailed.usage(
          "this cluster was created without --regions",
          "create another one: add --dir OTHER, and --base-port PORT if this one is running");
    }
    RegionLayout current = cluster.regions().get();
    List<String> added = new ArrayList<>(wanted.nodeRegions());
    for (String region : current.nodeRegions()) {
      if (!added.remove(region)) {
        throw CommandFailed.usage(
            "--regions %s omits nodes of this cluster, which has %s".formatted(wanted, current),
            "leave --regions out; docs/operations/regions.md shows how to retire a region");
      }
    }
    added.addAll(0, current.nodeRegions());
    return new RegionLayout(added, current.uniformRoundTrip());
  }
}

package io.capstan.jepsen.demo;

import io.capstan.client.shell.local.RegionLayout;
import io.capstan.util.JsonWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/**
 * A cell of the {@link RegionalTable}: a measurement from one region.
 *
 * @param roundTrip the wide-area round trip with which the latency is compared
 */
record RegionalMeasurement(String region, Duration roundTrip, Measurement measured)
    implements Observation {
  /**
   * Compares with the round trip to the leader for the STRONG keyspace. In the leader's region, and
   * for the EVENTUAL keyspace, compares with the round trip to the nearest other region.
   */
  static RegionalMeasurement of(
      RegionLayout layout, String region, String leaderRegion, Measurement measured) {
    boolean toLeader =
        measured.request().keyspace() == DemoKeyspace.ACCOUNTS && !region.equals(leaderRegion);
    Duration roundTrip =
        layout.regions().stream()
            .filter(other -> toLeader ? other.equals(leaderRegion) : !other.equals(region))
            .map(other -> layout.roundTrip(region, other))
            .min(Comparator.naturalOrder())
            .orElseThrow();
    return new RegionalMeasurement(region, roundTrip, measured);
  }

  String cell() {
    String figures =
        measured
            .median()
            .map(median ->
                String.format(Locale.ROOT, "%6s = %.2f", Text.of(median), inRoundTrips(median)))
            .orElse("-");
    return measured.failed() == 0 ? figures : figures + " *";
  }

  private double inRoundTrips(Duration latency) {
    return Math.round(1_000.0 * latency.toNanos() / roundTrip.toNanos()) / 1_000.0;
  }

  @Override
  public int act() {
    return measured.act();
  }

  @Override
  public String line() {
    return "";
  }

  @Override
  public Optional<String> contradiction() {
    return measured.contradiction().map(what -> "in " + region + ", " + what);
  }

  @Override
  public void writeTo(JsonWriter json) {
    json.field("saw", "regional measurement")
        .field("region", region)
        .field("keyspace_mode", measured.request().keyspace().modeName())
        .field("request", measured.request().jsonName())
        .field("round_trip_millis", roundTrip.toMillis())
        .optional("round_trips", measured.median().map(this::inRoundTrips).orElse(null));
    measured.writeFiguresTo(json);
  }
}

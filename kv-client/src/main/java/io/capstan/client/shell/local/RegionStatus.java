package io.capstan.client.shell.local;

import io.capstan.client.shell.output.ByteSizes;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.RegionPair;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.List;

/** The output of {@code kv status} about the links between regions. */
final class RegionStatus {
  private RegionStatus() {}

  static void print(List<RegionPair> pairs, PrintStream out) {
    if (pairs.isEmpty()) {
      return;
    }
    var table = new Table("FROM", "TO", "ROUND TRIP", "STRONG LAG", "EVENTUAL LAG", "SENT");
    for (RegionPair pair : pairs) {
      table.row(
          pair.from(),
          pair.to(),
          pair.reachable() ? time(Math.round(pair.roundTripMicros() / 1e3)) : "unreachable",
          time(pair.strongLagMillis()),
          time(pair.eventualLagMillis()),
          ByteSizes.text(pair.bytes()));
    }
    out.println();
    table.print(out);
  }

  private static String time(long millis) {
    return millis < 2000 ? millis + " ms" : millis / 1000 + " s";
  }

  static void write(JsonWriter json, RegionPair pair) {
    json.field("from", pair.from())
        .field("to", pair.to())
        .field("reachable", pair.reachable())
        .field("round_trip_micros", pair.roundTripMicros())
        .field("strong_lag_millis", pair.strongLagMillis())
        .field("eventual_lag_millis", pair.eventualLagMillis())
        .field("bytes", pair.bytes());
  }
}

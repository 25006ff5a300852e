package io.capstan.jepsen.demo;

import io.capstan.util.JsonWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The conditions under which latency and staleness were measured.
 *
 * @param clientRegion the region whose measurements the {@link TradeOffTable} shows
 * @param leaderRegion the region of the writer, and of the leader when the measurement began
 * @param leaderMoved whether another node was the leader when the measurement ended
 * @param delay the one-way delay between the two regions
 * @param measuredDelay that delay plus the proxies' overhead, as measured by canaries
 */
record Placement(
    String clientRegion,
    String leaderRegion,
    boolean leaderMoved,
    Duration delay,
    Duration measuredDelay)
    implements Observation {
  @Override
  public int act() {
    return Stage.TOGETHER.act();
  }

  @Override
  public String line() {
    return "canaries (probe messages) show that the proxies add %s to each one-way delay"
            .formatted(Text.of(measuredDelay.minus(delay)))
        + (leaderMoved ? "; the leader changed during the measurement" : "");
  }

  @Override
  public Optional<String> contradiction() {
    return Optional.empty();
  }

  @Override
  public void writeTo(JsonWriter json) {
    json.field("saw", "placement")
        .field("client_region", clientRegion)
        .field("client_zone", clientRegion)
        .field("leader_region", leaderRegion)
        .field("leader_zone", leaderRegion)
        .field("leader_moved", leaderMoved)
        .field("delay_micros", TimeUnit.MICROSECONDS.convert(delay))
        .field("delay_measured_micros", TimeUnit.MICROSECONDS.convert(measuredDelay));
  }
}

package io.capstan.jepsen.demo;

import io.capstan.util.JsonWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The conditions under which latency and staleness were measured.
 *
 * @param beside the node in whose zone the measuring client ran
 * @param leader the leader when the measurement began, in whose zone the writer ran
 * @param leaderMoved whether another node was the leader when the measurement ended
 * @param delay the one-way delay between zones, as measured by canaries
 */
record Placement(String beside, String leader, boolean leaderMoved, Duration delay)
    implements Observation {
  @Override
  public int act() {
    return Stage.TOGETHER.act();
  }

  @Override
  public String line() {
    return "canaries (probe messages) take %s from one zone to another".formatted(Text.of(delay));
  }

  @Override
  public Optional<String> contradiction() {
    return Optional.empty();
  }

  @Override
  public void writeTo(JsonWriter json) {
    json.field("saw", "placement")
        .field("client_zone", Zones.of(beside))
        .field("leader_zone", Zones.of(leader))
        .field("leader_moved", leaderMoved)
        .field("delay_micros", TimeUnit.MICROSECONDS.convert(Zones.DELAY))
        .field("delay_measured_micros", TimeUnit.MICROSECONDS.convert(delay));
  }
}

package io.capstan.spring;

import io.capstan.Capstan;
import io.capstan.CapstanException;
import java.time.Duration;
import java.util.Map;

/**
 * A check that some node responds. It needs no majority, because an instance on the minority side
 * of a partition can still serve the weaker consistency levels.
 */
record HealthProbe(Capstan client, Duration timeout) {
  record Result(String status, Map<String, Object> details) {}

  Result check() {
    try {
      return new Result(
          "UP", Map.of("keyspaces", client.keyspaces().within(timeout).list().size()));
    } catch (CapstanException e) {
      return new Result("DOWN", Map.of("error", String.valueOf(e.getMessage())));
    }
  }
}

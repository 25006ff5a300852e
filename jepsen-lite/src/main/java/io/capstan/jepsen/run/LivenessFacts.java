package io.capstan.jepsen.run;

import java.time.Duration;
import java.util.List;

/**
 * The inputs of the liveness check that neither the history nor the fault timeline contains.
 *
 * @param timeout the request timeout
 * @param exits a description of each exit of a node that the harness did not cause
 */
public record LivenessFacts(Duration timeout, List<String> exits) {
  public LivenessFacts {
    exits = List.copyOf(exits);
  }
}

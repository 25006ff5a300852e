package io.capstan.jepsen.demo;

import io.capstan.util.JsonWriter;
import java.util.Optional;

/** An event observed by the demo, together with whether it matched the expectation. */
interface Observation {
  /** Returns the number of the act, starting at 1. */
  int act();

  /** Returns the text to print, which is empty if only a table shows this observation. */
  String line();

  /** Describes the unmet expectation, or returns empty if the observation is as expected. */
  Optional<String> contradiction();

  void writeTo(JsonWriter json);
}

package io.capstan.sim;

import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;

/**
 * One kind of simulation, as {@code kv sim} runs and reports it. Only {@link #run} is thread-safe.
 */
interface Simulation {
  /** A finished run, whose {@code addToTotals} adds its coverage to that of the simulation. */
  record Run(long seed, boolean isBroken, Duration simulated, Runnable addToTotals) {}

  /** A failing run that has been shrunk. */
  record Counterexample(String violation, int nodes, List<?> steps) {}

  Run run(long seed);

  Counterexample shrink(long seed);

  boolean hasCheckedReads();

  void printCoverage(PrintStream out);

  void writeCoverage(JsonWriter json);
}

package io.capstan.jepsen.lab.power;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.runtime.Ticker;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The power failures of one seed, and what they were found to have done. Not thread-safe. */
final class Failures {
  private static final Duration MOMENT_MAX = Duration.ofMinutes(2);

  private final PoweredCluster cluster;
  private final RandomGenerator random;
  private final Consumer<String> progress;
  private final List<String> losses = new ArrayList<>();
  private final List<String> missed = new ArrayList<>();
  private int tornLogs;

  Failures(PoweredCluster cluster, RandomGenerator random, Consumer<String> progress) {
    this.cluster = cluster;
    this.random = random;
    this.progress = progress;
  }

  /** Switches off the power of nodes, all of which must still be running. */
  void powerOff(Collection<ServerProcess> nodes) {
    requireNoExit();
    List<String> torn = cluster.power().powerOffAndTear(nodes, random);
    tornLogs += torn.size();
    torn.forEach(log -> progress.accept("  " + log));
  }

  void powerOffAll() {
    powerOff(cluster.nodes().nodes());
  }

  void requireNoExit() {
    for (ServerProcess node : cluster.nodes().nodes()) {
      if (!node.takeUnexpectedExits().isEmpty()) {
        throw new IllegalStateException(node.id() + " exited; end of its log:\n" + node.tail(40));
      }
    }
  }

  /** Sleeps for a random time below the limit. */
  void pauseUpTo(int millis) {
    Await.sleep(Duration.ofMillis(random.nextInt(millis)));
  }

  /** Blocks until a moment, which may be brief, has come. */
  static void await(String moment, BooleanSupplier hasCome) {
    var unused =
        new Await(Ticker.system(), Duration.ofMillis(10)).until(() -> moment, MOMENT_MAX, hasCome);
  }

  /** Returns the files under a directory that may be changing or missing. */
  static Stream<File> files(Path directory) {
    return Stream.ofNullable(directory.toFile().listFiles())
        .flatMap(Stream::of)
        .flatMap(file -> file.isDirectory() ? files(file.toPath()) : Stream.of(file));
  }

  /** Records whether a failure came in time to interrupt its activity. */
  void expectRunning(String activity, boolean running) {
    if (!running) {
      missed.add(activity);
    }
  }

  /** Records the rows that a keyspace has lost, if any. */
  void expectNone(String keyspace, List<String> lost) {
    if (!lost.isEmpty()) {
      losses.add("%s lost %d rows, such as: %s".formatted(keyspace, lost.size(), lost.get(0)));
    }
  }

  Outcome outcome(long writes, String fileSystem, int failures) {
    String verdict = !losses.isEmpty() ? "lost" : !missed.isEmpty() ? "missed" : "whole";
    return new Outcome(
        writes,
        verdict,
        losses.isEmpty() && missed.isEmpty(),
        Map.of(
            "file_system", fileSystem,
            "failures", Integer.toString(failures),
            "torn_logs", Integer.toString(tornLogs),
            "missing", String.join("; ", losses),
            "ended_before_the_failure", String.join(", ", missed)));
  }
}

package io.capstan.jepsen.lab.feed;

import io.capstan.client.Keyspace;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.feed.Delivery;
import io.capstan.jepsen.checker.feed.MirrorChecker;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.runtime.Poll;
import io.capstan.v1.WatchPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Four mirrors of an initially empty keyspace, which read its feed in different ways. Not
 * thread-safe.
 */
final class Mirrors implements AutoCloseable {
  private static final Duration RESTART_PAUSE = Duration.ofMillis(200);
  private static final int EVENTS_PER_RESTART_MAX = 100;
  private static final Duration EXPIRY_MAX = Duration.ofSeconds(15);

  private final Keyspace rows;

  /**
   * Keeps one watch, like that of a listener, through all faults. It is the reference for the
   * others.
   */
  private final Mirror continuous;

  /** Restarts from its bookmark about once per second. */
  private final Mirror restarted;

  /** Scans under load, slowly enough to meet faults, and then follows. */
  private final Mirror scanning;

  /** Starts from the first bookmark after all faults, and so reads changes that have migrated. */
  private final Mirror late;

  Mirrors(Sites sites) {
    List<Keyspace> beside =
        sites.nodes().stream().map(node -> sites.client(node).keyspace(FeedRun.KEYSPACE)).toList();
    rows = beside.get(0);
    WatchPosition start = Mirror.now(rows);
    continuous = new Mirror(rows.async().watches().quiet(), start);
    restarted =
        new Mirror(sites.client(Sites.REMOTE).keyspace(FeedRun.KEYSPACE).async().watches(), start);
    scanning = new Mirror(beside.get(1).async().watches(), Mirror.beforeScan(rows));
    late = new Mirror(beside.get(2).async().watches(), start);
  }

  void startFollowing(LoadDriver driver, RandomGenerator random) {
    driver.startClosedLoop(
        RESTART_PAUSE,
        round -> {
          continuous.resume();
          restarted.resumeFor(random.nextInt(1, EVENTS_PER_RESTART_MAX));
        });
  }

  /** Starts the scan in steps, which grow until it overtakes the writers. */
  void startScanning(LoadDriver driver) {
    driver.startClosedLoop(
        RESTART_PAUSE,
        round -> scanning.resumeFor(scanning.isScanning() ? 5 + (int) round : Integer.MAX_VALUE));
  }

  List<Delivery> reference() {
    return continuous.events();
  }

  List<Delivery> scannedEvents() {
    return scanning.events();
  }

  /**
   * Waits for the last expiry, and returns a verdict for each mirror. Call after the last write.
   */
  Map<String, Verdict> judge(Path directory) throws IOException {
    if (continuous.catchUp(Mirror.now(rows)).isValid()) {
      // After a timeout, the comparison with the scan names the row.
      var unused =
          Poll.system()
              .until(
                  EXPIRY_MAX,
                  () -> Delivery.rowsAfter(reference()).stream().noneMatch(Delivery::expires));
    }
    WatchPosition end = Mirror.now(rows);
    Map<String, String> scanned = Mirror.scan(rows);
    Map<String, Verdict> verdicts = new LinkedHashMap<>();
    for (Map.Entry<String, Mirror> named : all()) {
      Mirror mirror = named.getValue();
      Verdict caughtUp = mirror.catchUp(end);
      List<Delivery> events = mirror.events();
      Files.write(
          directory.resolve(named.getKey() + ".txt"),
          events.stream()
              .map(event -> event + " " + event.version() + " " + event.transaction())
              .toList());
      Verdict agrees =
          mirror == scanning
              ? MirrorChecker.agreesAfterScan(events, reference())
              : MirrorChecker.agrees(events, reference());
      verdicts.put(
          named.getKey(),
          Verdict.worst(List.of(caughtUp, MirrorChecker.equalsScan(events, scanned), agrees)));
    }
    return verdicts;
  }

  private List<Map.Entry<String, Mirror>> all() {
    return List.of(
        Map.entry("mirror_continuous", continuous),
        Map.entry("mirror_restarted", restarted),
        Map.entry("mirror_scanning", scanning),
        Map.entry("mirror_late", late));
  }

  @Override
  public void close() {
    all().forEach(named -> named.getValue().close());
  }
}

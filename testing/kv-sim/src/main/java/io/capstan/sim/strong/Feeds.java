package io.capstan.sim.strong;

import io.capstan.runtime.Futures;
import io.capstan.sim.environment.SimulatedClock;
import io.capstan.sim.strong.model.Action;
import io.capstan.sim.strong.model.FeedCheck;
import io.capstan.sim.strong.model.Mirror;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The change feeds of a run: their settings, their readers, and the final comparison with a scan.
 */
final class Feeds {
  /** The clients beyond those of the plan: two for followers, and one with a near cache. */
  static final int CLIENTS = 3;

  /**
   * An operator's changes. Turning on a feed that is on changes its size limit, and whether it has
   * previous values.
   */
  enum Alteration {
    ON,
    OFF,
    OFF_AND_ON
  }

  private final StrongRun run;
  private final SplittableRandom random;
  private final FeedCheck check;
  private final List<Follower> followers = new ArrayList<>();
  private final long retentionMillis;
  private final boolean isSmall;

  private @Nullable Scan scan;
  private boolean scanning;
  private boolean replayed;
  private boolean verified;

  private record Scan(List<Action.Read> rows, long endedNanos) {}

  Feeds(StrongRun run, SplittableRandom random) {
    this.run = run;
    this.random = random;
    this.retentionMillis =
        random.nextInt(5) == 0 ? random.nextInt(1_000, 3_000) : Duration.ofDays(1).toMillis();
    this.isSmall = random.nextInt(5) == 0;
    Map<String, Integer> incarnations = new HashMap<>();
    Keys.KEYSPACES.forEach(name ->
        incarnations.put(name, run.cluster.metadata().state().keyspace(name, 0).getIncarnation()));
    this.check =
        new FeedCheck(
            run.history,
            run.verdict,
            incarnations,
            new SimulatedClock(run.events).millis(),
            run.plan.skewMillis());
  }

  void alter(Alteration kind, String keyspace) {
    if (kind != Alteration.ON) {
      run.cluster.metadata().alterFeed(keyspace, 0, 0, /* previous= */ false);
    }
    if (kind != Alteration.OFF) {
      long bytes = random.nextLong(1 << 10, 3 << 10);
      boolean previous = bytes % 3 != 0;
      run.cluster
          .metadata()
          .alterFeed(keyspace, retentionMillis, isSmall ? bytes : bytes << 20, previous);
      check.configured(run.cluster.metadata().feed(keyspace));
    }
    if (followers.isEmpty() && isOn(keyspace)) {
      connect();
    }
    followers.forEach(Follower::resume);
  }

  private void connect() {
    Application steady = Application.connect(run.plan.clients(), run, random.split());
    for (String keyspace : Keys.KEYSPACES) {
      followers.add(new Follower(steady, this, keyspace, Follower.Style.STEADY, random.split()));
    }
    Application erratic = Application.connect(run.plan.clients() + 1, run, random.split());
    followers.add(
        new Follower(
            erratic,
            this,
            StrongPlan.oneOf(Keys.KEYSPACES, random),
            Follower.Style.ERRATIC,
            random.split()));
    if (random.nextBoolean()) {
      new CachedReader(run.plan.clients() + 2, run, random.split()).start();
    }
  }

  boolean isOn(String keyspace) {
    return run.cluster.metadata().feed(keyspace).getRetentionMillis() > 0;
  }

  Mirror mirror(Mirror.Start start) {
    return check.mirror(start, run.allKeys.in(start.keyspace()).all());
  }

  void compacted(Mirror mirror) {
    mirror.compacted(run.cluster.metadata().feed(mirror.start().keyspace()), isSmall);
  }

  /**
   * Takes the next step of comparing the mirrors with a scan, and then their replays. Returns the
   * work that is left. The cluster must be at rest.
   */
  Optional<String> verify(Application scanner) {
    if (verified || followers.isEmpty()) {
      return Optional.empty();
    }
    Scan latest = scan;
    if (latest == null) {
      startScan(scanner);
    } else if (followers.stream().allMatch(each -> each.isCurrentAt(latest.endedNanos()))) {
      compare(latest.rows());
    }
    return Optional.of("a mirror of a feed does not equal a scan");
  }

  private void compare(List<Action.Read> rows) {
    if (!followers.stream().allMatch(each -> each.equalsScan(rows))) {
      scan = null;
    } else if (replayed) {
      verified = true;
      Map<String, Long> ids = new HashMap<>();
      Keys.KEYSPACES.stream()
          .filter(this::isOn)
          .forEach(name -> ids.put(name, run.cluster.metadata().feed(name).getId()));
      check.finish(ids);
    } else {
      replayed = true;
      followers.forEach(Follower::replay);
    }
  }

  private void startScan(Application scanner) {
    if (scanning) {
      return;
    }
    scanning = true;
    List<Action.Read> rows = new ArrayList<>();
    CompletionStage<Void> scanned =
        Application.sequentially(
                Keys.KEYSPACES,
                name -> new Reads(scanner, random).scanAll(name).thenAccept(rows::addAll))
            .thenRun(() -> {
              scan = new Scan(rows, run.events.nowNanos());
              followers.forEach(Follower::catchUp);
            });
    Futures.reportFailure(scanner.toleratingFaults(scanned).thenRun(() -> scanning = false));
  }
}

package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.backup.archive.Archive;
import io.capstan.backup.archive.Chain;
import io.capstan.backup.archive.Window;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.error.CapstanException;
import io.capstan.protocol.FeedOptions;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The archiving of a cluster's change feeds as its keyspaces come and go. Not thread-safe. */
final class Follower {
  /** The size of the changes that all keyspaces together buffer. */
  private static final long BUFFER_BYTES = 16 << 20;

  private static final long REFRESH_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long WARNING_NANOS = Duration.ofMinutes(1).toNanos();

  /** The steps of a keyspace that a drop waits for, before the others get their turn. */
  private static final int URGENT_STEPS = 3;

  private final BackupRepository backups;
  private final DropWatch watch;
  private final FollowedNames wanted;
  private final Duration interval;
  private final ArchiveLag lag;
  private final Terminal terminal;
  private final Ticker ticker = Ticker.system();

  /** The archivers by the prefix of their chains. */
  private final Map<String, FeedArchiver> archivers = new LinkedHashMap<>();

  /** The time of the last warning about each task that is failing. */
  private final Map<String, Long> warned = new HashMap<>();

  /** The waiting drops for which the archivers were hurried, and whether each was released. */
  private final Map<DropWatch.Drop, Boolean> drops = new HashMap<>();

  /** The chain prefixes of the feeds whose end this run has reported. */
  private final Set<String> retired = new HashSet<>();

  /** The keyspaces that existed when dropped ones were last marked. */
  private @Nullable List<String> markedFor;

  private long refreshDueNanos = ticker.nanos();
  private boolean busy;

  /** The number of selected keyspaces that must have a feed, or 0 if all are selected. */
  private int expected;

  Follower(
      BackupRepository backups,
      DropWatch watch,
      FollowedNames wanted,
      Duration interval,
      ArchiveLag lag,
      Terminal terminal) {
    this.backups = backups;
    this.watch = watch;
    this.wanted = wanted;
    this.expected = wanted.all().size();
    this.interval = interval;
    this.lag = lag;
    this.terminal = terminal;
  }

  Collection<FeedArchiver> archivers() {
    return archivers.values();
  }

  /** Returns true if every keyspace can be restored to the time at which this follower started. */
  boolean hasCaughtUp() {
    return !isFailing()
        && archivers.size() >= expected
        && archivers.values().stream().allMatch(FeedArchiver::hasCaughtUp);
  }

  /** Returns true if the last attempt at any task has failed. */
  boolean isFailing() {
    return !warned.isEmpty();
  }

  /**
   * Runs one step of each archiver, and returns true if more changes are waiting. Throws
   * WRONG_CLUSTER, and only warns of other failures.
   */
  boolean step(CapstanClient client) {
    busy = false;
    List<DropWatch.Drop> waiting = watch.drops();
    drops.keySet().retainAll(waiting);
    boolean hasNewDrop = !drops.keySet().containsAll(waiting);
    if (hasNewDrop || ticker.nanos() - refreshDueNanos >= 0) {
      attempt("update the list of keyspaces", () -> refresh(client));
    }
    if (hasNewDrop) {
      // All keyspaces hurry, because a restore of several ends at the earliest of their windows.
      archivers.values().forEach(FeedArchiver::hurry);
      waiting.forEach(drop -> drops.putIfAbsent(drop, false));
    }
    for (FeedArchiver archiver : archivers.values()) {
      for (int i = 0; i < URGENT_STEPS && isUrgent(archiver); i++) {
        step(archiver);
      }
    }
    archivers.values().forEach(this::step);
    releaseDrops();
    return busy;
  }

  private void step(FeedArchiver archiver) {
    long bufferBytes = Math.min(Archive.FULL_BYTES, BUFFER_BYTES / archivers.size());
    attempt(task(archiver), () -> busy |= archiver.step(interval, bufferBytes));
    lag.record(archiver.name(), archiver.restorableMillis());
    if (archiver.isInterrupted()) {
      refreshDueNanos = ticker.nanos();
    }
  }

  private boolean isUrgent(FeedArchiver archiver) {
    return isBehind(archiver)
        && drops.keySet().stream().anyMatch(drop -> drop.keyspaces().contains(archiver.name()));
  }

  /** Returns true if further steps will complete an archiver's window. */
  private boolean isBehind(FeedArchiver archiver) {
    return archiver.hasWindow() && !archiver.hasCaughtUp() && !warned.containsKey(task(archiver));
  }

  /** Releases each drop whose keyspaces can be restored, which can first need a base. */
  private void releaseDrops() {
    if (archivers.values().stream().anyMatch(this::isBehind)) {
      return;
    }
    for (Map.Entry<DropWatch.Drop, Boolean> drop : drops.entrySet()) {
      if (!drop.getValue()
          && archivers.values().stream()
              .filter(archiver -> drop.getKey().keyspaces().contains(archiver.name()))
              .allMatch(FeedArchiver::hasCaughtUp)) {
        drop.setValue(true);
        watch.release(drop.getKey());
      }
    }
  }

  /** Returns true if a drop is waiting for further steps. */
  boolean isAwaited() {
    return watch.drops().stream().anyMatch(drop -> !drops.getOrDefault(drop, false));
  }

  private static String task(FeedArchiver archiver) {
    return "archive keyspace \"" + archiver.name() + "\"";
  }

  private void refresh(CapstanClient client) throws IOException {
    ClusterView cluster = await(client.admin().latestCluster());
    watch.track(cluster);
    followRenames(cluster);
    Map<String, Keyspace> feeds = new LinkedHashMap<>();
    for (Keyspace keyspace : cluster.keyspaces()) {
      if (FeedSource.isReadable(keyspace) && wanted.includes(keyspace.getName())) {
        feeds.put(
            Chain.prefix(cluster, keyspace.getIncarnation(), keyspace.getFeed().getId()), keyspace);
      }
    }
    for (var each : Map.copyOf(archivers).entrySet()) {
      if (!feeds.containsKey(each.getKey())) {
        retire(each.getValue(), cluster);
        archivers.remove(each.getKey());
        retired.add(each.getKey());
      }
    }
    feeds.forEach((prefix, keyspace) ->
        archivers.computeIfAbsent(
            prefix, unused -> new FeedArchiver(client, keyspace, prefix, backups, terminal)));
    List<String> names = wanted.expected(cluster);
    expected = names.size();
    lag.track(names.isEmpty() ? feeds.values().stream().map(Keyspace::getName).toList() : names);
    refreshDueNanos = ticker.nanos() + REFRESH_NANOS;
    if (!prefixes(cluster).equals(markedFor)) {
      markDropped(client, cluster);
    }
  }

  /** Removes the archivers of renamed keyspaces. Their successors continue the same chains. */
  private void followRenames(ClusterView cluster) throws IOException {
    for (var each : Map.copyOf(archivers).entrySet()) {
      FeedArchiver archiver = each.getValue();
      String from = archiver.name();
      String to =
          new LaterChanges(cluster)
              .successor(archiver.incarnation())
              .map(Keyspace::getName)
              .orElse(from);
      if (!to.equals(from)) {
        archiver.flush();
        archivers.remove(each.getKey());
        warned.remove(task(archiver));
        terminal.say("keyspace \"%s\" was renamed to \"%s\"".formatted(from, to));
        if (wanted.rename(from, to)) {
          terminal.warn(
              "before this command is restarted, change -k %s to -k %s".formatted(from, to));
        }
      }
    }
  }

  /** Marks the chains of the keyspaces that no longer exist, also those from before this run. */
  private void markDropped(CapstanClient client, ClusterView seen) throws IOException {
    // The chains are listed first, so that none can be of a keyspace that is newer than the view.
    List<String> chains = backups.archive().chainNames(Chain.prefix(seen));
    List<String> live = prefixes(await(client.admin().latestCluster()));
    for (String chain : chains) {
      if (live.stream().noneMatch(chain::startsWith) && !backups.archive().isDropped(chain)) {
        if (Stream.concat(retired.stream(), archivers.keySet().stream())
            .noneMatch(chain::startsWith)) {
          warnOfMissedDrop(chain);
        }
        backups.archive().markAsDropped(chain);
      }
    }
    retired.clear();
    markedFor = live;
  }

  private void warnOfMissedDrop(String chain) throws IOException {
    backups.windows().stream()
        .filter(window -> window.chain().name().equals(chain) && !window.isEmpty())
        .max(Comparator.comparingLong(Window::untilMillis))
        .ifPresent(last ->
            terminal.warn(
                "keyspace \"%s\" was dropped or replaced, or converted, while this follower was not running, so its changes after %s cannot be restored"
                    .formatted(
                        last.keyspace().getName(), Instant.ofEpochMilli(last.untilMillis()))));
  }

  private static List<String> prefixes(ClusterView cluster) {
    return cluster.keyspaces().stream()
        .map(keyspace -> Chain.prefix(cluster, keyspace.getIncarnation()))
        .toList();
  }

  private void retire(FeedArchiver archiver, ClusterView cluster) throws IOException {
    archiver.flush();
    String reason =
        new LaterChanges(cluster).wasConverted(archiver.incarnation())
            ? "was converted"
            : cluster
                .keyspace(archiver.name())
                .map(now ->
                    FeedOptions.isOn(now)
                        ? "was replaced, restored or recovered, or its feed was restarted"
                        : "no longer has a change feed")
                .orElse("was dropped");
    terminal.warn(
        "keyspace \"%s\" %s, which ends its restorable window".formatted(archiver.name(), reason));
    warned.remove(task(archiver));
  }

  /** Stores all buffered changes. */
  void finish() {
    for (FeedArchiver archiver : archivers.values()) {
      warned.clear();
      attempt(task(archiver), archiver::flush);
    }
  }

  private void attempt(String task, Workers.Task work) {
    try {
      work.run();
      if (warned.remove(task) != null) {
        terminal.say("able to " + task + " again");
      }
    } catch (CapstanException e) {
      switch (e.failure()) {
        case WRONG_CLUSTER -> throw e;
        case KEYSPACE_GONE, KEYSPACE_UNKNOWN -> refreshDueNanos = ticker.nanos();
        default -> warn(task, String.valueOf(e.getMessage()));
      }
    } catch (CommandFailed e) {
      warn(task, e.getMessage() + "; " + e.hint());
    } catch (IOException e) {
      warn(task, FileErrors.reason(e));
    }
  }

  private void warn(String task, String reason) {
    Long last = warned.get(task);
    if (last == null || ticker.nanos() - last >= WARNING_NANOS) {
      warned.put(task, ticker.nanos());
      terminal.warn("cannot %s: %s".formatted(task, reason));
    }
  }
}

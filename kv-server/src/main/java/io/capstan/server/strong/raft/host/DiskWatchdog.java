package io.capstan.server.strong.raft.host;

import io.capstan.peer.v1.DiskCheckRequest;
import io.capstan.peer.v1.DiskCheckResponse;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.strong.log.ReplicaEvents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.raft.Candidacy;
import io.capstan.server.strong.raft.Handover;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.transport.Priority;
import io.capstan.server.strong.raft.transport.RaftLinks;
import io.capstan.server.strong.raft.transport.RaftMethod;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task that samples {@link DiskStalls}, compares a slow disk with those of the other nodes, and
 * makes the node step aside and return. Its thread never writes to the disk or takes a division's
 * lock. Thread-safe.
 */
final class DiskWatchdog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskWatchdog.class);
  private static final long SAMPLE_MILLIS = 250;
  private static final long SLOW_SAMPLE_MILLIS = 50;
  private static final long IDLE_PROBE_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long COMPARE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The latency from which peers are asked, so that their reports count once the disk stalls. */
  private static final Duration SLOW = DiskStalls.LIMIT.dividedBy(4);

  private final GroupServer server;
  private final DiskStalls disk;
  private final ReplicaEvents events;
  private final DiskProbe probe;
  private final PeerDisks peers = new PeerDisks();
  private final Set<RaftGroup> resigning = ConcurrentHashMap.newKeySet();
  private final Ticker ticker = Ticker.system();
  private final ScheduledExecutorService thread = Threads.scheduler("capstan-disk-watchdog");
  private volatile Supplier<List<RaftPeerSpec>> others = List::of;

  // Confined to the thread.
  private final Map<RaftGroup, DiskStalls.Watch> logs = new HashMap<>();
  private long sampledNanos = ticker.nanos();
  private long probedNanos = sampledNanos;

  DiskWatchdog(GroupServer server, Path directory, ReplicaRuntime runtime) {
    this.server = server;
    this.disk = runtime.diskStalls();
    this.events = runtime.events();
    this.probe = new DiskProbe(directory, runtime);
  }

  void compareWith(Supplier<List<RaftPeerSpec>> otherMembers) {
    others = otherMembers;
  }

  void start() {
    thread.execute(this::run);
  }

  /** Answers a peer, and probes the disk for that peer's next check. */
  DiskCheckResponse answer() {
    probe.start();
    return DiskCheckResponse.newBuilder().setLatencyMillis(disk.latency().toMillis()).build();
  }

  private void run() {
    try {
      long now = ticker.nanos();
      watchLogs();
      sample(now);
      probeIfDue(now);
      decide(peers.healthierThan(disk, now));
    } catch (RuntimeException e) {
      LOG.warn("Cannot check the disk for a stall", e);
    }
    long pause = disk.latency().isZero() ? SAMPLE_MILLIS : SLOW_SAMPLE_MILLIS;
    synchronized (this) {
      if (!thread.isShutdown()) {
        var unused = thread.schedule(this::run, pause, TimeUnit.MILLISECONDS);
      }
    }
  }

  private void watchLogs() {
    for (RaftGroup group : List.copyOf(logs.keySet())) {
      if (group.isClosed()) {
        Objects.requireNonNull(logs.remove(group)).close();
      }
    }
    server
        .groups()
        .forEach(group -> logs.computeIfAbsent(group, open -> disk.watch(open::unsyncedIndex)));
  }

  private void sample(long now) {
    boolean wasStalled = disk.isStalled();
    disk.sample(now - sampledNanos);
    sampledNanos = now;
    if (disk.isStalled() && !wasStalled) {
      LOG.warn(
          "The disk is stalled: a write has not finished after {} ms", disk.latency().toMillis());
    } else if (wasStalled && !disk.isStalled()) {
      LOG.info("The disk is no longer stalled");
    }
  }

  private void probeIfDue(long now) {
    boolean slow = disk.latency().compareTo(SLOW) >= 0;
    if (now - probedNanos >= (slow ? COMPARE_NANOS : IDLE_PROBE_NANOS)) {
      probedNanos = now;
      probe.start();
      if (slow) {
        server.links().ifPresent(links -> others.get().forEach(peer -> ask(links, peer)));
      }
    }
  }

  private void ask(RaftLinks links, RaftPeerSpec peer) {
    Futures.onCompletion(
        links.callAddress(
            peer.raftAddress(),
            RaftMethod.DISK_CHECK,
            DiskCheckRequest.getDefaultInstance(),
            Priority.NORMAL),
        (reply, failure) -> {
          if (failure == null) { // a silent peer does not count as healthier
            Duration latency = Duration.ofMillis(reply.body().getLatencyMillis());
            peers.report(peer.nodeId(), latency, ticker.nanos());
          }
        });
  }

  private void decide(Set<String> healthier) {
    for (RaftGroup group : logs.keySet()) {
      group.campaigns().standAside(!healthier.isEmpty() && group.isMajority(healthier));
      if (group.campaigns().standsAside()) {
        server.links().ifPresent(links -> resign(group, healthier, links.loop().blocking()));
      }
    }
    boolean aside =
        !healthier.isEmpty()
            && PeerDisks.canSpare(disk.latency(), healthier.size(), others.get().size());
    if (aside == disk.hasSteppedAside()) {
      return;
    }
    disk.setSteppedAside(aside);
    events.availabilityChanged();
    if (aside) {
      LOG.warn("This node steps aside until its disk recovers; {} are healthier", healthier);
    } else {
      LOG.info(
          "This node serves again: {}",
          disk.isStalled() ? "too few other nodes are healthier" : "its disk has recovered");
    }
  }

  private void resign(RaftGroup group, Set<String> healthier, Executor blocking) {
    RaftServer.Division replica = group.division();
    if (group.running()
        && replica.getInfo().isLeader()
        && Candidacy.hasStableRole(replica)
        && resigning.add(group)) {
      Futures.onCompletion(
          CompletableFuture.completedFuture(replica)
              .thenComposeAsync(leader -> Handover.resign(leader, healthier::contains), blocking),
          (done, failure) -> {
            resigning.remove(group);
            if (failure != null) {
              LOG.debug("Leadership transfer of group {} failed", group.lineage(), failure);
            }
          });
    }
  }

  @Override
  public synchronized void close() {
    thread.shutdownNow();
    probe.close();
  }
}

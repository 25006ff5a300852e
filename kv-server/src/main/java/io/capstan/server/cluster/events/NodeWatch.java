package io.capstan.server.cluster.events;

import static io.capstan.server.clock.PeerClocks.SILENCE_MILLIS;

import io.capstan.diagnosis.Words;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.events.Event.Kind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A recorder of the changes in what one node sees of its leaders, its peers and its disk. It is
 * given a {@link View} about once per second, and so misses shorter states. Thread-safe.
 */
public final class NodeWatch {
  private static final long PAUSE_MILLIS = 5_000;

  /**
   * A local replica's knowledge of its group.
   *
   * @param leader empty if unknown
   */
  public record Group(String name, long term, String leader) {}

  /**
   * The state of a node at one moment.
   *
   * @param silences the time since each other member last answered, or empty if it never has
   */
  public record View(
      List<Group> groups,
      Map<String, OptionalLong> silences,
      boolean diskStalled,
      boolean diskFull) {}

  private final String self;
  private final EventLog log;
  private final Ticker ticker;
  private final Map<String, Long> terms = new HashMap<>();

  /** When this node began to listen to each peer without interruption, in ticker milliseconds. */
  private final Map<String, Long> listeningSince = new HashMap<>();

  private final Set<String> silent = new HashSet<>();
  private OptionalLong lastMillis = OptionalLong.empty();
  private boolean diskStalled;
  private boolean diskFull;

  /** Records the node's start, from which a timeline tells a restart from a partition. */
  public NodeWatch(String self, EventLog log, Ticker ticker) {
    this.self = self;
    this.log = log;
    this.ticker = ticker;
    log.add(Event.of(Kind.RECOVERY, "Node " + self + " started."));
  }

  public synchronized void observe(View view) {
    long now = TimeUnit.NANOSECONDS.toMillis(ticker.nanos());
    long gap = now - lastMillis.orElse(now);
    lastMillis = OptionalLong.of(now);
    if (gap >= PAUSE_MILLIS) {
      String text = "Node %s paused for %s.".formatted(self, Words.millis(gap));
      log.add(Event.of(Kind.FAILURE, text), gap);
      listeningSince.clear(); // The peers were not silent: this node was not asking.
    }
    listeningSince.keySet().retainAll(view.silences().keySet());
    silent.retainAll(view.silences().keySet());
    view.silences().forEach((peer, silence) -> peer(peer, silence, now));
    view.groups().forEach(this::group);
    disk(view);
  }

  private void peer(String peer, OptionalLong silence, long now) {
    long listened = now - listeningSince.computeIfAbsent(peer, unused -> now);
    if (silence.orElse(Long.MAX_VALUE) < SILENCE_MILLIS) {
      if (silent.remove(peer)) {
        log.add(Event.inSeries(Kind.RECOVERY, "Node " + peer + " responded again to", self, ""));
      }
    } else if (listened >= SILENCE_MILLIS && silent.add(peer)) {
      String verb = silence.isPresent() ? " was last heard from by" : " did not respond to";
      log.add(
          Event.inSeries(Kind.FAILURE, "Node " + peer + verb, self, ""),
          Math.min(listened, silence.orElse(listened)));
    }
  }

  private void group(Group group) {
    if (group.leader().isEmpty()) {
      return;
    }
    Long before = terms.put(group.name(), group.term());
    // The first leader that a follower sees may have been elected long ago.
    if (before == null ? group.leader().equals(self) : before < group.term()) {
      String opening = "Node " + group.leader() + " became the leader of";
      log.add(Event.inSeries(Kind.ELECTION, opening, group.name(), " in term " + group.term()));
    }
  }

  private void disk(View view) {
    if (view.diskStalled() != diskStalled) {
      diskStalled = view.diskStalled();
      diskChanged(diskStalled, diskStalled ? "stalled" : "is no longer stalled");
    }
    if (view.diskFull() != diskFull) {
      diskFull = view.diskFull();
      diskChanged(diskFull, diskFull ? "became too full for writes" : "has space again");
    }
  }

  private void diskChanged(boolean failed, String what) {
    String text = "The disk of node %s %s.".formatted(self, what);
    log.add(Event.of(failed ? Kind.FAILURE : Kind.RECOVERY, text));
  }
}

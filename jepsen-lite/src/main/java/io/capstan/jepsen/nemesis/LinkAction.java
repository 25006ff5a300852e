package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.runtime.Ticker;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A fault on a set of links. Cuts and delays are verified with canaries. Message loss, duplication
 * and reordering are verified with the network's count of affected messages. Not thread-safe.
 */
public final class LinkAction implements Action {
  /** A link counts as cut only after this many silent canary intervals, as senders may be slow. */
  private static final int SILENT_INTERVALS = 6;

  private static final long SILENCE_NANOS =
      SILENT_INTERVALS * FaultyNetwork.CANARY_MILLIS * 1_000_000L;

  private final FaultyNetwork network;
  private final Ticker ticker;
  private final List<String> all;
  private final Set<Link> links;
  private final Disturbance how;
  private Map<Link, Long> hitBefore = Map.of();
  private long injectedNanos;
  private long endedNanos;

  /** Creates the fault. {@code all} contains the ids of all nodes. */
  public LinkAction(
      FaultyNetwork network, Ticker ticker, List<String> all, Set<Link> links, Disturbance how) {
    this.network = network;
    this.ticker = ticker;
    this.all = all;
    this.links = Set.copyOf(links);
    this.how = how;
  }

  @Override
  public String what() {
    if (!(how instanceof Disturbance.Cut)) {
      return how + " on " + links.size() + " links";
    }
    List<Set<String>> sides = sides();
    return sides.size() > 1
        ? String.join(" | ", sides.stream().map(side -> String.join(" ", side)).toList())
        : links.size() + " links cut, all nodes are still connected indirectly";
  }

  @Override
  public Set<Link> links() {
    return links;
  }

  @Override
  public List<Set<String>> sides() {
    return how instanceof Disturbance.Cut ? Topology.sides(all, links) : List.of();
  }

  @Override
  public void inject() {
    hitBefore = network.messagesHit();
    injectedNanos = ticker.nanos();
    network.disturb(links, how);
  }

  @Override
  public OptionalLong activeSince() {
    Map<Link, OptionalLong> effects = takesEffect();
    if (isMessageFault()) {
      return allEndsAreHit(effects) ? OptionalLong.of(ticker.nanos()) : OptionalLong.empty();
    }
    return effects.values().stream().allMatch(OptionalLong::isPresent)
        ? effects.values().stream().mapToLong(OptionalLong::orElseThrow).max()
        : OptionalLong.empty();
  }

  /**
   * Returns true if every sender and every receiver has at least one affected link. Not every link
   * is required, because two followers may exchange few messages.
   */
  private boolean allEndsAreHit(Map<Link, OptionalLong> effects) {
    Set<Link> hit =
        links.stream()
            .filter(link -> effects.getOrDefault(link, OptionalLong.empty()).isPresent())
            .collect(Collectors.toSet());
    return links.stream()
        .allMatch(link ->
            hit.stream().anyMatch(other -> other.from().equals(link.from()))
                && hit.stream().anyMatch(other -> other.to().equals(link.to())));
  }

  /** Returns, for each link, when the fault took effect. */
  public Map<Link, OptionalLong> takesEffect() {
    Map<Link, FaultyNetwork.Canary> canaries = network.canaries();
    Map<Link, Long> hit = network.messagesHit();
    Map<Link, OptionalLong> effects = new TreeMap<>();
    for (Link link : links) {
      FaultyNetwork.Canary canary = canaries.get(link);
      if (isMessageFault()) {
        long more = hit.getOrDefault(link, 0L) - hitBefore.getOrDefault(link, 0L);
        effects.put(link, more > 0 ? OptionalLong.of(ticker.nanos()) : OptionalLong.empty());
      } else {
        effects.put(link, canary == null ? OptionalLong.empty() : takesEffect(canary));
      }
    }
    return effects;
  }

  private boolean isMessageFault() {
    return !(how instanceof Disturbance.Cut) && !(how instanceof Disturbance.Delay);
  }

  private OptionalLong takesEffect(FaultyNetwork.Canary canary) {
    long since = Math.max(canary.arrivedNanos(), injectedNanos);
    boolean active =
        how instanceof Disturbance.Delay delay
            ? canary.arrivedNanos() > injectedNanos
                && canary.travelledNanos() >= delay.delay().toNanos()
            : ticker.nanos() - since >= SILENCE_NANOS;
    return active ? OptionalLong.of(since) : OptionalLong.empty();
  }

  @Override
  public void end() {
    endedNanos = ticker.nanos();
    network.heal();
  }

  @Override
  public OptionalLong healedSince() {
    Map<Link, OptionalLong> heals = heals();
    return heals.values().stream().allMatch(OptionalLong::isPresent)
        ? heals.values().stream().mapToLong(OptionalLong::orElseThrow).max()
        : OptionalLong.empty();
  }

  /** Returns, for each link, when the fault healed. */
  public Map<Link, OptionalLong> heals() {
    Map<Link, FaultyNetwork.Canary> canaries = network.canaries();
    Map<Link, OptionalLong> heals = new TreeMap<>();
    for (Link link : links) {
      FaultyNetwork.Canary canary = canaries.get(link);
      boolean arrived = canary != null && canary.arrivedNanos() > endedNanos;
      boolean quick =
          !(how instanceof Disturbance.Delay delay)
              || (canary != null && canary.travelledNanos() < delay.delay().toNanos());
      heals.put(
          link,
          arrived && quick && canary != null
              ? OptionalLong.of(canary.arrivedNanos())
              : OptionalLong.empty());
    }
    return heals;
  }

  @Override
  public String evidence() {
    return isMessageFault()
        ? "the fault affected both incoming and outgoing messages of every node"
        : how instanceof Disturbance.Delay
            ? "canaries on every link show the injected delay"
            : "no canary arrives on any of the links";
  }
}

package io.capstan.server.core.quorum;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The condition under which some of a slice's replicas form a quorum: a minimum count in each of
 * one or more groups. Reads, writes, scans, moves and rebuilds all count with it. Immutable.
 *
 * @param replicas distinct nodes, in order of preference
 * @param groups at most one per region, followed by at most one for all replicas
 */
public record QuorumRule(List<String> replicas, List<Group> groups) {
  /** A minimum count among the replicas in one region or, if the region is null, among all. */
  public record Group(@Nullable String region, List<String> nodes, int count) {
    private int shortfall(Predicate<String> present) {
      int missing = count;
      for (int i = 0; i < nodes.size() && missing > 0; i++) {
        missing -= present.test(nodes.get(i)) ? 1 : 0;
      }
      return missing;
    }

    @Override
    public String toString() {
      return "%s of the replicas %s%s"
          .formatted(
              count == nodes.size() ? "all" : count,
              new TreeSet<>(nodes),
              region == null ? "" : " (region " + region + ")");
    }
  }

  public static QuorumRule of(List<String> replicas, int count) {
    return new QuorumRule(replicas, List.of(new Group(null, replicas, count)));
  }

  public static QuorumRule majority(List<String> replicas) {
    return of(replicas, Quorums.majority(replicas.size()));
  }

  public static QuorumRule all(List<String> replicas) {
    return of(replicas, replicas.size());
  }

  /** Returns a majority of one region's replicas, which nothing meets if it has none. */
  public static QuorumRule majorityIn(
      String region, List<String> replicas, UnaryOperator<String> regionOf) {
    return new QuorumRule(replicas, List.of(regionMajority(region, replicas, regionOf)));
  }

  /** Returns a majority in every region that has replicas, which implies a majority of all. */
  public static QuorumRule eachMajority(List<String> replicas, UnaryOperator<String> regionOf) {
    return new QuorumRule(
        replicas,
        replicas.stream()
            .map(regionOf)
            .distinct()
            .map(region -> regionMajority(region, replicas, regionOf))
            .toList());
  }

  private static Group regionMajority(
      String region, List<String> replicas, UnaryOperator<String> regionOf) {
    List<String> nodes = new ArrayList<>(replicas);
    nodes.removeIf(node -> !regionOf.apply(node).equals(region));
    return new Group(region, nodes, Quorums.majority(nodes.size()));
  }

  /** Returns the rule that requires both this one and another on the same replicas. */
  public QuorumRule and(QuorumRule other) {
    QuorumRule both = this;
    for (Group group : other.groups) {
      both = both.and(group);
    }
    return both;
  }

  public QuorumRule and(Group group) {
    if (guaranteed(group) >= group.count) {
      return this;
    }
    List<Group> more = new ArrayList<>(groups);
    more.removeIf(weaker -> Objects.equals(weaker.region, group.region));
    more.add(group.region == null ? more.size() : 0, group);
    return new QuorumRule(replicas, more);
  }

  /** Returns true if the replicas that pass a test form a quorum. */
  public boolean isMetBy(Predicate<String> present) {
    for (Group group : groups) {
      if (group.shortfall(present) > 0) {
        return false;
      }
    }
    return true;
  }

  /** Returns true if every quorum includes a replica that passes a test. */
  public boolean isIntersectedBy(Predicate<String> present) {
    return !isMetBy(present.negate());
  }

  /** Returns true if every quorum of this rule also meets another on the same replicas. */
  public boolean implies(QuorumRule other) {
    return other.groups.stream().allMatch(group -> guaranteed(group) >= group.count);
  }

  /** Returns the fewest members of a group that a quorum can have. */
  private int guaranteed(Group wanted) {
    if (wanted.region == null) {
      return size();
    }
    int least = 0;
    for (Group group : groups) {
      if (group.region == null) {
        least = Math.max(least, group.count - (replicas.size() - wanted.nodes.size()));
      } else if (group.region.equals(wanted.region)) {
        least = Math.max(least, group.count);
      }
    }
    return least;
  }

  /** Returns the size of the smallest quorum. */
  public int size() {
    int size = 0;
    for (Group group : groups) {
      size = group.region == null ? Math.max(size, group.count) : size + group.count;
    }
    return size;
  }

  /**
   * Returns the fewest and most preferred candidates that form a quorum with the present replicas,
   * or that come closest to one.
   */
  public List<String> completion(Predicate<String> present, Predicate<String> candidate) {
    List<String> added = new ArrayList<>();
    Predicate<String> counted = node -> present.test(node) || added.contains(node);
    for (Group group : groups) {
      int missing = group.shortfall(counted);
      for (int i = 0; i < group.nodes.size() && missing > 0; i++) {
        String node = group.nodes.get(i);
        if (candidate.test(node) && !counted.test(node)) {
          added.add(node);
          missing--;
        }
      }
    }
    return added;
  }

  /** Returns true if the replica counts toward a quorum. */
  public boolean counts(String node) {
    return groups.stream().anyMatch(group -> group.nodes.contains(node));
  }

  /** Returns the same rule without the replicas that count toward no quorum. */
  public QuorumRule countingOnly() {
    return new QuorumRule(replicas.stream().filter(this::counts).toList(), groups);
  }

  /** Returns true if the rule depends on the regions of the replicas. */
  public boolean isRegional() {
    return groups.get(0).region != null;
  }

  /** Returns true if the first replica alone is a quorum, as is any other. */
  public boolean isAnyOne() {
    return !isRegional() && size() == 1;
  }

  /** Returns true if each group needs at least one replica, and no more than it has. */
  public boolean isAttainable() {
    for (Group group : groups) {
      if (group.count < 1 || group.count > group.nodes.size()) {
        return false;
      }
    }
    return true;
  }

  void requireAttainable() {
    if (!isAttainable()) {
      throw new IllegalArgumentException(this + " cannot be needed");
    }
  }

  /** Describes the rule for errors, for example {@code 2 of the replicas [n1, n2, n3]}. */
  @Override
  public String toString() {
    return groups.stream().map(Group::toString).collect(Collectors.joining(" and "));
  }
}

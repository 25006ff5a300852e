package io.capstan.stopping;

import io.capstan.stopping.StopVerdict.Answer;
import io.capstan.stopping.StopVerdict.Risk;
import io.capstan.v1.Mode;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The decision of whether the quorums that include some nodes keep their majorities without them.
 * Other quorums are ignored, because the stop does not affect them. Pure.
 *
 * @param stopping the ids of the members that would stop
 */
record StopCheck(Observation seen, List<String> stopping) {
  /** One set of replicas that needs a majority. */
  private record Quorum(String name, List<String> nodes, boolean moving) {
    Quorum {
      nodes = nodes.stream().sorted().toList();
    }
  }

  /** Judges the stop. A voter must have applied what its leader had committed in {@code before}. */
  StopVerdict since(Observation before) {
    return judge((group, leader) ->
        group.replica(before, leader.getLeader()).stream()
            .filter(earlier -> earlier.getTerm() == leader.getTerm())
            .filter(earlier -> earlier.getLeader().equals(leader.getLeader()))
            .findFirst()
            .orElse(leader)
            .getCommittedIndex());
  }

  /** Judges the stop as if no voter were behind. */
  StopVerdict ignoringLag() {
    return judge((group, leader) -> Long.MIN_VALUE);
  }

  private StopVerdict judge(ToLongBiFunction<ObservedGroup, ShardStatus> due) {
    Set<Risk> risks = new LinkedHashSet<>();
    for (ObservedGroup group : ObservedGroup.allOf(seen.cluster())) {
      risks.addAll(
          group
              .leader(seen)
              .map(leader -> ofGroup(group, leader, due.applyAsLong(group, leader)))
              .orElseGet(() -> ofUnknownVoters(group, "no leader responds")));
    }
    eventualQuorums().flatMap(quorum -> risk(quorum, seen::problem).stream()).forEach(risks::add);
    if (seen.isOutdated()) {
      risks.add(new Risk("metadata", Answer.UNKNOWN, "a node knows of a later change"));
    }
    return new StopVerdict(stopping, List.copyOf(risks));
  }

  private List<Risk> ofGroup(ObservedGroup group, ShardStatus leader, long due) {
    List<List<String>> sets = group.voters(seen, leader).orElse(null);
    if (sets == null) {
      return ofUnknownVoters(group, "it is moving, and its leader's release reports no voters");
    }
    Function<String, Optional<String>> problem =
        node -> seen.problem(node).or(() -> group.problem(seen, node, leader, due));
    return sets.stream()
        .map(voters -> new Quorum(group.name(), voters, group.isMoving() || sets.size() > 1))
        .flatMap(quorum -> risk(quorum, problem).stream())
        .toList();
  }

  private List<Risk> ofUnknownVoters(ObservedGroup group, String because) {
    if (stopping.stream().noneMatch(group::mayInclude)) {
      return List.of();
    }
    var placed = new Quorum(group.name(), group.placed().getReplicasList(), group.isMoving());
    return List.of(
        risk(placed, seen::problem).orElse(new Risk(group.name(), Answer.UNKNOWN, because)));
  }

  private Stream<Quorum> eventualQuorums() {
    boolean used =
        seen.cluster().getKeyspacesList().stream()
            .anyMatch(keyspace -> keyspace.getMode() == Mode.MODE_EVENTUAL);
    return used
        ? seen.cluster().getSliceReplicasList().stream().flatMap(this::quorums).distinct()
        : Stream.empty();
  }

  /** During a move, a write needs its quorum among both the current and the next replicas. */
  private Stream<Quorum> quorums(Slice slice) {
    boolean moving = slice.getNextReplicasCount() + slice.getPlannedReplicasCount() > 0;
    List<Quorum> quorums = new ArrayList<>();
    for (List<String> set : List.of(slice.getReplicasList(), slice.getNextReplicasList())) {
      quorums.add(new Quorum("EVENTUAL majority", set, moving));
      for (var region : seen.cluster().getRegionsList()) {
        List<String> local =
            set.stream().filter(node -> seen.regionOf(node).equals(region.getName())).toList();
        quorums.add(new Quorum("local majority in " + region.getName(), local, moving));
      }
    }
    return quorums.stream();
  }

  private Optional<Risk> risk(Quorum quorum, Function<String, Optional<String>> problem) {
    List<String> staying = quorum.nodes().stream().filter(id -> !stopping.contains(id)).toList();
    List<String> healthy = staying.stream().filter(id -> problem.apply(id).isEmpty()).toList();
    int needed = quorum.nodes().size() / 2 + 1;
    long kept = mostLinked(healthy);
    if (staying.size() == quorum.nodes().size() || kept >= needed) {
      return Optional.empty();
    }
    Stream<String> unhealthy =
        staying.stream().flatMap(id -> problem.apply(id).map(why -> id + " " + why).stream());
    Stream<String> apart =
        kept < healthy.size()
            ? Stream.of(String.join(", ", healthy) + " cannot all reach each other")
            : Stream.empty();
    String because =
        "needs %d of %s, and would keep %d%s"
            .formatted(
                needed,
                String.join(", ", quorum.nodes()),
                kept,
                Stream.concat(unhealthy, apart)
                    .map(why -> "; " + why)
                    .collect(Collectors.joining()));
    boolean permanent = kept == staying.size() && !quorum.moving();
    return Optional.of(
        new Risk(quorum.name(), permanent ? Answer.UNAVOIDABLE : Answer.NO, because));
  }

  /** Returns the most nodes that one of them, as a leader or coordinator, could gather. */
  private long mostLinked(List<String> nodes) {
    return nodes.stream()
        .mapToLong(hub -> nodes.stream().filter(other -> seen.areLinked(hub, other)).count())
        .max()
        .orElse(0);
  }
}

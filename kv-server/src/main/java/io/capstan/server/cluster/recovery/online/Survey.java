package io.capstan.server.cluster.recovery.online;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.peer.v1.SurvivingReplica;
import io.capstan.peer.v1.SurvivingReplica.Position;
import io.capstan.peer.v1.SurvivorReport;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.raft.storage.LoneVoter;
import io.capstan.v1.Shard;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The reports of all survivors, by node ID, and the conclusions about each Raft group. Pure. */
record Survey(SortedMap<String, SurvivorReport> reports) {
  private static final Comparator<SurvivingReplica> WORST_FIRST =
      Comparator.comparingLong((SurvivingReplica replica) -> last(replica).term())
          .thenComparing(SurvivingReplica::getLeads)
          .thenComparingLong(replica -> last(replica).index())
          .thenComparingLong(replica -> replica.getApplied().getIndex());

  enum Health {
    SERVING,
    /** The survivors are a majority, but have no leader yet. */
    ELECTING,
    /** The survivors are no majority, or a recovery has already sealed one of them. */
    BROKEN
  }

  Set<String> nodes() {
    return reports.keySet();
  }

  List<String> rebuilding() {
    return reports.entrySet().stream()
        .filter(report -> report.getValue().getRebuilding())
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns the latest metadata that any survivor has applied or received. */
  ClusterState newest() {
    return new ClusterState(
        reports.values().stream()
            .map(SurvivorReport::getMetadata)
            .max(Comparator.comparingLong(ClusterMetadata::getEpoch))
            .orElseThrow());
  }

  Stream<SurvivingReplica> replicas() {
    return reports.values().stream().flatMap(report -> report.getReplicasList().stream());
  }

  private Stream<SurvivingReplica> replicas(long lineage) {
    return replicas().filter(replica -> replica.getLineage() == lineage);
  }

  /**
   * Returns the replica with the latest log among those that have every entry that a survivor has
   * applied, or empty if all logs are empty. In a minority, the latest log can lack such an entry
   * (Ongaro's dissertation, figure 3.7).
   */
  Optional<SurvivingReplica> best(long lineage) {
    return replicas(lineage)
        .map(SurvivingReplica::getApplied)
        .max(Comparator.comparingLong(Position::getIndex))
        .flatMap(applied ->
            replicas(lineage)
                .filter(replica -> !replica.getSealed() || contains(replica, applied))
                .max(WORST_FIRST))
        .filter(replica -> last(replica).index() >= 0);
  }

  private static boolean contains(SurvivingReplica replica, Position entry) {
    return replica.getApplied().getIndex() >= entry.getIndex()
        || replica.getTermEndsList().stream()
            .anyMatch(
                end -> end.getTerm() == entry.getTerm() && end.getIndex() >= entry.getIndex());
  }

  static LogPosition last(SurvivingReplica replica) {
    int terms = replica.getTermEndsCount();
    Position last = terms == 0 ? replica.getApplied() : replica.getTermEnds(terms - 1);
    return new LogPosition(last.getTerm(), last.getIndex());
  }

  /** Returns the node on which a group would restart. */
  String host(long lineage) {
    return best(lineage).map(SurvivingReplica::getNode).orElse(reports.firstKey());
  }

  /** Returns the position from which a group would continue. */
  LogPosition restartPosition(long lineage, ClusterState state) {
    return LoneVoter.behind(
        best(lineage).map(Survey::last).orElse(LogPosition.NOTHING),
        state.metadata().getRecoveriesCount());
  }

  /** Judges a group by the voters in its best log, which the metadata learns of only later. */
  Health health(Shard group) {
    SurvivingReplica best = best(group.getLineage()).orElse(SurvivingReplica.getDefaultInstance());
    boolean hasMajority =
        best.getVotersCount() == 0
            ? isMajority(group.getReplicasList(), nodes())
            : isMajority(best.getVotersList(), disks())
                && (best.getPreviousVotersCount() == 0
                    || isMajority(best.getPreviousVotersList(), disks()));
    if (!hasMajority || replicas(group.getLineage()).anyMatch(SurvivingReplica::getSealed)) {
      return Health.BROKEN;
    }
    return best.getLeads() ? Health.SERVING : Health.ELECTING;
  }

  boolean isFenced(String disk) {
    return reports.values().stream()
        .anyMatch(report -> report.getFence().getLostDisksList().contains(disk));
  }

  boolean hasLostVoter(Shard group) {
    return !nodes().containsAll(group.getReplicasList())
        || best(group.getLineage())
            .filter(best ->
                !disks().containsAll(best.getVotersList())
                    || !disks().containsAll(best.getPreviousVotersList()))
            .isPresent();
  }

  private Set<String> disks() {
    return reports.values().stream().map(SurvivorReport::getPeerId).collect(Collectors.toSet());
  }

  static boolean isMajority(List<String> voters, Set<String> alive) {
    return 2 * voters.stream().filter(alive::contains).count() > voters.size();
  }
}

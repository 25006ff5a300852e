package io.capstan.server.frontend.console;

import io.capstan.server.frontend.console.ClusterAnswers.Member;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The status of one Raft group, assembled from the reports of its replicas.
 *
 * @param leader the leader in the highest term for which a replica knows one, or empty if none does
 */
record ShardReport(String name, Shard placed, Kind kind, String leader, List<Replica> replicas) {
  enum Kind {
    SERVING,
    /** A shard that awaits its first slices or its removal, so that no request depends on it. */
    NOT_SERVING,
    METADATA
  }

  /**
   * The status of one replica.
   *
   * @param status empty if the node did not respond or does not have the replica yet
   * @param lag the number of entries committed by the leader but not yet applied by this replica,
   *     or empty if unknown
   */
  record Replica(String node, Optional<ShardStatus> status, Optional<Long> lag) {}

  /** Returns the reports of all STRONG shards, followed by that of the metadata group. */
  static List<ShardReport> of(ClusterAnswers answers) {
    if (!answers.state().formed()) {
      return List.of();
    }
    List<ShardReport> reports = new ArrayList<>();
    for (Shard shard : answers.state().shards()) {
      Kind kind = answers.state().layout().isServing(shard) ? Kind.SERVING : Kind.NOT_SERVING;
      reports.add(
          of("shard " + shard.getId(), shard, kind, answers, status -> find(status, shard)));
    }
    reports.add(
        of(
            "metadata",
            answers.state().metadataGroup(),
            Kind.METADATA,
            answers,
            status -> status.hasMetadata() ? Optional.of(status.getMetadata()) : Optional.empty()));
    return Collections.unmodifiableList(reports);
  }

  private static Optional<ShardStatus> find(GetNodeStatusResponse status, Shard shard) {
    return status.getShardsList().stream()
        .filter(each -> each.getShard() == shard.getId())
        .findFirst();
  }

  private static ShardReport of(
      String name,
      Shard placed,
      Kind kind,
      ClusterAnswers answers,
      Function<GetNodeStatusResponse, Optional<ShardStatus>> find) {
    Map<String, ShardStatus> statuses = new HashMap<>();
    for (Member member : answers.members()) {
      member.status().flatMap(find).ifPresent(status -> statuses.put(member.id(), status));
    }
    String leader =
        statuses.values().stream()
            .filter(status -> !status.getLeader().isEmpty())
            .max(Comparator.comparingLong(ShardStatus::getTerm))
            .map(ShardStatus::getLeader)
            .orElse("");
    Optional<Long> committed =
        Optional.ofNullable(statuses.get(leader)).map(ShardStatus::getCommittedIndex);
    List<Replica> replicas =
        Stream.concat(placed.getReplicasList().stream(), placed.getNextReplicasList().stream())
            .distinct()
            .map(node -> replica(node, Optional.ofNullable(statuses.get(node)), committed))
            .toList();
    return new ShardReport(name, placed, kind, leader, replicas);
  }

  /** Clamps the lag at zero, because the reports were not taken at the same moment. */
  private static Replica replica(
      String node, Optional<ShardStatus> status, Optional<Long> committed) {
    Optional<Long> lag =
        status.flatMap(own -> committed.map(index -> Math.max(0, index - own.getAppliedIndex())));
    return new Replica(node, status, lag);
  }
}

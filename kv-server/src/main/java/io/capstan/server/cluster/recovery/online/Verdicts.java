package io.capstan.server.cluster.recovery.online;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.CommitRecord.Prepared;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.peer.v1.AttemptTrace;
import io.capstan.peer.v1.RecoveryStep.End;
import io.capstan.v1.RecoveryReport;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The decisions about the transactions that a loss has affected, from all survivors' evidence.
 * Pure.
 */
final class Verdicts {
  /** The limit on the list of transactions, which the metadata keeps. */
  private static final int LISTED_BYTES_MAX = 128 << 10;

  private final Map<AttemptId, AttemptTrace> traces = new LinkedHashMap<>();
  private final Map<Integer, End> ends;

  /** Combines the traces, given the last surviving state of each sealed shard. */
  Verdicts(List<AttemptTrace> found, Map<Integer, End> ends) {
    this.ends = ends;
    found.forEach(
        trace ->
            traces.merge(trace.getAttempt(), trace, (a, b) -> a.toBuilder().mergeFrom(b).build()));
  }

  /** Returns the shards whose surviving logs end before their part of an attempt. */
  static Set<Integer> missingShards(AttemptTrace trace, Map<Integer, End> ends) {
    Set<Integer> shards = new TreeSet<>();
    for (Prepared intent : trace.getNamedList()) {
      End end = ends.get(intent.getShard());
      if (end != null && intent.getIndex() > end.getIndex()) {
        shards.add(intent.getShard());
      }
    }
    // A decision raises the primary's versions to that of the transaction.
    End primary = ends.get(trace.getAttempt().getPrimary());
    if (primary != null
        && !trace.getVersion().isEmpty()
        && ((LogVersion) Version.parse(trace.getVersion().toByteArray())).index()
            > primary.getVersion()) {
      shards.add(trace.getAttempt().getPrimary());
    }
    return shards;
  }

  /** Returns the resolves of a shard's intents that are proven to have committed. */
  List<TransactionCommand> commits(int shard) {
    return traces.values().stream()
        .flatMap(
            trace ->
                applied(trace)
                    .filter(intent -> intent.getShard() == shard)
                    .map(
                        intent ->
                            TransactionCommand.newBuilder()
                                .setAttempt(trace.getAttempt())
                                .setResolve(intent.getIndex())
                                .setVersion(trace.getVersion())
                                .setTimeMillis(trace.getTimeMillis())
                                .build()))
        .toList();
  }

  /**
   * Returns the commands for a shard's unproven intents. Their commits may have been lost after a
   * snapshot read their sums, whose versions must not be used again.
   */
  List<TransactionCommand> renewals(int shard) {
    return traces.values().stream()
        .filter(trace -> !trace.getCommitted())
        .filter(
            trace -> trace.getPendingList().stream().anyMatch(intent -> intent.getShard() == shard))
        .map(
            trace ->
                TransactionCommand.newBuilder()
                    .setAttempt(trace.getAttempt())
                    .setCleanUp(true)
                    .setRenewSums(true)
                    .build())
        .toList();
  }

  private Stream<Prepared> applied(AttemptTrace trace) {
    return trace.getPendingList().stream()
        .filter(intent -> trace.getCommitted() && !isDuplicate(trace, intent));
  }

  /** Returns true if a repeated prepare created the intent, after the original was resolved. */
  private boolean isDuplicate(AttemptTrace trace, Prepared intent) {
    // Without a version, the proof is a forget, which follows the resolves in all intact shards.
    return (trace.getVersion().isEmpty() && !ends.containsKey(intent.getShard()))
        || trace.getNamedList().stream()
            .anyMatch(
                named ->
                    named.getShard() == intent.getShard() && named.getIndex() != intent.getIndex());
  }

  /** Adds the transactions in doubt, and the number of completed ones, to a report. */
  void addTo(RecoveryReport.Builder report, ClusterMetadata metadata) {
    Map<Integer, String> keyspaces = new HashMap<>();
    metadata
        .getKeyspacesList()
        .forEach(each -> keyspaces.put(each.getIncarnation(), each.getName()));
    int bytes = report.build().getSerializedSize();
    for (AttemptTrace trace : traces.values()) {
      RecoveryReport.Transaction doubt = describe(trace, keyspaces);
      if (doubt.getShardsCount() == 0) {
        report.setCompleted(report.getCompleted() + (applied(trace).findAny().isPresent() ? 1 : 0));
      } else if (bytes + doubt.getSerializedSize() > LISTED_BYTES_MAX) {
        report.setUnlisted(report.getUnlisted() + 1);
      } else {
        bytes += doubt.getSerializedSize();
        report.addInDoubt(doubt);
      }
    }
  }

  private RecoveryReport.Transaction describe(AttemptTrace trace, Map<Integer, String> keyspaces) {
    AttemptId attempt = trace.getAttempt();
    var doubt =
        RecoveryReport.Transaction.newBuilder()
            .setId(
                attempt.getPrimary()
                    + "-"
                    + attempt.getBegun()
                    + "-"
                    + Long.toHexString(attempt.getNonce()))
            .setCommitted(trace.getCommitted())
            .addAllShards(
                trace.getCommitted()
                    ? missingShards(trace, ends)
                    : trace.getPendingList().stream().map(Prepared::getShard).sorted().toList());
    for (AttemptTrace.Key key : new LinkedHashSet<>(trace.getKeysList())) {
      String keyspace = keyspaces.get(key.getKeyspaceIncarnation());
      if (keyspace != null) {
        doubt.addKeysBuilder().setKeyspace(keyspace).setKey(key.getKey());
      }
    }
    return doubt.build();
  }
}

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
    found.forEach(trace ->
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
        .flatMap(trace ->
            applied(trace)
                .filter(intent -> intent.getShard() == shard)
                .map(intent ->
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
        .map(trace ->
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

  /**
   * Returns true if a repeated prepare created the intent, after the original was resolved.
   * Applying such an intent would perform the transaction's writes twice.
   *
   * <p>For example, let shard 1 be sealed at index 10, and shards 0 and 2 be intact. Each row is a
   * committed attempt with one unresolved intent. {@code VerdictsTest} runs the same numbers.
   *
   * <pre>
   *     evidence of the commit            intent              duplicate
   * (a) shard 0 resolved its index 4      shard 0, index 6    yes
   * (b) shard 2 resolved its index 8      shard 0, index 5    no
   * (c) the primary forgot the attempt    shard 2, index 7    yes
   * (d) the primary forgot the attempt    shard 1, index 9    no
   * </pre>
   *
   * <ul>
   *   <li>(a) An attempt commits one intent per shard, and the resolve names that of shard 0. The
   *       intent at index 6 is therefore a second one.
   *   <li>(b) Nothing names another intent of shard 0, so this one still awaits its resolve.
   *   <li>(c) A forget has neither a version nor indexes, but is sent only after all shards have
   *       resolved their intents. Shard 2 has lost nothing, so its original intent is gone.
   *   <li>(d) Shard 1 had resolved its intent too, but after index 10, so the resolve was lost.
   * </ul>
   */
  private boolean isDuplicate(AttemptTrace trace, Prepared intent) {
    return (trace.getVersion().isEmpty() && !ends.containsKey(intent.getShard()))
        || trace.getNamedList().stream()
            .anyMatch(named ->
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

package io.capstan.server.cluster.recovery.online;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.CommitRecord.Prepared;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.peer.v1.AttemptTrace;
import io.capstan.peer.v1.RecoveryStep.Inspection;
import io.capstan.server.core.transaction.Steps;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * One pass over a node's transaction records and logs, in bounded memory. The first pass finds the
 * attempts that the loss affects, and the second collects the evidence about them. An uncommitted
 * entry is evidence too, because resolves and forgets are sent only after the decision. Performs no
 * I/O.
 */
final class TransactionSearch {
  /** The limit on attempts without an intent, which are only reported. */
  private static final int FINISHED_MAX = 2000;

  private static final int KEY_BYTES_MAX = 1 << 20;

  private final Inspection request;
  private final Map<AttemptId, AttemptTrace.Builder> traces = new LinkedHashMap<>();
  private int keyBytes;

  TransactionSearch(Inspection request) {
    this.request = request;
    request
        .getAttemptsList()
        .forEach(attempt -> traces.put(attempt, AttemptTrace.newBuilder().setAttempt(attempt)));
  }

  void add(int shard, Intent intent) {
    var trace = AttemptTrace.newBuilder().setAttempt(intent.getAttempt());
    intent.getLocksList().stream()
        .filter(lock -> lock.getEffectCase() != Intent.Lock.EffectCase.EFFECT_NOT_SET)
        .forEach(lock ->
            trace
                .addKeysBuilder()
                .setKeyspaceIncarnation(lock.getKeyspaceIncarnation())
                .setKey(lock.getKey()));
    if (trace.getKeysCount() > 0 && request.getCurrentList().contains(shard)) {
      trace.addPendingBuilder().setShard(shard).setIndex(intent.getIndex());
    }
    note(trace);
  }

  void add(CommitRecord commit) {
    note(traceOf(commit).toBuilder());
  }

  void add(int shard, ShardEntry entry) {
    for (Command command : entry.getCommandsList()) {
      TransactionCommand message = command.getTransaction();
      message
          .getForgetList()
          .forEach(
              attempt -> note(AttemptTrace.newBuilder().setAttempt(attempt).setCommitted(true)));
      if (message.hasAttempt()) {
        note(traceOf(shard, message));
      }
    }
  }

  static AttemptTrace traceOf(CommitRecord commit) {
    return AttemptTrace.newBuilder()
        .setAttempt(commit.getAttempt())
        .setCommitted(true)
        .addAllNamed(commit.getIntentsList())
        .setVersion(commit.getVersion())
        .setTimeMillis(commit.getTimeMillis())
        .build();
  }

  private static AttemptTrace.Builder traceOf(int shard, TransactionCommand message) {
    var trace =
        AttemptTrace.newBuilder()
            .setAttempt(message.getAttempt())
            .addAllNamed(message.getDecide().getIntentsList());
    message.getStepsList().stream()
        .filter(Steps::writes)
        .forEach(step ->
            trace
                .addKeysBuilder()
                .setKeyspaceIncarnation(step.getKeyspaceIncarnation())
                .setKey(step.getWrite().getKey()));
    if (message.getResolve() != 0) {
      trace
          .setCommitted(true)
          .setVersion(message.getVersion())
          .setTimeMillis(message.getTimeMillis())
          .addNamed(Prepared.newBuilder().setShard(shard).setIndex(message.getResolve()));
    }
    return trace;
  }

  private void note(AttemptTrace.Builder found) {
    AttemptTrace.Builder known = traces.get(found.getAttempt());
    if (request.getAttemptsCount() == 0) {
      if (isAffected(found.build())) {
        traces
            .computeIfAbsent(
                found.getAttempt(), attempt -> AttemptTrace.newBuilder().setAttempt(attempt))
            .addAllPending(found.getPendingList());
      }
    } else if (known != null) {
      if (keyBytes > KEY_BYTES_MAX) {
        found.clearKeys();
      }
      found.getKeysList().forEach(key -> keyBytes += key.getSerializedSize());
      known.mergeFrom(found.build());
    }
  }

  private boolean isAffected(AttemptTrace trace) {
    return trace.getPendingCount() > 0
        ? request.containsEnds(trace.getPending(0).getShard())
            || request.containsEnds(trace.getAttempt().getPrimary())
        : traces.size() < FINISHED_MAX
            && !Verdicts.missingShards(trace, request.getEndsMap()).isEmpty();
  }

  List<AttemptTrace> traces() {
    return traces.values().stream().map(AttemptTrace.Builder::build).toList();
  }
}

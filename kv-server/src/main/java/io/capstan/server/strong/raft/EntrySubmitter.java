package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.raft.appender.GroupAppenders;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The leader's path into its log, which replaces Ratis's client protocol. Every failure before the
 * append is definite, and every later one is OUTCOME_UNKNOWN (writes.md R7). Thread-safe.
 */
final class EntrySubmitter {
  private final long lineage;
  private final RaftServer.Division division;
  private final RatisStateMachine machine;
  private final BooleanSupplier transferring;
  private final ClientId clientId = ClientId.randomId();

  EntrySubmitter(long lineage, RaftServer.Division division, RatisStateMachine machine) {
    this.lineage = lineage;
    this.division = division;
    this.machine = machine;
    this.transferring = RatisInternals.transferring(division);
  }

  /** Appends an entry, and returns the result of applying it. Waits for the division's lock. */
  CompletionStage<Object> submit(byte[] data) {
    CompletionStage<Object> result;
    try {
      synchronized (division) { // Ratis changes the role and appends configurations under this lock
        result = append(nextPosition(), data);
      }
    } catch (CapstanException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
    machine.appenders().ifPresent(GroupAppenders::logChanged);
    return result;
  }

  private LogPosition nextPosition() {
    DivisionInfo info = division.getInfo();
    if (!info.isLeader() || !info.isLeaderReady() || transferring.getAsBoolean()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "the leader of group " + lineage + " is stepping down");
    }
    try {
      return new LogPosition(info.getCurrentTerm(), division.getRaftLog().getNextIndex());
    } catch (IllegalStateException closed) {
      throw CapstanException.of(Failure.UNAVAILABLE, "the log of group " + lineage + " is closed");
    }
  }

  private CompletionStage<Object> append(LogPosition position, byte[] data) {
    LogEntryProto entry = entry(position, data);
    CompletionStage<Object> result = machine.submissions().add(position, data.length);
    machine.appenders().ifPresent(all -> all.submitted(data.length));
    machine.progress().appended(position.index());
    try {
      // Ratis reports a failed write to the state machine, which stops the replica.
      Futures.ignoreFailure(division.getRaftLog().appendEntry(entry));
    } catch (RuntimeException e) {
      machine.submissions().abandon("failed to append an entry: " + e);
    }
    return result;
  }

  private LogEntryProto entry(LogPosition position, byte[] data) {
    return LogEntryProto.newBuilder()
        .setTerm(position.term())
        .setIndex(position.index())
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder()
                .setClientId(clientId.toByteString())
                .setCallId(
                    position.index()) // earlier releases need distinct keys for their retry cache
                .setLogData(UnsafeByteOperations.unsafeWrap(data)))
        .build();
  }
}

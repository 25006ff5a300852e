package io.capstan.server.replication.ratis;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import io.capstan.server.replication.EntryLog;
import io.capstan.server.replication.LogPosition;
import io.capstan.server.replication.LogSize;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * A handle to this node's replica of one Raft group.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class RaftGroup implements EntryLog {
  /** What Ratis puts around our bytes in an entry. */
  private static final int ENTRY_OVERHEAD_BYTES = 1024;

  /** A follower that is so many entries behind is about to have them. */
  private static final int CURRENT_ENTRIES = 1000;

  private final long lineage;
  private final RaftServer.Division division;
  private final RatisStateMachine machine;
  private final RaftDirectory directory;
  private final long deletedLogEnd;
  private final int entryBytesMax;
  private final RaftClientAsynchronousProtocol submitter;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();
  private volatile String notReopened = "";
  private volatile boolean rowsReopened;

  RaftGroup(
      long lineage,
      RaftServer.Division division,
      RatisStateMachine machine,
      RaftDirectory directory,
      int entryBytesMax)
      throws IOException {
    this.lineage = lineage;
    this.deletedLogEnd = directory.deletedLogEnd(lineage);
    this.division = division;
    this.machine = machine;
    this.directory = directory;
    this.entryBytesMax = entryBytesMax - ENTRY_OVERHEAD_BYTES;
    // A division takes requests on the caller's thread; by way of the server it costs two hops.
    this.submitter =
        division instanceof RaftClientAsynchronousProtocol direct
            ? direct
            : division.getRaftServer();
  }

  /** The group's number in the cluster. */
  public long lineage() {
    return lineage;
  }

  /** Ratis's replica. */
  RaftServer.Division division() {
    return division;
  }

  /** The node that this replica is on. */
  public String nodeId() {
    return RaftPeerSpec.nodeIdOf(peerId());
  }

  /** Up to where this replica has applied the log: rows read after this call reflect it. */
  public LogPosition applied() {
    return machine.applied().get();
  }

  /** Returns the last entry of the log, or of the snapshot if the log is empty. */
  LogPosition lastEntry() {
    TermIndex last = division.getRaftLog().getLastEntryTermIndex();
    return last == null ? applied() : new LogPosition(last.getTerm(), last.getIndex());
  }

  /** See {@link RaftDirectory#deletedLogEnd}. */
  long deletedLogEnd() {
    return deletedLogEnd;
  }

  /** Whether this replica votes, and has applied all that it knows to be committed. */
  public boolean hasAppliedItsLog() {
    return running() && applied().index() >= division.getRaftLog().getLastCommittedIndex();
  }

  /**
   * The highest index whose effects a read that ended before this call can have seen: what a
   * session must not go back behind. Ahead of {@link #applied} while an entry is being applied.
   */
  public long visibleIndex() {
    return machine.applied().visible();
  }

  /**
   * Takes what is in the log now for what this replica had applied before it was stopped: until it
   * has that again, {@link #behindItself} says so, and {@link #awaitApplied} waits for it.
   */
  public void regainLog() {
    LogPosition last = machine.isComplete() ? LogPosition.NOTHING : lastUnreadCommand();
    if (running()) { // a replica that closes does not tell what its log has
      machine.applied().regain(last);
    }
  }

  /** {@link AppliedIndex#behindItself}. */
  public @Nullable CapstanException behindItself() {
    return machine.applied().behindItself();
  }

  /**
   * Waits, without polling, until this replica has applied the entry at {@code index}.
   *
   * @return the position applied by then; fails with NOT_CAUGHT_UP at the deadline, REPLICA_FAILED
   *     or UNAVAILABLE when the replica stops
   */
  public CompletionStage<LogPosition> awaitApplied(long index, long deadlineNanos) {
    return machine.applied().await(index, deadlineNanos);
  }

  /**
   * {@inheritDoc}
   *
   * <p>The stage completes on the thread that applies entries: hand further work off.
   */
  @Override
  public CompletionStage<Object> submit(byte[] entry) {
    CapstanException refusal = refusal();
    if (refusal == null && entry.length > entryBytesMax) {
      refusal =
          CapstanException.of(
              Failure.LIMIT_EXCEEDED,
              "log entry bytes: " + entry.length + ", limit entryBytesMax = " + entryBytesMax);
    }
    if (refusal != null) {
      return CompletableFuture.failedFuture(refusal);
    }
    return machine.submissions().watch(() -> handOver(entry));
  }

  @Override
  public Duration leaderAge() {
    return machine.leaderAge();
  }

  private CompletionStage<Object> handOver(byte[] entry) {
    try {
      return SubmitOutcome.of(lineage, submitter.submitClientRequestAsync(request(entry)));
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(SubmitOutcome.failure(lineage, e));
    }
  }

  private RaftClientRequest request(byte[] entry) {
    return RaftClientRequest.newBuilder()
        .setClientId(clientId)
        .setServerId(division.getId())
        .setGroupId(division.getMemberId().getGroupId())
        .setCallId(callIds.incrementAndGet())
        .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry)))
        .setType(RaftClientRequest.writeRequestType())
        .build();
  }

  /** Why this replica may not act as the leader now, or null when it may. */
  public @Nullable CapstanException refusal() {
    CapstanException stopped = stopped();
    if (stopped != null) {
      return stopped;
    }
    DivisionInfo info = division.getInfo();
    if (!info.isLeader()) {
      return CapstanException.of(
              Failure.NOT_LEADER, "node " + nodeId() + " does not lead group " + lineage)
          .withTryNode(leaderNodeId());
    }
    return info.isLeaderReady()
        ? null
        : CapstanException.of(
            Failure.UNAVAILABLE, "the new leader of group " + lineage + " is not ready yet");
  }

  /** Why this replica may not serve its own rows, or null when it may. */
  public @Nullable CapstanException stopped() {
    String failure = machine.failure();
    if (failure != null) {
      return CapstanException.of(
          Failure.REPLICA_FAILED, "the replica of group " + lineage + " " + failure);
    }
    return running()
        ? null
        : CapstanException.of(
            Failure.UNAVAILABLE,
            "the replica of group " + lineage + " is " + division.getInfo().getLifeCycleState());
  }

  /** Whether the replica takes part in its group. */
  public boolean running() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING
        && machine.failure() == null;
  }

  /** Whether the replica has yet to become a voter: Ratis takes it for starting until then. */
  public boolean isJoining() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING
        && machine.failure() == null;
  }

  /** The node whose rows this replica needs a copy of; empty while its log suffices. */
  public Optional<String> copyWantedFrom() {
    return running() || isJoining() ? machine.copyWantedFrom() : Optional.empty();
  }

  /** Notes that the copy could not be had. */
  public void copyFailed() {
    machine.copyFailed();
  }

  /** How much of the log is in the rows on the disk. */
  DurableRows rows() {
    return machine.rows();
  }

  /**
   * Removes what no replica needs of the log.
   *
   * @param held as {@link LogPurge#of} has it
   */
  void purgeLog(LogSize kept, long held) throws IOException {
    LogPurge.of(division, directory.log(lineage), machine.rows().position(), held, kept);
  }

  /** Whether the replica has left its group, after a failure or at the end of its host. */
  public boolean isClosed() {
    return !division.getInfo().isAlive();
  }

  /** What a replica that has left its group needs to take part again. Empty: it has not. */
  Optional<Remedy> remedy() {
    if (division.getInfo().getLifeCycleState() != LifeCycle.State.CLOSED) {
      return Optional.empty();
    }
    Remedy remedy = Remedy.of(machine.cause());
    return Optional.of(remedy == Remedy.ROWS && rowsReopened ? Remedy.GROUP : remedy);
  }

  /** Notes that the store of rows was opened again since this replica stopped. */
  void rowsReopened() {
    rowsReopened = true;
  }

  /**
   * Makes sure that nothing of this replica writes to its log any more: Ratis waits for the log's
   * thread for three seconds, and a disk may hang for longer.
   *
   * @throws IOException when it may still write
   */
  void requireEnded() throws IOException {
    if (remedy().isEmpty() || !DivisionThreads.writersHaveEnded(division.getMemberId())) {
      throw new IOException("group " + lineage + " is still closing");
    }
  }

  /** Closes this replica, if it has not left its group by itself, on a thread of its own. */
  Thread close() {
    Thread closing = Threads.daemon("close-group-" + lineage, division::close);
    closing.start();
    return closing;
  }

  /** Notes why this replica could not be opened again. */
  void notReopened(String reason) {
    notReopened = reason;
  }

  /** Why this replica does not take part in its group; null while it does. */
  private @Nullable String failure() {
    String reason = machine.failure();
    if (reason == null && isClosed()) {
      reason = "was closed by the Raft library";
    }
    return reason == null || notReopened.isEmpty()
        ? reason
        : reason + "; it cannot be opened again: " + notReopened;
  }

  /** Who votes, as this replica knows it. */
  Collection<RaftPeer> peers() {
    return division.getRaftConf().getAllPeers();
  }

  /** Returns whether this replica knows of a voter on the node. */
  public boolean hasVoterOn(String nodeId) {
    return ids(peers()).stream().map(RaftPeerSpec::nodeIdOf).anyMatch(nodeId::equals);
  }

  /** Returns the operations on the group's voters, which only a leader can carry out. */
  public Voters voters() {
    return new Voters(division, machine.appenders());
  }

  /** Whether a follower of this leader has almost all that is committed. */
  public boolean isCurrent(String nodeId) {
    long committed = division.getRaftLog().getLastCommittedIndex();
    return committedOn(nodeId).filter(index -> index >= committed - CURRENT_ENTRIES).isPresent();
  }

  /** Returns the last entry that a node's replica is known to have committed. */
  public Optional<Long> committedOn(String nodeId) {
    return division.getCommitInfos().stream()
        .filter(
            info -> RaftPeerSpec.nodeIdOf(info.getServer().getId().toStringUtf8()).equals(nodeId))
        .map(CommitInfoProto::getCommitIndex)
        .max(Long::compare);
  }

  /** The last entry that this node knows a voter to have had as committed. */
  public Optional<Long> committedBy(String peerId) {
    return voters().committedBy(peerId);
  }

  /**
   * Has another replica lead, if this one does and one can; waits for that, for seconds at most.
   *
   * @param heirs which nodes may lead
   */
  public void handOver(Predicate<String> heirs) {
    Handover.of(List.of(division), heirs);
  }

  /** Whether a leader has ever written into this replica's log who votes. */
  public boolean hasPeers() {
    return !peers().isEmpty();
  }

  /**
   * Whether this replica may hold a command that it has yet to apply: one that was acknowledged
   * before a crash, or one that no leader has decided on yet.
   */
  public boolean hasUnreadCommands() {
    return !running() || !lastUnreadCommand().equals(LogPosition.NOTHING);
  }

  /**
   * The last command in the log that is not applied yet, its term at most that of the log's end.
   */
  LogPosition lastUnreadCommand() {
    RaftLog log = division.getRaftLog();
    TermIndex last = running() ? log.getLastEntryTermIndex() : null;
    if (last == null) {
      return LogPosition.NOTHING;
    }
    for (long i = last.getIndex(); i > applied().index(); i--) {
      if (mayBeCommand(log, i)) {
        return new LogPosition(last.getTerm(), i);
      }
    }
    return LogPosition.NOTHING;
  }

  private static boolean mayBeCommand(RaftLog log, long index) {
    try {
      LogEntryProto entry = log.get(index);
      return entry == null || entry.hasStateMachineLogEntry();
    } catch (RaftLogIOException e) {
      return true;
    }
  }

  public String peerId() {
    return division.getId().toString();
  }

  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  /**
   * What this replica believes as a leader, read in the order that protocols.md R1 demands.
   *
   * @throws CapstanException {@link #refusal}
   */
  public Leadership leadership() {
    long term = term();
    CapstanException refusal = refusal();
    if (refusal != null) {
      throw refusal;
    }
    long committed = division.getRaftLog().getLastCommittedIndex();
    RaftConfiguration voters = division.getRaftConf();
    Leadership leadership =
        new Leadership(
            term, committed, ids(voters.getCurrentPeers()), ids(voters.getPreviousPeers()));
    if (term() != term) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "group " + lineage + " is electing a leader just now");
    }
    return leadership;
  }

  /** Whether this replica leads, in exactly this term. */
  public boolean leads(long term) {
    return running() && term() == term && division.getInfo().isLeader() && term() == term;
  }

  /** Whether this replica leads, and may serve as the leader. */
  public boolean leads() {
    return refusal() == null;
  }

  /** The leader's node as far as this replica knows, empty when it does not. */
  public String leaderNodeId() {
    RaftPeerId leader = running() ? division.getInfo().getLeaderId() : null;
    return leader == null ? "" : RaftPeerSpec.nodeIdOf(leader.toString());
  }

  /** A snapshot for operators; reads the size of the log from disk. */
  public GroupStatus status() {
    boolean leader = running() && division.getInfo().isLeader();
    return new GroupStatus(
        lineage,
        leaderNodeId(),
        leader,
        leader && division.getInfo().isLeaderReady(),
        term(),
        division.getRaftLog().getLastCommittedIndex(),
        applied(),
        failure(),
        directory.logBytes(lineage));
  }

  private static Set<String> ids(Collection<RaftPeer> peers) {
    return peers.stream().map(peer -> peer.getId().toString()).collect(Collectors.toSet());
  }
}

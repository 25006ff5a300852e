package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import io.capstan.server.log.LogPosition;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.scheduling.DiskStalls;
import io.capstan.server.strong.log.LogSize;
import io.capstan.server.strong.raft.appender.GroupAppenders;
import io.capstan.server.strong.raft.storage.LogPurge;
import io.capstan.server.strong.raft.storage.LossMarker;
import io.capstan.server.strong.raft.storage.RaftDirectory;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/** A handle to this node's replica of one Raft group. Thread-safe. */
public final class RaftGroup implements GroupReplica {
  /** An allowance for Ratis's framing around an entry's payload. */
  private static final int ENTRY_OVERHEAD_BYTES = 1024;

  /** The most committed entries that a replica may have left to apply when it is made leader. */
  private static final int APPLY_LAG_MAX = 64;

  private final long lineage;
  private final RaftServer.Division division;
  private final RatisStateMachine machine;
  private final RaftDirectory directory;
  private final Readers readers;
  private final CampaignPolicy campaigns;
  private final long deletedLogEnd;
  private final LostEntries lostEntries;
  private final int entryBytesMax;
  private final EntrySubmitter submitter;
  private final @Nullable LogLock logLock;
  private volatile String reopenFailure = "";
  private volatile boolean rowsReopened;

  public RaftGroup(
      long lineage,
      RaftServer.Division division,
      RatisStateMachine machine,
      RaftDirectory directory,
      Readers readers,
      CampaignPolicy campaigns,
      int entryBytesMax)
      throws IOException {
    this.lineage = lineage;
    this.deletedLogEnd = directory.deletedLogEnd(lineage);
    this.lostEntries = new LostEntries(LossMarker.of(directory.log(lineage)));
    this.division = division;
    this.machine = machine;
    this.readers = readers;
    this.campaigns = campaigns;
    this.directory = directory;
    this.entryBytesMax = entryBytesMax - ENTRY_OVERHEAD_BYTES;
    this.logLock = RoundTuning.logLock(division.getRaftLog());
    this.submitter = new EntrySubmitter(lineage, division, machine);
  }

  @Override
  public long lineage() {
    return lineage;
  }

  public RaftServer.Division division() {
    return division;
  }

  @Override
  public String nodeId() {
    return RaftPeerSpec.nodeIdOf(peerId());
  }

  @Override
  public LogPosition applied() {
    return machine.applied().get();
  }

  /** Returns the last entry of the log, or of the snapshot if the log is empty. */
  public LogPosition lastEntry() {
    TermIndex last = division.getRaftLog().getLastEntryTermIndex();
    return last == null ? applied() : new LogPosition(last.getTerm(), last.getIndex());
  }

  /** Returns the last log index that is on disk. */
  public long durableIndex() {
    return machine.flushedIndex(division.getRaftLog());
  }

  /**
   * Returns the first index that is not on disk yet, or {@link DiskStalls#IDLE} if there is none.
   */
  public long unsyncedIndex() {
    try {
      TermIndex last = isClosed() ? null : division.getRaftLog().getLastEntryTermIndex();
      long durable = durableIndex();
      return last != null && last.getIndex() > durable ? durable + 1 : DiskStalls.IDLE;
    } catch (IllegalStateException closed) {
      return DiskStalls.IDLE;
    }
  }

  public TermGate termGate() {
    return machine.termGate();
  }

  public LogLock logLock() {
    return Objects.requireNonNull(logLock);
  }

  public CampaignPolicy campaigns() {
    return campaigns;
  }

  public LostEntries lostEntries() {
    return lostEntries;
  }

  /**
   * Returns false if this replica must not ask for votes: its log may lack acknowledged entries, or
   * Ratis would count entries that a pending truncation has not yet replaced (raft-log.md R5).
   */
  public boolean mayLead() {
    return !lostEntries.areSuspected() && !machine.isTruncating();
  }

  /** Returns true if this replica could serve promptly after a leadership transfer. */
  public boolean isFitToLead() {
    return mayLead()
        && !campaigns.disk().isStalled()
        && division.getRaftLog().getLastCommittedIndex() - applied().index() <= APPLY_LAG_MAX;
  }

  @Override
  public @Nullable CapstanException stallError(Failure failure) {
    if (!campaigns.standsAside()) {
      return null;
    }
    String leader = leaderNodeId();
    return CapstanException.of(failure, campaigns.disk().refusal())
        .withTryNode(leader.equals(nodeId()) ? "" : leader);
  }

  @Override
  public Readers readers() {
    return readers;
  }

  @Override
  public long committedIndex() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  @Override
  public Wait progress() {
    return machine.progress();
  }

  @Override
  public void expediteCommit(String nodeId, long index) {
    appenders().ifPresent(all -> all.expediteCommit(nodeId, index));
  }

  /** Returns the log appenders, or empty if this replica has never led. */
  public Optional<GroupAppenders> appenders() {
    return machine.appenders();
  }

  /** See {@link RaftDirectory#deletedLogEnd}. */
  public long deletedLogEnd() {
    return deletedLogEnd;
  }

  /** Returns true if this replica is running and has applied up to its commit index. */
  public boolean hasAppliedItsLog() {
    return running() && applied().index() >= division.getRaftLog().getLastCommittedIndex();
  }

  @Override
  public long visibleIndex() {
    return machine.applied().visible();
  }

  @Override
  public void regainLog() {
    LogPosition last = machine.isComplete() ? LogPosition.NOTHING : lastUnreadCommand();
    if (running()) { // a closing replica does not report its log
      machine.applied().regain(last);
    }
  }

  @Override
  public @Nullable CapstanException catchUpError() {
    return lostEntries.areSuspected()
        ? CapstanException.of(
            Failure.NOT_CAUGHT_UP,
            "the end of this replica's log was lost, and it waits for a leader, or for all other"
                + " replicas; see 'Power failures' in docs/operations/disks.md")
        : machine.applied().catchUpError();
  }

  @Override
  public CompletionStage<LogPosition> awaitApplied(long index, long deadlineNanos, int keyspace) {
    readers.recordRead();
    return machine.applied().await(index, deadlineNanos, keyspace);
  }

  /**
   * {@inheritDoc}
   *
   * <p>The stage completes on the apply thread, so dependent work delays the next entry.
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
    return submitter.submit(entry);
  }

  @Override
  public boolean tryWithoutBlocking(Runnable submission) {
    return termGate()
        .tryRun(
            term(),
            () -> {
              // Ratis logs a lost majority under the division's lock, which can wait for a disk.
              boolean leads =
                  leads() && appenders().map(GroupAppenders::hearsFromMajority).orElse(true);
              if (leads) {
                submission.run();
              }
              return leads;
            });
  }

  @Override
  public Duration leaderAge() {
    return machine.leaderAge();
  }

  @Override
  public long roundTripNanos() {
    return appenders().map(GroupAppenders::roundTripNanos).orElse(0L);
  }

  @Override
  public @Nullable CapstanException refusal() {
    CapstanException stopped = stopped();
    if (stopped != null) {
      return stopped;
    }
    CapstanException stalled = stallError(Failure.NOT_LEADER);
    if (stalled != null) {
      return stalled;
    }
    DivisionInfo info = division.getInfo();
    if (!info.isLeader()) {
      String leader = leaderNodeId();
      String instead = leader.isEmpty() ? "no leader is known" : "the leader is " + leader;
      return CapstanException.of(
              Failure.NOT_LEADER, "node " + nodeId() + " is a follower, and " + instead)
          .withTryNode(leader);
    }
    return info.isLeaderReady()
        ? null
        : CapstanException.of(
            Failure.UNAVAILABLE, "the new leader of group " + lineage + " is not ready yet");
  }

  @Override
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

  @Override
  public boolean running() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING
        && machine.failure() == null;
  }

  /** Returns true once the replica has failed, even if Ratis has not closed it yet. */
  public boolean hasFailed() {
    return machine.failure() != null;
  }

  /** Returns true if the replica is not yet a voter. Ratis reports it as STARTING until it is. */
  public boolean isJoining() {
    return division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING
        && machine.failure() == null;
  }

  /** Returns the node from which this replica needs a snapshot, or empty if it needs none. */
  public Optional<String> snapshotSource() {
    return running() || isJoining() ? machine.snapshotSource() : Optional.empty();
  }

  /** Records that the snapshot transfer failed. */
  public void snapshotFailed() {
    machine.snapshotFailed();
  }

  /** Returns false if the entries refer to a file that this node lacks, and starts obtaining it. */
  public boolean admits(AppendEntriesRequestProto append) {
    return machine.admits(append);
  }

  public DurableRows rows() {
    return machine.rows();
  }

  /**
   * Purges the log entries that are no longer needed.
   *
   * @param held see {@link LogPurge#of}
   */
  public void purgeLog(LogSize kept, long held) throws IOException {
    LogPurge.of(division, directory.log(lineage), machine.rows().durable(), held, kept);
  }

  /** Returns true if the replica has closed, after a failure or because its host closed. */
  public boolean isClosed() {
    return !division.getInfo().isAlive();
  }

  /** Returns the action needed to restart a closed replica, or empty if it is not closed. */
  public Optional<Remedy> remedy() {
    if (division.getInfo().getLifeCycleState() != LifeCycle.State.CLOSED) {
      return Optional.empty();
    }
    Remedy remedy = Remedy.of(machine.cause());
    return Optional.of(remedy == Remedy.ROWS && rowsReopened ? Remedy.GROUP : remedy);
  }

  /** Records that the row store was reopened after this replica stopped. */
  public void rowsReopened() {
    rowsReopened = true;
  }

  /**
   * Checks that the replica is closed and its log writer has exited. Ratis waits only three seconds
   * for the writer, and a disk can stall for longer.
   *
   * @throws IOException if the replica may still write to its log
   */
  public void requireEnded() throws IOException {
    if (remedy().isEmpty() || !DivisionThreads.writersHaveEnded(division.getMemberId())) {
      throw new IOException("group " + lineage + " is still closing");
    }
  }

  /** Closes this replica on a new thread, unless it is already closed, and returns the thread. */
  public Thread close() {
    Thread closing = Threads.daemon("close-group-" + lineage, division::close);
    closing.start();
    return closing;
  }

  public void notReopened(String reason) {
    reopenFailure = reason;
  }

  /** Returns why this replica has stopped, or null if it has not. */
  private @Nullable String failure() {
    String reason = machine.failure();
    if (reason == null && isClosed()) {
      reason = "was closed by the Raft library";
    }
    return reason == null || reopenFailure.isEmpty()
        ? reason
        : reason + "; it cannot be reopened: " + reopenFailure;
  }

  public Collection<RaftPeer> peers() {
    return division.getRaftConf().getAllPeers();
  }

  public boolean hasVoterOn(String nodeId) {
    return ids(peers()).stream().map(RaftPeerSpec::nodeIdOf).anyMatch(nodeId::equals);
  }

  /** Returns the operations on the group's voters, which only a leader can carry out. */
  public Voters voters() {
    return new Voters(division, machine.appenders());
  }

  /** Returns true if the voters on the given nodes can elect a leader and commit entries. */
  public boolean isMajority(Set<String> nodeIds) {
    RaftConfiguration voters = division.getRaftConf();
    return isMajority(nodeIds, voters.getCurrentPeers())
        && (voters.getPreviousPeers().isEmpty() || isMajority(nodeIds, voters.getPreviousPeers()));
  }

  private static boolean isMajority(Set<String> nodeIds, Collection<RaftPeer> voters) {
    return 2 * ids(voters).stream().map(RaftPeerSpec::nodeIdOf).filter(nodeIds::contains).count()
        > voters.size();
  }

  /**
   * Returns true if this leader could hand over to the node's replica without delaying requests.
   */
  public boolean isCurrent(String nodeId) {
    return Candidacy.hasStableRole(division)
        && Handover.successor(division, nodeId::equals).isPresent();
  }

  /** Returns true if the node's replica has recently replied to this leader. */
  public boolean hearsFrom(String nodeId) {
    return appenders().stream()
        .flatMap(GroupAppenders::responsive)
        .anyMatch(peer -> RaftPeerSpec.nodeIdOf(peer.toString()).equals(nodeId));
  }

  /** Returns true if this replica has led long enough to know which followers respond. */
  public boolean isEstablishedLeader() {
    return leads() && Candidacy.hasStableRole(division);
  }

  /** Returns the last entry that a node's replica is known to have committed. */
  public Optional<Long> committedOn(String nodeId) {
    return division.getCommitInfos().stream()
        .filter(
            info -> RaftPeerSpec.nodeIdOf(info.getServer().getId().toStringUtf8()).equals(nodeId))
        .map(CommitInfoProto::getCommitIndex)
        .max(Long::compare);
  }

  /** Returns the last known commit index of a voter. */
  public Optional<Long> committedBy(String peerId) {
    return voters().committedBy(peerId);
  }

  /**
   * Transfers leadership if this replica is the leader and a successor is available. Blocks for at
   * most a few seconds.
   *
   * @param eligible tests whether a node may become the leader
   */
  public void handOver(Predicate<String> eligible) {
    handOver(eligible, node -> 0);
  }

  /** Works like {@link #handOver(Predicate)}, and prefers the node with the lowest rank. */
  public void handOver(Predicate<String> eligible, ToIntFunction<String> rank) {
    Handover.of(List.of(division), eligible, rank);
  }

  public boolean hasPeers() {
    return !peers().isEmpty();
  }

  /**
   * Returns true if the log may contain an unapplied command, either acknowledged before a crash or
   * not yet committed.
   */
  public boolean hasUnreadCommands() {
    return !running() || !lastUnreadCommand().equals(LogPosition.NOTHING);
  }

  /**
   * Returns the index of the last unapplied command, paired with the term of the log's last entry
   * as an upper bound, or {@code NOTHING} if there is none.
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

  @Override
  public String peerId() {
    return division.getId().toString();
  }

  @Override
  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  @Override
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
            term,
            committed,
            ids(voters.getCurrentPeers()),
            ids(voters.getPreviousPeers()),
            voters.getLogEntryIndex());
    if (term() != term) {
      throw CapstanException.of(Failure.UNAVAILABLE, "group " + lineage + " is electing a leader");
    }
    return leadership;
  }

  @Override
  public boolean leads(long term) {
    return running() && term() == term && division.getInfo().isLeader() && term() == term;
  }

  @Override
  public boolean leads() {
    return running() && division.getInfo().isLeader() && division.getInfo().isLeaderReady();
  }

  @Override
  public String leaderNodeId() {
    RaftPeerId leader = running() ? division.getInfo().getLeaderId() : null;
    return leader == null ? "" : RaftPeerSpec.nodeIdOf(leader.toString());
  }

  @Override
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

  /** Avoids {@link #status}, which lists the log's files. */
  @Override
  public boolean keepsUp(long unappliedMax) {
    return failure() == null
        && division.getRaftLog().getLastCommittedIndex() - applied().index() <= unappliedMax;
  }

  private static Set<String> ids(Collection<RaftPeer> peers) {
    return peers.stream().map(peer -> peer.getId().toString()).collect(Collectors.toSet());
  }
}

package io.capstan.server.strong.raft;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.log.Admission;
import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.log.LogDisk;
import io.capstan.server.strong.log.LogProgress;
import io.capstan.server.strong.log.ReplicaEvents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.raft.appender.GroupAppenders;
import io.capstan.server.strong.raft.storage.LogSegments;
import io.capstan.server.strong.raft.storage.TermFile;
import io.capstan.server.strong.raft.storage.VotersFile;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An adapter from Ratis's state machine interface to a {@link LogApplier}.
 *
 * <p>The applier's rows are persistent, so after a restart Ratis replays from their position, which
 * it obtains from {@link #getLatestSnapshot}. That position advances only when the rows are
 * flushed.
 *
 * <p>A replica that cannot apply an entry or write its log must stop, or it would diverge
 * permanently or be counted for entries that it has not stored. Ratis only logs and skips a failed
 * apply future. So after the first failure, nothing more reaches the applier, every entry's future
 * fails, {@link #failure} records the reason, and a separate thread closes the division. Throwing
 * would make Ratis's updater close the division, but if the server is closing at the same time, the
 * updater spins forever and the close never returns.
 *
 * <p>Thread safety: Ratis applies entries on one thread. {@link #failure} and {@link #applied} may
 * be called from any thread.
 */
public final class RatisStateMachine extends BaseStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(RatisStateMachine.class);

  private final long lineage;
  private final LogApplier applier;
  private final AppliedIndex applied;
  private final LogDisk logDisk;
  private final ReplicaEvents events;
  private final Truncations truncations = new Truncations();
  private final TermGate termGate = new TermGate();
  private final Submissions submissions;
  private final LogProgress progress;
  private final DurableRows rows;
  private volatile @Nullable GroupAppenders appenders;
  private volatile @Nullable InlineCommit commit;
  private final Ticker ticker;
  private final RoundTrips roundTrips;
  private volatile long leaderSinceNanos;
  private volatile @Nullable CopyWanted snapshotRequest;
  private volatile @Nullable String failure;
  private volatile @Nullable Throwable cause;
  private volatile @Nullable RaftStorage storage;
  private volatile @Nullable VotersFile unsavedVoters;
  private volatile @Nullable Thread logWriter;
  private volatile @Nullable LogSyncs syncs;
  private volatile BooleanSupplier closing = () -> false;
  private long syncingIndex; // confined to the log's writer
  private long syncStartNanos; // confined to the log's writer
  private boolean timingSync; // confined to the log's writer
  private volatile LogDisk syncHook = LogDisk.SYSTEM;

  /** A pending request for a snapshot from the given node. */
  private record CopyWanted(String nodeId, CompletableFuture<@Nullable TermIndex> installed) {}

  public RatisStateMachine(
      long lineage, LogApplier applier, AppliedIndex applied, ReplicaRuntime runtime) {
    this.lineage = lineage;
    this.applier = applier;
    this.applied = applied;
    this.logDisk = runtime.logDisk();
    this.events = runtime.events();
    this.ticker = runtime.ticker();
    this.roundTrips = runtime.roundTrips();
    this.leaderSinceNanos = ticker.nanos();
    this.submissions = new Submissions(lineage);
    this.progress = new LogProgress(ticker);
    this.rows = new DurableRows(applier);
  }

  /** Returns why this replica stopped, or null. */
  @Nullable String failure() {
    return failure;
  }

  @Nullable Throwable cause() {
    return cause;
  }

  /** Releases the directory lock of a group that failed to open, which Ratis leaves held. */
  public void unlock() throws IOException {
    Optional.ofNullable(syncs).ifPresent(LogSyncs::close);
    RaftStorage locked = storage;
    if (locked != null) {
      locked.close();
    }
  }

  AppliedIndex applied() {
    return applied;
  }

  boolean isComplete() {
    return applier.isComplete();
  }

  public DurableRows rows() {
    return rows;
  }

  public TermGate termGate() {
    return termGate;
  }

  Submissions submissions() {
    return submissions;
  }

  public LogProgress progress() {
    return progress;
  }

  /** Returns the log appenders, or empty if this replica has never led. */
  Optional<GroupAppenders> appenders() {
    return Optional.ofNullable(appenders);
  }

  /** Returns the log appenders, creating them at first. The caller holds the division's lock. */
  public GroupAppenders appenders(Supplier<GroupAppenders> factory) {
    GroupAppenders current = appenders().orElseGet(factory);
    appenders = current;
    return current;
  }

  /** Adds a follower to this term's {@link InlineCommit}. The caller holds the division's lock. */
  public void countForCommits(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    if (!RatisHook.INLINE_COMMIT.isOn()) {
      return;
    }
    InlineCommit current = commit;
    if (current == null || !current.isCurrent()) {
      current = InlineCommit.install(division, leader);
      commit = current;
    }
    current.add(follower);
  }

  /** See {@link LogApplier#isWatched}. */
  public boolean isWatched() {
    return applier.isWatched();
  }

  /** Returns how long ago the current leader was elected or, if later, became ready. */
  Duration leaderAge() {
    return Duration.ofNanos(ticker.nanos() - leaderSinceNanos);
  }

  RoundTrips roundTrips() {
    return roundTrips;
  }

  /**
   * Restores the rows and validates the group's log against them. This must precede opening the
   * log, because Ratis deletes a log that ends before the rows, and a replica that lost entries
   * must not vote.
   *
   * @param rowsDurable whether the rows would survive a crash at their current position
   * @throws IOException with a message for the operator, if the log or the rows are corrupt
   */
  public void restore(Path log, boolean rowsDurable) throws IOException {
    LogPosition position;
    try {
      position = applier.restore();
    } catch (RuntimeException e) {
      throw new IOException(
          "the rows of group " + lineage + " cannot be restored: " + e.getMessage(), e);
    }
    VotersFile.recover(log);
    LogSegments.in(log).requireIntact(position, rowsDurable);
    begin(position);
  }

  private void begin(LogPosition position) {
    rows.begin(position);
    applied.begin(position.index());
    setLastAppliedTermIndex(TermIndex.valueOf(position.term(), position.index()));
    applied.advance(position);
  }

  /** Starts the life cycle. The host has already called {@link #restore}. */
  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    super.initialize(server, groupId, storage);
    this.storage = storage;
    this.syncs = new LogSyncs(storage.getStorageDir().getCurrentDir().toPath());
    RaftServer.Division division = server.getDivision(groupId);
    this.closing = () -> failure != null || !division.getInfo().isAlive();
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
    RatisInternals.openLog(
        division, TermFile.wrap(storage, failed -> writeFailed("its term and vote", failed)));
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    LogPosition position = rows.position();
    return position.equals(LogPosition.NOTHING)
        ? null
        : new FileListSnapshotInfo(List.of(), position.term(), position.index());
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = Objects.requireNonNull(transaction.getLogEntry());
    LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
    ByteBuffer bytes = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
    Optional<Object> result = step(position, () -> applier.apply(position, bytes));
    if (result.isEmpty()) {
      return CompletableFuture.failedFuture(new IllegalStateException("the replica " + failure));
    }
    rows.applied(entry.getSerializedSize());
    submissions.complete(position, result.get());
    return CompletableFuture.completedFuture(Message.EMPTY);
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
    leaderSinceNanos = ticker.nanos();
    LOG.info(
        "{} is now the leader of {}", RaftPeerSpec.nodeIdOf(leader.toString()), applier.name());
    events.availabilityChanged();
  }

  @Override
  public void notifyLeaderReady() {
    leaderSinceNanos = ticker.nanos();
    events.availabilityChanged();
  }

  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    LogPosition position = new LogPosition(term, index);
    step(
        position,
        () -> {
          applier.advance(position);
          return position;
        });
  }

  /** Runs one applier action. Returns empty if the replica fails now or has failed earlier. */
  private Optional<Object> step(LogPosition position, Supplier<Object> action) {
    if (!truncations.awaitDurable(position.index(), closing)) {
      writeFailed("its log", new IOException("it closed before entry " + position.index()));
    }
    if (failure != null) {
      return Optional.empty();
    }
    applied.begin(position.index());
    try {
      Object result = action.get();
      markApplied(position);
      return Optional.of(result);
    } catch (RuntimeException | Error e) {
      failAndClose("applying index " + position.index() + " of term " + position.term(), e);
      return Optional.empty();
    }
  }

  /** Runs the pre-sync hooks. Ratis syncs its log only if the returned future succeeds. */
  @Override
  public CompletableFuture<@Nullable Void> flush(long logIndex) {
    logWriter = Thread.currentThread();
    syncingIndex = logIndex;
    truncations.beforeSync();
    try {
      syncHook.beforeSync();
      logDisk.beforeSync();
      syncStartNanos = Ticker.system().nanos();
      timingSync = true;
      return CompletableFuture.completedFuture(null);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  LogDisk logDisk() {
    return logDisk;
  }

  /** Records a successful sync, before Ratis acknowledges its entries. */
  void afterSync() {
    // Closing the log syncs it too, on another thread, and proves nothing after a failed write.
    if (onLogWriter() && failure == null) {
      syncs().synced(syncingIndex);
      truncations.afterSync(syncingIndex);
      progress.synced(syncingIndex);
      if (timingSync) { // Ratis also syncs when it closes a segment, without calling flush
        timingSync = false;
        events.logSynced(Ticker.system().nanos() - syncStartNanos);
      }
    }
  }

  LogSyncs syncs() {
    return Objects.requireNonNull(syncs);
  }

  boolean isTruncating() {
    return truncations.ceiling() != Long.MAX_VALUE;
  }

  void beforeEachSync(LogDisk hook) {
    syncHook = hook;
  }

  /** Returns true if the current thread is the one that syncs this replica's log. */
  boolean onLogWriter() {
    return Thread.currentThread().equals(logWriter);
  }

  /** Registers a truncation from the given index. Ratis calls this in log operation order. */
  @Override
  public CompletableFuture<@Nullable Void> truncate(long logIndex) {
    return truncations.begin(logIndex, () -> syncs().truncated(logIndex));
  }

  /**
   * Stops the replica, because Ratis would continue with entries that are only in memory. Until the
   * division closes, {@code DurableAckGuard} prevents them from being acknowledged.
   */
  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    writeFailed("its log" + (entry == null ? "" : " at index " + entry.getIndex()), cause);
  }

  /** Stops the replica if Ratis has failed to store the voters, which it only logs. */
  @Override
  public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto voters) {
    Path log = Objects.requireNonNull(storage).getStorageDir().getCurrentDir().toPath();
    var expected = VotersFile.in(log, new LogPosition(term, index), voters);
    try {
      if (!expected.isStored()) {
        throw new IOException(expected.file() + " lacks entry " + index + "; check the disk");
      }
      expected.copy();
    } catch (IOException e) {
      unsavedVoters = expected;
      writeFailed("its voters", e);
    }
  }

  /** Stores the voters that this closed replica failed to store. Its log may not contain them. */
  public void saveVoters() throws IOException {
    VotersFile unsaved = unsavedVoters;
    if (unsaved != null) {
      unsaved.repair();
    }
  }

  private void writeFailed(String subject, Throwable cause) {
    if (failure == null) {
      failAndClose("writing " + subject, cause);
    }
  }

  /** Returns the last durable index of this replica's log. */
  long flushedIndex(RaftLog log) {
    // Read the ceiling first: once it is lifted, the flush index is accurate.
    long ceiling = truncations.ceiling();
    return Math.min(ceiling, log.getFlushIndex());
  }

  /** Returns the group's log, or empty if the group is not open. */
  private Optional<RaftLog> log() {
    RaftServer server = getServer().getNow(null);
    try {
      return server == null
          ? Optional.empty()
          : Optional.of(server.getDivision(getGroupId()).getRaftLog());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private void failAndClose(String activity, Throwable cause) {
    fail(activity, cause);
    // Close on another thread, because closing waits for the Ratis threads that call this method.
    Threads.daemon("stop-group-" + lineage, this::closeDivision).start();
  }

  private void closeDivision() {
    try {
      getServer().join().getDivision(getGroupId()).close();
    } catch (IOException | RuntimeException e) {
      LOG.warn("Cannot close the failed replica of group {}", lineage, e);
    }
  }

  private void markApplied(LogPosition position) {
    updateLastAppliedTermIndex(position.term(), position.index());
    progress.applied(position.index());
    GroupAppenders replication = appenders;
    if (replication != null) {
      replication.entryApplied();
    }
    applied.advance(position);
  }

  private void fail(String activity, Throwable cause) {
    String reason = "failed " + activity + ": " + cause;
    this.cause = cause;
    failure = reason;
    LOG.error("Stopping the replica of group {} on {}: it {}", lineage, getId(), reason, cause);
    applied.stop(
        CapstanException.of(
            Failure.REPLICA_FAILED, "the replica of group " + lineage + " " + reason));
    submissions.close(reason);
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    progress.steppedDown();
    submissions.abandon("stepped down");
  }

  /** Transitions to PAUSED, which Ratis asserts before it calls {@link #reinitialize}. */
  @Override
  public void pause() {
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  @Override
  public void reinitialize() {
    getLifeCycle().transition(LifeCycle.State.STARTING);
    begin(applier.restore());
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  /** Implements {@link RaftGroup#admits}. */
  boolean admits(AppendEntriesRequestProto append) {
    Supplier<String> leader =
        () -> RaftPeerSpec.nodeIdOf(append.getServerRequest().getRequestorId().toStringUtf8());
    for (LogEntryProto entry : append.getEntriesList()) {
      ByteBuffer bytes = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
      Admission admission = applier.admit(entry.getIndex(), bytes, leader);
      if (admission == Admission.NEEDS_SNAPSHOT && snapshotRequest == null) {
        snapshotRequest = new CopyWanted(leader.get(), new CompletableFuture<>());
        LOG.info(
            "The leader of {} has deleted the files of a restore; a snapshot is needed",
            applier.name());
        events.snapshotNeeded();
      }
      if (admission != Admission.READY) {
        return false;
      }
    }
    return true;
  }

  /** Returns the node from which a snapshot is needed, or empty if none is needed. */
  Optional<String> snapshotSource() {
    CopyWanted wanted = snapshotRequest;
    return wanted == null ? Optional.empty() : Optional.of(wanted.nodeId());
  }

  /** Fails the pending snapshot request. The leader sends a new notification if necessary. */
  void snapshotFailed() {
    CopyWanted wanted = snapshotRequest;
    if (wanted != null) {
      snapshotRequest = null;
      wanted.installed().completeExceptionally(new IOException("the snapshot transfer failed"));
    }
  }

  /**
   * Records that this replica needs a snapshot because the leader's log starts after the end of
   * this one. The returned future never succeeds: the group is reopened once the rows are replaced.
   * Ratis would otherwise continue with a partially cleared log, and fails if the leader changes in
   * the meantime.
   *
   * <p>A leader also notifies a replica whose log it knows nothing about, such as a new member at
   * each attempt to add it.
   */
  @Override
  public CompletableFuture<@Nullable TermIndex> notifyInstallSnapshotFromLeader(
      RoleInfoProto leader, TermIndex firstAvailable) {
    if (firstAvailable.getIndex() == RaftLog.LEAST_VALID_LOG_INDEX
        || continuesFromLog(firstAvailable.getIndex())) {
      return CompletableFuture.completedFuture(null);
    }
    String peer = leader.getFollowerInfo().getLeaderInfo().getId().getId().toStringUtf8();
    CopyWanted wanted = new CopyWanted(RaftPeerSpec.nodeIdOf(peer), new CompletableFuture<>());
    snapshotRequest = wanted;
    LOG.info(
        "The leader's log of {} starts at index {}, after the end of this replica's log; a snapshot"
            + " is needed",
        applier.name(),
        firstAvailable.getIndex());
    events.snapshotNeeded();
    return wanted.installed();
  }

  /**
   * Returns true if this replica has committed the leader's first entry. Ratis only compares that
   * entry with the log's snapshot index, so this method raises the index, in memory. The reply to
   * the next notification then tells the leader where to continue.
   */
  private boolean continuesFromLog(long leaderStartIndex) {
    RaftLog log = log().orElse(null);
    if (log == null) {
      return false;
    }
    long committed = Math.min(log.getLastCommittedIndex(), flushedIndex(log));
    if (committed < leaderStartIndex) {
      return false;
    }
    log.updateSnapshotIndex(committed);
    return true;
  }

  @Override
  public void close() {
    getLifeCycle().checkStateAndClose(() -> {});
    Optional.ofNullable(syncs).ifPresent(LogSyncs::close);
    submissions.close("stopped");
    applied.stop(
        CapstanException.of(
            Failure.UNAVAILABLE, "the replica of group " + lineage + " was closed"));
    if (applied.hasRegained()) {
      applier.complete();
    }
  }
}

package io.capstan.server.strong.raft.appender;

import io.capstan.runtime.Futures;
import io.capstan.server.strong.raft.transport.Priority;
import io.capstan.server.strong.raft.transport.RaftLoop;
import io.capstan.server.strong.raft.transport.RaftMethod;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.strong.raft.transport.RaftReply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replication of a leader's log to one follower. It has no thread: {@link GroupAppenders} calls
 * {@link #advance} after every event. Confined to the event loop, except for {@link #abandon},
 * {@link #isResponsive}, {@link #canTakeOver}, {@link #isVoter} and {@link #matchIndex}.
 *
 * <p>Entries are retried until they are acknowledged (Ongaro and Ousterhout 2014, section 5.3).
 * After a failure or a rejection, the appender rewinds and starts a new attempt. Replies to earlier
 * attempts still count as acknowledgments, but cannot rewind it again.
 */
final class FollowerAppender {
  static final long NEVER = Long.MAX_VALUE;

  private static final Logger LOG = LoggerFactory.getLogger(FollowerAppender.class);
  private static final int BATCH_BYTES = 1 << 20;
  private static final long SNAPSHOT_NOTICE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The lag beyond which a follower would not catch up within a leadership transfer. */
  private static final long TAKEOVER_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The round trip from which readers should not wait for their follower's acknowledgment. */
  private static final long EARLY_NOTICE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final FollowerLog log;
  private final FollowerInfo follower;
  private final String node;
  private final GroupAppenders group;
  private final RaftLoop loop;
  private final AppendWindow window = new AppendWindow();
  private final HeartbeatSchedule heartbeats;

  private long attempt;

  /** The attempts in a row without any reply. No entries are read for an unreachable follower. */
  private long unanswered;

  /** Whether this attempt is waiting for a disk read, a snapshot reply or a sign of life. */
  private boolean waiting;

  /** Whether the last append reached the end of the log. */
  private boolean caughtUp;

  /** The start of the backlog, in submitted bytes. Ratis may evict a large backlog. */
  private long submittedAtLastAppend;

  private long appendedNanos;
  private long silenceDueNanos;
  private long snapshotNoticeDueNanos;
  private long notifiedCommit = RaftLog.INVALID_LOG_INDEX;

  /** The index of the last early notice. Such a notice may be lost, so the usual one follows. */
  private long earlyCommit = RaftLog.INVALID_LOG_INDEX;

  private volatile boolean abandoned;
  private final ReplicationLag lag = new ReplicationLag();
  private boolean unfitToLead;
  private volatile boolean promptSuccessor;
  private volatile long lagNanos;

  FollowerAppender(FollowerLog log, GroupAppenders group) {
    this.log = log;
    this.follower = log.getFollower();
    this.node = RaftPeerSpec.nodeIdOf(follower.getId().toString());
    this.group = group;
    this.loop = group.links().loop();
    long electionNanos = log.getServer().properties().minRpcTimeout().toLong(TimeUnit.NANOSECONDS);
    this.heartbeats = new HeartbeatSchedule(electionNanos / 2, loop.nanos());
    postponeSilenceCheck();
  }

  FollowerLog log() {
    return log;
  }

  String node() {
    return node;
  }

  boolean isVoter() {
    return log.isRunning() && !log.isNewcomer();
  }

  long matchIndex() {
    return follower.getMatchIndex();
  }

  /** Returns the last {@link ReplicationLag}. Any thread may call this. */
  long lagNanos() {
    return lagNanos;
  }

  AppendWindow window() {
    return window;
  }

  HeartbeatSchedule heartbeats() {
    return heartbeats;
  }

  /** Sets whether a newcomer is unwanted. It then gets no messages, so its addition times out. */
  void abandon(boolean unwanted) {
    abandoned = unwanted;
  }

  /** Returns true if the follower is a responsive voter that syncs and applies entries promptly. */
  boolean canTakeOver() {
    return promptSuccessor && !log.isNewcomer() && isResponsive();
  }

  /** Returns true if the follower has replied within the minimum election timeout. */
  boolean isResponsive() {
    return log.isRunning()
        && follower.getLastRpcResponseTime().elapsedTimeMs()
            < log.getServer().properties().minRpcTimeoutMs();
  }

  /** Returns true if the follower is a voter that keeps up with the log. */
  boolean isCurrent() {
    return caughtUp && !window.isProbing() && !log.isNewcomer();
  }

  /**
   * Sends the requests that are due.
   *
   * @param logEnd the index after the leader's last entry
   * @param spareUntil the time until which a majority does not need this follower
   * @return the time at which more requests may be due
   */
  long advance(long now, long logEnd, long spareUntil) {
    if (abandoned && log.isNewcomer()) {
      return now + SNAPSHOT_NOTICE_NANOS;
    }
    if (follower.getCommitIndex() < log.getServer().getRaftConf().getLogEntryIndex()) {
      heartbeats.readersReported(now); // the next membership change waits for this commit
    }
    lagNanos = lag.update(follower.getMatchIndex(), logEnd - 1, now);
    promptSuccessor = lagNanos < TAKEOVER_LAG_NANOS + group.spareDelayNanos() && !unfitToLead;
    long due = Math.min(replicate(now, logEnd, spareUntil), checkSilence(now, logEnd));
    notifyDistantReaders(now);
    if (now >= heartbeats.periodicDueNanos()) {
      sendHeartbeat(Priority.BACKGROUND);
    }
    return Math.min(Math.min(due, notifyOfCommit(now)), heartbeats.periodicDueNanos());
  }

  /**
   * Checks for a lost majority as soon as this follower times out with entries uncommitted. Ratis
   * checks only once per timeout, so it could keep their writers waiting for twice as long.
   */
  private long checkSilence(long now, long logEnd) {
    if (log.getRaftLog().getLastCommittedIndex() >= logEnd - 1) {
      return NEVER;
    }
    if (now >= silenceDueNanos) {
      postponeSilenceCheck();
      loop.blocking().execute(log::checkLeadership);
    }
    return silenceDueNanos;
  }

  private void postponeSilenceCheck() {
    long millis = log.getServer().properties().maxRpcTimeoutMs() + 1L;
    silenceDueNanos = loop.nanos() + TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private long replicate(long now, long logEnd, long spareUntil) {
    if (waiting || !hasRoom() || mustChangeConnection()) {
      return NEVER;
    }
    if (now < window.retryNanos()) {
      return window.retryNanos();
    }
    if (unanswered > 0) {
      waiting = true;
      sendHeartbeat(Priority.NORMAL);
      return NEVER;
    }
    TermIndex firstAvailable = isCurrent() ? null : log.shouldNotifyToInstallSnapshot();
    if (firstAvailable != null) {
      return notifyOfSnapshot(firstAvailable, now);
    }
    return follower.getNextIndex() < logEnd ? append(now, logEnd, spareUntil) : NEVER;
  }

  private boolean hasRoom() {
    return window.hasRoom()
        || (window.hasRoomIfDistant()
            && group.links().isDistant(follower.getId())
            && group.links().hasRoom(follower.getId()));
  }

  /** Returns true if the next append belongs on the bulk connection, where it could overtake. */
  private boolean mustChangeConnection() {
    return !window.isEmpty() && !window.isBulk() && group.links().isCongested(follower.getId());
  }

  private long append(long now, long logEnd, long spareUntil) {
    long first = follower.getNextIndex();
    long submitted = group.submittedBytes();
    boolean cached = submitted - submittedAtLastAppend < BATCH_BYTES;
    if (!isCurrent() || !cached) {
      submittedAtLastAppend = submitted;
      int bytesMax = window.isProbing() ? 0 : BATCH_BYTES;
      offLoop(() -> log.append(first, bytesMax), request -> sendEntries(request, logEnd));
      return NEVER;
    }
    long heldUntil = Math.min(spareUntil, appendedNanos + group.spareDelayNanos());
    if (now < heldUntil && !heartbeats.hasReaders(now)) {
      return heldUntil;
    }
    submittedAtLastAppend = submitted;
    sendEntries(log.append(first, BATCH_BYTES), logEnd);
    return caughtUp ? NEVER : now;
  }

  private void sendEntries(Optional<AppendEntriesRequestProto> unlessPurged, long logEnd) {
    if (unlessPurged.isEmpty()) {
      retry();
      return;
    }
    AppendEntriesRequestProto request = unlessPurged.get();
    long first = request.getEntries(0).getIndex();
    long next = first + request.getEntriesCount();
    follower.updateNextIndex(next);
    caughtUp = next >= logEnd;
    appendedNanos = loop.nanos();
    notifiedCommit = request.getLeaderCommit();
    int bytes = request.getSerializedSize();
    boolean congested = group.links().isCongested(follower.getId());
    AppendWindow.Append append = window.add(first, bytes, congested, appendedNanos);
    send(request, append, append.bulk() ? Priority.BULK : Priority.NORMAL);
  }

  /** Announces a commit at once, even if the follower has not acknowledged the entry yet. */
  private void notifyDistantReaders(long now) {
    long known = Math.max(notifiedCommit, earlyCommit);
    long lastSent = follower.getNextIndex() - 1;
    if (known >= lastSent
        || window.isProbing()
        || !heartbeats.hasReaders(now)
        || group.links().roundTripNanos(follower.getId()) < EARLY_NOTICE_NANOS) {
      return;
    }
    long index = Math.min(group.watchCommitIndex(), lastSent);
    if (index > known) {
      earlyCommit = index;
      AppendEntriesRequestProto notice = log.commitNotice(index);
      if (log.isRunning()) { // checked after building the request, as in call()
        Futures.ignoreFailure(
            group
                .links()
                .call(follower.getId(), RaftMethod.COMMIT_NOTICE, notice, Priority.NORMAL));
      }
    }
  }

  /** Records that a read waits for a commit. Returns true unless the follower has been notified. */
  boolean awaitCommit(long index) {
    heartbeats.commitAwaited(index);
    return notifiedCommit < index;
  }

  private long notifyOfCommit(long now) {
    if (!window.isEmpty() || unanswered > 0 || notifiedCommit >= follower.getMatchIndex()) {
      return NEVER;
    }
    long due = heartbeats.commitNoticeDueNanos(notifiedCommit, window.latencyNanos(), now);
    if (now < due) {
      return due;
    }
    if (group.watchCommitIndex() > notifiedCommit) {
      sendHeartbeat(Priority.NORMAL);
    }
    return NEVER;
  }

  /** Sends a heartbeat. It can overtake entries in flight, and then names no previous entry. */
  private void sendHeartbeat(Priority priority) {
    if (window.isEmpty()) {
      notifiedCommit = group.announcedCommit();
    }
    heartbeats.heartbeatSent(loop.nanos());
    send(log.heartbeat(window.isEmpty()), null, priority);
  }

  private void send(
      AppendEntriesRequestProto request, AppendWindow.@Nullable Append append, Priority priority) {
    long sentIn = attempt;
    follower.updateLastRpcSendTime(append == null);
    call(
        RaftMethod.APPEND_ENTRIES,
        request,
        priority,
        reply -> {
          record(reply);
          if (sentIn == attempt) {
            proceed(reply.body(), append);
          }
        });
  }

  private void record(RaftReply<AppendEntriesReplyProto> reply) {
    follower.updateLastRpcResponseTime();
    postponeSilenceCheck();
    unfitToLead = reply.unfitToLead();
    if (reply.hasReaders()) {
      heartbeats.readersReported(loop.nanos());
    }
    if (reply.body().getResult() == AppendResult.SUCCESS) {
      long before = matchIndex();
      log.recordSuccess(reply.body());
      if (matchIndex() > before) {
        group.acknowledged(this);
      }
    } else if (reply.body().getResult() == AppendResult.NOT_LEADER) {
      log.recordTerm(reply.body().getTerm());
    }
  }

  /** Continues the current attempt after a reply. {@code append} is null for a heartbeat. */
  private void proceed(AppendEntriesReplyProto reply, AppendWindow.@Nullable Append append) {
    if (unanswered > 0) {
      if (unanswered > 1) { // a heartbeat failed too, so the follower was down rather than stalled
        window.clearBackoff();
      }
      unanswered = 0;
      waiting = false;
    }
    if (reply.getResult() == AppendResult.INCONSISTENCY) {
      rejected(append, reply.getNextIndex());
    } else if (reply.getResult() != AppendResult.SUCCESS) {
      retry();
    } else if (append != null) {
      long now = loop.nanos();
      window.acknowledge(append, now);
      heartbeats.appendAcknowledged(append.sentNanos(), now);
    }
  }

  private void rejected(AppendWindow.@Nullable Append append, long hint) {
    if (append != null) {
      rewind(log.nextAfterRejection(append.first(), hint));
    } else if (!window.isProbing() || !log.hasAppendEntries()) {
      // Otherwise a probe is pending, which learns more than a heartbeat and must not be postponed.
      rewind(log.nextAfterRejection(RaftLog.INVALID_LOG_INDEX, hint));
    }
  }

  private long notifyOfSnapshot(TermIndex firstAvailable, long now) {
    if (now >= snapshotNoticeDueNanos) {
      snapshotNoticeDueNanos = now + SNAPSHOT_NOTICE_NANOS;
      // Building the request takes the division's lock.
      offLoop(
          () -> log.newInstallSnapshotNotificationRequest(firstAvailable),
          request -> {
            waiting = true;
            call(RaftMethod.INSTALL_SNAPSHOT, request, Priority.NORMAL, this::snapshotAnswered);
          });
    }
    return snapshotNoticeDueNanos;
  }

  private void snapshotAnswered(RaftReply<InstallSnapshotReplyProto> reply) {
    if (log.shouldNotifyToInstallSnapshot() != null) { // otherwise the reply is outdated
      log.recordSnapshotReply(reply.body());
    }
    retry();
  }

  /** Runs blocking work on another thread, and continues unless the attempt has ended. */
  private <T> void offLoop(Supplier<T> work, Consumer<T> then) {
    long startedIn = attempt;
    waiting = true;
    group.onCompletion(
        this,
        CompletableFuture.supplyAsync(work, loop.blocking()),
        result -> {
          if (startedIn == attempt) {
            waiting = false;
            then.accept(result);
          }
        });
  }

  /**
   * Sends a request unless the leader has stepped down. The check follows the building of the
   * request, which could otherwise mix this term with the next leader's log or commit index.
   */
  private <Q, R> void call(
      RaftMethod<Q, R> method, Q request, Priority priority, Consumer<RaftReply<R>> onReply) {
    if (!log.isRunning()) {
      return;
    }
    long sentIn = attempt;
    CompletableFuture<Runnable> outcome =
        group
            .links()
            .call(follower.getId(), method, request, priority)
            .handle((reply, failure) ->
                failure == null ? () -> onReply.accept(reply) : () -> failed(sentIn, failure));
    group.onCompletion(this, outcome, Runnable::run);
  }

  private void failed(long sentIn, Throwable cause) {
    if (sentIn == attempt) {
      LOG.debug("A request of {} failed: {}", follower.getName(), cause.toString());
      unanswered++;
      retry();
    }
  }

  /** Starts a new attempt at the first unacknowledged entry. */
  void retry() {
    rewind(window.firstUnacknowledged(follower.getNextIndex()));
  }

  private void rewind(long next) {
    attempt++;
    waiting = false;
    caughtUp = false;
    window.reset(loop.nanos());
    follower.computeNextIndex(previous -> next);
  }
}

package io.capstan.server.strong.raft.storage;

import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogAppliers;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;

/**
 * The recovery that makes a node the only voter of closed Raft groups, after they have permanently
 * lost their majority.
 *
 * <p>First, {@link #applyAll} treats every log entry as committed. Then {@link #becomeSoleVoter}
 * discards the log and continues it at terms and indexes that no former replica has used, so
 * entries cannot be confused if a lost node returns. Not thread-safe.
 */
public final class LoneVoter {
  /** An index jump larger than any realistic log, so that no index is reused. */
  private static final long INDEX_GAP = 1L << 40;

  /** The least difference between the term of a restart and that of the first leader after it. */
  public static final long TERM_GAP = 1L << 20;

  private final RaftDirectory directory;
  private final LogAppliers appliers;

  /** Creates an instance for a node's Raft directory, without modifying any files. */
  public LoneVoter(Path root, long clusterFingerprint, LogAppliers appliers) {
    this.directory = new RaftDirectory(root, clusterFingerprint);
    this.appliers = appliers;
  }

  /** Returns the lineages of the groups of which the node has a replica. */
  public List<Long> lineages() throws IOException {
    directory.check();
    return Stream.concat(directory.lineages().stream(), directory.sealed().stream()).toList();
  }

  /** Returns the end of a group's log, read from its last nonempty segment. */
  public LogEnd end(long lineage) throws IOException {
    return LogSegments.in(directory.log(lineage)).end();
  }

  /**
   * Applies every entry in a group's log, whether or not it is committed.
   *
   * @return the position of the last entry
   * @throws IOException with a message for the operator, if the log or the rows are corrupt
   */
  public LogPosition applyAll(long lineage) throws IOException {
    Path log = directory.log(lineage);
    var unused = SnapshotInstall.run(appliers, lineage, log);
    return applyAll(lineage, appliers.open(lineage));
  }

  /** Applies every entry to the given state machine, instead of the group's own. */
  public LogPosition applyAll(long lineage, LogApplier applier) throws IOException {
    Path log = directory.log(lineage);
    LogPosition[] last = {applier.restore()};
    if (last[0].index() - end(lineage).last().index() > INDEX_GAP / 2) {
      return last[0]; // An interrupted recovery has moved the rows past this log.
    }
    LogSegments.in(log).requireIntact(last[0], false);
    LogSegments.in(log) // list again: a segment may have been renamed
        .forEachAfter(
            last[0],
            entry -> {
              last[0] = new LogPosition(entry.getTerm(), entry.getIndex());
              if (entry.hasStateMachineLogEntry()) {
                var unusedResult =
                    applier.apply(
                        last[0],
                        entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
              } else {
                applier.advance(last[0]);
              }
            });
    return last[0];
  }

  /** Returns the last entry of each term in a group's log, from a position on. */
  public List<LogPosition> termEnds(long lineage, LogPosition after) throws IOException {
    Map<Long, LogPosition> ends = new TreeMap<>();
    LogSegments.in(directory.log(lineage))
        .forEachAfter(
            after,
            entry -> ends.put(entry.getTerm(), new LogPosition(entry.getTerm(), entry.getIndex())));
    return List.copyOf(ends.values());
  }

  /** Deletes the records of groups that the node had left. Their votes belong to the old disk. */
  public void forgetLeft() throws IOException {
    directory.removeLeft();
  }

  /** Returns the position from which a recovered group continues, given its last entry. */
  public static LogPosition behind(LogPosition last) {
    return new LogPosition(Math.max(0, last.term()), last.index() + INDEX_GAP);
  }

  /** Like {@link #behind(LogPosition)}, for a replica that may have missed earlier recoveries. */
  public static LogPosition behind(LogPosition last, int recoveries) {
    return behind(
        new LogPosition(
            Math.max(last.term(), recoveries * TERM_GAP),
            Math.max(last.index(), recoveries * INDEX_GAP)));
  }

  /**
   * Discards a group's log and makes this node its only voter. Idempotent.
   *
   * @param position the position of the rows, from which the log continues
   * @param self this node, with its new disk incarnation
   */
  public void becomeSoleVoter(long lineage, LogPosition position, RaftPeerSpec self)
      throws IOException {
    Path log = directory.log(lineage);
    Files.createDirectories(log);
    LogSegments.in(log).resetTo(position);
    var voters = RaftConfigurationProto.newBuilder().addPeers(self.toRatis().getRaftPeerProto());
    VotersFile.in(log, position, voters.build()).write();
    long term = Math.max(position.term(), TermFile.term(log));
    // Skip the jump if it was already made, so that a retry does not raise the term again.
    long next = term >= position.term() + TERM_GAP ? term : term + TERM_GAP;
    TermFile.beginTerm(log, next);
    LossMarker.of(log).delete(); // the operator has accepted the loss
    directory.unseal(lineage);
  }
}

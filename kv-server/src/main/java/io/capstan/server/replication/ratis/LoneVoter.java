package io.capstan.server.replication.ratis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.server.replication.LogApplier;
import io.capstan.server.replication.LogAppliers;
import io.capstan.server.replication.LogPosition;
import java.io.IOException;
import java.io.StringReader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Properties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;

/**
 * Has the Raft groups of a node go on with this node as their only voter, while it does not run.
 * For a node whose groups have lost their majority for good.
 *
 * <p>First {@link #applyAll} takes every entry of a log for committed. Then {@link #goOnAlone}
 * empties the log, and has it go on in terms and at indices that no replica of before has used. So
 * no entry is mistaken for another one, should a lost node come back.
 *
 * <p>Not for use by several threads.
 */
public final class LoneVoter {
  /** More entries than any log gets, so that no index is used twice. */
  private static final long INDEX_GAP = 1L << 40;

  private static final long TERM_GAP = 1L << 20;
  private static final String VOTES = "raft-meta";
  private static final String VOTERS = "raft-meta.conf";

  private final RaftDirectory directory;
  private final LogAppliers appliers;

  /**
   * Changes nothing yet.
   *
   * @param root where the node has its Raft groups
   */
  public LoneVoter(Path root, long clusterFingerprint, LogAppliers appliers) {
    this.directory = new RaftDirectory(root, clusterFingerprint);
    this.appliers = appliers;
  }

  /** The groups that the node has replicas of. */
  public List<Long> lineages() throws IOException {
    directory.check();
    return directory.lineages();
  }

  /** Where the log of a group ends; reads its last file that has entries. */
  public LogEnd end(long lineage) throws IOException {
    return LogSegments.in(directory.log(lineage)).end();
  }

  /**
   * Applies all that the log of a group has.
   *
   * @return its last entry
   * @throws IOException with a message for the operator, when the log or the rows are damaged
   */
  public LogPosition applyAll(long lineage) throws IOException {
    Path log = directory.log(lineage);
    var unused = CopyInstall.run(appliers, lineage, log);
    LogApplier applier = appliers.open(lineage);
    LogPosition[] last = {applier.restore()};
    LogSegments.in(log).requireWhole(last[0]);
    LogSegments.in(log) // again: a file may have another name now
        .forEachBehind(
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

  /**
   * Removes what is left of groups that the node had left: its votes were those of another disk.
   */
  public void forgetLeft() throws IOException {
    directory.removeLeft();
  }

  /** Where a group goes on whose last entry is this one. */
  public static LogPosition behind(LogPosition last) {
    return new LogPosition(Math.max(0, last.term()), last.index() + INDEX_GAP);
  }

  /**
   * Empties the log of a group, and makes this node its only voter. Again it does the same.
   *
   * @param position where the rows stand, and where the log goes on
   * @param self with the incarnation that the disk will have
   */
  public void goOnAlone(long lineage, LogPosition position, RaftPeerSpec self) throws IOException {
    Path log = directory.log(lineage);
    Files.createDirectories(log);
    LogSegments.in(log).goOnFrom(position);
    LogEntryProto voters =
        LogEntryProto.newBuilder()
            .setTerm(position.term())
            .setIndex(position.index())
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder().addPeers(self.toRatis().getRaftPeerProto()))
            .build();
    write(log.resolve(VOTERS), voters.toByteArray());
    long term = Math.max(position.term(), term(log.resolve(VOTES)));
    // Not yet, when this is done again: the term would grow each time.
    long next = term >= position.term() + TERM_GAP ? term : term + TERM_GAP;
    write(log.resolve(VOTES), "term=%d\nvotedFor=\n".formatted(next).getBytes(UTF_8));
    LogStart.force(log);
  }

  private static long term(Path votes) throws IOException {
    if (!Files.exists(votes)) {
      return 0;
    }
    Properties properties = new Properties();
    properties.load(new StringReader(Files.readString(votes)));
    return Long.parseLong(properties.getProperty("term", "0"));
  }

  private static void write(Path file, byte[] content) throws IOException {
    Files.write(file, content);
    try (FileChannel written = FileChannel.open(file, StandardOpenOption.WRITE)) {
      written.force(true);
    }
  }
}

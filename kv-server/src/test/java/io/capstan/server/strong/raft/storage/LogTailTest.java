package io.capstan.server.strong.raft.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.SyncMark;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The recovery of an open segment with five entries, of which the first two were synced. */
class LogTailTest {
  private static final int SECTOR = 512;
  private static final int SYNCED = 2;
  private static final int[] PAYLOADS = {100, 900, 1300, 30, 600};

  @TempDir Path root;
  private RaftDirectory directory;
  private Path log;
  private Path segment;
  private byte[] bytes = {};

  /** The offset of each record, and then of the end. */
  private final int[] offsets = new int[PAYLOADS.length + 1];

  @BeforeEach
  void writeRecords() throws IOException {
    directory = new RaftDirectory(root, 1);
    directory.create(7);
    log = directory.log(7);
    segment = log.resolve("log_inprogress_0");
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write("RaftLog1".getBytes(US_ASCII));
    for (int i = 0; i < PAYLOADS.length; i++) {
      offsets[i] = out.size();
      out.write(record(i));
    }
    offsets[PAYLOADS.length] = out.size();
    bytes = Arrays.copyOf(out.toByteArray(), 8 * SECTOR);
    SyncMark.write(log, SYNCED);
  }

  private static byte[] record(int index) throws IOException {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(1).setIndex(index);
    entry
        .getStateMachineLogEntryBuilder()
        .setLogData(ByteString.copyFromUtf8("x".repeat(PAYLOADS[index])));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    entry.build().writeDelimitedTo(out);
    CRC32C crc = new CRC32C();
    crc.update(out.toByteArray());
    out.write(ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array());
    return out.toByteArray();
  }

  @Test
  void anySubsetOfTheUnsyncedSectorsLeavesAFullVoterWithAPrefixOfTheLog() throws IOException {
    int first = offsets[SYNCED] / SECTOR;
    int sectors = offsets[PAYLOADS.length] / SECTOR - first + 1;
    for (int missing = 0; missing < 1 << sectors; missing++) {
      byte[] torn = bytes.clone();
      for (int i = 0; i < sectors; i++) {
        if ((missing >> i & 1) == 1) {
          int from = (first + i) * SECTOR;
          Arrays.fill(torn, Math.max(from, offsets[SYNCED]), from + SECTOR, (byte) 0);
        }
      }
      int whole = PAYLOADS.length;
      while (!Arrays.equals(torn, 0, offsets[whole], bytes, 0, offsets[whole])) {
        whole--;
      }
      SyncMark.write(log, SYNCED);
      assertEquals(whole, recover(torn), "missing sectors " + missing);
      assertEquals(OptionalLong.empty(), loss(), "missing sectors " + missing);
    }
  }

  @Test
  void aFileWhoseSizeWasNotSyncedLosesNothing() throws IOException {
    assertEquals(SYNCED, recover(Arrays.copyOf(bytes, 3 * SECTOR)));
    assertEquals(OptionalLong.empty(), loss());
  }

  @Test
  void aSegmentWithoutItsFirstSectorIsRemovedIfNothingInItWasSynced() throws IOException {
    SyncMark.write(log, 0);
    Arrays.fill(bytes, 0, SECTOR, (byte) 0);
    assertEquals(0, recover(bytes));
    assertEquals(OptionalLong.empty(), loss());
  }

  @Test
  void garbageBeyondTheMarkIsAPossibleLoss() throws IOException {
    for (int at : new int[] {offsets[SYNCED] + 1, offsets[SYNCED] + 700}) {
      byte[] corrupt = bytes.clone();
      Arrays.fill(corrupt, at, at + 12, (byte) 0xff);
      SyncMark.write(log, SYNCED);
      assertEquals(SYNCED, recover(corrupt));
      assertEquals(OptionalLong.of(SYNCED - 1), loss());
      LossMarker.of(log).delete();
    }
  }

  @Test
  void aSyncedLastRecordIsLostHoweverItIsCorrupted() throws IOException {
    byte[] zeros = bytes.clone();
    Arrays.fill(zeros, offsets[4] + 50, zeros.length, (byte) 0);
    byte[] length = bytes.clone();
    length[offsets[4] + 1] = 0x7f;
    for (byte[] corrupt : new byte[][] {zeros, length, Arrays.copyOf(bytes, offsets[4] + 1)}) {
      SyncMark.write(log, 5);
      assertEquals(4, recover(corrupt));
      LogSegments.in(log).requireIntact(LogPosition.NOTHING, true);
      assertEquals(OptionalLong.of(4), loss(), "the loss outlives a restart");
      LossMarker.of(log).delete();
    }
  }

  @Test
  void aCutAtARecordBoundaryRestrictsTheReplicaButMayBeATruncation() throws IOException {
    SyncMark.write(log, 5);
    assertEquals(3, recover(Arrays.copyOf(bytes, offsets[3])));
    assertEquals(OptionalLong.of(-1), loss());
  }

  @Test
  void aLogThatWasCutBehindTheRowsContinuesFromThem() throws IOException {
    Files.write(segment, Arrays.copyOf(bytes, offsets[4] + 50));
    LogPosition applied = new LogPosition(1, 4);
    assertThrows(IOException.class, () -> LogSegments.in(log).requireIntact(applied, false));
    LogSegments.in(log).requireIntact(applied, true);
    assertEquals(applied, LogSegments.in(log).end().last());
    assertEquals(OptionalLong.of(4), loss());
  }

  @Test
  void aMissingSyncedSectorBeforeValidRecordsIsRefused() throws IOException {
    Arrays.fill(bytes, SECTOR, 2 * SECTOR, (byte) 0);
    assertRefused("a valid record follows");
  }

  @Test
  void theOnlyVoterRefusesToLoseASyncedRecord() throws IOException {
    var voters = RaftConfigurationProto.newBuilder().addPeers(RaftPeerProto.getDefaultInstance());
    VotersFile.in(log, new LogPosition(1, 0), voters.build()).write();
    SyncMark.write(log, 5);
    Arrays.fill(bytes, offsets[4] + 50, bytes.length, (byte) 0);
    assertRefused("no other replica has it");
  }

  @Test
  void withoutAMarkOnlyARecordThatNothingFollowsIsKnownToBeTorn() throws IOException {
    Files.delete(SyncMark.file(log));
    assertEquals(4, recover(Arrays.copyOf(bytes, offsets[4] + 50)));
    assertEquals(OptionalLong.empty(), loss());

    Files.delete(SyncMark.file(log));
    Arrays.fill(bytes, 3 * SECTOR, 4 * SECTOR, (byte) 0);
    assertEquals(SYNCED, recover(bytes));
    assertTrue(loss().isPresent());
  }

  @Test
  void aLossThatTheLogRevealsIsNotMistakenForAnOutdatedCopy() throws IOException {
    Files.write(segment, Arrays.copyOf(bytes, offsets[4] + 50));
    assertThrows(IOException.class, () -> directory.requireLatest(7, 4));
    SyncMark.write(log, 5);
    directory.requireLatest(7, 4);
  }

  /** A running node's directory is copied file by file, so the mark can be ahead of the log. */
  @Test
  void aMarkThatIsAheadDoesNotExcuseAnOutdatedCopy() throws IOException {
    Files.write(segment, bytes);
    SyncMark.write(log, 8);
    var refusal = assertThrows(IOException.class, () -> directory.requireLatest(7, 8));
    assertTrue(String.valueOf(refusal.getMessage()).contains("outdated copy"), refusal::toString);
  }

  /** Recovers a segment with this content, and returns the number of entries that Ratis reads. */
  private int recover(byte[] content) throws IOException {
    Files.write(segment, content);
    LogSegments.in(log).requireIntact(LogPosition.NOTHING, true);
    int entries = 0;
    for (Segment each : Segment.in(log)) {
      entries +=
          LogSegment.readSegmentFile(
              each.path().toFile(),
              each.file().getStartEnd(),
              SizeInBytes.ONE_MB,
              CorruptionPolicy.EXCEPTION,
              null,
              entry -> {});
    }
    return entries;
  }

  private OptionalLong loss() throws IOException {
    return LossMarker.of(log).read();
  }

  private void assertRefused(String words) throws IOException {
    String message =
        String.valueOf(assertThrows(IOException.class, () -> recover(bytes)).getMessage());
    assertTrue(message.contains(words) && message.contains(LogSegments.ADVICE), message);
    assertArrayEquals(bytes, Files.readAllBytes(segment));
  }
}

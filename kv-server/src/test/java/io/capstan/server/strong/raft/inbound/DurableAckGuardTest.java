package io.capstan.server.strong.raft.inbound;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurableAckGuardTest {
  private static final long DURABLE = 5;

  @ParameterizedTest
  @CsvSource({"SUCCESS, 5", "SUCCESS, -1", "INCONSISTENCY, 6"})
  void durableEntriesHeartbeatsAndRejectionsAreAnswered(AppendResult result, long matchIndex) {
    var reply = reply(result, matchIndex).build();

    assertEquals(reply, DurableAckGuard.check(reply, DURABLE));
  }

  @Test
  void entriesThatAreNotOnDiskAreNotAcknowledged() {
    var reply = reply(AppendResult.SUCCESS, 6).build();

    var failure =
        assertThrows(StatusRuntimeException.class, () -> DurableAckGuard.check(reply, DURABLE));

    assertEquals(Status.Code.UNAVAILABLE, failure.getStatus().getCode());
  }

  @ParameterizedTest
  @CsvSource({"9, 5", "4, 4"})
  void theReportedCommitIndexIsNeverAheadOfTheDisk(long committed, long reported) {
    var reply = reply(AppendResult.SUCCESS, -1).setFollowerCommit(committed).build();

    assertEquals(reported, DurableAckGuard.check(reply, DURABLE).getFollowerCommit());
  }

  private static AppendEntriesReplyProto.Builder reply(AppendResult result, long matchIndex) {
    return AppendEntriesReplyProto.newBuilder().setResult(result).setMatchIndex(matchIndex);
  }
}

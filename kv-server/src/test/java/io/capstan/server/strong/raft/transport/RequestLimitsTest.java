package io.capstan.server.strong.raft.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ShardEntry;
import io.capstan.peer.v1.RaftMessage.Kind;
import java.io.IOException;
import java.util.Collections;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;

class RequestLimitsTest {
  @Test
  void anAppendMayHaveThousandsOfEntriesButNotAMillion() throws IOException {
    assertEquals(entries(50_000), RequestLimits.checked(Kind.KIND_APPEND_ENTRIES, entries(50_000)));
    assertThrows(
        IOException.class,
        () -> RequestLimits.checked(Kind.KIND_APPEND_ENTRIES, entries(1_000_000)));
  }

  @Test
  void aLeaderOfRelease2MayFillAnAppendWithTicks() throws IOException {
    byte[] tick = ShardEntry.newBuilder().setTimeMillis(1_800_000_000_000L).build().toByteArray();
    var entry = LogEntryProto.newBuilder().setTerm(1).setIndex(100_000);
    entry
        .getStateMachineLogEntryBuilder()
        .setLogData(ProtoUtils.toByteString(tick))
        .setClientId(ClientId.randomId().toByteString())
        .setCallId(100_000);
    ByteString append = entries((5 << 20) / entry.build().getSerializedSize(), entry.build());

    assertEquals(append, RequestLimits.checked(Kind.KIND_APPEND_ENTRIES, append));
  }

  private static ByteString entries(int count) {
    return entries(count, LogEntryProto.getDefaultInstance());
  }

  private static ByteString entries(int count, LogEntryProto entry) {
    return ByteString.copyFrom(
        AppendEntriesRequestProto.newBuilder()
            .addAllEntries(Collections.nCopies(count, entry))
            .build()
            .toByteArray());
  }
}

package io.capstan.server.replication.ratis.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.RaftMessage.Kind;
import java.io.IOException;
import java.util.Collections;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;

class RequestLimitsTest {
  @Test
  void anAppendMayHaveThousandsOfEntriesButNotAMillion() throws IOException {
    assertEquals(entries(50_000), RequestLimits.checked(Kind.KIND_APPEND_ENTRIES, entries(50_000)));
    assertThrows(
        IOException.class,
        () -> RequestLimits.checked(Kind.KIND_APPEND_ENTRIES, entries(1_000_000)));
  }

  private static ByteString entries(int count) {
    return ByteString.copyFrom(
        AppendEntriesRequestProto.newBuilder()
            .addAllEntries(Collections.nCopies(count, LogEntryProto.getDefaultInstance()))
            .build()
            .toByteArray());
  }
}
